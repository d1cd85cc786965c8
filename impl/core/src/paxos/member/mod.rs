//! A [`Forwarder`] that replaces lost disks, compares histories, and paces large data. It is the machine of the package
//! quorate-runtime. Its items are hidden from the documentation, because programs use them only through that package.
//!
//! The members and their ids never change, but the disks with which they vote do. Each *configuration* is an instance of
//! Paxos. A *stop entry* in the log ends one, and names the disks of the next, which begins without promises or votes.
//! A member enters a configuration once it has executed that entry, and votes only if its disk is named. So an empty
//! disk catches up without a vote, until the leader proposes a stop entry that names it.
//!
//! In configuration 0, disks are admitted as `../admission.rs` describes, and a member sends and stores nothing that a
//! plain forwarder could not read. The first stop entry ends that, once every member has shown that it is no plain
//! forwarder.
//!
//! The specification is `model/src/paxos/reconfiguration`. Source: Lamport, Malkhi & Zhou, *Reconfiguring a State
//! Machine* (2010).
//!
//! | file | what it holds |
//! |---|---|
//! | `mod.rs` | the machine, and the routing of its inputs |
//! | `change.rs` | proposing and entering configurations; catching up with a later one |
//! | `survey.rs` | the reports of the members, and when a disk may get a vote |
//! | `readiness.rs` | whether the member hears a leader, and has caught up |
//! | `strangers.rs` | keeping out the members of another cluster |
//! | `audit.rs` | keeping apart the members whose histories have diverged |
//! | `room.rs` | whether a quorum has disk space for a command |
//! | `output.rs`, `pacing.rs` | tagging messages; limits on the data in transit; when a snapshot is due |
//! | `message.rs`, `durable.rs` | what is sent, and what is stored |

mod audit;
mod change;
mod durable;
mod message;
mod output;
mod pacing;
mod readiness;
mod room;
mod strangers;
mod survey;

pub use super::history::Evidence;
pub use durable::{Audit, Configuration, Durable, History, Stop, Succession, Write};
pub use message::{Data, Message, Report, Statement};

use super::forwarder::{self, Execution, Forwarder, ForwarderMessage, Propose};
use super::quorum::Quorums;
use super::server::{self, Command, LogOf, Server, ServerChunk};
use super::succession::{CatchUp, Route};
use super::{Ballot, Slot, TimerKind};
use crate::paxos;
use audit::Contact;
use message::OFFER;
use pacing::{Transit, Window};
use quorate_flat::Set;
use quorate_machine::{Effects, Input, Machine, NodeId, Replicated, RequestId, Weigh};
use readiness::Readiness;
use serde::{Deserialize, Serialize};
use strangers::Speaker;
use survey::Survey;

type LogMessage<A> = <Server<A> as Machine>::Message;

/// A proposal of this weight can delay the heartbeats behind it, so it counts as one.
const HEAVY: u64 = 16 << 10;

/// The settings of a member.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub struct Settings {
    /// The settings of the server. Its quorums are those of configuration 0.
    pub server: server::Config,
    /// The quorums by which a stop entry replaces those of configuration 0.
    pub new_quorums: Quorums,
    /// The slot at which the cluster's log begins.
    pub origin: Slot,
    /// A voting disk may be replaced after this many ticks without its report; `None` for never.
    pub replace_ticks: Option<u32>,
    /// For how many ticks a new disk waits for the members that it has not heard, since they may have data.
    pub founding_ticks: u32,
    /// Whether a disk without data may take part in founding a cluster. It may always join one that works.
    pub may_found: bool,
    /// No snapshot begins until the log has grown by this percentage of the last one.
    pub snapshot_percent: u32,
    /// A random number, which must be new at each start; `None` for a member that never offers to compare histories.
    pub nonce: Option<u64>,
}

impl Settings {
    /// Settings for a log that begins at slot 0, without replacement of disks, proportional snapshots or a hash.
    pub fn new(server: server::Config, new_quorums: Quorums, founding_ticks: u32) -> Settings {
        Settings {
            server,
            new_quorums,
            origin: Slot(0),
            replace_ticks: None,
            founding_ticks,
            may_found: true,
            snapshot_percent: 0,
            nonce: None,
        }
    }
}

/// A timer of a [`Member`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer {
    /// A timer of the replicated log.
    Log(TimerKind),
    /// The forwarder's retry timer.
    Retry,
    /// Sends reports and markers, stores the end of the chosen prefix, and lets a leader propose a stop entry. Its period
    /// should be a few round trips.
    Tick,
}

/// A notice of a [`Member`]. `N` is one of its server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Notice<N> {
    /// A notice of the server.
    Server(N),
    /// The member has entered this configuration.
    Entered(Configuration),
    /// The peers belong to another cluster than this disk. The member ignores all further input.
    OtherCluster,
    /// The history of this disk differs from that of a majority. The member ignores all further input, also after a restart.
    Diverged,
    /// No quorum has disk space for this request's command. It never takes effect, and gets no response.
    NoRoom(RequestId),
}

/// One member of a cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(bound = "")]
pub struct Member<A: Replicated> {
    settings: Settings,
    forwarder: Forwarder<A>,
    history: History,
    survey: Survey,
    readiness: Readiness,
    catch_up: CatchUp,
    /// Whether an answer of the running catch-up has arrived after its source was given up.
    has_slow_source: bool,
    /// The peers that were sent a report since the last tick, because a message of theirs was dropped.
    alerted: Set<NodeId>,
    /// The ballot with which this member has proposed a stop entry in its configuration.
    stopping_ballot: Option<Ballot>,
    /// By node id.
    speakers: Vec<Speaker>,
    audit: Audit,
    /// By node id.
    contacts: Vec<Contact>,
    /// The ballot with which this member has proposed the entry that begins its term.
    term_ballot: Option<Ballot>,
    /// By node id: how many more bytes each disk can take.
    rooms: Vec<u64>,
    /// For how many ticks this disk has had little room, since that last caused a snapshot.
    scarce_ticks: u32,
    has_failed: bool,
    /// By node id.
    transit: Vec<Transit>,
    window: Window<A::Command>,
    /// The encoded size of the newest snapshot, as far as that is written.
    snapshot_bytes: u64,
    /// A reused buffer, which is empty between steps.
    #[serde(skip)]
    effects: Effects<Forwarder<A>>,
}

impl<A: Replicated<Command: Stop>> Machine for Member<A> {
    type Config = Settings;
    type Message = Message<LogMessage<A>, A::Command>;
    type Write = Write<Command<A::Command>, ServerChunk<A::Output, A::Chunk>>;
    type Durable = Durable<Command<A::Command>, ServerChunk<A::Output, A::Chunk>>;
    type Request = Propose<A::Command>;
    type Response = Execution<A::Output>;
    type Notice = Notice<<Server<A> as Machine>::Notice>;
    type TimerKind = Timer;

    fn recover(settings: &Settings, id: NodeId, durable: &Self::Durable) -> Self {
        let mut config = settings.server;
        if let Some(current) = durable.history.current() {
            config.log.quorums = current.quorums;
        }

        let survey = Survey::new(settings, durable.log.chosen);
        Member {
            settings: *settings,
            forwarder: Forwarder::recover(&config, id, &durable.log),
            history: durable.history.clone(),
            transit: survey.nodes().map(|_| Transit::default()).collect(),
            speakers: survey.nodes().map(|_| Speaker::default()).collect(),
            audit: durable.audit,
            contacts: survey.nodes().map(|_| Contact::default()).collect(),
            term_ballot: None,
            rooms: survey.nodes().map(|_| room::AMPLE).collect(),
            scarce_ticks: 0,
            survey,
            readiness: Readiness::new(settings, id, &durable.log),
            catch_up: CatchUp::default(),
            has_slow_source: false,
            alerted: Set::new(),
            stopping_ballot: None,
            has_failed: false,
            window: Window::new(config.log.message_bytes),
            snapshot_bytes: durable.log.snapshot.as_ref().map_or(0, output::encoded_size),
            effects: Effects::default(),
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if self.has_failed {
            return;
        }
        self.space_snapshots();
        let was_leader = self.replica().leading().is_some();

        match input {
            Input::Start if self.has_diverged() => self.stop_as_diverged(effects),
            Input::Start => self.start(effects),
            Input::Message { from, message } => self.receive(from, message, effects),
            Input::Timer(timer) => self.expire(timer, effects),
            Input::Request { id, request } => self.window.push(id, request),
        }
        if self.has_failed {
            return;
        }

        // A new leader has the cluster's state once it has chosen again what its predecessors may have.
        if !was_leader && let Some((_, next)) = self.replica().proposed() {
            self.readiness.note_committed(next);
        }

        // These come before any command, so that a term begins with its entry, and the first leader of a new cluster
        // finds the log empty.
        self.advance_audit(effects);
        if !was_leader {
            self.propose_change(effects);
        }

        self.forwarder.forward_all(&mut self.effects);
        self.translate(false, effects);
        while let Some((id, request)) = self.window.pop() {
            self.forward_or_refuse(id, request, effects);
        }

        // The process may end before the next tick.
        if self.replica().is_stopped() {
            self.record_chosen(effects);
        }
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        durable.apply(write);
    }

    fn check_invariants(&self) {
        self.forwarder.check_invariants();
    }
}

impl<A: Replicated<Command: Stop>> Member<A> {
    /// The embedded server.
    pub fn server(&self) -> &Server<A> {
        self.forwarder.server()
    }

    /// The number of commands that have no response yet.
    pub fn waiting(&self) -> usize {
        self.forwarder.waiting() + self.window.queued()
    }

    /// The report that a peer has sent within the last few ticks, if any. A vote in an
    /// earlier configuration does not count, nor does that of a peer which hears no leader.
    pub fn report_of(&self, peer: NodeId) -> Option<Report> {
        let report = self.survey.recent(peer)?;
        Some(Report { votes: report.votes && report.configuration >= self.history.entered, ..report })
    }

    /// Prepares a shutdown: stores the end of the chosen prefix, and makes a leader hand over.
    pub fn stop(&mut self, effects: &mut Effects<Self>) {
        if self.has_failed {
            return;
        }
        self.record_chosen(effects);
        self.forwarder.stop(&mut self.effects);
        self.translate(false, effects);
    }

    fn replica(&self) -> &LogOf<A> {
        self.server().replica()
    }

    fn id(&self) -> NodeId {
        self.replica().id()
    }

    fn is_alone(&self) -> bool {
        self.transit.len() == 1
    }

    fn start(&mut self, effects: &mut Effects<Self>) {
        self.survey.note_message(self.id());
        self.drive_server(Input::Start, effects);
        self.report_to_all(effects);
        effects.set_timer(Timer::Tick);
    }

    fn expire(&mut self, timer: Timer, effects: &mut Effects<Self>) {
        match timer {
            Timer::Log(TimerKind::Election) if self.must_not_found() => {
                self.drive_replica(|replica, effects| replica.abstain(effects), effects);
            }
            Timer::Log(TimerKind::Resend) => self.resend(effects),
            // By this record, a shell can tell the member's own unfinished snapshot from one that it receives.
            Timer::Log(TimerKind::Capture) => {
                if self.server().capturing().is_some_and(|(upto, ..)| upto > self.replica().durable().chosen)
                {
                    self.record_chosen(effects);
                }
                self.drive_server(Input::Timer(TimerKind::Capture), effects);
            }
            Timer::Log(kind) => self.drive_server(Input::Timer(kind), effects),
            Timer::Retry if self.forwarder.is_oldest_proposed() => effects.set_timer(Timer::Retry),
            Timer::Retry => self.drive(Input::Timer(forwarder::Timer::Retry), effects),
            Timer::Tick => self.tick(effects),
        }
    }

    fn resend(&mut self, effects: &mut Effects<Self>) {
        let term = (self.history.entered, self.replica().promised());
        let (replica, replica_effects) = self.forwarder.server_mut().replica_mut();
        let is_in_transit = |peer: NodeId, slot| self.transit[usize::from(peer.0)].log.awaits(term, slot);

        replica.resend(is_in_transit, replica_effects);
        self.execute(Effects::default(), false, effects);
    }

    /// Stores the end of the chosen prefix, so that a restart without a quorum finds the state that this member has now.
    fn record_chosen(&mut self, effects: &mut Effects<Self>) {
        self.drive_replica(|replica, effects| replica.record_chosen(effects), effects);
    }

    /// Whether a new disk may take a vote in configuration 0.
    fn may_join(&self) -> bool {
        // A disk may know where the log begins without having the state before it.
        let may_found = self.settings.may_found && self.replica().chosen() >= self.settings.origin;
        self.history.chosen.is_empty()
            && !self.replica().is_refused()
            && self.survey.may_join(&self.settings, self.report().has_data, may_found)
    }

    /// A sole voter admits its own disk, so it is kept from leading instead.
    fn must_not_found(&self) -> bool {
        self.settings.server.log.replicas == 1 && !self.report().has_data && !self.may_join()
    }

    fn receive(&mut self, from: NodeId, message: <Self as Machine>::Message, effects: &mut Effects<Self>) {
        if !self.settings.server.log.members().contains(from) {
            return;
        }
        self.survey.note_message(from);

        let mut forward = |message| {
            if self.shares_sessions_with(from) && self.shares_history_with(from) {
                self.drive(Input::Message { from, message }, effects);
            }
        };
        match message {
            Message::Open(name) => forward(ForwarderMessage::Open(name)),
            Message::Forward { stamp, command } => forward(ForwarderMessage::Forward { stamp, command }),
            Message::Opened { name: OFFER, session } => self.note_offer(from, session.0),
            Message::Opened { name, session } => match Report::in_opened(name, session) {
                Some(report) => self.receive_report(from, report, None, effects),
                None => forward(ForwarderMessage::Opened { name, session }),
            },
            Message::Log(_) if !self.shares_first_log_with(from) => {}
            Message::Log(message) => self.route(from, 0, message, effects),
            Message::Tagged { cluster, .. } | Message::Compared { cluster, .. }
                if self.history.is_foreign(cluster) =>
            {
                self.note_foreign_tag(from, cluster)
            }
            Message::Tagged { configuration, message, .. } => {
                self.compare(from, None, effects);
                self.route(from, configuration, message, effects)
            }
            Message::Compared { configuration, evidence, message, .. } => {
                if self.compare(from, Some(&evidence), effects) {
                    self.route(from, configuration, message, effects)
                }
            }
            Message::Report(report) => self.receive_report(from, report, None, effects),
            Message::Statement(statement) => {
                self.receive_report(from, statement.report, Some(&statement), effects)
            }
            Message::Configurations(all) => self.receive_configurations(from, all, effects),
            Message::Marker(data, number) => {
                // The acknowledgements of the data wait for the disk, and the reply must follow them.
                effects.barrier();
                effects.send(from, Message::MarkerReply(data, number));
            }
            Message::MarkerReply(data, number) => self.transit[usize::from(from.0)].lane(data).settle(number),
        }
    }

    fn route(
        &mut self,
        from: NodeId,
        configuration: u64,
        message: LogMessage<A>,
        effects: &mut Effects<Self>,
    ) {
        if self.is_late_answer(from, configuration, &message) {
            self.has_slow_source = true;
            self.catch_up.begin(from, configuration);
        }
        // Heartbeats may wait behind data for a long time, so data counts too.
        if configuration >= self.history.entered && comes_from_leading(&message) {
            self.survey.note_leader();
        }

        match self.catch_up.route(self.history.entered, from, configuration, &message) {
            Route::Within => self.receive_log(from, message, effects),
            // The source may have moved on since it sent its configurations.
            Route::Across if configuration <= self.history.chosen.len() as u64 => {
                self.drive_replica(
                    |replica, effects| replica.receive_across(from, message, effects),
                    effects,
                );
            }
            Route::Across | Route::Dropped => self.alert(from, effects),
        }
    }

    /// Handles a message of this member's instance of Paxos.
    fn receive_log(&mut self, from: NodeId, message: LogMessage<A>, effects: &mut Effects<Self>) {
        match &message {
            paxos::Message::Known { epoch } if *epoch == self.report().disk && !self.may_join() => return,
            paxos::Message::Commit { .. } => self.survey.note_heartbeat(),
            paxos::Message::Accept { ballot, values, .. }
                if *ballot == self.replica().promised()
                    && values.iter().map(Weigh::weight).sum::<u64>() >= HEAVY =>
            {
                self.drive_replica(|replica, effects| replica.restart_election_timer(effects), effects);
            }
            // With nothing in transit, the peer has a gap, and can acknowledge no later proposal until that is filled.
            paxos::Message::CatchUp { .. }
                if self.history.entered > 0 && self.transit[usize::from(from.0)].log.entries.is_empty() =>
            {
                self.drive_replica(|replica, _| replica.rewind(from), effects);
            }
            _ => {}
        }

        let is_from_leading = comes_from_leading(&message);
        let committed = if let paxos::Message::Commit { chosen, .. } = message { Some(chosen) } else { None };
        self.drive_server(Input::Message { from, message }, effects);

        // Only now does the replica know whether it follows the sender.
        if is_from_leading && self.replica().leader() == Some(from) {
            self.readiness.note_leader(from);
            if let Some(upto) = committed {
                self.readiness.note_committed(upto);
            }
        }
    }

    /// Passes the forwarder an input that chooses no entry.
    fn drive(&mut self, input: Input<Forwarder<A>>, effects: &mut Effects<Self>) {
        self.forwarder.handle(input, &mut self.effects);
        self.translate(false, effects);
    }

    fn drive_server(&mut self, input: Input<Server<A>>, effects: &mut Effects<Self>) {
        let is_capture = matches!(input, Input::Timer(TimerKind::Capture));
        let mut server_effects = Effects::default();
        self.forwarder.server_mut().dispatch(input, &mut server_effects);
        self.execute(server_effects, is_capture, effects);
    }

    fn drive_replica(
        &mut self,
        act: impl FnOnce(&mut LogOf<A>, &mut Effects<LogOf<A>>),
        effects: &mut Effects<Self>,
    ) {
        let (replica, replica_effects) = self.forwarder.server_mut().replica_mut();
        act(replica, replica_effects);
        self.execute(Effects::default(), false, effects);
    }

    /// Executes what the replica has chosen, up to the stop entry of its configuration, and then enters the next.
    fn execute(
        &mut self,
        mut server_effects: Effects<Server<A>>,
        is_capture: bool,
        effects: &mut Effects<Self>,
    ) {
        // A restart executes the stop entries of earlier configurations again.
        let next_number = self.history.entered + 1;
        let stop = |command: &A::Command| command.next().filter(|next| next.number == next_number).cloned();
        let stop = self.forwarder.server_mut().perform_until(stop, &mut server_effects);

        self.forwarder.translate(&mut server_effects, &mut self.effects);
        self.translate(is_capture, effects);
        self.enter_if_due(stop, effects);
    }
}

/// Whether the message shows that its receiver follows a leader's log.
fn comes_from_leading<C, S>(message: &paxos::Message<C, S>) -> bool {
    use paxos::Message::{Accept, Commit, Learn, Snapshot};
    matches!(message, Commit { .. } | Accept { .. } | Learn { .. } | Snapshot { .. })
}
