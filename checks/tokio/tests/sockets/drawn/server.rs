//! A server that saves each request in a log, reads it back, and then answers. It panics if its disk fails.

use crate::HAS_FRESH_STATICS;
use fastrand::Rng;
use quorate_tokio::{Setup, folder};
use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom, Write};
use std::net::{SocketAddr, UdpSocket};
use std::sync::atomic::{AtomicU8, Ordering::SeqCst};
use std::sync::{Arc, Condvar, LazyLock, Mutex, OnceLock, PoisonError, mpsc};
use std::thread;

type Job = Box<dyn FnOnce() + Send>;

/// Where the server does its work.
#[derive(Clone, Copy, Debug)]
enum Style {
    Inline,
    ThreadForEach,
    CondvarPool,
    BlockingJobs,
    OwnRuntime,
}

/// The state that it keeps in a static.
#[derive(Clone, Copy, Debug)]
pub(super) enum Global {
    None,
    /// A count that nobody reads.
    Metric,
    /// A file in the server's folder.
    Logger,
    /// A count that each answer includes.
    Serial,
    /// A lock around the log.
    Lock,
    /// A thread that writes the log.
    Writer,
}

#[derive(Default)]
pub(super) struct Statics {
    count: AtomicU8,
    logger: OnceLock<File>,
    lock: Mutex<()>,
    writer: OnceLock<mpsc::Sender<Job>>,
}

static STATICS: LazyLock<Statics> = LazyLock::new(Statics::default);

impl Statics {
    /// If hosts share their statics, each check has a stand-in that outlives all its runs. Otherwise all use
    /// `STATICS`.
    pub(super) fn for_a_check() -> Option<&'static Statics> {
        (!HAS_FRESH_STATICS).then(|| &*Box::leak(Box::default()))
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Server {
    name: &'static str,
    style: Style,
    pub(super) global: Global,
}

/// One start of a server.
struct Process {
    server: Server,
    statics: &'static Statics,
    log: Mutex<File>,
    requests: AtomicU8,
}

impl Server {
    pub(super) fn draw(name: &'static str, random: &mut Rng) -> Server {
        let styles =
            [Style::Inline, Style::ThreadForEach, Style::CondvarPool, Style::BlockingJobs, Style::OwnRuntime];
        let globals = [Global::Metric, Global::Logger, Global::Serial, Global::Lock, Global::Writer];
        let global = if random.bool() { Global::None } else { random.choice(globals).unwrap() };
        Server { name, style: random.choice(styles).unwrap(), global }
    }

    pub(super) fn add_to(self, sim: &mut Setup, statics: Option<&'static Statics>) {
        let path = folder(self.name).join("log");
        fs::write(&path, "").unwrap();
        let start = move || {
            let log = File::options().read(true).write(true).open(&path).unwrap();
            let statics = statics.unwrap_or_else(|| &STATICS);
            Arc::new(Process { server: self, statics, log: Mutex::new(log), requests: AtomicU8::new(0) })
        };

        match self.style {
            Style::Inline => sim.blocking_host(self.name, move || start().serve(|job| job())),
            Style::ThreadForEach => {
                sim.blocking_host(self.name, move || start().serve(|job| drop(thread::spawn(job))))
            }
            Style::CondvarPool => sim.blocking_host(self.name, move || start().serve(condvar_pool())),
            Style::BlockingJobs => sim.host(self.name, move || start().serve_with_tasks()),
            Style::OwnRuntime => sim.blocking_host(self.name, move || {
                let runtime =
                    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
                runtime.unwrap().block_on(start().serve_with_tasks());
            }),
        }
    }
}

impl Process {
    fn serve(self: Arc<Self>, execute: impl Fn(Job)) {
        let socket = Arc::new(UdpSocket::bind("0.0.0.0:80").unwrap());
        let mut request = [0];
        while let Ok((_, client)) = socket.recv_from(&mut request) {
            let process = Arc::clone(&self);
            let socket = Arc::clone(&socket);
            execute(Box::new(move || {
                if let Some(answer) = process.answer(request[0]) {
                    socket.send_to(&answer, client).unwrap();
                }
            }));
        }
    }

    async fn serve_with_tasks(self: Arc<Self>) {
        let socket = Arc::new(tokio::net::UdpSocket::bind(SocketAddr::from(([0; 4], 80))).await.unwrap());
        let mut request = [0];
        while let Ok((_, client)) = socket.recv_from(&mut request).await {
            let process = Arc::clone(&self);
            let socket = Arc::clone(&socket);
            tokio::spawn(async move {
                if let Some(answer) =
                    tokio::task::spawn_blocking(move || process.answer(request[0])).await.unwrap()
                {
                    socket.send_to(&answer, client).await.unwrap();
                }
            });
        }
    }

    fn answer(self: Arc<Self>, request: u8) -> Option<[u8; 2]> {
        let statics = self.statics;
        let count = statics.count.fetch_add(1, SeqCst);
        if HAS_FRESH_STATICS {
            assert_eq!(
                count,
                self.requests.fetch_add(1, SeqCst),
                "the static has counted for another process"
            );
        }

        match self.server.global {
            Global::None | Global::Metric => self.save(request),
            Global::Logger => {
                // The file is created outside the initialiser, which a crash must not interrupt.
                let file = File::create(folder(self.server.name).join("messages")).unwrap();
                writeln!(statics.logger.get_or_init(|| file), "a request").unwrap();
                self.save(request);
            }
            Global::Serial => {
                self.save(request);
                return Some([request, count]);
            }
            Global::Lock => {
                let _guard = statics.lock.lock().unwrap_or_else(PoisonError::into_inner);
                self.save(request);
            }
            Global::Writer => {
                let (done, saved) = mpsc::channel();
                let job = move || {
                    self.save(request);
                    let _ = done.send(());
                };
                statics.writer.get_or_init(start_writer).send(Box::new(job)).ok()?;
                saved.recv().ok()?;
            }
        }
        Some([request, 0])
    }

    fn save(&self, request: u8) {
        let mut log = self.log.lock().unwrap();
        let offset = log.seek(SeekFrom::End(0)).unwrap();
        log.write_all(&[request]).unwrap();
        log.sync_data().unwrap();

        let mut saved = [0];
        log.seek(SeekFrom::Start(offset)).unwrap();
        log.read_exact(&mut saved).unwrap();
        assert_eq!(saved, [request]);
    }
}

fn start_writer() -> mpsc::Sender<Job> {
    let (jobs, queue) = mpsc::channel::<Job>();
    thread::spawn(|| {
        for job in queue {
            job();
        }
    });
    jobs
}

/// Starts two workers, and returns the function that gives them a job.
fn condvar_pool() -> impl Fn(Job) {
    let pool = Arc::new((Mutex::new(VecDeque::<Job>::new()), Condvar::new()));
    for _ in 0..2 {
        let pool = Arc::clone(&pool);
        thread::spawn(move || {
            let (queue, filled) = &*pool;
            loop {
                let job =
                    filled.wait_while(queue.lock().unwrap(), |jobs| jobs.is_empty()).unwrap().pop_front();
                job.unwrap()();
            }
        });
    }

    move |job| {
        pool.0.lock().unwrap().push_back(job);
        pool.1.notify_one();
    }
}
