//! The hosts and clients of one run.

use super::settings::Settings;
use std::panic::Location;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

pub(super) type Main = Pin<Box<dyn Future<Output = ()>>>;

/// All that a run depends on, besides its plan.
#[derive(Clone)]
pub(super) struct Subject {
    /// Tells the runs of this check from those of others in the process.
    pub(super) id: u64,
    pub(super) setup: Arc<dyn Fn(&mut Setup) + Send + Sync>,
    pub(super) settings: Settings,
    pub(super) stated_at: &'static Location<'static>,
}

impl Subject {
    #[track_caller]
    pub(super) fn new(setup: impl Fn(&mut Setup) + Send + Sync + 'static) -> Subject {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let id = COUNT.fetch_add(1, Relaxed);
        Subject { id, setup: Arc::new(setup), settings: Settings::default(), stated_at: Location::caller() }
    }
}

pub(super) struct Definition {
    pub(super) name: String,
    pub(super) is_client: bool,
    pub(super) program: Program,
}

pub(super) enum Program {
    /// Returns the main task of a runtime that the simulation builds.
    Async(Box<dyn FnMut() -> Main>),
    Blocking(Box<dyn FnMut()>),
}

/// Collects the hosts and clients of one run of a [`Simulation`](crate::Simulation).
///
/// Each has a host name, addresses, a loopback, a [folder](crate::folder) and a main thread of its own. Only one
/// thread runs at a time, so they may share memory for assertions, and their code need not be `Send`.
pub struct Setup {
    pub(super) hosts: Vec<Definition>,
    pub(super) at_end: Vec<Box<dyn FnOnce()>>,
}

impl Setup {
    /// Adds a server. `main` is called at the start, and again after each kill or power cut. The tasks that it
    /// spawns keep running if it returns.
    pub fn host<F>(&mut self, name: &str, mut main: impl FnMut() -> F + 'static)
    where
        F: Future<Output = ()> + 'static,
    {
        let main = Box::new(move || Box::pin(main()) as Main);
        self.hosts.push(Definition {
            name: name.to_owned(),
            is_client: false,
            program: Program::Async(main),
        });
    }

    /// Adds a client, which never crashes and must finish. The clients start together, as soon as every server
    /// waits for a packet or a timer.
    pub fn client(&mut self, name: &str, main: impl Future<Output = ()> + 'static) {
        let mut main = Some(Box::pin(main) as Main);
        let main = Box::new(move || main.take().expect("expected a client to start once"));
        self.hosts.push(Definition { name: name.to_owned(), is_client: true, program: Program::Async(main) });
    }

    /// Adds a server whose `main` blocks, and builds a runtime itself if it needs one. `main` is called at the
    /// start, and again after each crash. When it returns, the server ends with all its threads.
    ///
    /// ```standalone_crate
    /// use std::io::{Read, Write};
    /// use std::net::{TcpListener, TcpStream};
    ///
    /// quorate_tokio::intercept_io!();
    ///
    /// fn main() {
    /// #   if cfg!(not(target_os = "linux")) { return }
    ///     let simulation = quorate_tokio::Simulation::new(|sim| {
    ///         sim.blocking_host("db", || {
    ///             for stream in TcpListener::bind("0.0.0.0:80").unwrap().incoming() {
    ///                 std::thread::spawn(|| stream?.write_all(b"hello"));
    ///             }
    ///         });
    ///         sim.blocking_client("app", || {
    ///             let mut greeting = String::new();
    ///             TcpStream::connect("db:80").unwrap().read_to_string(&mut greeting).unwrap();
    ///             assert_eq!(greeting, "hello");
    ///         });
    ///     });
    ///     simulation.deviations(1).check();
    /// }
    /// ```
    pub fn blocking_host(&mut self, name: &str, main: impl FnMut() + 'static) {
        let program = Program::Blocking(Box::new(main));
        self.hosts.push(Definition { name: name.to_owned(), is_client: false, program });
    }

    /// Adds a client whose `main` blocks. It has finished when `main` returns, which also ends its threads.
    pub fn blocking_client(&mut self, name: &str, main: impl FnOnce() + 'static) {
        let mut main = Some(main);
        let main = Box::new(move || main.take().expect("expected a client to start once")());
        self.hosts.push(Definition {
            name: name.to_owned(),
            is_client: true,
            program: Program::Blocking(main),
        });
    }

    /// Calls `assertions` when all clients have finished, all packets have arrived and all servers are up,
    /// except those that have ended or that a client keeps down.
    pub fn at_end(&mut self, assertions: impl FnOnce() + 'static) {
        self.at_end.push(Box::new(assertions));
    }
}
