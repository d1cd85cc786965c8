//! The task that owns the [`Node`]: it feeds the node inputs in batches, and moves its outputs.
//!
//! A batch is everything that is queued: finished commits, messages of peers and of clients, and then the timers that are due. The
//! tasks that write to sockets run after the batch, and the storage thread gets its writes at the end of it. So under load, one system
//! call carries many messages, and one sync many writes.

mod disk;
mod handle;
mod notices;
mod outputs;
mod report;
mod status;
mod timers;

pub(crate) use handle::Handle;
pub(crate) use status::{Histogram, Role, Status};

use crate::peers::{Event, Links};
use crate::storage::{Storage, StorageError};
use disk::{Commit, Commits, Disk};
use handle::Command;
use outputs::Outputs;
use quorate_core::balance::catalog::Member;
use quorate_core::node::{
    self, CatalogRequest, Durable, MembershipRequest, Message, Node, Probe, Request, Timer,
};
use quorate_core::paxos::ReplicaRole;
use quorate_machine::{Driver, NodeId, RequestId};
use report::Report;
use std::time::{Duration, SystemTime};
use timers::{ELECTION, Timers};
use tokio::sync::mpsc::{Receiver, UnboundedReceiver, UnboundedSender};
use tokio::time::{Instant, sleep_until, timeout_at};
use tracing::{info, warn};

/// The most commands in one batch, so that timers and sockets get their turn.
const BATCH_COMMANDS: usize = 4096;
/// When the server stops, the longest wait for the hand-over, and then for the disk.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
const STOP_POLL: Duration = Duration::from_millis(5);

/// A failure after which the server must not go on.
#[derive(Debug, thiserror::Error)]
pub(crate) enum EngineError {
    #[error("storage has failed, so the server stops: {0}")]
    Storage(#[from] StorageError),
    #[error("cannot start the storage thread: {0}")]
    Spawn(#[from] std::io::Error),
    #[error("the storage thread has crashed, so the server stops")]
    StorageCrashed,
    #[error(
        "a snapshot, from the data directory or from another server, holds no valid state, so the server stops"
    )]
    UnreadableSnapshot,
    #[error(
        "the cluster knows this server by another data directory, so the server stops. If it was replaced, leave it \
         stopped. Otherwise empty this directory, start with --join, and run `quorated member replace`"
    )]
    Superseded,
}

enum Input {
    Commit(Result<Commit, StorageError>),
    Peer(Event),
    Command(Command),
}

pub(crate) struct Engine {
    driver: Driver<Node>,
    out: Outputs,
    handle: Handle,
    commands: UnboundedReceiver<Command>,
    commits: Commits,
    events: Receiver<Event>,
    report: Report,
    /// Whether this server is hearing from a leader or a candidate. An election timeout or a lost connection to the leader clears it.
    hears_leader: bool,
    /// The time at which a server that is stopping gives up waiting.
    stop_by: Option<Instant>,
    /// Whether the node led when it was asked to stop.
    has_led: bool,
    /// Whether the node has nothing more to hand over.
    has_stopped: bool,
}

impl Engine {
    /// Recovers the node, and replays its log.
    pub(crate) fn start(
        config: &node::Config,
        (storage, durable): (Storage, Durable),
        links: Links,
        events: Receiver<Event>,
        (member, probes): (Member, UnboundedSender<Probe>),
    ) -> Result<Engine, EngineError> {
        let initial = MembershipRequest::Start(links.settings().initial(storage.identity()).into());
        let (disk, commits) = Disk::spawn(storage)?;
        let (handle, commands) = Handle::new(links.clone());
        let now = Instant::now();
        let mut status = Status { id: links.settings().own_id(), ..Status::default() };
        status.observe_members(&links);

        let mut out = Outputs {
            now,
            timers: Timers::new(Duration::from_millis(config.tick_ms.into()), now),
            has_armed_election: false,
            disk,
            links: links.clone(),
            clients: Default::default(),
            calls: Default::default(),
            probes,
            notices: Vec::new(),
            status,
        };

        let driver = Driver::start(config, links.node(), &durable, &mut out);
        drop(durable);
        // The replay of a long log is no stall.
        out.now = Instant::now();
        out.timers.restart(out.now);

        let mut engine = Engine {
            driver,
            out,
            handle,
            commands,
            commits,
            events,
            report: Report::default(),
            hears_leader: false,
            stop_by: None,
            has_led: false,
            has_stopped: false,
        };

        // The agent must exist before the first peer connects.
        let on = engine.handle.new_connection();
        let agent = CatalogRequest::Start(member.into());
        engine.obey(Command::Call(on, Message::CatalogCall(on, agent.into()), None));
        engine.obey(Command::Call(on, Message::MembershipCall(on, initial.into()), None));
        engine.miss_leader();
        engine.finish_batch()?;
        Ok(engine)
    }

    pub(crate) fn new_handle(&self) -> Handle {
        self.handle.clone()
    }

    /// Runs until [`Handle::stop`] has taken effect.
    pub(crate) async fn run(mut self) -> Result<(), EngineError> {
        let mut sleep = std::pin::pin!(sleep_until(self.out.now));
        loop {
            let poll = self.stop_by.map(|_| self.out.now + STOP_POLL);
            let deadline = poll.or(self.out.timers.next_deadline()).unwrap_or(self.out.now + STOP_POLL);
            if deadline < sleep.deadline() || sleep.is_elapsed() {
                sleep.as_mut().reset(deadline);
            }

            let first = tokio::select! {
                biased;
                commit = self.commits.recv() => Some(Input::Commit(commit.ok_or(EngineError::StorageCrashed)?)),
                Some(event) = self.events.recv(), if self.out.disk.has_room() => Some(Input::Peer(event)),
                Some(command) = self.commands.recv() => Some(Input::Command(command)),
                () = &mut sleep => None,
            };

            // This is tested before a batch, when the other tasks have had their turn to send the outputs of the last one.
            if self.is_finished() {
                if let Some(Input::Commit(Err(error))) = first {
                    return Err(error.into());
                }
                return self.close_storage().await;
            }

            self.run_batch(first)?;
            if !self.commands.is_empty() {
                tokio::task::yield_now().await;
            }
        }
    }

    /// Waits until the storage thread has sealed the log. A log that is not sealed loses nothing, so a stalled disk is given up.
    async fn close_storage(self) -> Result<(), EngineError> {
        let Engine { out, mut commits, .. } = self;
        drop(out.disk);
        let deadline = Instant::now() + STOP_TIMEOUT;
        while let Ok(Some(commit)) = timeout_at(deadline, commits.recv()).await {
            commit?;
        }
        Ok(())
    }

    fn run_batch(&mut self, first: Option<Input>) -> Result<(), EngineError> {
        self.out.now = Instant::now();
        if let Some(stall) = self.out.timers.absorb_stall(self.out.now).filter(|stall| stall.as_secs() > 0) {
            warn!(ms = stall.as_millis(), "the server was paused, or too busy to keep time");
        }

        let clock = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        self.request(Request::Clock(clock.as_millis() as u64));
        self.check_superseded()?;
        first.map_or(Ok(()), |input| self.take(input))?;
        while let Ok(commit) = self.commits.try_recv() {
            self.take(Input::Commit(commit))?;
        }

        while self.out.disk.has_room()
            && let Ok(event) = self.events.try_recv()
        {
            self.take(Input::Peer(event))?;
        }

        for _ in 0..BATCH_COMMANDS {
            let Ok(command) = self.commands.try_recv() else { break };
            self.take(Input::Command(command))?;
        }

        while let Some(timer) = self.out.timers.pop_due(self.out.now) {
            self.fire(timer);
        }
        self.finish_batch()
    }

    fn take(&mut self, input: Input) -> Result<(), EngineError> {
        if let Input::Peer(Event::Connected { peer, .. } | Event::Lost(peer)) = input {
            let is_outdated =
                self.out.links.status().iter().any(|it| it.node == peer && it.version == Some(1));
            self.request(Request::Outdated(peer, is_outdated));
        }

        match input {
            Input::Commit(commit) => self.note_commit(&commit?),
            Input::Peer(Event::Messages(from, messages)) => self.receive(from, messages),
            Input::Peer(Event::Connected { peer, has_catalog }) => {
                self.request(Request::CatalogSupport(peer, has_catalog));
                self.retry_election();
            }
            Input::Peer(Event::Lost(peer)) if self.hears_leader && self.leader() == Some(peer) => {
                if let Some(leader) = self.out.links.id_of(peer) {
                    info!(leader, "lost the connection to the leader");
                }
                self.miss_leader();
            }
            Input::Peer(_) => {}
            Input::Command(command) => self.obey(command),
        }
        Ok(())
    }

    fn obey(&mut self, command: Command) {
        match command {
            Command::Open(on, messages) => self.out.open(on, messages),
            Command::Client(message, since) => {
                if let Some(client) = self.out.admit(&message, since) {
                    self.driver.message(client, message, &mut self.out);
                }
            }
            Command::Call(on, request, caller) => {
                self.out.calls.extend(caller.map(|caller| (on, caller)));
                self.driver.message(on.client, request, &mut self.out);
            }
            Command::Cancel(on) => {
                self.out.calls.remove(&on);
                self.driver.message(on.client, Message::Closed(on), &mut self.out);
            }
            Command::State(caller) => drop(caller.send(self.driver.machine().state().clone())),
            Command::Stop => self.stop(),
        }
    }

    fn request(&mut self, request: Request) {
        self.driver.request(RequestId(0), request, &mut self.out);
    }

    fn leader(&self) -> Option<NodeId> {
        self.driver.machine().leader()
    }

    fn note_commit(&mut self, commit: &Commit) {
        let status = &mut self.out.status;
        status.commits.record(commit.duration);
        status.fsyncs = commit.stats.syncs;
        status.written_bytes = commit.stats.bytes_written;
        self.out.disk.settle(commit);
        self.driver.persisted(commit.writes, &mut self.out);
    }

    /// Delivers a peer's messages. If the node restarts its election timer, they came from a leader or a candidate.
    fn receive(&mut self, from: NodeId, messages: Vec<Message>) {
        self.out.has_armed_election = false;
        self.report.note_messages(from, &messages, self.out.now);
        for message in messages {
            self.driver.message(from, message, &mut self.out);
        }

        if self.out.has_armed_election {
            self.hears_leader = true;
            self.out.timers.reset_backoff();
        }
    }

    fn fire(&mut self, timer: Timer) {
        self.driver.timer(timer, &mut self.out);
        match timer {
            ELECTION => self.miss_leader(),
            Timer::Tick => {
                self.out.status.observe_members(&self.out.links);
                self.report.tick(&mut self.out.status, &self.out.links, self.out.now);
            }
            _ => {}
        }
    }

    /// Shortens a follower's wait for a leader. A candidate and a leader wait for disks, and keep the long timeout.
    fn miss_leader(&mut self) {
        let replica = self.driver.machine().replica();
        if replica.standing() != ReplicaRole::Follower {
            return;
        }

        self.hears_leader = false;
        if replica.config().replicas == 1 {
            self.out.timers.fire_election_by(self.out.now);
        } else {
            self.out.timers.hasten_election(self.out.now);
        }
    }

    /// Campaigns again soon, after a peer has connected or this voter was admitted. Does nothing while a leader is heard.
    fn retry_election(&mut self) {
        if !self.hears_leader {
            self.out.timers.reset_backoff();
            self.miss_leader();
        }
    }

    /// Begins the hand-over. The node does not know which peers are connected, so if a voter is down, this names a connected successor.
    fn stop(&mut self) {
        self.stop_by = Some(self.out.now + STOP_TIMEOUT);
        self.has_led = self.driver.machine().replica().standing() == ReplicaRole::Leader;
        let voters = self.out.links.status().into_iter().filter(|peer| peer.is_voter);
        let (up, down): (Vec<_>, Vec<_>) = voters.partition(|peer| peer.problem.is_none());

        match up.first() {
            _ if down.is_empty() => {}
            Some(successor) if up.len() >= down.len() => {
                self.request(Request::Transfer(successor.node));
            }
            // Without a quorum nobody can take over.
            _ => self.has_stopped = true,
        }
        self.request(Request::Stop);
    }

    fn is_finished(&self) -> bool {
        let Some(stop_by) = self.stop_by else { return false };
        if Instant::now() >= stop_by {
            warn!("gave up waiting for the hand-over, the disk or a peer");
            return true;
        }
        let is_sent = || self.out.links.status().iter().all(|peer| peer.queued_bytes == 0);
        self.has_stopped && self.driver.writes_to_next_release().is_none() && is_sent()
    }

    fn finish_batch(&mut self) -> Result<(), EngineError> {
        let mut notices = std::mem::take(&mut self.out.notices);
        for notice in notices.drain(..) {
            self.note(&notice)?;
        }

        self.out.notices = notices;
        self.out.disk.flush();
        self.out.status.observe(self.driver.machine(), &self.out.links);
        self.out.status.connections = self.out.clients.len() as u64;
        self.out.status.catalog_requests = self.out.calls.len() as u64;
        self.report.note_leader(&mut self.out.status);
        self.handle.publish(&self.out.status);
        Ok(())
    }
}
