//! A lost process ends in a bounded verdict that names it. The fixture's processes kill or stop themselves.

use crate::program::{Checked, Worker, check, check_on};
use std::io::{self, Read};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

#[track_caller]
fn assert_lost(checked: &Checked, process: &str) {
    let loss = format!("the loss of process {process}");
    checked.assert(3, &loss);
    let summary = checked.text.split_once("Some checks are undecided").unwrap().1;
    assert_eq!(summary.matches(&loss).count(), 1, "{}", checked.text);
    assert!(!checked.text.contains("panicked"), "{}", checked.text);
    for result in checked.results.iter().filter(|result| result["property"] != "coverage") {
        assert!(result["verdict"] == "bounded" && result["met"] == false, "{result}");
        assert!(result["reason"].as_str().unwrap().contains(&loss), "{result}");
    }
}

#[test]
fn a_killed_worker_is_named_in_this_check_and_in_the_later_ones() {
    let [mut first, second] = [Worker::start(), Worker::start()];
    let checked = check_on(&format!("{}\n{}", first.address, second.address), "killed");
    assert_lost(&checked, &format!("2 ({})", second.address));
    assert_eq!(checked.results.iter().filter(|result| result["property"] == "safe").count(), 2);
    assert_eq!(first.exit_code(), Some(3));
    assert!(first.log().ends_with("stopped, because a process was lost\n"));
}

#[test]
fn a_loss_does_not_pass_even_if_the_search_may_be_cut() {
    assert_lost(&check("lost --scope deep --deep --processes 2"), "1 (127.0.0.1:");
}

#[test]
fn a_silent_worker_is_lost_after_the_timeout() {
    let checked = check("lost --scope silent --processes 3 --peer-timeout 10");
    assert_lost(&checked, "2 (127.0.0.1:");
    // Without this file, wall time is reported instead.
    if std::path::Path::new("/proc/thread-self/schedstat").exists() {
        assert!(checked.cpu_seconds < 3.0, "expected a waiting process not to spin: {}", checked.cpu_seconds);
    }
}

#[test]
fn workers_exit_when_the_coordinator_is_killed() {
    let mut worker = Worker::start();
    assert_eq!(check_on(&worker.address, "lost --scope coordinator").code, None);
    assert!(worker.complaint().contains("the loss of process 0 (the coordinator)"));
    assert_eq!(worker.exit_code(), Some(3));
    assert_eq!(check("lost --scope coordinator --processes 3").code, None);
}

#[test]
fn a_broken_connection_between_two_workers_is_a_loss() {
    let [first, second] = [Worker::start(), Worker::start()];
    let (relay, target) = (TcpListener::bind("127.0.0.1:0").unwrap(), first.address.clone());
    let hosts = format!("{}\n{}", relay.local_addr().unwrap(), second.address);
    thread::spawn(move || {
        // The coordinator calls first, and then the second worker.
        for bytes in [u64::MAX, 30_000] {
            let ends = [relay.accept().unwrap().0, TcpStream::connect(&target).unwrap()];
            for side in [0, 1] {
                let [from, mut to] = [side, 1 - side].map(|end| ends[end].try_clone().unwrap());
                to.set_nodelay(true).unwrap();
                thread::spawn(move || {
                    drop(io::copy(&mut from.take(bytes), &mut to));
                    drop(to.shutdown(Shutdown::Both));
                });
            }
        }
    });
    let checked = check_on(&hosts, "models --scope sound");
    assert_lost(&checked, "");
    checked.assert(3, "has lost its connection to it");
}
