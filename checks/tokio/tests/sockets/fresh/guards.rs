//! Where statics cannot be swapped safely, the check stops and says why.

#![allow(unsafe_code, reason = "defines an allocator, and names a thread")]

use crate::programs::SECOND;
use crate::{alone, assert_stops, in_a_new_process, simulation_of};
use quorate::explorer::{Server, Start};
use quorate::registry::Registry;
use quorate_tokio::Setup;
use std::alloc::{GlobalAlloc, Layout, System};
use std::env::{current_exe, var_os};
use std::ffi::CStr;
use std::fs;
use std::io::Write;
use std::net::TcpStream;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::mpsc;
use std::thread;

/// The system's allocator. If a variable is set, it has state: it counts large blocks.
struct Counting;

#[global_allocator]
static ALLOCATOR: Counting = Counting;
static LARGE_BLOCKS: AtomicUsize = AtomicUsize::new(0);

// SAFETY: it passes each call on.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the name is a C string, and the contract is the same.
        unsafe {
            if layout.size() > 1 << 16 && !libc::getenv(c"QUORATE_TOKIO_TEST_COUNTS".as_ptr()).is_null() {
                LARGE_BLOCKS.fetch_add(1, Relaxed);
            }
            System.alloc(layout)
        }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: the contract is the same.
        unsafe { System.dealloc(block, layout) }
    }
}

#[test]
fn a_check_passes_unless_a_guard_stops_it() {
    assert_eq!(var_os("RUST_TEST_THREADS").unwrap(), "1");
    if var_os("QUORATE_TOKIO_TEST_STALLS").is_some() {
        let spin = || async {
            loop {
                std::hint::spin_loop();
            }
        };
        alone(spin).stall_limit(SECOND / 4).check();
    }
    alone(|| async {}).check();
}

/// The test above must fail with `text` in this `program`.
#[track_caller]
fn assert_fails(program: &mut Command, text: &str) {
    let output = program.args(["--nocapture", "a_check_passes_unless"]).output().unwrap();
    assert!(
        output.status.code() == Some(101) && String::from_utf8_lossy(&output.stderr).contains(text),
        "{output:?}"
    );
}

#[test]
fn an_allocator_with_state_is_named() {
    let mut program = Command::new(current_exe().unwrap());
    assert_fails(
        program.env("QUORATE_TOKIO_TEST_COUNTS", "1"),
        "allocator, in tokio_fresh::fresh::guards::LARGE_BLOCKS",
    );
}

#[test]
fn a_stripped_program_is_refused() {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let copy = folder.path().join("stripped");
    for (flag, text) in
        [("--strip-all", "the test program is stripped"), ("--discard-all", "of local symbols")]
    {
        let status = Command::new("strip").args([flag, "-o"]).arg(&copy).arg(current_exe().unwrap()).status();
        assert!(status.unwrap().success());
        assert_fails(&mut Command::new(&copy), text);
    }
}

#[test]
fn a_thread_that_keeps_its_turn_ends_the_program() {
    let mut program = Command::new(current_exe().unwrap());
    assert_fails(program.env("QUORATE_TOKIO_TEST_STALLS", "1"), "blocks its thread for more than 250ms");
}

#[test]
fn another_thread_stops_the_check_until_it_has_ended() {
    in_a_new_process(|| {
        alone(|| async {}).check();

        let (sender, receiver) = mpsc::channel::<()>();
        let other = thread::Builder::new().name("another_test".to_owned()).spawn(move || receiver.recv());
        assert_stops(alone(|| async {}), "another thread is running (\"another_test\")");

        drop(sender);
        assert!(other.unwrap().join().unwrap().is_err());
        alone(|| async {}).check();
    });
}

fn name_this_thread(name: &CStr) {
    // SAFETY: the call reads a C string.
    unsafe { libc::prctl(libc::PR_SET_NAME, name.as_ptr()) };
}

/// The number of threads with this name that can still run code of the program.
fn living_threads(name: &str) -> usize {
    const PF_EXITING: u32 = 4;
    let label = format!("({name}) ");
    let is_living = |status: &String| {
        let flags = status.split_once(&label).and_then(|(_, fields)| fields.split(' ').nth(6));
        flags.is_some_and(|flags| flags.parse::<u32>().unwrap() & PF_EXITING == 0)
    };

    let threads = fs::read_dir("/proc/self/task").unwrap().flatten();
    threads.filter_map(|thread| fs::read_to_string(thread.path().join("stat")).ok()).filter(is_living).count()
}

/// Quorate starts real threads for every 64 that its runs abandon. A thread takes a lock of the standard library as it
/// ends, and a host that starts a thread meanwhile would wait for that lock for ever.
#[test]
fn the_threads_that_quorate_starts_between_runs_end_before_the_next() {
    let program = |sim: &mut Setup| {
        // A new thread inherits the name of its parent, so only those from outside a run are left with the old one.
        name_this_thread(c"run");
        assert_eq!(living_threads("checker"), 1);

        sim.blocking_client("app", || {
            for _ in 0..64 {
                thread::spawn(thread::park);
            }
        });
    };

    // The first check of a process also tests the simulation, in runs that keep the name.
    alone(|| async {}).check();
    name_this_thread(c"checker");
    simulation_of(program).deviations(0).random_runs(0..20).check();
}

#[test]
fn the_explorer_runs_a_simulation_beside_its_own_threads() {
    in_a_new_process(|| {
        let mut registry = Registry::new("test", "a simulation");
        registry.add(alone(|| async {}));
        let traces = tempfile::tempdir().unwrap();
        let start = Start { place: traces.path().to_owned(), port: 0, defects: None };
        let server = Server::new(&registry, &start).unwrap();

        let answer = thread::scope(|scope| {
            scope.spawn(|| server.run());
            let url = server.url();
            let address = url.trim_start_matches("http://").trim_end_matches('/');
            let headers = format!("Host: {address}\r\nX-Board: 1\r\nContent-Length: 2");
            let mut stream = TcpStream::connect(address).unwrap();
            write!(stream, "POST /api/m/hosts/path HTTP/1.1\r\n{headers}\r\n\r\n{{}}").unwrap();
            let answer = std::io::read_to_string(stream);
            server.stop();
            answer.unwrap()
        });
        assert!(answer.contains("app starts"), "{answer}");
    });
}
