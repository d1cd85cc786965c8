//! The program `quorate-proxy` in front of nginx.

use quorate_server_fixtures::proxy::{Process, route, wait_for};
use quorate_server_fixtures::wire::{GET, Wire, outcome};
use quorate_skip::require;
use rustix::process::Signal;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::{Duration, Instant};

fn require_program(program: &str) -> bool {
    require(Command::new(program).arg("-h").output().is_ok(), program)
}

fn start_proxy(config: &str) -> Process {
    Process::proxy_with(env!("CARGO_BIN_EXE_proxy_under_test"), "", config)
}

/// Offers `rate` requests a second for a few seconds to three nginx processes, of which `victims` get `signal` after
/// a quarter of a second. Every request must be answered. Returns whether a victim is ejected by then.
fn survives(rate: u32, victims: usize, signal: Signal, policy: &str) -> bool {
    let backends = [(); 3].map(|()| Process::nginx(""));
    let proxy = start_proxy(
        &(route(&backends.each_ref().map(|it| it.address.as_str()))
            + &format!("attempt_timeout_ms = 5000\neject_s = 30\npolicy = '{policy}'")),
    );
    let (began, next) = (Instant::now(), AtomicU32::new(0));
    let client = || {
        let mut wire = Wire::open(&proxy.address, "");
        while let number = next.fetch_add(1, Ordering::Relaxed)
            && number < (2 * rate).max(100)
        {
            wait_for(|| began.elapsed() >= Duration::from_secs(number.into()) / rate);
            if number == rate / 4 {
                backends[..victims].iter().for_each(|victim| victim.signal(signal));
            }
            wire.send(GET);
            assert_eq!(outcome(&wire.message()), "HTTP/1.1", "request {number} at {rate} a second");
        }
    };
    thread::scope(|scope| (0..32).for_each(|_| drop(scope.spawn(client))));
    backends[..victims].iter().any(|victim| proxy.metric("instance_serving", &victim.address) == 0)
}

#[test]
fn no_request_is_lost_when_one_or_two_of_three_servers_are_killed() {
    if require_program("nginx") {
        for (rate, victims) in [(25, 1), (25, 2), (1_000, 1), (1_000, 2)] {
            assert!(survives(rate, victims, Signal::KILL, "adaptive"));
        }
    }
}

/// The load ends before the first timeout, so one round of timeouts must eject a server that keeps its turn.
#[test]
fn a_stopped_server_costs_no_request_and_one_round_of_timeouts_ejects_it() {
    if require_program("nginx") {
        survives(1_000, 1, Signal::STOP, "adaptive");
        assert!(survives(25, 1, Signal::STOP, "round-robin"));
    }
}

#[test]
fn either_http_version_reaches_instances_of_either_with_and_without_tls() {
    if !["nginx", "curl", "openssl"].into_iter().all(require_program) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let run = |program: &str, flags: &str| {
        let output = Command::new(program).args(flags.split(' ')).current_dir(&folder).output().unwrap();
        assert!(output.status.success(), "{program} {flags}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    run(
        "openssl",
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a.test -keyout key -out cert",
    );
    let tls = format!(
        "[tls]\ncert_file = {:?}\nkey_file = {:?}\n",
        folder.path().join("cert"),
        folder.path().join("key")
    );
    let (old, new) = (Process::nginx(""), Process::nginx("http2"));
    let routes =
        format!("{}{}prefix = '/2.0'\nhttp2 = true\n", route(&[&old.address]), route(&[&new.address]));
    for (scheme, tls, http2) in [("http", "", "--http2-prior-knowledge"), ("https", &tls, "--http2")] {
        let proxy = start_proxy(&format!("{tls}{routes}"));
        for (flag, front) in [("--http1.1", "1.1"), (http2, "2")] {
            for back in ["1.1", "2.0"] {
                let target = format!("--noproxy * --connect-to ::{} {scheme}://a.test/{back}", proxy.address);
                let printed =
                    run("curl", &format!("-sS -m 30 --cacert cert -w ,%{{http_version}} {flag} {target}"));
                assert_eq!(printed, format!("HTTP/{back},{front}"));
            }
        }
    }
}
