//! Scrapes examples/rust/tenant_metrics.

use crate::program::{Running, run, rust_program, scratch};
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Command;

/// The page after some tenants with hostile names, and one that is over its limit.
fn scraped_page(name: &str) -> String {
    let mut service =
        Running::start(Command::new(rust_program(name, "examples/rust/tenant_metrics.rs")).arg("0"));
    let mut said = BufReader::new(service.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    let url = said.next().unwrap();
    let mut input = service.0.stdin.take().unwrap();
    for tenant in
        [&br#"a"} 1 evil{b="c"#[..], br"back\", br"\n", b"", b"\r\x1b#", b"zo\xc3\xab\xff", &[b'x'; 1025]]
    {
        input.write_all(&[tenant, b"\tkey\r\n"].concat()).unwrap();
    }
    (0..1_001).for_each(|key| writeln!(input, "acme\t{key}").unwrap());
    assert!(said.next().unwrap().starts_with("\"acme\": the tenant has reached its key limit"));

    let mut server = TcpStream::connect(url.split('/').nth(2).unwrap()).unwrap();
    server.write_all(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
    let mut response = String::new();
    server.read_to_string(&mut response).unwrap();
    response.split_once("\r\n\r\n").unwrap().1.to_owned()
}

#[test]
fn the_page_has_each_tenant_and_its_name_stays_text() {
    let page = scraped_page("tenant_metrics");
    let lines: Vec<_> = page.split('\n').collect();
    for expected in [
        r#"tenant_active_keys{tenant="acme"} 1000"#,
        r#"tenant_remaining_keys{tenant="acme"} 0"#,
        r#"tenant_refusals_total{tenant="acme"} 1"#,
        r#"tenant_active_keys{tenant="a\"} 1 evil{b=\"c"} 1"#,
        r#"tenant_key_limit{tenant="back\\"} 1000"#,
        r#"tenant_quota_keys_per_second{tenant="\\n"} 1"#,
    ] {
        assert!(lines.contains(&expected), "{expected} is not in\n{page}");
    }
    assert_eq!(lines.iter().filter(|line| line.starts_with("tenant_active_keys")).count(), 7);
}

#[test]
#[ignore = "needs promtool; make test-c-all runs it"]
fn promtool_accepts_the_page() {
    let file = scratch("tenant_metrics.txt");
    fs::write(&file, scraped_page("tenant_metrics_for_promtool")).unwrap();
    run(Command::new("promtool").args(["check", "metrics"]).stdin(File::open(file).unwrap()));
}
