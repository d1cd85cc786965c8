//! A check harms nothing real, and says what it cannot simulate.

use crate::programs::SECOND;
use crate::{alone, assert_stops, simulation_of};
use quorate_tokio::{address, folder};
use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::sync::{Arc, Barrier, Mutex, mpsc};
use tempfile::NamedTempFile;
use tokio::signal::unix::{SignalKind, signal};

/// The check stops although the program ignores the error, whether a task or a blocking job makes the call.
#[track_caller]
fn assert_refused<T>(text: &str, deed: impl Fn() -> T + Send + Sync + 'static) {
    let deed = Arc::new(move || drop(deed()));
    for is_job in [false, true] {
        let deed = Arc::clone(&deed);
        let simulation = alone(move || {
            let deed = Arc::clone(&deed);
            async move { if is_job { drop(tokio::task::spawn_blocking(move || deed()).await) } else { deed() } }
        });
        assert_stops(simulation, text);
    }
}

#[test]
fn a_host_does_not_reach_a_real_listener() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let datagrams = UdpSocket::bind("127.0.0.1:0").unwrap();
    let tcp = listener.local_addr().unwrap();
    let udp = datagrams.local_addr().unwrap();

    let simulation = alone(move || async move {
        assert_eq!(
            tokio::net::TcpStream::connect(tcp).await.unwrap_err().kind(),
            ErrorKind::ConnectionRefused
        );
        UdpSocket::bind("127.0.0.1:0").unwrap().send_to(b"x", udp).unwrap();
    });
    simulation.check();
    let real = UdpSocket::bind("127.0.0.1:0").unwrap();
    assert_refused("uses a real socket", move || real.send_to(b"x", udp));
    alone(move || async move { assert!(TcpStream::connect(tcp).is_err()) }).check();

    listener.set_nonblocking(true).unwrap();
    datagrams.set_nonblocking(true).unwrap();
    assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    assert_eq!(datagrams.recv(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
fn other_threads_keep_their_real_sockets_during_a_run() {
    static MEETING: Barrier = Barrier::new(2);
    static FIRST_RUN: std::sync::Once = std::sync::Once::new();
    let wait_twice = || {
        MEETING.wait();
        MEETING.wait();
    };
    let check =
        std::thread::spawn(move || alone(move || async move { FIRST_RUN.call_once(wait_twice) }).check());

    MEETING.wait();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    TcpStream::connect(listener.local_addr().unwrap()).unwrap().write_all(b"real").unwrap();
    let mut text = String::new();
    listener.accept().unwrap().0.read_to_string(&mut text).unwrap();
    assert_eq!(text, "real");
    MEETING.wait();
    check.join().unwrap();
}

#[test]
fn a_change_outside_the_folder_is_refused_before_it_happens() {
    let outside = tempfile::tempdir().unwrap();
    let file = outside.path().join("file");
    fs::write(&file, "kept").unwrap();
    let permissions = file.metadata().unwrap().permissions();

    let changes: [fn(&Path) -> io::Result<()>; 14] = [
        |file| fs::write(file, "x"),
        |file| fs::write(file.with_extension("new"), "x"),
        |file| fs::write(folder("app").join("../".repeat(20)).join(file.strip_prefix("/").unwrap()), "x"),
        |file| fs::remove_file(file),
        |file| fs::remove_dir_all(file.parent().unwrap()),
        |file| fs::create_dir(file.with_extension("new")),
        |file| fs::rename(file, folder("app").join("moved")),
        |file| fs::hard_link(file, folder("app").join("link")),
        |file| fs::set_permissions(file, Permissions::from_mode(0o400)),
        |file| File::open(file)?.set_permissions(Permissions::from_mode(0o400)),
        |file| File::open(file)?.lock(),
        // These go through rustix.
        |file| NamedTempFile::new()?.persist(file).map(drop).map_err(Into::into),
        |file| {
            NamedTempFile::new()?.persist_noclobber(file.with_extension("new")).map(drop).map_err(Into::into)
        },
        |file| Ok(rustix::fs::unlink(file)?),
    ];
    for change in changes {
        let file = file.clone();
        assert_refused("outside the simulation: keep all files in", move || change(&file));
    }
    let opened = File::options().write(true).open(&file).unwrap();
    assert_refused("outside the simulation", move || ((&opened).write(b"x"), opened.set_len(0)));
    let target = file.clone();
    assert_refused("`symlink`", move || symlink(&target, folder("app").join("link")));

    assert_eq!(fs::read_dir(&outside).unwrap().count(), 1);
    assert_eq!(file.metadata().unwrap().permissions(), permissions);
    let read = move || {
        let file = file.clone();
        async { assert_eq!(fs::read_to_string(file).unwrap(), "kept") }
    };
    alone(read).check();
}

#[test]
fn what_is_not_simulated_stops_the_check_with_its_name() {
    assert_refused("`posix_spawnp`", || std::process::Command::new("true").status());
    assert_refused("`execvp`", || std::process::Command::new("true").exec());
    assert_refused("Unix datagrams", std::os::unix::net::UnixDatagram::unbound);
    assert_refused("setsockopt", || UdpSocket::bind("127.0.0.1:0")?.set_multicast_loop_v4(true));
}

#[test]
#[allow(unsafe_code, reason = "waits as C code does")]
fn a_wait_that_the_simulation_cannot_see_is_named() {
    assert_refused("waits in `pthread_cond_wait`", || {
        let mut mutex = libc::PTHREAD_MUTEX_INITIALIZER;
        let mut condition = libc::PTHREAD_COND_INITIALIZER;
        // SAFETY: both are initialised, and the mutex is locked first.
        unsafe {
            libc::pthread_mutex_lock(&raw mut mutex)
                + libc::pthread_cond_wait(&raw mut condition, &raw mut mutex)
        }
    });

    // The limit is real time, so on a busy machine the check may stop before the host has come to its wait.
    let (reader, _writer) = io::pipe().unwrap();
    let reader = Arc::new(reader);
    let simulation = alone(move || {
        let reader = Arc::clone(&reader);
        async move { drop((&*reader).read(&mut [0])) }
    });
    let why = assert_stops(simulation.stall_limit(SECOND / 5), "blocks its thread");
    assert!(why.contains("`--cfg rustix_use_libc`"), "{why}");
}

#[test]
fn a_stall_names_the_deviation_that_leads_to_it() {
    let (reader, _writer) = io::pipe().unwrap();
    let reader = Arc::new(reader);
    let simulation = simulation_of(move |sim| {
        let reader = Arc::clone(&reader);
        let mut starts = 0;
        sim.blocking_host("db", move || {
            starts += 1;
            if starts == 2 {
                drop((&*reader).read(&mut [0]));
            }
            std::thread::park();
        });
        sim.blocking_client("app", || std::thread::sleep(SECOND));
    });
    // No run before that one may reach the limit, even on a busy machine.
    assert_stops(simulation.kills(1).stall_limit(2 * SECOND), "after the deviation `db is killed`");
}

#[test]
#[allow(unsafe_code, reason = "makes system calls by their numbers")]
fn a_call_that_is_not_simulated_is_refused_by_its_number_too() {
    let io_uring = format!("syscall({})", libc::SYS_io_uring_setup);
    for (number, name) in [(libc::SYS_syncfs, "syncfs"), (libc::SYS_io_uring_setup, &io_uring)] {
        // SAFETY: with these arguments, neither call reads memory.
        assert_refused(name, move || unsafe { libc::syscall(number, -1, 0) });
    }

    // SAFETY: the call takes no pointer.
    alone(|| async { assert!(unsafe { libc::syscall(libc::SYS_gettid) } > 0) }).check();
}

#[test]
#[allow(unsafe_code, reason = "sets a timer as C code does")]
fn only_a_host_is_refused_a_timer_that_would_signal_the_test_program() {
    unsafe extern "C" {
        fn setitimer(timer: i32, new: *const [i64; 4], old: *mut [i64; 4]) -> i32;
    }
    // SAFETY: the value is readable, and disarms the timer.
    let disarm = || unsafe { setitimer(libc::ITIMER_REAL, &[0; 4], std::ptr::null_mut()) };
    assert_refused("`setitimer`", disarm);
    assert_eq!(disarm(), 0);
}

#[test]
#[allow(unsafe_code, reason = "asks for a timer as smol's reactor does")]
fn a_program_may_do_without_a_timer_descriptor() {
    let simulation = alone(|| async {
        // SAFETY: the call takes no pointer.
        assert_eq!(unsafe { libc::timerfd_create(libc::CLOCK_MONOTONIC, 0) }, -1);
        assert_eq!(io::Error::last_os_error().raw_os_error(), Some(libc::ENOSYS));
    });
    simulation.check();
}

#[test]
fn a_host_that_awaits_a_signal_does_not_catch_the_real_one() {
    alone(|| async { assert!(tokio::time::timeout(SECOND, tokio::signal::ctrl_c()).await.is_err()) }).check();
    alone(|| async { drop(signal(SignalKind::hangup()).unwrap()) }).check();

    let status = fs::read_to_string("/proc/self/status").unwrap();
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap();
    for signal in [libc::SIGINT, libc::SIGHUP] {
        assert_eq!(u64::from_str_radix(caught.trim(), 16).unwrap() & (1 << (signal - 1)), 0);
    }
}

#[test]
fn a_wrong_setup_is_named() {
    assert_stops(simulation_of(|sim| sim.host("db", || async {})), "has no client");
    assert_stops(simulation_of(|sim| sim.client("localhost", async {})), "names a host \"localhost\"");
    assert_refused("the unknown host typo", || address("typo"));
    let twins = simulation_of(|sim| {
        sim.host("db", || async {});
        sim.client("db", async {});
    });
    assert_stops(twins, "two hosts named db");
}

#[test]
fn a_host_may_wait_for_a_lock_that_an_outside_thread_holds() {
    let lock = Arc::new(Mutex::new(()));
    let (requests, request) = mpsc::channel();
    let (locked, is_locked) = mpsc::channel();
    let outsider = std::thread::spawn({
        let lock = Arc::clone(&lock);
        move || {
            let _guard = lock.lock().unwrap();
            locked.send(()).unwrap();
            request.recv().unwrap();
            // It keeps the lock while it is blocked, for longer than the simulation takes to look at it.
            assert!(request.recv_timeout(SECOND / 10).is_err());
        }
    });

    is_locked.recv().unwrap();
    let is_first_run = Arc::new(std::sync::Once::new());
    let simulation = alone(move || {
        is_first_run.call_once(|| requests.send(()).unwrap());
        let lock = Arc::clone(&lock);
        async move { drop(lock.lock()) }
    });
    simulation.check();
    outsider.join().unwrap();
}
