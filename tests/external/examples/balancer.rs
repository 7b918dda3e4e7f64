//! Three gateways behind a real HAProxy, with examples/haproxy/haproxy.cfg.

use super::gateway::{Gateway, answers};
use crate::program::{Running, root};
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

const LIMIT: usize = 5;
const TENANTS: usize = 30;

struct Balancer {
    _running: Running,
    log: Receiver<String>,
    port: u16,
}

impl Balancer {
    fn start(gateways: &[Gateway]) -> Self {
        // HAProxy inherits the listener, so no other test can take the port meanwhile.
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let port = listener.local_addr().expect("an address").port();
        let mut command = Command::new("haproxy");
        command.env("PATH", std::env::var("PATH").unwrap_or_default() + ":/usr/sbin");
        command.arg("-db").arg("-f").arg(root().join("examples/haproxy/haproxy.cfg"));
        command.env("LISTEN", "fd@0").stdin(OwnedFd::from(listener)).stdout(Stdio::piped());
        for (number, gateway) in (1..).zip(gateways) {
            command.env(format!("GATEWAY_{number}"), format!("127.0.0.1:{}", gateway.port));
        }
        let mut running = Running(command.spawn().expect("HAProxy is installed"));
        let output = BufReader::new(running.0.stdout.take().expect("piped"));
        let (lines, log) = mpsc::sync_channel(100);
        std::thread::spawn(move || {
            output.lines().map_while(Result::ok).try_for_each(|line| lines.send(line))
        });
        Self { _running: running, log, port }
    }

    fn await_log(&self, part: &str) {
        while !self.log.recv_timeout(Duration::from_secs(30)).expect(part).contains(part) {}
    }

    /// Sends each session on a connection of its own. Returns the first word of each answer.
    fn greet(&self, tenant: &str, sessions: Range<usize>) -> Vec<String> {
        let greet = |session| {
            let answer = answers(self.port, format!("HELLO {tenant} session-{session}\n").as_bytes());
            answer.split_whitespace().next().unwrap_or_default().to_owned()
        };
        sessions.map(greet).collect()
    }

    /// The tenant gets `LIMIT` sessions from `first` on with this answer, and no others.
    fn assert_full(&self, tenant: &str, first: usize, answer: &str) {
        assert_eq!(self.greet(tenant, first..first + LIMIT), [answer; LIMIT], "{tenant}");
        assert_eq!(self.greet(tenant, 100..110), ["WAIT"; 10], "{tenant}");
    }
}

fn gateway() -> Gateway {
    Gateway::start(&["--threads", "1", "--sessions", &LIMIT.to_string(), "--one-tenant"])
}

#[test]
#[ignore = "needs HAProxy; make test-c-all runs it"]
fn a_tenant_has_one_limit_on_three_hosts_and_only_a_stopped_hosts_tenants_start_again() {
    let mut gateways = [gateway(), gateway(), gateway()];
    let balancer = Balancer::start(&gateways);
    for tenant in 0..TENANTS {
        balancer.assert_full(&format!("tenant-{tenant}"), 0, "OK");
    }
    let [of_one, of_two, of_three] = gateways.each_mut().map(Gateway::tenants);
    assert_eq!(of_one.len() + of_two.len() + of_three.len(), TENANTS, "each tenant is on one host");
    assert!(!of_one.is_empty() && !of_two.is_empty() && !of_three.is_empty(), "each host has tenants");
    let staying = [of_one.as_slice(), &of_three].concat();

    // A tenant must not reach a second host behind another tenant's first line.
    let smuggled = format!("HELLO {} session-0\nHELLO {} session-9\n", of_one[0], of_two[0]);
    assert_eq!(answers(balancer.port, smuggled.as_bytes()), "KNOWN\nERR one tenant for each connection\n");

    let [one, two, three] = gateways;
    two.stop();
    balancer.await_log("gateways/two is DOWN");
    for tenant in &staying {
        balancer.assert_full(tenant, 0, "KNOWN");
    }
    for tenant in &of_two {
        // The new host knows nothing of this tenant. So whoever comes first gets the room, and an
        // old session can find none.
        balancer.assert_full(tenant, 10, "OK");
        assert_eq!(balancer.greet(tenant, 0..1), ["WAIT"]);
    }
    one.stop();
    three.stop();
}
