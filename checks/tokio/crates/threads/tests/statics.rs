//! With fresh statics, crates with global state need no remedy.

use parking_lot::{Condvar, Mutex};
use prometheus::{IntCounter, TextEncoder, register_int_counter};
use quorate_tokio::{Simulation, reached};
use rayon::prelude::*;
use std::io::{Write, read_to_string};
use std::net::{TcpListener, TcpStream};
use std::sync::{LazyLock, Once, mpsc};
use std::thread;
use std::time::Duration;

/// A client asks each of two servers, until it gets an `answer` that contains `expected`.
fn check(answer: fn() -> String, expected: &'static str) {
    let simulation = Simulation::new(move |sim| {
        for host in ["a", "b"] {
            sim.blocking_host(host, move || {
                for stream in TcpListener::bind("0.0.0.0:80").unwrap().incoming() {
                    let _ = stream.unwrap().write_all(answer().as_bytes());
                }
            });
        }
        sim.blocking_client("app", move || {
            for server in ["a:80", "b:80"] {
                while !TcpStream::connect(server)
                    .and_then(read_to_string)
                    .is_ok_and(|text| text.contains(expected))
                {
                    reached("a retry");
                    thread::sleep(Duration::from_secs(1));
                }
            }
        });
    });
    simulation.deviations(1).kills(1).max_delay(Duration::from_secs(1)).sometimes("a retry").check();
}

#[test]
fn the_default_registry_of_prometheus() {
    static SCRAPES: LazyLock<IntCounter> =
        LazyLock::new(|| register_int_counter!("scrapes", "All scrapes.").unwrap());
    let scrape = || {
        SCRAPES.inc();
        TextEncoder::new().encode_to_string(&prometheus::gather()).unwrap()
    };
    check(scrape, "scrapes 1\n");
}

#[test]
fn the_global_pool_of_rayon() {
    check(|| (0..100).into_par_iter().sum::<u64>().to_string(), "4950");
}

#[test]
fn the_counter_of_uuid() {
    check(|| uuid::Uuid::now_v7().to_string(), "-7");
}

#[test]
fn a_global_worker_that_waits_with_parking_lot() {
    static JOB: Mutex<Option<mpsc::Sender<String>>> = Mutex::new(None);
    static QUEUED: Condvar = Condvar::new();
    static WORKER: Once = Once::new();

    fn work() {
        let mut job = JOB.lock();
        loop {
            QUEUED.wait_while(&mut job, |job| job.is_none());
            job.take().unwrap().send("done".to_owned()).unwrap();
        }
    }

    let ask = || {
        WORKER.call_once(|| drop(thread::spawn(work)));
        let (sender, answer) = mpsc::channel();
        *JOB.lock() = Some(sender);
        QUEUED.notify_one();
        answer.recv().unwrap()
    };
    check(ask, "done");
}
