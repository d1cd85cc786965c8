//! The hosts and clients of one run.

use super::settings::Settings;
use std::panic::Location;
use std::pin::Pin;
use std::sync::Arc;

pub(super) type Main = Pin<Box<dyn Future<Output = ()>>>;

/// All that a run depends on, besides its plan.
#[derive(Clone)]
pub(super) struct Subject {
    pub(super) setup: Arc<dyn Fn(&mut Setup) + Send + Sync>,
    pub(super) settings: Settings,
    pub(super) stated_at: &'static Location<'static>,
}

impl Subject {
    #[track_caller]
    pub(super) fn new(setup: impl Fn(&mut Setup) + Send + Sync + 'static) -> Subject {
        Subject { setup: Arc::new(setup), settings: Settings::default(), stated_at: Location::caller() }
    }
}

pub(super) struct Definition {
    pub(super) name: String,
    pub(super) is_client: bool,
    pub(super) main: Box<dyn FnMut() -> Main>,
}

/// Collects the hosts and clients of one run of a [`Simulation`](crate::Simulation).
///
/// Each has a host name, addresses, a loopback, a [folder](crate::folder) and a tokio runtime of its own. They
/// may share memory for assertions, and their futures need not be `Send`.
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
        self.hosts.push(Definition { name: name.to_owned(), is_client: false, main });
    }

    /// Adds a client, which never crashes and must finish. The clients start together, as soon as every server
    /// waits for a packet or a timer.
    pub fn client(&mut self, name: &str, main: impl Future<Output = ()> + 'static) {
        let mut main = Some(Box::pin(main) as Main);
        let main = Box::new(move || main.take().expect("expected a client to start once"));
        self.hosts.push(Definition { name: name.to_owned(), is_client: true, main });
    }

    /// Calls `assertions` when all clients have finished, all packets have arrived and all servers are up.
    pub fn at_end(&mut self, assertions: impl FnOnce() + 'static) {
        self.at_end.push(Box::new(assertions));
    }
}
