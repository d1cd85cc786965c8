//! The watches, the sessions and the size of the data directory, for the four-letter words and the admin port.
//!
//! Listings are made one at a time, and on another thread as far as possible.

use super::Port;
use quorate_core::lock::SessionId;
use quorate_core::node::{Node, State};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

/// The watches of this server's clients.
pub(super) struct Watches(Vec<(SessionId, String)>);

impl Watches {
    pub(super) fn of(node: &Node) -> Watches {
        Watches(node.watched_paths())
    }

    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    pub(super) fn by_session(&self) -> BTreeMap<u64, BTreeSet<&str>> {
        group(self.0.iter().map(|(session, path)| (session.0, path.as_str())))
    }

    pub(super) fn by_path(&self) -> BTreeMap<&str, BTreeSet<u64>> {
        group(self.0.iter().map(|(session, path)| (path.as_str(), session.0)))
    }
}

/// The sessions of the whole cluster.
pub(super) struct Sessions {
    state: State,
    /// On the leader: the milliseconds that are left, each with its session.
    expiries: Vec<(u64, u64)>,
}

impl Sessions {
    pub(super) fn of(node: &Node) -> Sessions {
        let sessions = node.state().tree().sessions();
        let expiries = sessions.filter_map(|(id, _)| Some((node.expires_in_ms(id)?, id.0))).collect();
        Sessions { state: node.state().clone(), expiries }
    }

    pub(super) fn timeouts_ms(&self) -> Vec<(u64, u32)> {
        self.state.tree().sessions().map(|(id, session)| (id.0, session.timeout_ms)).collect()
    }

    /// The sessions by the time of their expiry, on a clock that shows `now_ms`.
    pub(super) fn by_expiry(&self, now_ms: u64) -> BTreeMap<u64, BTreeSet<u64>> {
        group(self.expiries.iter().map(|(left_ms, session)| (now_ms + left_ms, *session)))
    }

    pub(super) fn ephemerals(&self) -> BTreeMap<u64, BTreeSet<&str>> {
        let tree = self.state.tree();
        let owned_by = |id: SessionId| tree.ephemerals(id).map(move |path| (id.0, path.as_str()));
        group(tree.sessions().flat_map(|(id, _)| owned_by(id)))
    }
}

fn group<K: Ord, V: Ord>(pairs: impl Iterator<Item = (K, V)>) -> BTreeMap<K, BTreeSet<V>> {
    let mut groups = BTreeMap::<K, BTreeSet<V>>::new();
    for (key, value) in pairs {
        groups.entry(key).or_default().insert(value);
    }
    groups
}

impl Port {
    /// Copies data out of the node, and renders it on another thread. `None` if the engine has stopped.
    pub(super) async fn list<D: Send + 'static, T: Send + 'static>(
        &self,
        copy: fn(&Node) -> D,
        render: impl FnOnce(&D) -> T + Send + 'static,
    ) -> Option<T> {
        let turn = Arc::clone(&self.listing).lock_owned().await;
        let data = self.engine.inspect(copy).await?;

        let task = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            render(&data)
        });
        task.await.ok()
    }

    /// The size of the log and the snapshots.
    pub(super) async fn data_dir_bytes(&self) -> Option<u64> {
        let directory = PathBuf::from(self.settings.shown_value("dataDir")?);
        let measure = move |_: &()| {
            let files = directory.read_dir().ok()?;
            Some(files.filter_map(|file| Some(file.ok()?.metadata().ok()?.len())).sum::<u64>())
        };
        self.list(|_| (), measure).await?
    }
}
