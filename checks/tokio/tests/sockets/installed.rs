//! What a host installs for its whole process hides nothing, and ends with that process.

#![allow(unsafe_code, reason = "changes the environment, and calls the C library as C code does")]

use crate::programs::{SECOND, pause};
use crate::{Seen, alone, caveats, in_a_new_process, results, simulation_of};
use quorate_tokio::{Setup, Simulation, folder};
use std::env;
use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::panic::{catch_unwind, set_hook, take_hook};
use std::process::exit;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::thread;

fn replace_hook() {
    set_hook(Box::new(|_| {}));
}

fn chain_hook_and_exit() {
    let earlier = take_hook();
    set_hook(Box::new(move |panic| {
        earlier(panic);
        exit(1);
    }));
}

/// The earlier hook is neither dropped nor called, so nothing shows the change at once.
fn shadow_hook() {
    std::mem::forget(take_hook());
    replace_hook();
}

fn shadow_hook_and_exit() {
    std::mem::forget(take_hook());
    set_hook(Box::new(|_| exit(1)));
}

/// A server that calls `install`, and then `work`.
fn server(install: fn(), work: fn()) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.host("db", move || async move {
            install();
            work();
        });
        sim.client("app", pause(SECOND));
    });
    simulation.deviations(1).kills(1).allow_shared_statics()
}

#[test]
fn no_hook_hides_the_panic_of_a_task_or_a_thread() {
    let panics: [fn(); 2] =
        [|| drop(tokio::spawn(async { panic!("planted") })), || drop(thread::spawn(|| panic!("planted")))];

    in_a_new_process(|| {
        for install in [replace_hook, chain_hook_and_exit, shadow_hook, shadow_hook_and_exit] {
            for panic in panics {
                server(install, panic).fails_with("planted").check();
            }
            server(install, || ()).check();
        }
    });
}

#[test]
fn a_panic_just_after_the_hook_is_set_is_found_or_the_verdict_names_the_hook() {
    in_a_new_process(|| {
        server(replace_hook, || panic!("planted")).fails_with("planted").check();
        server(chain_hook_and_exit, || panic!("planted")).fails_with("planted").check();
        server(shadow_hook_and_exit, || panic!("planted")).fails_with("its own panic hook").check();

        assert!(caveats(server(shadow_hook, || panic!("planted"))).contains("panic hook"));
        assert!(!caveats(server(replace_hook, || ())).contains("panic hook"));
        assert!(!caveats(server(|| (), || ())).contains("panic hook"));
    });
}

#[test]
fn the_test_has_its_own_hook_again_after_a_check() {
    in_a_new_process(|| {
        let calls = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&calls);
        set_hook(Box::new(move |_| _ = counter.fetch_add(1, SeqCst)));

        for install in [replace_hook, chain_hook_and_exit, shadow_hook_and_exit] {
            server(install, || ()).check();
            let before = calls.load(SeqCst);
            assert!(catch_unwind(|| panic!("outside")).is_err());
            assert_eq!(calls.load(SeqCst), before + 1);
        }
    });
}

#[test]
fn a_variable_that_a_host_sets_belongs_to_its_process() {
    let program = |sim: &mut Setup, seen: Seen| {
        let show = || format!("{:?}", ["ROLE", "OF_TEST"].map(|name| env::var(name).unwrap_or_default()));
        let of_client = seen.clone();
        sim.blocking_host("db", move || {
            seen.add(format!("db starts with {}", show()));
            // SAFETY: no other thread runs.
            unsafe {
                env::set_var("ROLE", "leader");
                env::remove_var("OF_TEST");
            }
            assert!(env::vars().any(|(name, value)| name == "ROLE" && value == "leader"));
            thread::sleep(SECOND);
            seen.add(format!("db has {}", thread::spawn(show).join().unwrap()));
        });
        sim.blocking_client("app", move || {
            of_client.add(format!("app has {}", show()));
            // SAFETY: likewise.
            unsafe { env::set_var("ROLE", "client") };
            thread::sleep(3 * SECOND);
        });
    };

    in_a_new_process(|| {
        // SAFETY: this is the only test of its process.
        unsafe { env::set_var("OF_TEST", "kept") };
        let expected =
            [r#"app has ["", "kept"]"#, r#"db has ["leader", ""]"#, r#"db starts with ["", "kept"]"#];
        assert_eq!(results(|it| it.kills(1).allow_shared_statics(), program), expected);
        assert!(env::var_os("ROLE").is_none() && env::var_os("OF_TEST").is_some());
    });
}

#[test]
fn a_host_has_its_own_umask() {
    let program = |sim: &mut Setup, seen: Seen| {
        for (name, mask) in [("strict", Some(0o077)), ("lax", Some(0)), ("other", None)] {
            let seen = seen.clone();
            sim.blocking_client(name, move || {
                if let Some(mask) = mask {
                    // SAFETY: the call takes no pointer.
                    assert_eq!(unsafe { [libc::umask(mask), libc::umask(mask)] }, [0o027, mask]);
                }
                let [file, directory] = ["file", "directory"].map(|entry| folder(name).join(entry));
                fs::write(&file, "").and(fs::create_dir(&directory)).unwrap();
                let [file, directory] = [file, directory].map(|path| path.metadata().unwrap().mode() & 0o777);
                seen.add(format!("{name} {file:o} {directory:o}"));
            });
        }
    };

    in_a_new_process(|| {
        // SAFETY: the call takes no pointer.
        unsafe { libc::umask(0o027) };
        assert_eq!(results(|it| it, program), ["lax 666 777", "other 640 750", "strict 600 700"]);
    });
}

#[test]
fn the_exit_handlers_alarms_and_redirections_of_a_host_spare_the_test_program() {
    extern "C" fn fail() {
        // SAFETY: the call takes no pointer.
        unsafe { libc::_exit(3) }
    }

    // The parent reads the status and the output of this process.
    in_a_new_process(|| {
        let simulation = alone(|| async {
            let log = File::create(folder("app").join("log")).unwrap();
            // SAFETY: the handler and the descriptors are valid.
            unsafe {
                assert_eq!(libc::atexit(fail), 0);
                assert_eq!(libc::dup2(log.as_raw_fd(), libc::STDOUT_FILENO), libc::STDOUT_FILENO);
                libc::alarm(3_600);
            }
        });
        simulation.check();
        // SAFETY: the call takes no pointer.
        assert_eq!(unsafe { libc::alarm(0) }, 0);
    });
}
