//! Programs that start threads, block, and build runtimes of their own.

use crate::programs::{SECOND, call_once, echo, pause};
use crate::{Seen, alone, assert_stops, results, simulation_of};
use quorate_tokio::{Setup, Simulation, folder};
use std::cell::RefCell;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Condvar, Mutex, mpsc};
use std::thread;
use std::time::Instant;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::oneshot;
use tokio::task::{block_in_place, spawn_blocking};

pub(crate) fn blocking(main: fn()) -> Simulation {
    simulation_of(move |sim| sim.blocking_client("app", main)).deviations(0)
}

fn call(request: u8) -> io::Result<u8> {
    let mut stream = TcpStream::connect("db:80")?;
    stream.set_read_timeout(Some(100 * SECOND))?;
    stream.write_all(&[request])?;
    let mut answer = [0];
    stream.read_exact(&mut answer).map(|()| answer[0])
}

/// A service with two workers, whose writer thread appends each request to a log.
#[tokio::main(worker_threads = 2)]
async fn service(syncs: bool) {
    let mut log = File::options().append(true).open(folder("db").join("log")).unwrap();
    let (requests, queue) = mpsc::channel::<(u8, oneshot::Sender<()>)>();
    thread::spawn(move || {
        for (request, done) in queue {
            log.write_all(&[request]).unwrap();
            if syncs {
                log.sync_data().unwrap();
            }
            let _ = done.send(());
        }
    });

    let listener = tokio::net::TcpListener::bind("0.0.0.0:80").await.unwrap();
    while let Ok((mut stream, _)) = listener.accept().await {
        let requests = requests.clone();
        tokio::spawn(async move {
            let request = stream.read_u8().await?;
            let (done, written) = oneshot::channel();
            requests.send((request, done)).unwrap();
            block_in_place(|| written.blocking_recv()).unwrap();
            // Both branches are ready, so the answer shows tokio's random choice.
            let answer = tokio::select! { () = async {} => 0, () = async {} => 1 };
            stream.write_u8(answer).await
        });
    }
}

pub(crate) fn logging_service(sim: &mut Setup, syncs: bool) {
    fs::write(folder("db").join("log"), "").unwrap();
    sim.blocking_host("db", move || service(syncs));
    sim.blocking_client("app", || {
        let is_acknowledged = call(7).is_ok();
        thread::sleep(2 * SECOND);
        assert!(!is_acknowledged || fs::read(folder("db").join("log")).unwrap() == [7], "a lost write");
    });
}

#[test]
fn a_whole_tokio_main_shows_the_missing_sync_of_its_writer_thread() {
    let simulation = |syncs| simulation_of(move |sim| logging_service(sim, syncs)).deviations(1);
    simulation(false).power_cuts(1).fails_with("a lost write").check();
    simulation(true).power_cuts(1).allow_shared_statics().random_runs(0..20).check();
}

#[test]
fn a_seed_gives_the_same_run_a_hundred_times() {
    let transcripts = Seen::default();
    let seen = transcripts.clone();
    let simulation = simulation_of(move |sim| {
        fs::write(folder("db").join("log"), "").unwrap();
        sim.blocking_host("db", || service(true));
        let seen = seen.clone();
        sim.blocking_client("app", move || {
            let start = Instant::now();
            let calls = [1, 2, 3].map(|request| thread::spawn(move || (call(request).ok(), start.elapsed())));
            let answers = calls.map(|call| call.join().unwrap());
            seen.add(format_args!(
                "{answers:?} {:?} {}",
                fs::read(folder("db").join("log")),
                fastrand::u64(..)
            ));
        });
    });

    let seed = fastrand::u32(..).into();
    println!("random run {seed}");
    for _ in 0..100 {
        simulation.clone().deviations(0).faults(1).allow_shared_statics().random_runs(seed..seed + 1).check();
    }
    // Each check makes the default run too, a random run with another seed of the program, and perhaps runs for a fault.
    let transcripts = transcripts.0.lock().unwrap();
    assert!(transcripts.len() <= if cfg!(tokio_unstable) { 12 } else { 6 }, "{transcripts:#?}");
}

/// A thread for each connection increments a count in a file.
pub(crate) fn racing_counter(is_fixed: bool) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let file = folder("db").join("count");
        fs::write(&file, [0]).unwrap();
        sim.blocking_host("db", move || {
            let lock = Mutex::new(());
            let serve = |mut stream: TcpStream| {
                stream.read_exact(&mut [0])?;
                let _guard = is_fixed.then(|| lock.lock().unwrap());
                let count = fs::read(&file)?[0] + 1;
                File::options().write(true).open(&file)?.write_all(&[count])?;
                stream.write_all(&[count])
            };
            thread::scope(|scope| {
                for stream in TcpListener::bind("0.0.0.0:80").unwrap().incoming() {
                    scope.spawn(|| serve(stream?));
                }
            });
        });
        sim.client("app", async {
            if let (Ok(one), Ok(other)) = tokio::join!(call_once(0), call_once(0)) {
                assert_ne!(one, other, "a lost update");
            }
        });
    });
    simulation.deviations(1).kills(1)
}

#[test]
fn threads_for_each_connection_race() {
    racing_counter(false).fails_with("a lost update").check();
    racing_counter(true).allow_shared_statics().check();
}

#[test]
fn an_older_job_can_finish_last() {
    let simulation = |is_fixed: bool| {
        alone(move || async move {
            let newest = Arc::new(Mutex::new(0));
            let jobs = [1, 2].map(|version| {
                let newest = Arc::clone(&newest);
                spawn_blocking(move || {
                    let draft = folder("app").join(version.to_string());
                    fs::write(&draft, [version]).unwrap();
                    let mut newest = newest.lock().unwrap();
                    if !is_fixed || version > *newest {
                        fs::rename(draft, folder("app").join("snapshot")).unwrap();
                        *newest = version;
                    }
                })
            });
            for job in jobs {
                job.await.unwrap();
            }
            assert_eq!(fs::read(folder("app").join("snapshot")).unwrap(), [2], "an old snapshot");
        })
    };
    simulation(false).check();
    simulation(false).deviations(1).fails_with("an old snapshot").check();
    simulation(true).deviations(1).check();
}

#[test]
fn a_job_may_wait_for_a_task_and_a_deadlock_fails_the_run() {
    let simulation = |sends: bool| {
        alone(move || async move {
            let (sender, receiver) = oneshot::channel();
            let job = spawn_blocking(|| receiver.blocking_recv());
            pause(SECOND).await;
            let _unused = if sends { sender.send(()).ok().and(None) } else { Some(sender) };
            job.await.unwrap().unwrap();
        })
    };
    simulation(true).deviations(1).check();
    simulation(false).fails_with("never finishes").check();
}

#[test]
fn waits_time_out_in_virtual_time() {
    let simulation = blocking(|| {
        let start = Instant::now();
        let (_sender, receiver) = mpsc::channel::<()>();
        assert!(receiver.recv_timeout(SECOND).is_err());
        assert!(Condvar::new().wait_timeout(Mutex::new(()).lock().unwrap(), SECOND).unwrap().1.timed_out());
        thread::sleep(SECOND);

        let socket = UdpSocket::bind("0.0.0.0:0").unwrap();
        socket.set_read_timeout(Some(SECOND)).unwrap();
        assert_eq!(socket.recv(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
        assert_eq!(start.elapsed(), 4 * SECOND);
        assert!(thread::available_parallelism().unwrap().get() <= 2);
    });
    simulation.deviations(1).check();
}

#[test]
fn a_poll_that_blocks_holds_up_only_its_own_host() {
    let simulation = simulation_of(|sim| {
        sim.host("db", echo);
        sim.host("sleeper", || async { thread::sleep(100 * SECOND) });
        sim.client("app", async {
            let start = Instant::now();
            assert_eq!(call(1).unwrap(), 1);
            assert!(start.elapsed() < SECOND);
        });
    });
    simulation.deviations(0).check();
}

#[test]
fn a_thread_that_spins_does_not_stop_the_others() {
    let simulation = blocking(|| {
        let is_set = AtomicBool::new(false);
        thread::scope(|scope| {
            scope.spawn(|| is_set.store(true, SeqCst));
            while !is_set.load(SeqCst) {
                thread::yield_now();
            }
        });
    });
    simulation.check();
}

#[test]
fn a_job_wakes_its_task_although_another_task_keeps_the_host_busy() {
    let simulation = alone(|| async {
        let start = Instant::now();
        let waiter = tokio::spawn(async { spawn_blocking(|| ()).await });
        while !waiter.is_finished() {
            tokio::task::yield_now().await;
        }
        assert!(start.elapsed().is_zero(), "the job's task has waited for a timer");
    });
    simulation.check();
}

#[test]
fn a_thread_local_destructor_is_part_of_its_thread() {
    thread_local!(static LOG: RefCell<Option<io::BufWriter<File>>> = const { RefCell::new(None) });
    let simulation = blocking(|| {
        let writer = thread::spawn(|| {
            let mut log = io::BufWriter::new(File::create(folder("app").join("log")).unwrap());
            log.write_all(b"flushed").unwrap();
            LOG.set(Some(log));
        });
        writer.join().unwrap();
        assert_eq!(fs::read(folder("app").join("log")).unwrap(), b"flushed");
    });
    simulation.deviations(1).check();
}

#[test]
fn the_test_itself_may_use_threads() {
    let program = |sim: &mut Setup, seen: Seen| {
        let answer = thread::spawn(|| 42).join().unwrap();
        sim.client("app", async {});
        sim.at_end(move || thread::spawn(move || seen.add(answer)).join().unwrap());
    };
    assert_eq!(results(|it| it, program), ["42"]);
}

#[test]
fn a_panic_of_a_thread_fails_the_run() {
    blocking(|| drop(thread::spawn(|| panic!("planted")).join())).fails_with("planted").check();
}

#[test]
fn an_async_host_that_needs_workers_is_told_so() {
    assert_stops(alone(|| async { block_in_place(|| ()) }), "add it with `blocking_host`");
    assert_stops(alone(|| async { service(true) }), "add it with `blocking_host`");
}
