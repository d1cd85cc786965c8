//! The task that owns the [`Node`]: it feeds the node inputs in batches, and moves its outputs.
//!
//! A batch is the finished commits, the messages of peers, a bounded amount of work for clients, and the timers that are due. The
//! tasks that write to sockets run after the batch, and the storage thread gets its writes at the end of it. So under load, one system
//! call carries many messages, and one sync many writes.

mod disk;
mod faults;
mod growth;
mod handle;
mod health;
mod notices;
mod outputs;
mod periods;
pub(crate) mod probes;
mod reads;
pub(crate) mod recorder;
pub(crate) mod replies;
mod report;
mod shutdown;
mod status;
mod vitals;
mod work;

pub(crate) use faults::WITHOUT_MAJORITY;
pub(crate) use handle::{Command, Handle, keep_alive};
pub(crate) use health::{Cause, Health, MemberHealth, PeerReport, Tolerance};
pub(crate) use reads::Reads;
pub(crate) use status::{Histogram, Role, Status};

use crate::cluster::peers::{Event, Links};
use crate::storage::{Measurement, Storage, StorageError};
use disk::{Commit, Commits, Disk, Progress};
use outputs::Outputs;
use periods::Period;
use quorate_core::catalog::Member;
use quorate_core::node::timed::Timers;
use quorate_core::node::{
    self, CatalogRequest, DiskSpace, Durable, MembershipRequest, Message, Node, Probe, Request, Timer,
};
use quorate_machine::{Driver, NodeId, RequestId};
use recorder::Recorder;
use report::Report;
use std::time::{Duration, SystemTime};
use tokio::sync::mpsc::{Receiver, UnboundedReceiver, UnboundedSender};
use tokio::time::{Instant, sleep_until};
use tracing::{info, warn};
use work::Work;

/// The assumed size of a reply of the catalog.
const CATALOG_REPLY_BYTES: u64 = 4096;
/// How often a server that is stopping checks whether it is done.
const STOP_POLL: Duration = Duration::from_millis(5);

/// A failure after which the server must not go on.
#[derive(Debug, thiserror::Error)]
pub(crate) enum EngineError {
    #[error("storage has failed, so the server stops")]
    Storage(#[from] StorageError),
    #[error("cannot start the storage thread")]
    Spawn(#[from] std::io::Error),
    #[error("the storage thread has crashed, so the server stops")]
    StorageCrashed,
    #[error(
        "a snapshot, from the data directory or from another server, holds no valid state, so the server stops"
    )]
    UnreadableSnapshot,
    #[error(
        "the cluster knows this server by another data directory, so the server stops. If it was replaced, leave it \
         stopped. Otherwise, if `quorated member list` shows a quorum, move this directory away, start with --join, and run `quorated member replace`"
    )]
    Superseded,
}

enum Input {
    Disk(Result<Progress, StorageError>),
    Peer(Event),
    Command(Command),
}

/// What an [`Engine`] is built from.
pub(crate) struct Parts {
    pub(crate) config: node::Config,
    pub(crate) storage: Storage,
    /// The state that `storage` has recovered.
    pub(crate) durable: Durable,
    pub(crate) links: Links,
    pub(crate) reads: Reads,
    /// The events of the peer transport.
    pub(crate) events: Receiver<Event>,
    /// This server's entry in the catalog.
    pub(crate) member: Member,
    /// Takes the health probes that are due.
    pub(crate) probes: UnboundedSender<Probe>,
    pub(crate) recorder: Option<Recorder>,
}

pub(crate) struct Engine {
    driver: Driver<Node>,
    outputs: Outputs,
    handle: Handle,
    commands: UnboundedReceiver<Command>,
    reads: Reads,
    /// The work for clients in the current part of the batch.
    work: Work,
    election: Period,
    snapshot: Period,
    commits: Commits,
    events: Receiver<Event>,
    report: Report,
    /// The time at which a server that is stopping gives up waiting.
    stop_by: Option<Instant>,
    /// Whether the node led when it was asked to stop.
    has_led: bool,
    /// Whether the node has nothing more to hand over.
    has_stopped: bool,
}

impl Engine {
    /// Recovers the node, and replays its log.
    pub(crate) fn start(parts: Parts) -> Result<Engine, EngineError> {
        let Parts { mut config, mut storage, durable, links, reads, events, member, probes, recorder } =
            parts;
        let measurement = storage.watch_space();
        config.disk_space = measurement.map(|measured| measured.space);
        let initial = MembershipRequest::Start(links.settings().initial(storage.identity()).into());
        let (disk, commits) = Disk::spawn(storage, recorder.as_ref().map(Recorder::file))?;
        let (handle, commands) = Handle::new(links.clone());

        let now = Instant::now();
        let mut status = Status { id: links.settings().own_id(), ..Status::default() };
        status.observe_members(&links);
        status.shortage = measurement.and_then(|measured| measured.shortage);
        status.snapshot_slot = durable.log().snapshot_upto().0;
        status.began_with_snapshot = status.snapshot_slot > 0;

        let mut outputs = Outputs {
            now,
            started: now,
            now_ms: 0,
            timers: Timers::new(&config, fastrand::u64(..), 0),
            disk,
            links: links.clone(),
            clients: Default::default(),
            calls: Default::default(),
            probes,
            notices: Vec::new(),
            recorder,
            status,
        };

        let driver = Driver::start_owned(&config, links.node(), durable, &mut outputs);

        let mut engine = Engine {
            driver,
            outputs,
            handle,
            commands,
            reads,
            work: Work::begin(),
            election: Period::default(),
            snapshot: Period::default(),
            commits,
            events,
            report: Report::default(),
            stop_by: None,
            has_led: false,
            has_stopped: false,
        };

        // The node's catalog agent must exist before the first peer connects. Nobody waits for a
        // reply to these two requests.
        let connection = engine.handle.new_connection();
        let agent = CatalogRequest::Start(member.into());
        engine.handle_command(Command::Call(
            connection,
            Message::CatalogCall(connection, agent.into()),
            None,
        ));
        engine.handle_command(Command::Call(
            connection,
            Message::MembershipCall(connection, initial.into()),
            None,
        ));

        engine.outputs.read_clock();
        engine.outputs.timers.started(engine.driver.machine(), engine.outputs.now_ms);
        links.observe(engine.driver.machine());
        engine.finish_batch()?;
        Ok(engine)
    }

    pub(crate) fn new_handle(&self) -> Handle {
        self.handle.clone()
    }

    /// Runs until [`Handle::stop`] has taken effect.
    pub(crate) async fn run(mut self) -> Result<(), EngineError> {
        let mut sleep = std::pin::pin!(sleep_until(self.outputs.now));
        loop {
            // Resetting a timer is costly and waking early is harmless, so a pending sleep is only ever shortened.
            let deadline = self.next_wakeup();
            if deadline < sleep.deadline() || sleep.is_elapsed() {
                sleep.as_mut().reset(deadline);
            }

            let first = tokio::select! {
                biased;
                progress = self.commits.recv() => Some(Input::Disk(progress.ok_or(EngineError::StorageCrashed)?)),
                Some(event) = self.events.recv(), if self.outputs.disk.has_room() => Some(Input::Peer(event)),
                Some(command) = self.commands.recv() => Some(Input::Command(command)),
                () = self.reads.ready() => None,
                () = &mut sleep => None,
            };

            // This is tested before a batch, when the other tasks have had their turn to send the outputs of the last one.
            if self.is_finished() {
                if let Some(Input::Disk(Err(error))) = first {
                    return Err(error.into());
                }
                return self.close_storage().await;
            }

            self.run_batch(first)?;
            // The loop might not sleep, but the sockets' tasks need their turn. They also charge the replies to large reads.
            if !self.commands.is_empty() || self.work.has_begun() {
                tokio::task::yield_now().await;
            }
        }
    }

    fn next_wakeup(&self) -> Instant {
        match self.outputs.timers.next_deadline() {
            Some(deadline) if self.stop_by.is_none() => {
                self.outputs.started + Duration::from_millis(deadline)
            }
            _ => self.outputs.now + STOP_POLL,
        }
    }

    /// Handles the input that woke the engine, then the queued inputs, then the timers that are due.
    fn run_batch(&mut self, first: Option<Input>) -> Result<(), EngineError> {
        self.outputs.read_clock();
        if let Some(ms) = self.outputs.timers.absorb_stall(self.outputs.now_ms)
            && ms >= 1_000
        {
            warn!(ms, "the server was paused, or too busy to keep time");
        }

        let clock = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        self.request(Request::Clock(clock.as_millis() as u64));
        self.check_superseded()?;

        if let Some(input) = first {
            self.handle_input(input)?;
        }
        while let Ok(progress) = self.commits.try_recv() {
            self.handle_input(Input::Disk(progress))?;
        }

        while self.outputs.disk.has_room()
            && let Ok(event) = self.events.try_recv()
        {
            self.handle_input(Input::Peer(event))?;
        }

        self.serve_clients();

        while let Some(timer) = self.outputs.timers.pop_due(self.outputs.now_ms) {
            self.fire(timer);
        }
        self.finish_batch()
    }

    /// Handles commands, and then large reads. Each kind has its own bound, so neither starves the other.
    fn serve_clients(&mut self) {
        self.work = Work::begin();
        while !self.work.is_exhausted()
            && let Ok(command) = self.commands.try_recv()
        {
            self.work.add_input();
            self.handle_command(command);
        }

        self.work = Work::begin();
        while let Some((connection, message)) = self.reads.next(self.driver.machine(), &mut self.work) {
            self.driver.message(connection.client, message, &mut self.outputs);
        }
    }

    fn handle_input(&mut self, input: Input) -> Result<(), EngineError> {
        match input {
            Input::Disk(progress) => match progress? {
                Progress::Committed(commit) => self.handle_commit(&commit),
                Progress::Measured(measurement) => self.handle_measurement(measurement),
            },
            Input::Peer(event) => self.handle_peer_event(event),
            Input::Command(command) => self.handle_command(command),
        }
        Ok(())
    }

    /// Passes a peer's messages and capabilities to the node. A new connection, or the loss of the
    /// leader's, may hasten an election.
    fn handle_peer_event(&mut self, event: Event) {
        self.handle.vitals().note(&event, &self.outputs.links);
        match event {
            Event::Messages(from, messages) => self.receive(from, messages),
            Event::Connected { peer, format } => {
                self.request(Request::PeerFormat(peer, Some(format)));
                self.request(Request::CatalogSupport(peer, true));
                self.outputs.timers.peer_connected(self.driver.machine(), self.outputs.now_ms);
            }
            Event::Lost(peer) => {
                if !self.outputs.links.is_connected(peer) {
                    self.request(Request::PeerFormat(peer, None));
                }
                if self.outputs.timers.peer_lost(peer, self.driver.machine(), self.outputs.now_ms)
                    && let Some(leader) = self.outputs.links.id_of(peer)
                {
                    info!(leader, "lost the connection to the leader");
                }
            }
        }
    }

    /// Carries out a command that another task has sent through the [`Handle`].
    fn handle_command(&mut self, command: Command) {
        match command {
            Command::Open(connection, messages) => self.outputs.open(connection, messages),
            Command::Client(message, since) => {
                if let Some(client) = self.outputs.track_client_message(&message, since)
                    && let Some(message) = self.reads.admit(message, self.driver.machine(), &mut self.work)
                {
                    self.driver.message(client, message, &mut self.outputs);
                }
            }
            Command::Call(connection, request, caller) => {
                if let Some(caller) = caller {
                    self.work.add_bytes(CATALOG_REPLY_BYTES);
                    self.outputs.calls.insert(connection, caller);
                }
                self.driver.message(connection.client, request, &mut self.outputs);
            }
            Command::Cancel(connection) => {
                self.outputs.calls.remove(&connection);
                self.driver.message(connection.client, Message::Closed(connection), &mut self.outputs);
            }
            Command::Inspect(inspect) => inspect(self.driver.machine()),
            Command::Stop => self.stop(),
        }
    }

    /// Gives the node a local request. Its reply carries nothing, so all requests share one id.
    fn request(&mut self, request: Request) {
        self.driver.request(RequestId(0), request, &mut self.outputs);
    }

    fn leader(&self) -> Option<NodeId> {
        self.driver.machine().leader()
    }

    /// Updates the disk's metrics, and tells the node that the commit's writes are durable.
    fn handle_commit(&mut self, commit: &Commit) {
        let status = &mut self.outputs.status;
        status.commits.record(commit.duration);
        status.fsyncs = commit.stats.syncs;
        status.written_bytes = commit.stats.bytes_written;
        self.outputs.disk.settle(commit);

        // This comes first, because the node may answer a sync with its next checkpoint.
        if let Some(measurement) = commit.measurement {
            self.handle_measurement(measurement);
        }
        self.driver.persisted(commit.writes, &mut self.outputs);
    }

    fn handle_measurement(&mut self, measurement: Measurement) {
        self.outputs.status.shortage = measurement.shortage;
        if let Some(space) = self.outputs.disk.space_after_backlog(measurement.space) {
            self.request(Request::DiskSpace(space));
        }
    }

    /// A storage thread that waits for space measures nothing. The node must still refuse writes, and warn its peers.
    fn report_exhausted_disk(&mut self) {
        if self.outputs.status.waits_for_space
            && let Some(space) = self.outputs.status.disk.space
        {
            self.request(Request::DiskSpace(DiskSpace::new(space.used, 0)));
        }
    }

    /// Delivers a peer's messages.
    fn receive(&mut self, from: NodeId, messages: Vec<Message>) {
        self.outputs.timers.before_messages();
        for message in messages {
            self.outputs.record(|recorder| recorder.receive(self.driver.machine(), from, &message));
            self.driver.message(from, message, &mut self.outputs);
        }
        self.outputs.timers.after_messages();
    }

    /// Passes a timer to the node. A tick also refreshes the status.
    fn fire(&mut self, timer: Timer) {
        self.driver.timer(timer, &mut self.outputs);
        self.outputs.timers.fired(timer, self.driver.machine(), self.outputs.now_ms);

        if timer == Timer::Tick {
            for connection in self.reads.tick(self.driver.machine()) {
                if self.outputs.take_keep_alive(connection) {
                    self.handle_command(Command::Client(keep_alive(connection), self.outputs.now));
                }
            }

            self.outputs.links.observe(self.driver.machine());
            self.outputs.status.observe_members(&self.outputs.links);
            self.outputs.status.observe_disk(&self.outputs.disk.clock);
            self.report_exhausted_disk();
            self.report.tick(&self.outputs.status, &self.handle.health(), self.outputs.now);
        }
    }

    /// Handles the notices of the batch, hands its writes to the disk, and publishes the status.
    fn finish_batch(&mut self) -> Result<(), EngineError> {
        let mut notices = std::mem::take(&mut self.outputs.notices);
        for notice in notices.drain(..) {
            self.outputs.timers.noticed(&notice, self.driver.machine(), self.outputs.now_ms);
            self.handle_notice(&notice)?;
        }
        // The empty buffer keeps its capacity for the next batch.
        self.outputs.notices = notices;

        self.outputs.record(|recorder| recorder.follow(self.driver.machine()));
        self.outputs.disk.flush();
        self.outputs.timers.adapt(self.driver.machine().timing(), self.outputs.now_ms);

        let log = self.driver.machine().replica().durable();
        self.outputs.links.set_blank(log.end().0 == 0 && log.snapshot.is_none());

        self.outputs.status.observe(self.driver.machine(), &self.outputs.links);
        self.outputs.status.connections = self.outputs.clients.len() as u64;
        self.outputs.status.catalog_requests = self.outputs.calls.len() as u64;

        self.report.note_leader(&mut self.outputs.status);
        self.observe_periods();
        self.handle.publish(&self.outputs.status);

        let Outputs { status, disk, links, now, .. } = &self.outputs;
        self.handle.vitals().send_if_due(status.vitals(), disk.has_room(), links, *now);
        Ok(())
    }
}
