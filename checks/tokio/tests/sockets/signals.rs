//! A host that gets a fatal signal fails its run, and the test program goes on.

#![allow(unsafe_code, reason = "provokes signals")]

use crate::checking::IS_CHILD;
use crate::maps::Map;
use crate::programs::{SECOND, pause};
use crate::{alone, simulation_of};
use quorate::trace::Trace;
use quorate_tokio::{Simulation, folder};
use std::fs::{self, File};
use std::net::UdpSocket;
use std::os::unix::process::ExitStatusExt;
use std::process::Command;

/// A server that trusts a marker to say that its table has a page. It passes that page to `read`.
fn server(syncs: bool, read: fn(&[u8])) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let [table, marker] = ["table", "marker"].map(|name| folder("db").join(name));
        fs::write(&table, "").unwrap();
        sim.blocking_host("db", move || {
            if !marker.exists() {
                fs::write(&table, [7; 4_096]).unwrap();
                if syncs {
                    File::open(&table).unwrap().sync_all().unwrap();
                }
                fs::write(&marker, "").unwrap();
            }
            // SAFETY: the map has a page. Whether the file has one is what the test is about.
            read(unsafe { std::slice::from_raw_parts(Map::new(&table, 0, 1).start, 4_096) });
        });
        sim.client("app", pause(2 * SECOND));
    });
    simulation.deviations(1).power_cuts(1)
}

#[test]
fn a_map_beyond_the_end_of_its_file_gives_a_counterexample() {
    let reads: [fn(&[u8]); 2] = [
        |page| _ = std::hint::black_box(page.to_vec()),
        // Here the simulated kernel reads the page.
        |page| drop(UdpSocket::bind("0.0.0.0:0").unwrap().send_to(page, "app:1")),
    ];
    for read in reads {
        let trace = server(false, read).fails_with("db gets SIGBUS").check().results.remove(0).trace.unwrap();
        let steps = Trace::load(&trace).unwrap().harness.unwrap().steps;
        assert!(steps.iter().any(|step| step.label.contains("db loses power")), "{steps:?}");
        server(true, read).check();
    }
}

fn touch_a_forbidden_page() {
    // SAFETY: the page is new, and the read never completes.
    unsafe {
        let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
        libc::mmap(std::ptr::null_mut(), 1, libc::PROT_NONE, flags, -1, 0).cast::<u8>().read_volatile();
    }
}

#[test]
fn so_do_other_fatal_signals_on_any_thread() {
    alone(|| async { touch_a_forbidden_page() }).fails_with("app gets SIGSEGV").check();
    alone(|| async { std::thread::spawn(touch_a_forbidden_page).join().unwrap() })
        .fails_with("SIGSEGV")
        .check();
    for (signal, name) in [(libc::SIGILL, "SIGILL"), (libc::SIGFPE, "SIGFPE")] {
        // SAFETY: the call takes no pointer.
        alone(move || async move { _ = unsafe { libc::raise(signal) } }).fails_with(name).check();
    }

    let at_end = simulation_of(|sim| {
        sim.client("app", async {});
        sim.at_end(touch_a_forbidden_page);
    });
    at_end.fails_with("the test gets SIGSEGV").check();
}

#[test]
fn outside_a_simulation_a_signal_still_ends_the_program() {
    if std::env::var_os(IS_CHILD).is_some() {
        let no_core = rustix::process::Rlimit { current: Some(0), maximum: Some(0) };
        rustix::process::setrlimit(rustix::process::Resource::Core, no_core).unwrap();
        alone(|| async {}).check();
        return touch_a_forbidden_page();
    }

    let mut child = Command::new(std::env::current_exe().unwrap());
    let output =
        child.args(["--exact", std::thread::current().name().unwrap()]).env(IS_CHILD, "1").output().unwrap();
    assert_eq!(output.status.signal(), Some(libc::SIGSEGV), "{output:?}");
}
