//! Starts a replica.

use super::Replica;
use super::export::unreadable_snapshot;
use super::layout::layout;
use super::origin::{Origin, first_slot};
use super::service::{Notice, Request, Service, State, Status};
use super::settings::{self, Adjustment};
use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::node::Node;
use crate::storage::{blocking, volume_bytes};
use crate::system::random;
use quorate_core::paxos::forwarder::Forwarder;
use quorate_core::paxos::{self, member, server};
use quorate_machine::{Agreed, LogEvent, Replicated};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::Notify;

type OnChange<C> = Box<dyn FnMut(LogEvent<'_, C>) + Send>;

/// The settings of a [`Replica`].
#[must_use]
pub struct ReplicaBuilder<A: Replicated> {
    election_timeout: Duration,
    adjustments: Vec<Adjustment>,
    replaces_lost_disks: bool,
    may_found: bool,
    export: Option<PathBuf>,
    on_change: OnChange<A::Change>,
}

impl<A: Replicated> ReplicaBuilder<A> {
    pub(super) fn new() -> Self {
        ReplicaBuilder {
            election_timeout: Duration::from_millis(500),
            adjustments: Vec::new(),
            replaces_lost_disks: true,
            may_found: true,
            export: None,
            on_change: Box::new(|_| {}),
        }
    }

    /// A replica campaigns after one to two times this long without a leader. The default is 500 ms. It must be well
    /// above a round trip and a sync. The other timers are fractions of it.
    pub fn election_timeout(mut self, timeout: Duration) -> Self {
        self.election_timeout = timeout;
        self
    }

    /// Adjusts the settings of Paxos, as in `.paxos(|paxos| paxos.compact_every = 10_000)`. The number of voters, the
    /// quorums and `clients` are unsafe to change, so a directory or a peer with other values is refused. Quorums that
    /// are left as they were become majorities of the voters.
    pub fn paxos(mut self, adjust: impl FnOnce(&mut server::Config) + Send + 'static) -> Self {
        self.adjustments.push(Box::new(adjust));
        self
    }

    /// Receives the changes that [`Replicated::apply_noting`] reports, in log order. A restart repeats those since
    /// the last snapshot on disk. The replica waits for the callback, so it must not block.
    pub fn on_change(mut self, callback: impl FnMut(LogEvent<'_, A::Change>) + Send + 'static) -> Self {
        self.on_change = Box::new(callback);
        self
    }

    /// Founds a new cluster, of any size, with the state in an [export](Replica::export). It needs a name of its
    /// own, and its log continues above the export's index.
    ///
    /// Every founding member needs the same file. Without a usable one, an empty directory joins the cluster once
    /// that works. So keep this setting after you delete the file, or turn [`may_found`](Self::may_found) off. A directory
    /// of that cluster restarts with or without the setting, and ignores a file that the cluster has exported itself.
    /// Any other that holds data is refused: with `Mismatch`, or with `Invalid` under the old cluster's name.
    ///
    /// A sole member has no cluster to join. So its empty directory fails with `Damaged` for a truncated or
    /// altered export, and with `Invalid` for the old name or another kind of file.
    pub fn found_from(mut self, file: impl Into<PathBuf>) -> Self {
        self.export = Some(file.into());
        self
    }

    /// Whether an empty directory may take part in founding a cluster, from nothing or from an export. The default is
    /// `true`. Turn it off once the cluster exists: if every member then starts on an unmounted volume, calls fail, and
    /// no second cluster serves old or empty data. An empty directory still joins a cluster that works, and learns from
    /// its peers whether that was founded from an export.
    pub fn may_found(mut self, may_found: bool) -> Self {
        self.may_found = may_found;
        self
    }

    /// Whether a replica that has lost its directory gets its vote back, once it has caught up and its earlier
    /// directory has been silent, or has heard no leader, for four election timeouts. The default is `true`. The leader's
    /// setting decides, so use the same on every replica.
    pub fn replace_lost_disks(mut self, replaces: bool) -> Self {
        self.replaces_lost_disks = replaces;
        self
    }

    /// Recovers the replica from its directory, and runs it on the current tokio runtime. Does not wait for peers.
    ///
    /// # Errors
    /// If a setting is invalid, the port is taken, or the directory is refused.
    pub async fn start(self, config: Config) -> Result<Replica<A>, Error> {
        let ReplicaBuilder {
            election_timeout,
            adjustments,
            replaces_lost_disks,
            may_found,
            export,
            mut on_change,
        } = self;
        if !(Duration::from_millis(10)..=Duration::from_hours(1)).contains(&election_timeout) {
            return Err(Error::invalid(format_args!(
                "expected an election timeout from 10 ms to 1 h, got {election_timeout:?}"
            )));
        }

        let volume_bytes = volume_bytes(&config.directory);
        let mut settings = settings::settings(&config, adjustments, replaces_lost_disks, volume_bytes)?;
        let config = settings::with_fixed(config, &settings.server);
        let find_origin = move || Origin::<A>::find(config, export.as_deref(), may_found);
        let Origin { mut config, initial, flaw } = blocking(find_origin).await?;

        let first_slot = first_slot(&config.identity()?);
        settings.nonce = Some(random());
        settings.origin = first_slot.unwrap_or_default();
        // A sole member founds its cluster when it creates its directory, even if it never writes an entry.
        let is_alone = config.member_count()? == 1;
        settings.may_found = (may_found || is_alone) && first_slot.is_some();
        let founding_ban = match flaw {
            Some(flaw) => {
                tracing::warn!("this replica can only join a cluster that works, because of {flaw}");
                Some(format!("it can only join a cluster that works, because of {flaw}").into())
            }
            None => (!settings.may_found)
                .then(|| "it may only join a cluster that works, and not found one".into()),
        };

        // A voter that is displaced must be heard again well before its disk could be replaced.
        config.displaced_backoff = election_timeout * 2;
        // Each of the user's values in a checkpoint was verified before.
        config.verifies_checkpoints = false;

        let directory = config.directory.clone();
        let changes = Arc::new(Notify::new());
        let changed = Arc::clone(&changes);
        let final_status = Arc::new(OnceLock::new());
        let diverged = Arc::clone(&final_status);
        let builder = Node::<Service<A>>::builder(settings)
            .layout(layout())
            .reporting_room(Request::Room)
            .beginning_with(initial)
            .timers(move |timer| settings::duration(timer, election_timeout))
            .check_notice(move |notice| check::<A>(notice, &directory, &diverged))
            .on_notice(move |notice| match notice {
                Notice::LeaderOrRole => changed.notify_waiters(),
                Notice::Member(member::Notice::Server(notice)) => {
                    if let Some(event) = Forwarder::<State<A>>::news(&notice) {
                        on_change(event);
                    }
                    report(&notice);
                }
                Notice::Member(member::Notice::Entered(next)) => {
                    tracing::info!(next.number, ?next.disks, "the replica has entered a configuration");
                }
                Notice::Differs(peer) => {
                    tracing::warn!("ignoring node {peer}, whose history differs from this replica's");
                }
                Notice::Member(_) | Notice::Diverged(_) => {}
            });

        let node = builder.start(config.clone()).await.map_err(|error| match error.kind() {
            ErrorKind::Damaged => error
                .with_hint("if a quorum of the others is intact, move the directory away and start again"),
            ErrorKind::Diverged => {
                tracing::error!("node {} does not start: {error}", config.id);
                error
            }
            _ => error,
        })?;
        Ok(Replica { node, config: Arc::new(config), changes, final_status, election_timeout, founding_ban })
    }
}

/// Fails if the replica cannot execute its cluster's log.
fn check<A: Replicated>(
    notice: &Notice<A>,
    directory: &Path,
    final_status: &OnceLock<Status>,
) -> Result<(), Error> {
    match notice {
        Notice::Diverged(status) => {
            final_status.get_or_init(|| status.clone());
            Err(Error::in_file(
                ErrorKind::Diverged,
                directory,
                "the history of this replica differs from that of a majority of the voters, so one of their disks \
                 has lost data, or was reverted to an older copy; this directory may hold commands that they lack: \
                 export it, and then move it away, or found a new cluster from the export",
            ))
        }
        Notice::Member(member::Notice::Server(server::Notice::Unreadable(slot))) => {
            Err(unreadable_snapshot(directory, *slot))
        }
        Notice::Member(member::Notice::OtherCluster) => Err(Error::in_file(
            ErrorKind::Mismatch,
            directory,
            "the peers belong to another cluster of this name, and one of the two was formed by empty replicas; \
             export the directories of the cluster that you want to keep",
        )),
        _ => Ok(()),
    }
}

/// Logs what an operator should know.
fn report<C, D>(notice: &server::Notice<C, D>) {
    match notice {
        server::Notice::Log(paxos::Notice::Role(role)) => {
            tracing::info!(?role, "the replica's role has changed")
        }
        server::Notice::Log(paxos::Notice::Refused { by, .. }) => {
            tracing::warn!("this replica has no vote for now, because node {by} knows an earlier disk of it");
        }
        _ => {}
    }
}
