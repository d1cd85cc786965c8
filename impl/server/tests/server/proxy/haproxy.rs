//! The proxy beside HAProxy. Both have the same checks and timeouts, and serve the same three nginx processes at
//! the same time. The full tier runs every fault, and `--nocapture` shows the counts.

use crate::environment::is_full_tier;
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::proxy::{Process, route, unused_address, wait_for, wait_past};
use quorate_server_fixtures::wire::{GET, POST, Wire, outcome};
use quorate_skip::require;
use rustix::process::Signal;
use std::{net::TcpStream, thread, time::Instant};

const SETTINGS: &str = "attempt_timeout_ms = 3000
    check = { path = '/health', interval_ms = 500, timeout_ms = 500, failures = 2, successes = 2 }";

const HAPROXY_SETTINGS: &str = "global
    nbthread 1
    maxconn 400
    listen proxy
    mode http
    balance roundrobin
    timeout connect 2s
    timeout server 3s
    timeout client 75s
    retries 2
    option redispatch 1
    retry-on conn-failure empty-response response-timeout 502 503 504
    http-request disable-l7-retry if METH_POST
    option httpchk GET /health
    default-server check inter 500 fall 2 rise 2";

#[derive(Clone, Copy, Debug)]
enum Fault {
    Die,
    Hang,
    Answer500,
    RestartInTurn,
}

/// An nginx that answers 503 until it has the file `warm`, and 500 once it has the file `sick`.
fn start_cold(address: String) -> Process {
    Process::nginx_at(
        address,
        "",
        "if (!-f warm) { return 503; } if (-f sick) { return 500; } return 200 ok;",
    )
}

fn start_backends() -> ([Process; 3], String) {
    let backends = [(); 3].map(|()| start_cold(unused_address()));
    for backend in &backends {
        backend.write("warm", "");
    }
    let route = route(&backends.each_ref().map(|backend| backend.address.as_str()));
    (backends, route)
}

fn start_haproxy(backends: &[Process]) -> Process {
    let address = unused_address();
    let mut config = format!("{HAPROXY_SETTINGS}\nbind {address}\n");
    for (number, backend) in backends.iter().enumerate() {
        config += &format!("server s{number} {}\n", backend.address);
    }

    let haproxy = Process::spawn("haproxy", "-f config", &config, address, String::new());
    wait_for(|| TcpStream::connect(&haproxy.address).is_ok());
    haproxy
}

struct Contestant {
    proxy: Process,
    failures: usize,
}

/// Sends each proxy 75 GETs and 75 POSTs in about two seconds, without waiting for answers, and then counts failures.
fn offer_load(contestants: &mut [Contestant; 2]) {
    let mut clients = Vec::new();
    for request in [GET, POST].repeat(75) {
        clients.push(contestants.each_ref().map(|contestant| Wire::open(&contestant.proxy.address, request)));
        wait_past(12);
    }

    for pair in clients {
        for (mut client, contestant) in pair.into_iter().zip(&mut *contestants) {
            contestant.failures += usize::from(outcome(&client.message()) != "ok");
        }
    }
}

fn compare(fault: Fault, victims: usize) {
    let (mut backends, route) = start_backends();
    let proxies = [Process::proxy(&(route + SETTINGS)), start_haproxy(&backends)];
    let mut contestants = proxies.map(|proxy| Contestant { proxy, failures: 0 });
    // Until its first check has passed, HAProxy takes a server out at the first failure.
    offer_load(&mut contestants);

    for backend in &mut backends[..victims] {
        match fault {
            Fault::Die => backend.kill(),
            Fault::Hang => backend.signal(Signal::STOP),
            Fault::Answer500 => backend.write("sick", ""),
            Fault::RestartInTurn => {
                backend.kill();
                *backend = start_cold(backend.address.clone());
                offer_load(&mut contestants);
                backend.write("warm", "");
            }
        }
    }
    offer_load(&mut contestants);

    let [ours, theirs] = contestants.map(|contestant| contestant.failures);
    println!("{fault:?}, {victims} of 3: {ours} requests failed, and {theirs} with HAProxy");
    assert!(ours <= theirs);
}

#[test]
fn no_more_requests_fail_than_with_haproxy() {
    if !["nginx", "haproxy"].into_iter().all(|program| require(succeeds(program, &["-v"]), program)) {
        return;
    }

    compare(Fault::RestartInTurn, 3);
    if is_full_tier() {
        for fault in [Fault::Die, Fault::Hang, Fault::Answer500] {
            compare(fault, 1);
            compare(fault, 2);
        }
    }
}

/// The full tier waits for the default timeout.
#[test]
fn without_checks_a_hung_server_costs_no_get() {
    if !require(succeeds("nginx", &["-v"]), "nginx") {
        return;
    }
    let (backends, route) = start_backends();
    let proxy = Process::proxy(&(route + if is_full_tier() { "" } else { "attempt_timeout_ms = 2000" }));
    backends[0].signal(Signal::STOP);

    let timed_get = || {
        let began = Instant::now();
        let mut client = Wire::open(&proxy.address, GET);
        // One read waits for half a minute.
        let response = (0..3).map(|_| client.message()).find(|response| !response.is_empty());
        assert_eq!(outcome(&response.unwrap_or_default()), "ok");
        began.elapsed()
    };

    let mut delays: Vec<_> = thread::scope(|scope| {
        let mut clients = Vec::new();
        for _ in 0..100 {
            clients.push(scope.spawn(timed_get));
            wait_past(10);
        }
        clients.into_iter().map(|client| client.join().unwrap()).collect()
    });
    delays.retain(|delay| delay.as_secs() >= 2);
    println!("the delayed GETs of 100 took {delays:.1?}");
    assert!(!delays.is_empty(), "no request reached the hung server");
}
