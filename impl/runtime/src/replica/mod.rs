//! Replicates a state machine with Multi-Paxos. This file has the handle that users hold, and `builder.rs` starts one.
//! The machine behind it is `paxos::service` of the core.

mod builder;
mod export;
mod layout;
mod origin;
mod settings;

pub use builder::ReplicaBuilder;
pub use export::Export;
pub use service::{PeerStatus, Status};

use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::node::Node;
use crate::storage::{blocking, round_trip};
use quorate_core::paxos::service::{self, Entry, MAX_PENDING, Read, Request, Response, Service};
use quorate_machine::Replicated;
use settings::MAX_COMMAND_BYTES;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::timeout;

/// How long a failed call waits for the status that explains it.
const STATUS_TIMEOUT: Duration = Duration::from_millis(10);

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
    /// Signalled when the leader or this replica's role may have changed.
    changes: Arc<Notify>,
    /// The last status of a replica that has diverged.
    final_status: Arc<OnceLock<Status>>,
    election_timeout: Duration,
    /// Why this replica may only join a cluster that works, if that is so.
    founding_ban: Option<Arc<str>>,
}

impl<A: Replicated> Replica<A> {
    /// Starts a replica with the default settings, as [`ReplicaBuilder::start`] does.
    pub async fn start(config: Config) -> Result<Self, Error> {
        Self::builder().start(config).await
    }

    /// Begins a replica with other settings.
    pub fn builder() -> ReplicaBuilder<A> {
        ReplicaBuilder::new()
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

    /// Reads this replica's own state, without a quorum, a log entry or a sync. It sees only committed commands.
    ///
    /// **The answer may be stale**, without any bound if the replica is cut off. A restart after [`Replica::stop`]
    /// finds the last state. After a crash, the answer may go back to that of a moment earlier, until a leader has
    /// confirmed the end of the log. Use [`Replica::query`] where that matters. An observer that restarts during its
    /// first catch-up answers from the part that it has.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if the directory is new and has neither founded the cluster nor caught up with it, or
    /// if the replica has stopped.
    pub async fn query_local(&self, query: A::Query) -> Result<A::Answer, Error> {
        match self.node.call(Request::QueryLocal(query)).await.map_err(Error::without_effect)? {
            Response::LocalAnswer(answer) => Ok(answer),
            refusal => Err(match &self.founding_ban {
                Some(ban) => refused(&refusal).with_hint(ban),
                None => refused(&refusal),
            }),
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
            // A sole voter gives its own disk a vote, even if that may not found.
            Ok(Ok(Status { is_voter: true, committed: 0, log_entries: 0, .. }))
                if let Some(ban) = &self.founding_ban =>
            {
                error.with_hint(&format!("this replica has no data, and {ban}"))
            }
            Ok(Ok(status)) if status.peers.is_empty() || status.has_diverged => error,
            Ok(Ok(ref status)) if let Some(peer) = status.peers.iter().find(|peer| peer.differs) => {
                error.with_hint(&format!("node {} is ignored, because its history differs", peer.id))
            }
            Ok(Ok(Status { is_voter: true, .. })) => error
                .with_hint("a quorum must vote, and a peer that has lost its directory does not at first"),
            Ok(Ok(_)) => error.with_hint(&format!(
                "this replica does not vote: {}",
                self.founding_ban
                    .as_deref()
                    .unwrap_or("a new cluster waits for all members, or its directory was lost")
            )),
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

    /// Like [`Replica::query_local`], for a thread. See [`Node::blocking_call`].
    pub fn blocking_query_local(&self, query: A::Query) -> Result<A::Answer, Error> {
        self.node.block_on(self.query_local(query))
    }

    /// This replica's status. It asks no peer, and fails as [`Node::call`] does. A replica that has stopped because it
    /// [has diverged](Status::has_diverged) still returns its last status.
    pub async fn status(&self) -> Result<Status, Error> {
        let mut status = match self.node.call(Request::Status).await {
            Ok(Response::Status(status)) => status,
            Ok(refusal) => return Err(refused(&refusal)),
            Err(error) => self.final_status.get().cloned().ok_or(error)?,
        };
        status.log_bytes = self.node.log_bytes();
        Ok(status)
    }

    /// Waits until `leader` or `is_voter` differs from that in `seen`, and returns the new status. It has no timeout.
    /// A change that is undone at once may be missed.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if the replica stops, or does not answer.
    pub async fn changed(&self, seen: &Status) -> Result<Status, Error> {
        loop {
            let change = self.changes.notified();
            let status = self.status().await.map_err(Error::without_effect)?;
            if status.has_diverged {
                self.stopped().await.map_err(Error::without_effect)?;
            }
            if (status.leader, status.is_voter) != (seen.leader, seen.is_voter) {
                return Ok(status);
            }
            // Once the replica has stopped, the next request for its status says why.
            tokio::select! {
                biased;
                () = change => {}
                _ = self.node.stopped() => {}
            }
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
    /// The failure that has stopped it, such as a failed sync, a panic of the state machine, or [`ErrorKind::Diverged`].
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
        Response::NotCaughtUp => Error::new(
            ErrorKind::Unavailable,
            "the directory is new, and has neither founded the cluster nor caught up with it",
        ),
        Response::NoRoom => Error::new(
            ErrorKind::Unavailable,
            "the command is refused, because no quorum of the replicas has disk space for it",
        ),
        Response::Evicted => Error::outcome_unknown("the replica's session was evicted"),
        _ => unreachable!("a response has the kind of its request"),
    }
}
