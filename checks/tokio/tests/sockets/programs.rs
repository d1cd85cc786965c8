// Common defects of async programs, each with its correction. The comparison with turmoil includes this file.

use super::system::{Setup, TcpListener, TcpStream, address, folder, fs, sync_dir};
use std::cell::Cell;
use std::io::{self, Write};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{RwLock, Semaphore, mpsc};
use tokio::time::{Instant, sleep_until, timeout};

pub(crate) const SECOND: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Needs {
    Defaults,
    Reset,
    Kill,
    PowerCut,
    TaskOrder,
}

pub(crate) struct Case {
    pub(crate) name: &'static str,
    /// The flag selects the corrected program.
    pub(crate) program: fn(&mut Setup, bool),
    pub(crate) needs: Needs,
    pub(crate) symptom: &'static str,
}

pub(crate) const CASES: [Case; 11] = [
    Case { name: "leaked-slot", program: leaked_slot, needs: Needs::Defaults, symptom: "never finishes" },
    Case { name: "stale-answer", program: stale_answer, needs: Needs::Defaults, symptom: "an old answer" },
    Case { name: "late-lease", program: late_lease, needs: Needs::Defaults, symptom: "two holders" },
    Case { name: "nested-read", program: nested_read, needs: Needs::Defaults, symptom: "never finishes" },
    Case { name: "half-frame", program: half_frame, needs: Needs::Defaults, symptom: "a broken frame" },
    Case { name: "full-window", program: full_window, needs: Needs::Defaults, symptom: "never finishes" },
    Case { name: "fatal-reset", program: fatal_reset, needs: Needs::Reset, symptom: "never finishes" },
    Case { name: "no-retry", program: no_retry, needs: Needs::Kill, symptom: "gives up" },
    Case { name: "early-rename", program: early_rename, needs: Needs::PowerCut, symptom: "a torn file" },
    Case { name: "task-per-event", program: task_per_event, needs: Needs::TaskOrder, symptom: "reordered" },
    Case { name: "unfair-timeout", program: unfair_timeout, needs: Needs::TaskOrder, symptom: "timed out" },
];

impl Case {
    /// Allows the fault that the case needs. All other settings are the defaults.
    pub(crate) fn bounds(&self, simulation: quorate_tokio::Simulation) -> quorate_tokio::Simulation {
        match self.needs {
            Needs::Defaults | Needs::TaskOrder => simulation,
            Needs::Reset => simulation.resets(1),
            Needs::Kill => simulation.kills(1),
            Needs::PowerCut => simulation.power_cuts(1),
        }
    }
}

/// Lets virtual time pass.
pub(crate) async fn pause(duration: Duration) {
    sleep_until(Instant::now() + duration).await;
}

pub(crate) async fn listen() -> TcpListener {
    TcpListener::bind(std::net::SocketAddr::from(([0; 4], 80))).await.unwrap()
}

pub(crate) async fn connect() -> io::Result<TcpStream> {
    TcpStream::connect((address("db"), 80)).await
}

pub(crate) async fn call(stream: &mut TcpStream, request: u8) -> io::Result<u8> {
    stream.write_u8(request).await?;
    stream.read_u8().await
}

pub(crate) async fn call_once(request: u8) -> io::Result<u8> {
    call(&mut connect().await?, request).await
}

pub(crate) async fn echo() {
    let listener = listen().await;
    while let Ok((mut stream, _)) = listener.accept().await {
        tokio::spawn(async move {
            while let Ok(byte) = stream.read_u8().await {
                let _ = stream.write_u8(byte).await;
            }
        });
    }
}

/// Answers one request on each connection.
pub(crate) async fn serve(mut answer: impl FnMut(u8) -> u8) {
    let listener = listen().await;
    while let Ok((mut stream, _)) = listener.accept().await {
        if let Ok(request) = stream.read_u8().await {
            let _ = stream.write_u8(answer(request)).await;
        }
    }
}

/// A timeout cancels a checkout, and the pool's slot is never returned.
fn leaked_slot(sim: &mut Setup, is_fixed: bool) {
    sim.host("db", echo);
    sim.client("app", async move {
        let slots = Semaphore::new(1);
        let checkout = async || {
            let slot = slots.acquire().await.unwrap();
            if is_fixed {
                connect().await.unwrap();
            } else {
                slot.forget();
                connect().await.unwrap();
                slots.add_permits(1);
            }
        };
        let _ = timeout(SECOND, checkout()).await;
        checkout().await;
    });
}

/// A connection is reused after a timeout, and the next call reads the old answer.
fn stale_answer(sim: &mut Setup, is_fixed: bool) {
    stale_answer_after(SECOND, sim, is_fixed);
}

pub(crate) fn stale_answer_after(limit: Duration, sim: &mut Setup, is_fixed: bool) {
    sim.host("db", echo);
    sim.client("app", async move {
        let mut stream = connect().await.unwrap();
        for request in [1, 2] {
            match timeout(limit, call(&mut stream, request)).await {
                Ok(answer) => assert_eq!(answer.unwrap(), request, "an old answer"),
                Err(_) if is_fixed && request == 1 => stream = connect().await.unwrap(),
                Err(_) => {}
            }
        }
    });
}

/// A lease is counted from the answer, not from the request.
fn late_lease(sim: &mut Setup, is_fixed: bool) {
    const LEASE: Duration = Duration::from_secs(10);
    sim.host("db", || async {
        let mut expiry = Instant::now();
        let grant = |_| {
            let is_free = expiry <= Instant::now();
            if is_free {
                expiry = Instant::now() + LEASE;
            }
            is_free.into()
        };
        serve(grant).await;
    });

    let is_held = Rc::new(Cell::new(false));
    for (name, start) in [("first", Duration::ZERO), ("second", LEASE + SECOND)] {
        let is_held = Rc::clone(&is_held);
        sim.client(name, async move {
            pause(start).await;
            let asked = Instant::now();
            let is_granted = call_once(0).await.unwrap() == 1;
            let end = if is_fixed { asked } else { Instant::now() } + LEASE - SECOND / 10;
            if is_granted && Instant::now() < end {
                assert!(!is_held.replace(true), "two holders");
                sleep_until(end).await;
                is_held.set(false);
            }
        });
    }
}

/// A task takes a read lock twice, and a writer comes in between.
fn nested_read(sim: &mut Setup, is_fixed: bool) {
    sim.host("db", || serve(|request| request));
    sim.client("app", async move {
        let lock = Arc::new(RwLock::new(0));
        let shared = Arc::clone(&lock);
        let writer = tokio::spawn(async move {
            let value = call_once(2).await.unwrap();
            *shared.write().await = value;
        });

        let outer = lock.read().await;
        call_once(1).await.unwrap();
        assert_eq!(if is_fixed { *outer } else { *lock.read().await }, *outer);
        drop(outer);
        writer.await.unwrap();
    });
}

/// `read_exact` in a `select!` loses half of a frame.
fn half_frame(sim: &mut Setup, is_fixed: bool) {
    sim.host("db", || async {
        listen().await.accept().await.unwrap().0.write_all(b"abcdefgh").await.unwrap();
    });
    sim.client("app", async move {
        let mut stream = connect().await.unwrap();
        let mut frame = [0; 4];
        let mut filled = 0;
        while filled < frame.len() {
            let rest = &mut frame[filled..];
            let read =
                async { if is_fixed { stream.read(rest).await } else { stream.read_exact(rest).await } };
            tokio::select! {
                biased;
                count = read => filled += count.unwrap(),
                () = pause(10 * SECOND) => {}
            }
        }
        assert_eq!(&frame, b"abcd", "a broken frame");
    });
}

/// Both sides write much before they read.
fn full_window(sim: &mut Setup, is_fixed: bool) {
    const BYTES: usize = 70_000;
    async fn exchange(mut stream: TcpStream, reads_first: bool) {
        let mut buffer = vec![0; BYTES];
        for reads in [reads_first, !reads_first] {
            if reads {
                stream.read_exact(&mut buffer).await.unwrap();
            } else {
                stream.write_all(&buffer).await.unwrap();
            }
        }
    }
    sim.host("db", move || async move { exchange(listen().await.accept().await.unwrap().0, is_fixed).await });
    sim.client("app", async { exchange(connect().await.unwrap(), false).await });
}

/// One client's reset ends the server.
fn fatal_reset(sim: &mut Setup, is_fixed: bool) {
    sim.host("db", move || async move {
        let listener = listen().await;
        while let Ok((mut stream, _)) = listener.accept().await {
            match stream.read_u8().await {
                Ok(request) => drop(stream.write_u8(request).await),
                Err(_) if is_fixed => {}
                Err(_) => return,
            }
        }
    });
    sim.client("app", async {
        while call_once(1).await.is_err() {
            pause(30 * SECOND).await;
        }
    });
}

/// A client gives up when it is refused during a restart.
fn no_retry(sim: &mut Setup, is_fixed: bool) {
    sim.host("db", echo);
    sim.client("app", async move {
        loop {
            match timeout(60 * SECOND, call_once(1)).await {
                Ok(Ok(_)) => return,
                Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => {
                    assert!(is_fixed, "the client gives up");
                    pause(10 * SECOND).await;
                }
                _ => {}
            }
        }
    });
}

/// A file is renamed without a sync.
fn early_rename(sim: &mut Setup, is_fixed: bool) {
    sim.host("db", move || async move {
        let disk = folder("db");
        if let Ok(state) = fs::read(disk.join("state")) {
            assert_eq!(state, [7; 4], "a torn file");
        }
        let store = |value| {
            let mut file = fs::File::create(disk.join("new")).unwrap();
            file.write_all(&[value; 4]).unwrap();
            if is_fixed {
                file.sync_data().unwrap();
            }
            fs::rename(disk.join("new"), disk.join("state")).unwrap();
            sync_dir(&disk).unwrap();
            value
        };
        serve(store).await;
    });
    sim.client("app", async {
        while !matches!(timeout(60 * SECOND, call_once(7)).await, Ok(Ok(_))) {
            pause(10 * SECOND).await;
        }
    });
}

/// A task is spawned for each event, so events change their order.
fn task_per_event(sim: &mut Setup, is_fixed: bool) {
    sim.host("db", || async { listen().await.accept().await.unwrap().0.write_all(&[1, 2]).await.unwrap() });
    sim.client("app", async move {
        let mut stream = connect().await.unwrap();
        let (events, mut handled) = mpsc::channel(2);
        while let Ok(event) = stream.read_u8().await {
            let events = events.clone();
            let forward = async move { events.send(event).await.unwrap() };
            if is_fixed {
                forward.await;
            } else {
                tokio::spawn(forward);
            }
        }
        assert_eq!([handled.recv().await, handled.recv().await], [Some(1), Some(2)], "reordered");
    });
}

/// A timeout wins a `select!` although a message is waiting.
fn unfair_timeout(sim: &mut Setup, is_fixed: bool) {
    sim.host("db", echo);
    sim.client("app", async move {
        let (answers, mut inbox) = mpsc::unbounded_channel();
        let deadline = Instant::now() + SECOND;
        answers.send(call_once(1).await.unwrap()).unwrap();
        let answer = if is_fixed {
            tokio::select! { biased; answer = inbox.recv() => answer, () = sleep_until(deadline) => None }
        } else {
            tokio::select! { answer = inbox.recv() => answer, () = sleep_until(deadline) => None }
        };
        assert!(answer.is_some(), "timed out beside a message");
    });
}
