//! Limits each tenant to 1,000 active keys, and serves their usage as Prometheus metrics.
//!
//! Reads lines with a tenant, a tab and a key, until its input ends. The argument is a port.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;
use tollgate::{Key, KeyLimiter, Quota, TenantUsage};

const MOST_REQUEST_BYTES: u64 = 16 << 10;

struct Metric {
    name: &'static str,
    kind: &'static str,
    help: &'static str,
    /// `None` if the tenant has no such limit.
    value: fn(&TenantUsage) -> Option<f64>,
}

const METRICS: [Metric; 5] = [
    Metric {
        name: "tenant_active_keys",
        kind: "gauge",
        help: "Keys that are active now.",
        value: |usage| Some(usage.active_keys as f64),
    },
    Metric {
        name: "tenant_key_limit",
        kind: "gauge",
        help: "The most active keys.",
        value: |usage| usage.key_limit.map(|keys| keys as f64),
    },
    Metric {
        name: "tenant_quota_keys_per_second",
        kind: "gauge",
        help: "The rate of new keys that the quota allows.",
        value: |usage| usage.quota.map(|quota| quota.rate_per_hour() / 3600.0),
    },
    Metric {
        name: "tenant_remaining_keys",
        kind: "gauge",
        help: "New keys that would pass now.",
        value: |usage| Some(usage.remaining as f64),
    },
    Metric {
        name: "tenant_refusals_total",
        kind: "counter",
        help: "Calls that a limit has refused.",
        value: |usage| Some(usage.refusals as f64),
    },
];

/// Tenants choose their names, so a name must not be able to end its label or its line.
fn escaped(name: &str) -> String {
    name.replace('\\', r"\\").replace('"', r#"\""#).replace('\n', r"\n")
}

fn page(limiter: &KeyLimiter) -> String {
    // A map, because a tenant may come twice. One that is not listed as text is left out.
    let mut tenants = BTreeMap::new();
    limiter.for_each_tenant(|tenant, usage| {
        if let Some(Key::Text(name)) = tenant {
            tenants.insert(escaped(name), usage);
        }
    });
    let mut page = String::new();
    for Metric { name, kind, help, value } in METRICS {
        let _ = writeln!(page, "# HELP {name} {help}\n# TYPE {name} {kind}");
        for (tenant, usage) in &tenants {
            if let Some(value) = value(usage) {
                let _ = writeln!(page, "{name}{{tenant=\"{tenant}\"}} {value}");
            }
        }
    }
    page
}

/// Answers any request with the page. A real service has a web server for that.
fn respond(mut client: &TcpStream, limiter: &KeyLimiter) -> io::Result<()> {
    client.set_read_timeout(Some(Duration::from_secs(5)))?;
    client.set_write_timeout(Some(Duration::from_secs(5)))?;
    for line in BufReader::new(client.take(MOST_REQUEST_BYTES)).lines() {
        if line?.is_empty() {
            break;
        }
    }
    let page = page(limiter);
    let head = "HTTP/1.0 200 OK\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8";
    write!(client, "{head}\r\nContent-Length: {}\r\n\r\n{page}", page.len())
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let port: u16 =
        std::env::args().nth(1).and_then(|port| port.parse().ok()).ok_or("usage: tenant_metrics PORT")?;
    let limiter =
        Arc::new(KeyLimiter::builder().key_limit(1_000).quota(Quota::per_hour(3_600.0, 1.0)?).build()?);
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
    println!("http://{}/metrics", listener.local_addr()?);
    let served = Arc::clone(&limiter);
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            // An error ends only this client's response.
            let _ = respond(&client, &served);
        }
    });
    for line in io::stdin().lock().split(b'\n') {
        let line = line?;
        let line = String::from_utf8_lossy(&line);
        let Some((tenant, key)) = line.trim_end_matches('\r').split_once('\t') else { continue };
        if let Err(refused) = limiter.check(tenant, key) {
            println!("{tenant:?}: {refused}");
        }
    }
    Ok(())
}
