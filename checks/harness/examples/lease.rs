//! A lease service on tokio, whose log is validated against its model.

use quorate::prelude::*;
use quorate::validate::Validator;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tracing::info;

#[derive(Default)]
struct Service {
    /// The holder and the deadline of each lease.
    leases: Mutex<HashMap<usize, (u8, Instant)>>,
    /// The planted defect: a release does not check who holds the lease.
    is_careless: bool,
}

impl Service {
    async fn acquire(&self, key: usize, client: u8, ttl: Duration) {
        let mut leases = self.leases.lock().await;
        let granted = leases.get(&key).is_none_or(|(_, deadline)| *deadline <= Instant::now());
        if granted {
            leases.insert(key, (client, Instant::now() + ttl));
        }
        info!(action = "Acquire", key, client, granted);
    }

    async fn release(&self, key: usize, client: u8) {
        let mut leases = self.leases.lock().await;
        if leases.get(&key).is_some_and(|(holder, _)| *holder == client || self.is_careless) {
            leases.remove(&key);
            info!(action = "Release", key, client);
        }
    }
}

/// The model: two leases and three clients. It has no clock, so a lease may expire at any time.
struct Leases;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct State {
    holders: [Option<u8>; 2],
}

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Acquire { key: usize, client: u8, granted: bool },
    Release { key: usize, client: u8 },
    Expire { key: usize },
}

impl Model for Leases {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for (key, holder) in state.holders.into_iter().enumerate() {
            for client in 0..3 {
                actions.push(Action::Acquire { key, client, granted: holder.is_none() });
            }
            if let Some(client) = holder {
                actions.extend([Action::Release { key, client }, Action::Expire { key }]);
            }
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Acquire { key, client, granted: true } => next.holders[key] = Some(client),
            Action::Acquire { .. } => {}
            Action::Release { key, .. } | Action::Expire { key } => next.holders[key] = None,
        }
        Some(next)
    }
}

impl Spec for Leases {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Acquire"), Kind("Release"), Kind("Expire")]
    }

    fn kind(&self, action: &Action) -> Kind {
        match action {
            Action::Acquire { .. } => Kind("Acquire"),
            Action::Release { .. } => Kind("Release"),
            Action::Expire { .. } => Kind("Expire"),
        }
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

/// Client 0 releases a lease that has expired, and that client 1 has taken since.
async fn workload(service: Arc<Service>, key: usize) {
    service.acquire(key, 0, Duration::ZERO).await;
    service.acquire(key, 1, Duration::from_secs(60)).await;
    service.acquire(key, 2, Duration::from_secs(60)).await;
    service.release(key, 0).await;
    service.release(key, 1).await;
}

#[tokio::main]
async fn main() -> std::io::Result<()> {
    let (file, path) = tempfile::NamedTempFile::with_suffix(".jsonl")?.keep()?;
    tracing_subscriber::fmt().json().with_writer(file).init();

    let is_careless = std::env::args().any(|argument| argument == "careless");
    let service = Arc::new(Service { is_careless, ..Service::default() });
    let tasks = [0, 1].map(|key| tokio::spawn(workload(Arc::clone(&service), key)));
    for task in tasks {
        task.await?;
    }

    let validator = Validator::new(Leases).unlogged(["Expire"]);
    println!("{}", quorate::test::validates(&validator, [&path]));
    std::fs::remove_file(path)
}
