//! Writes the agent's snapshots in the background, so that a full or stalled disk does not stop its checks and heartbeats.

use super::store::{Snapshot, Store};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::timeout;
use tracing::{error, info};

/// How long the agent waits for a write, and the pause before a failed one is repeated.
const PATIENCE: Duration = Duration::from_secs(1);
/// A write that takes this long counts as failed, until it ends.
const STALL: Duration = Duration::from_secs(5);

/// The outcome of the snapshots up to a number.
#[derive(Default)]
struct Progress {
    number: u64,
    failure: Option<String>,
}

pub(super) struct Disk {
    latest: watch::Sender<(u64, Arc<Snapshot>)>,
    progress: watch::Receiver<Progress>,
    /// Whether the disk has been behind since a wait for it timed out.
    is_slow: bool,
}

impl Disk {
    pub(super) fn start(store: Store) -> Disk {
        let (latest, snapshots) = watch::channel(Default::default());
        let (reports, progress) = watch::channel(Progress::default());
        tokio::spawn(keep_writing(store.into(), snapshots, reports));
        Disk { latest, progress, is_slow: false }
    }

    /// The number of the last snapshot.
    pub(super) fn submitted(&self) -> u64 {
        self.latest.borrow().0
    }

    /// Writes a snapshot. It waits for that, unless the disk is slow or failing.
    pub(super) async fn save(&mut self, snapshot: Snapshot) {
        self.is_slow &= self.outcome(self.submitted()).is_none();
        let number = self.submitted() + 1;
        self.latest.send_replace((number, Arc::new(snapshot)));

        if !self.is_slow && self.failure().is_none() {
            // With a copy of the receiver, `changed` still reports this write.
            let mut progress = self.progress.clone();
            self.is_slow =
                timeout(PATIENCE, progress.wait_for(|progress| progress.number >= number)).await.is_err();
        }
    }

    /// Whether this snapshot, or a later one, is durable; `None` until that is known.
    pub(super) fn outcome(&self, number: u64) -> Option<bool> {
        let progress = self.progress.borrow();
        (progress.number >= number).then(|| progress.failure.is_none())
    }

    pub(super) fn failure(&self) -> Option<String> {
        self.progress.borrow().failure.clone()
    }

    pub(super) async fn changed(&mut self) -> anyhow::Result<()> {
        Ok(self.progress.changed().await?)
    }
}

async fn keep_writing(
    store: Arc<Store>,
    mut snapshots: watch::Receiver<(u64, Arc<Snapshot>)>,
    progress: watch::Sender<Progress>,
) {
    let mut durable = None;
    while snapshots.changed().await.is_ok() {
        let (number, snapshot) = snapshots.borrow_and_update().clone();
        let is_durable = durable.as_ref() == Some(&snapshot);
        let outcome = if is_durable { Ok(()) } else { write(&store, Arc::clone(&snapshot), &progress).await };

        durable = outcome.is_ok().then_some(snapshot);
        report(&progress, number, outcome.err().map(|error| format!("{error:#}")));
        if durable.is_none() {
            let _ = timeout(PATIENCE, snapshots.changed()).await;
            snapshots.mark_changed();
        }
    }
}

async fn write(
    store: &Arc<Store>,
    snapshot: Arc<Snapshot>,
    progress: &watch::Sender<Progress>,
) -> anyhow::Result<()> {
    let store = Arc::clone(store);
    let mut task = tokio::task::spawn_blocking(move || store.save(snapshot));
    if let Ok(outcome) = timeout(STALL, &mut task).await {
        return outcome?;
    }

    // Later snapshots fail too, for as long as this one hangs.
    report(progress, u64::MAX, Some(format!("a write has taken more than {STALL:?}")));
    task.await?
}

fn report(progress: &watch::Sender<Progress>, number: u64, failure: Option<String>) {
    let previous = progress.send_replace(Progress { number, failure: failure.clone() });
    match failure {
        _ if failure == previous.failure => {}
        Some(cause) => error!("cannot write to the data directory, so new registrations fail: {cause}"),
        None => info!("the data directory takes writes again"),
    }
}
