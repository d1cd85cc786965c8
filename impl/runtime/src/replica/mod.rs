//! Replicates a state machine with Multi-Paxos: the handle that users hold, and its builder.

mod export;
mod service;
mod state;

pub use export::Export;
pub use service::Status;

use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::node::Node;
use crate::storage::{blocking, round_trip};
use export::unreadable_snapshot;
use quorate_core::paxos::forwarder::Timer;
use quorate_core::paxos::server::{self, Notice, clients::Limits};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::{Agreed, LogEvent, Replicated};
use service::{Log, MAX_PENDING, Read, Request, Response, Service};
use state::Entry;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

const MAX_COMMAND_BYTES: u32 = 1 << 20;

/// How long a failed call waits for the status that explains it.
const STATUS_TIMEOUT: Duration = Duration::from_millis(10);

/// Every directory stores these limits, so a change here would refuse all that were created with the defaults.
const CLIENTS: Limits = Limits { residents: 0, sessions: 256, pipeline: 1024 };

/// A handle to one replica of a state machine. It is cheap to clone, and the replica stops when the last clone is dropped.
///
/// ```
/// use quorate_runtime::{Config, Error, Replica, machine::Replicated};
///
/// async fn serve<A: Replicated>(id: u16, command: A::Command) -> Result<(), Error> {
///     let members = ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"];
///     let config = Config::new("example", format!("data-{id}")).members(id, members);
///     let replica = Replica::<A>::start(config).await?;
///     println!("{:?}", replica.execute(command).await?);
///     replica.stopped().await
/// }
/// ```
#[derive(Clone, Debug)]
#[must_use = "the replica stops when its last handle is dropped"]
pub struct Replica<A: Replicated> {
    node: Node<Service<A>>,
    config: Arc<Config>,
    election_timeout: Duration,
}

impl<A: Replicated> Replica<A> {
    /// Starts a replica with the default settings, as [`ReplicaBuilder::start`] does.
    pub async fn start(config: Config) -> Result<Self, Error> {
        Self::builder().start(config).await
    }

    /// Begins a replica with other settings.
    pub fn builder() -> ReplicaBuilder<A> {
        ReplicaBuilder {
            election_timeout: Duration::from_millis(500),
            adjustments: Vec::new(),
            export: None,
            on_change: Box::new(|_| {}),
        }
    }

    /// Executes a command at most once, and returns its output when a quorum has stored it. The replica forwards it
    /// to the leader, and retries across leader changes, even after a timeout or if the future is dropped.
    ///
    /// # Errors
    /// After [`ErrorKind::OutcomeUnknown`], the command may still take effect, so a second call could repeat it.
    /// After any other error it does not. A command that encodes to more than 1 MiB is [`ErrorKind::Invalid`].
    pub async fn execute(&self, command: A::Command) -> Result<A::Output, Error> {
        // Every replica must execute the same value, and the others have only what survives the encoding.
        let (command, bytes) = round_trip(&command)?;
        if bytes > MAX_COMMAND_BYTES as usize {
            return Err(Error::invalid(format_args!(
                "expected a command of at most {MAX_COMMAND_BYTES} bytes, got {bytes}"
            )));
        }

        match self.call(Request::Execute(Entry::Command { bytes: bytes as u32, command })).await? {
            Response::Output(output) => Ok(output),
            refusal => Err(refused(&refusal)),
        }
    }

    /// A linearizable read: it sees every command that completed before this call, at any replica. It takes as
    /// long as a command, because the waiting queries share one empty log entry.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if no quorum responds in time, or the replica stops.
    pub async fn query(&self, query: A::Query) -> Result<A::Answer, Error> {
        match self.call(Request::Read(Read::Query(query))).await.map_err(Error::without_effect)? {
            Response::Answer(answer) => Ok(answer),
            refusal => Err(refused(&refusal)),
        }
    }

    /// Writes the state to a new file, from which a cluster can be [founded](ReplicaBuilder::found_from). Like a
    /// query, it includes every command that completed before this call. The replica keeps serving meanwhile.
    ///
    /// # Errors
    /// If the file exists or cannot be written. [`ErrorKind::Unavailable`] without a quorum: stop the replica then,
    /// and use [`Replica::export_directory`].
    pub async fn export(&self, file: impl Into<PathBuf>) -> Result<Export, Error> {
        let hinted = |error: Error| {
            error.without_effect().with_hint("without a quorum, stop the replica and export its directory")
        };
        let (index, view) = match self.call(Request::Read(Read::View)).await.map_err(hinted)? {
            Response::View(index, view) => (index, view),
            refusal => return Err(refused(&refusal)),
        };

        let file = file.into();
        let config = Arc::clone(&self.config);
        blocking(move || export::write::<A>(&config, &file, Export { index, committed: index }, &view)).await
    }

    /// Writes the state in a stopped replica's directory to a new file, and changes nothing in the directory. Of
    /// `config`, only the directory, the cluster's name and the versions matter.
    ///
    /// The state includes the commands that the replica had accepted without knowing them to be committed, because
    /// their callers may have got a response. It lacks those that never reached this replica.
    ///
    /// # Errors
    /// If the directory is missing, empty, in use or refused, or if the file exists or cannot be written.
    pub async fn export_directory(config: Config, file: impl Into<PathBuf>) -> Result<Export, Error> {
        let file = file.into();
        blocking(move || export::of_directory::<A>(&config, &file)).await
    }

    /// Explains a failure, since even a majority that is running may lack the votes.
    async fn call(
        &self,
        request: Request<A::Command, A::Query>,
    ) -> Result<Response<A::Output, A::Answer, A::View>, Error> {
        let error = match self.node.call(request).await {
            Ok(response) => return Ok(response),
            Err(error) => error,
        };
        Err(match timeout(STATUS_TIMEOUT, self.status()).await {
            Ok(Ok(Status { is_voter: true, .. })) => {
                error.with_hint("a quorum must vote, and a peer that has lost its directory does not")
            }
            Ok(Ok(_)) => error.with_hint(
                "this replica does not vote: a new cluster waits for all members, or its directory was lost",
            ),
            _ => error,
        })
    }

    /// Like [`Replica::execute`], for a thread. See [`Node::blocking_call`].
    pub fn blocking_execute(&self, command: A::Command) -> Result<A::Output, Error> {
        self.node.block_on(self.execute(command))
    }

    /// Like [`Replica::query`], for a thread. See [`Node::blocking_call`].
    pub fn blocking_query(&self, query: A::Query) -> Result<A::Answer, Error> {
        self.node.block_on(self.query(query))
    }

    /// This replica's status. It asks no peer, and fails as [`Node::call`] does.
    pub async fn status(&self) -> Result<Status, Error> {
        match self.node.call(Request::Status).await? {
            Response::Status(status) => Ok(status),
            refusal => Err(refused(&refusal)),
        }
    }

    /// Hands over leadership and finishes the calls in flight, for up to two election timeouts. Then it stops as
    /// [`Node::stop`] does. Commands and queries that begin meanwhile fail with [`ErrorKind::Unavailable`].
    pub async fn stop(&self) -> Result<(), Error> {
        // Without a quorum this fails, and the replica must stop all the same.
        let _ = timeout(self.election_timeout * 2, self.node.call(Request::Drain)).await;
        self.node.stop().await
    }

    /// Waits until the replica has stopped.
    ///
    /// # Errors
    /// The failure that has stopped it, such as a failed sync or a panic of the state machine.
    pub async fn stopped(&self) -> Result<(), Error> {
        self.node.stopped().await
    }
}

fn refused<O, R, V>(response: &Response<O, R, V>) -> Error {
    match response {
        Response::Full => Error::new(
            ErrorKind::Unavailable,
            format_args!("{MAX_PENDING} earlier calls still wait for a quorum"),
        ),
        Response::Stopping => Error::new(ErrorKind::Unavailable, "the replica is stopping"),
        Response::Evicted => Error::outcome_unknown("the replica's session was evicted"),
        _ => unreachable!("a response has the kind of its request"),
    }
}

type Adjustment = Box<dyn FnOnce(&mut server::Config) + Send>;
type OnChange<C> = Box<dyn FnMut(LogEvent<'_, C>) + Send>;

/// The settings of a [`Replica`].
#[must_use]
pub struct ReplicaBuilder<A: Replicated> {
    election_timeout: Duration,
    adjustments: Vec<Adjustment>,
    export: Option<PathBuf>,
    on_change: OnChange<A::Change>,
}

impl<A: Replicated> ReplicaBuilder<A> {
    /// A replica campaigns after one to two times this long without a leader. The default is 500 ms. It must be well
    /// above a round trip and a sync. The other timers are fractions of it.
    pub fn election_timeout(mut self, timeout: Duration) -> Self {
        self.election_timeout = timeout;
        self
    }

    /// Adjusts the settings of Paxos, as in `.paxos(|paxos| paxos.compact_every = 10_000)`. The number of voters, the
    /// quorums and `clients` are unsafe to change, so a directory or a peer with other values is refused.
    pub fn paxos(mut self, adjust: impl FnOnce(&mut server::Config) + Send + 'static) -> Self {
        self.adjustments.push(Box::new(adjust));
        self
    }

    /// Receives the changes that [`Replicated::apply_noting`] reports, in log order. A restart repeats those since
    /// the last snapshot. The replica waits for the callback, so it must not block.
    pub fn on_change(mut self, callback: impl FnMut(LogEvent<'_, A::Change>) + Send + 'static) -> Self {
        self.on_change = Box::new(callback);
        self
    }

    /// Founds a new cluster, of any size, with the state in an [export](Replica::export). It needs a name of its
    /// own, and its log continues above the export's index.
    ///
    /// Every member must start from the same file, and so must one that has lost its directory. A directory that
    /// was founded from the file restarts with or without this setting. Any other that holds data is refused.
    pub fn found_from(mut self, file: impl Into<PathBuf>) -> Self {
        self.export = Some(file.into());
        self
    }

    /// Recovers the replica from its directory, and runs it on the current tokio runtime. Does not wait for peers.
    ///
    /// # Errors
    /// If a setting is invalid, the port is taken, or the directory is refused.
    pub async fn start(self, config: Config) -> Result<Replica<A>, Error> {
        let ReplicaBuilder { election_timeout, adjustments, export, mut on_change } = self;
        if !(Duration::from_millis(10)..=Duration::from_hours(1)).contains(&election_timeout) {
            return Err(Error::invalid(format_args!(
                "expected an election timeout from 10 ms to 1 h, got {election_timeout:?}"
            )));
        }

        let paxos = paxos_settings(&config, adjustments)?;
        let config = config
            .fixed("paxos.log.replicas", paxos.log.replicas)
            .fixed("paxos.log.quorums.prepare", paxos.log.quorums.prepare)
            .fixed("paxos.log.quorums.accept", paxos.log.quorums.accept)
            .fixed("paxos.clients.residents", paxos.clients.residents)
            .fixed("paxos.clients.sessions", paxos.clients.sessions)
            .fixed("paxos.clients.pipeline", paxos.clients.pipeline);
        let (mut config, initial) = blocking(move || export::origin::<A>(config, export.as_deref())).await?;
        // Each of the user's values in a checkpoint was verified as part of a write.
        config.verifies_checkpoints = false;

        let directory = config.directory.clone();
        let builder = Node::<Service<A>>::builder(paxos)
            .initial(initial)
            .timers(move |timer| duration(timer, election_timeout))
            .check_notice(move |notice| check(notice, &directory))
            .on_notice(move |notice| {
                if let Some(event) = Log::<A>::news(&notice) {
                    on_change(event);
                }
                report(&notice);
            });
        let node = builder.start(config.clone()).await.map_err(|error| match error.kind() {
            ErrorKind::Damaged => error.with_hint(
                "if a quorum of the others is intact, move the directory away to rejoin without a vote",
            ),
            _ => error,
        })?;
        Ok(Replica { node, config: Arc::new(config), election_timeout })
    }
}

fn paxos_settings(config: &Config, adjustments: Vec<Adjustment>) -> Result<server::Config, Error> {
    let members = config.member_count()?;
    let mut paxos = server::Config { clients: CLIENTS, ..server::Config::new(members) };
    // Each checkpoint rewrites the log that Paxos retains.
    paxos.log.log_bytes = 32 << 20;
    for adjust in adjustments {
        adjust(&mut paxos);
    }

    paxos.validate().map_err(Error::invalid)?;
    if paxos.log.replicas + paxos.log.observers != members || paxos.clients.sessions < members.into() {
        return Err(Error::invalid(format_args!(
            "expected {members} replicas and observers, and a session for each"
        )));
    }
    // The factor leaves room for the ids and ballots around the commands.
    let needed = paxos.log.message_bytes.max(MAX_COMMAND_BYTES).saturating_mul(2);
    if config.max_message_bytes < needed {
        let found = config.max_message_bytes;
        return Err(Error::invalid(format_args!(
            "expected `max_message_bytes` of at least {needed}, got {found}"
        )));
    }
    Ok(paxos)
}

fn duration(timer: Timer, election_timeout: Duration) -> RangeInclusive<Duration> {
    let exactly = |duration| duration..=duration;
    match timer {
        Timer::Log(TimerKind::Election) => election_timeout..=election_timeout * 2,
        Timer::Log(TimerKind::Heartbeat) => exactly(election_timeout / 5),
        Timer::Log(TimerKind::Resend) | Timer::Retry => exactly(election_timeout / 2),
        Timer::Log(TimerKind::Capture) => exactly(Duration::ZERO),
    }
}

/// Fails if the replica cannot execute its log.
fn check<C, D>(notice: &Notice<C, D>, directory: &Path) -> Result<(), Error> {
    match notice {
        Notice::Unreadable(slot) => Err(unreadable_snapshot(directory, *slot)),
        _ => Ok(()),
    }
}

/// Logs what an operator should know.
fn report<C, D>(notice: &Notice<C, D>) {
    match notice {
        Notice::Log(paxos::Notice::Role(role)) => tracing::info!(?role, "the replica's role has changed"),
        Notice::Log(paxos::Notice::Refused { by, .. }) => {
            tracing::error!("this replica does not vote, because node {by} knows an earlier disk of it");
        }
        _ => {}
    }
}
