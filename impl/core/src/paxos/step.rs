//! A replica of Multi-Paxos as a state machine: it recovers from its disk, and passes each input to its handler.
//!
//! | phase | message | handler |
//! |---|---|---|
//! | 1a | a candidate sends `Prepare` | `proposer.rs`: `campaign` |
//! | 1b | an acceptor answers with `Promise` | `acceptor.rs`: `prepare` |
//! | 2a | with a quorum of promises, the leader sends `Accept` | `proposer.rs`: `lead`; `leader.rs`: `propose` |
//! | 2b | an acceptor answers with `Accepted` | `acceptor.rs`: `accept` |
//! | | with a quorum of votes, the slot is chosen | `leader.rs`: `count_vote` |
//!
//! `mod.rs` explains the idea, and follows a command from a client to its reply.

use super::acceptor::Proposal;
use super::message::{Ballot, Chunk, Message, Notice, Payload, Request, Response, TimerKind};
use super::proposer::Report;
use super::quorum::Tally;
use super::snapshot::Piece;
use super::state::{Config, Durable, Replica, Role, Write};
use quorate_flat::Map;
use quorate_machine::{Effects, Input, Machine, NodeId};

impl<C: Payload, S: Chunk> Machine for Replica<C, S> {
    type Config = Config;
    type Message = Message<C, S>;
    type Write = Write<C, S>;
    type Durable = Durable<C, S>;
    type Request = Request<C>;
    type Response = Response;
    type Notice = Notice<C>;
    type TimerKind = TimerKind;

    /// Dispatches an input. A message that no correct replica could have sent is dropped.
    #[inline]
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => self.start(effects),
            Input::Message { from, message } => {
                if message.is_plausible(from, self.id, self.config.members()) {
                    self.receive(from, message, effects);
                }
            }
            Input::Timer(TimerKind::Election) => self.election_timeout(effects),
            Input::Timer(TimerKind::Heartbeat) => self.heartbeat(effects),
            Input::Timer(TimerKind::Resend) => self.resend(|_, _| false, effects),
            Input::Timer(TimerKind::Capture) => {}
            Input::Request { id, request: Request::Submit(command) } => self.submit(id, command, effects),
            Input::Request { id, request: Request::Confirm } => self.confirm(id, effects),
            Input::Request { id, request: Request::Transfer { to } } => self.transfer(id, to, effects),
            Input::Request { id, request: Request::Stop } => self.stop(id, effects),
        }
    }

    /// Rebuilds a replica from its disk, as a follower in a new incarnation.
    fn recover(config: &Config, id: NodeId, durable: &Durable<C, S>) -> Self {
        let incarnation = durable.incarnation.saturating_add(1);
        Replica {
            id,
            config: *config,
            incarnation,
            durable: durable.clone(),
            chosen: durable.chosen,
            heard: Ballot::ZERO,
            is_heard_stale: false,
            acknowledged: None,
            known_by: Tally::default(),
            refused: false,
            stopped: false,
            suspects_leader: false,
            poll: None,
            pins: Map::new(),
            role: Role::Follower,
        }
    }

    fn persist(durable: &mut Durable<C, S>, write: &Write<C, S>) {
        durable.apply(write);
    }

    fn check_invariants(&self) {
        self.assert_invariants();
    }
}

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Handles the first input after a start: announces again the chosen slots that are on disk after the snapshot.
    fn start(&mut self, effects: &mut Effects<Self>) {
        self.restart_election_timer(effects);
        self.announce(self.durable.snapshot_upto(), effects);
        // A crash may have come between a snapshot's last chunk and the record that completes it.
        self.finish_snapshot(effects);
        self.introduce(effects);
    }

    /// Passes a plausible message to its handler. The parameter `from` is the sender; a message's field `from` is a
    /// slot.
    // Inlined, so that the large message is read in place and not copied.
    #[inline(always)]
    pub(super) fn receive(&mut self, from: NodeId, message: Message<C, S>, effects: &mut Effects<Self>) {
        match message {
            // A disk that is not admitted may replace one whose votes were lost: see `admission.rs`.
            _ if !self.is_admitted() && message.asks_for_a_vote() => {}
            Message::Prepare { ballot, from } => self.prepare(ballot, from, effects),
            Message::Promise { ballot, chosen, first, accepted, more } => {
                self.promise(from, Report { ballot, chosen, first, accepted, more }, effects);
            }
            Message::Reject { promised } => self.observe_ballot(promised, effects),
            Message::Accept { ballot, floor, first, values, chosen } => {
                self.accept(Proposal { ballot, floor, first, values, chosen }, effects);
            }
            Message::Accepted { ballot, upto } => self.accepted(from, ballot, upto, effects),
            Message::Commit { ballot, chosen } => self.commit(from, ballot, chosen, effects),
            Message::CatchUp { from: first } => {
                // The request shows that the sender has the slots before `first`, so they need not be kept for it.
                self.move_pin(from, first);
                // Cap the reported progress: the sender may have learned more slots from an earlier leader
                // than this replica knows to be chosen.
                self.note_held(from, first.min(self.chosen()), effects);
                self.send_catch_up(from, first, effects);
            }
            Message::Learn { first, entries, chosen } => self.learn(from, first, entries, chosen, effects),
            Message::Snapshot { upto, at, of, chunk } => {
                self.receive_chunk(from, Piece { upto, at, of, chunk }, effects);
            }
            Message::Fetch { from: first, upto, at } => self.fetch(from, first, upto, at, effects),
            Message::Probe { ballot, round } => self.probe(from, ballot, round, effects),
            Message::Alive { ballot, round } => self.alive(from, ballot, round, effects),
            Message::PreVote { ballot, from: first } => self.pre_vote(ballot, first, effects),
            Message::PreGrant { ballot } => self.pre_grant(from, ballot, effects),
            Message::Introduce { epoch } => self.introduced(from, epoch, effects),
            Message::Known { epoch } => self.known(from, epoch, effects),
            Message::TimeoutNow { ballot } => self.timeout_now(ballot, effects),
        }
    }
}
