//! The model of Multi-Paxos, or "Paxos over slots": the specification of the production log.
//!
//! `step.rs` has the guard and the effect of each action, and `property.rs` has the claims, beginning with agreement.
//! The production server, which executes the log for clients, refines another model: [`super::agreed`].
//!
//! # The algorithm
//!
//! One instance of Paxos per slot of a log, with phase 1 run once for all of them (*Paxos Made Simple*, §3). A ballot is
//! started by one incarnation of one proposer ([`action::Action::Prepare`]); acceptors promise it and report what they
//! have voted for (`Promise`). Once a quorum has promised, the owner of the ballot may propose in any slot: the value
//! reported at the highest ballot, or any submitted command or the no-op where a quorum reports nothing (`Propose`).
//! Acceptors vote unless they have promised a higher ballot (`Accept`), and a learner learns a value from the
//! votes of a quorum at one ballot (`Learn`). There is no leader in the model: leading is what production
//! code does to make progress, and safety does not depend on it.
//!
//! # How it is modelled
//!
//! * **Messages are history.** A 1a message is an entry of `owner`, a 2a message an entry of `proposed`, a 2b message
//!   an entry of `votes`. Entries are never removed, so every message may arrive late, repeatedly, in any order, or
//!   never.
//! * **A promise is not a message.** An acceptor that has promised `b`, or a higher ballot, never again votes below
//!   `b`. So its votes below `b` are final, and the report in its promise can be computed from `votes` at any time
//!   ([`state::State::report`]). As in Lamport's `Voting`, a proposer may count an acceptor that skipped `b` for a
//!   higher ballot. Production code only counts answers to its own prepare, so it does less than the model allows,
//!   never more.
//! * **Ballots are any ordered numbers**, with 0 for "none". The step function only compares them, so production
//!   ballots (round, node, incarnation) map to them by any order-preserving function. The same holds for slots and
//!   commands. Only the enumeration of actions for a search has bounds.
//! * **Acceptors are durable** and send their promises and votes at once, unless the configuration has slow disks
//!   (below).
//! * **Phase-1 and phase-2 quorums** have separate sizes. They must intersect ([`property::quorums_intersect`]).
//!
//! # Optional parts
//!
//! Each part has its own actions and state, and its own submodules of `state`, `step`, `property` and
//! `diagram`. The step function always supports all parts. A part is off if the initial state has none of its
//! state, and a search does not try its actions.
//!
//! * **Disks** ([`Log::disks`]). An acceptor promises and votes in memory, syncs its disk (`Sync`), and then sends its
//!   promises and votes (`Tell`). A crash loses everything that is not synced (`Restart`). Others only count what was
//!   sent to them.
//! * **Execution** ([`Log::replicas`]). The leader of a ballot is the distinguished learner (*Paxos Made Simple* §2.3):
//!   it counts votes and informs the replicas (`Decide`). A replica executes the next decided slot (`Execute`), with a
//!   client table of all executed commands, and answers the client (`Answer`). It answers again if a retry was decided
//!   in a second slot. The replicated object is a counter with fetch-and-add, which makes every double execution
//!   visible.
//! * **Snapshots** ([`Log::snapshots`]). A replica captures its current state (`Capture`), other replicas install it
//!   (`Install`), and a restart begins with it. A replica's acceptor may forget its votes below the replica's own
//!   snapshot (`Compact`): its later promises report nothing for those slots, and do not count there. The votes
//!   themselves stay in the state, as history.
//! * **Reads** ([`Log::reads`]). A leader notes an index that covers everything that may have been answered
//!   (`ReadIndex`), and learns from a phase-1 quorum that it still leads (`Confirm`). A replica that has executed up to
//!   the index answers (`Read`).
//! * **Observers** ([`Log::observers`]) are replicas without an acceptor.
//!
//! # What refines it
//!
//! `quorate_core::paxos::Replica`. `checks/paxos/src/log/mapping.rs` maps its steps to actions. `Replica` does
//! not recognise retries; the server above it does. For PX-S14 and PX-R8 in production code, see
//! [`super::agreed`].
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | PX-S1 agreement | [`property::agreement`] | *Paxos Made Simple* §2.1, §3 |
//! | PX-S2 validity | [`property::validity`] | *Paxos Made Simple* §2.1, §3 |
//! | PX-S3 integrity | [`property::integrity`] | *Paxos Made Simple* §2.3 |
//! | PX-S4 stability | [`property::stability`] | *Paxos Made Simple* §2.1 |
//! | PX-S5 unique ballots | [`property::ballot_unique`] | *Paxos Made Simple* §2.2 |
//! | PX-S6 one value per ballot | [`property::one_value_per_ballot`] | Lamport, TLA+ `Voting` |
//! | PX-S7 monotonic promises | [`property::promise_monotone`] | *Paxos Made Simple* §2.2 |
//! | PX-S8 promises are kept | [`property::promise_respected`] | *Paxos Made Simple* §2.2 (P1a) |
//! | PX-S9 monotonic votes | [`property::accepted_ballot_monotone`] | *Paxos Made Simple* §2.2 |
//! | PX-S10 `SafeAt` | [`property::safe_at`] | Lamport, TLA+ `Voting` |
//! | PX-S11 quorums intersect (a unit test, not a claim) | [`property::quorums_intersect`] | arithmetic; Howard et al., *Flexible Paxos* §3 |
//! | PX-S12 distinct quorums | [`property::quorum_distinct`] | *Paxos Made Simple* §2.2 |
//! | PX-S13 executed prefix | [`property::executed_prefix`] | *Paxos Made Moderately Complex* §2.1 |
//! | PX-S14 exactly once | [`property::exactly_once`] | *Paxos Made Moderately Complex* §2.1 |
//! | PX-S15 exact snapshots | [`property::snapshot_exact`] | *Paxos Made Live* §5.5 |
//! | PX-S16 durability | [`property::acknowledged_is_durable`] | *Paxos Made Simple* §2.5 |
//! | PX-S17 linearizable | [`property::linearizable`] | Herlihy and Wing, *Linearizability* §2 |
//! | PX-S19 no unsynced state is sent | [`property::told_is_synced`] | *Paxos Made Simple* §2.5 |
//! | PX-L2 holes are filled | [`property::no_hole`] | *Paxos Made Simple* §3 |
//! | PX-R1 a value is chosen | [`property::something_is_chosen`] | |
//! | PX-R2 a value is adopted | [`property::a_value_is_adopted`] | |
//! | PX-R3 a proposal is refused | [`property::a_proposal_is_refused`] | |
//! | PX-R4 a restart between promise and vote | [`property::restart_before_vote`] | |
//! | PX-R5 a no-op is chosen | [`property::a_noop_is_chosen`] | |
//! | PX-R6 a snapshot is installed | [`property::a_snapshot_is_installed`] | |
//! | PX-R7 a leader is elected again | [`property::a_leader_returns`] | |
//! | PX-R8 a retry is answered | [`property::a_retry_is_answered`] | |
//!
//! PX-S18 is waived: it is about leases, and neither this model nor production code relies on one; every read asks a
//! quorum. PX-S11 is arithmetic as long as the membership is fixed, so it is not a claim of a search. PX-L3 does not
//! apply here: messages are history, so a slow replica can always catch up. [`super::catch_up`] checks it.
//!
//! Agreement (PX-S1) also rests on PX-S5, PX-S6, PX-S8, PX-S12, PX-S16 and PX-S19. `quorate list --property` shows lines of
//! production code under each of these ids.

pub mod action;
pub mod diagram;
mod kinds;
mod mismatch;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;
mod symmetry;

use action::Action;
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{Call, Operation, Replica, State};
use stateright::{Model, Property};

/// Paxos over slots, with its quorums and its bounds.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Log {
    /// The number of acceptors.
    pub acceptors: u8,
    /// The number of learners.
    pub learners: u8,
    /// The number of promises that a proposer needs.
    pub phase1: u8,
    /// The number of votes that choose a value.
    pub phase2: u8,
    /// The number of slots that a search tries. [`Log::apply`] has no such bound.
    pub slots: u64,
    /// The number of ballots that a search tries, from 1. [`Log::apply`] has no such bound.
    pub ballots: u64,
    /// The number of commands that a search tries, from 1. [`Log::apply`] has no such bound.
    pub commands: u8,
    /// Whether every command is already submitted in the initial state, which makes the search smaller.
    pub submitted_at_start: bool,
    /// The number of proposers in a search. They own the ballots round-robin. [`Log::apply`] has no such
    /// bound.
    pub proposers: u64,
    /// Whether disks are slow: a write becomes durable only when it is synced. A correct acceptor sends a
    /// promise or vote only after the sync.
    pub disks: bool,
    /// The number of acceptors that also run a replica, which executes the log. They are the first acceptors.
    /// If this field and `observers` are 0, the model only covers agreement.
    pub replicas: u8,
    /// The number of observers: replicas without an acceptor, which execute but never vote.
    pub observers: u8,
    /// The number of replicas that may restart in a search, starting with replica 0. If this is positive,
    /// every observer may restart too. [`Log::apply`] has no such bound.
    pub restarts: u8,
    /// Whether a search takes and installs snapshots, and compacts the log. [`Log::apply`] always allows
    /// these actions.
    pub snapshots: bool,
    /// The number of reads that a search tries, from 1. [`Log::apply`] has no such bound.
    pub reads: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Log {
    /// Three acceptors with majority quorums, two slots and one learner. There are two ballots, so the leader
    /// can change. The values are the no-op and one command, which may be submitted at any time.
    pub fn two_slots() -> Self {
        Log {
            acceptors: 3,
            learners: 1,
            phase1: 2,
            phase2: 2,
            slots: 2,
            ballots: 2,
            commands: 1,
            submitted_at_start: false,
            proposers: 2,
            disks: false,
            replicas: 0,
            observers: 0,
            restarts: 0,
            snapshots: false,
            reads: 0,
            planted: None,
        }
    }

    /// As [`Log::two_slots`], with one slot and two learners.
    pub fn one_slot() -> Self {
        Log { learners: 2, slots: 1, ..Log::two_slots() }
    }

    /// Like [`Log::two_slots`], but the no-op is the only value. This tests only whether slots get filled.
    pub fn holes() -> Self {
        Log { commands: 0, submitted_at_start: true, ..Log::two_slots() }
    }

    /// One slot; slow disks, a replica that restarts, and a change of leaders.
    pub fn durability() -> Self {
        Log { disks: true, restarts: 1, slots: 1, submitted_at_start: true, ..Log::two_slots() }
    }

    /// Two slots, one leader, and no-ops only; slow disks, and two replicas that restart.
    pub fn acknowledgements() -> Self {
        Log { slots: 2, ballots: 1, commands: 0, restarts: 2, ..Log::durability() }
    }

    /// Two replicas execute two slots, which may hold two commands in any order, or one of them twice. Clients submit
    /// at any time.
    pub fn exactly_once() -> Self {
        Log { commands: 2, ballots: 1, submitted_at_start: false, ..Log::executing() }
    }

    /// One replica executes three slots: a command may be repeated after another one.
    pub fn retries() -> Self {
        Log { slots: 3, replicas: 1, submitted_at_start: true, ..Log::exactly_once() }
    }

    /// Two replicas compact one slot and restart, with a change of leaders.
    pub fn compaction() -> Self {
        Log { slots: 1, snapshots: true, restarts: 2, ..Log::executing() }
    }

    /// Two replicas install each other's snapshots of two slots, and restart from them.
    pub fn snapshots() -> Self {
        Log { slots: 2, ballots: 1, ..Log::compaction() }
    }

    /// A command and a read, with a change of leaders. The client submits at any time.
    pub fn reads() -> Self {
        Log { slots: 1, reads: 1, submitted_at_start: false, ..Log::executing() }
    }

    /// One ordinary replica and one observer. They execute two slots, or install each other's snapshots.
    pub fn observer() -> Self {
        Log { replicas: 1, observers: 1, restarts: 1, ..Log::snapshots() }
    }

    fn executing() -> Self {
        Log { learners: 0, replicas: 2, submitted_at_start: true, ..Log::two_slots() }
    }
}

impl Log {
    /// The initial state. If `submitted_at_start` is set, every command is already submitted in it.
    pub fn start(&self) -> State {
        // An observer has no promises and votes, unless the planted defect treats it as an acceptor.
        let taken_for_acceptors = if self.has(Defect::CountsObservers) { self.observers } else { 0 };
        let observers = self.acceptors..self.acceptors + self.observers;
        let mut start = State::new(self.acceptors + taken_for_acceptors, self.learners)
            .with_replicas((0..self.replicas).chain(observers).map(Replica));
        if self.disks {
            start = start.with_disks();
        }

        if self.submitted_at_start {
            start.submitted.extend(1..=self.commands);
            // Record the commands as pending calls, as `Submit` would.
            if self.executes() {
                let commands = (1..=self.commands).map(Operation::Command);
                start.calls.extend(commands.map(|operation| (operation, Call::default())));
            }
        }
        start
    }

    /// Whether the model has replicas or observers that execute the log.
    pub fn executes(&self) -> bool {
        self.replicas > 0 || self.observers > 0
    }
}

impl Model for Log {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![self.start()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.possible(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Log {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        kinds::possible(self)
    }

    fn kind(&self, action: &Action) -> Kind {
        kinds::of(action)
    }

    fn difference(&self, expected: &State, found: &State) -> Option<String> {
        mismatch::difference(expected, found)
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        mismatch::refusal(self, state, action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        vec![["the model's steps", step::FILE]]
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(self, before, action, after)
    }
}
