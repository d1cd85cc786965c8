//! The documented rules for one step of a replica. They read only its public state, before and after the step.

use quorate_core::channel::Status as _;
use quorate_core::paxos::server::{LogOf, Notice, Server};
use quorate_core::paxos::{self, Ballot, Message, ReplicaRole, Slot, Status, TimerKind, Write};
use quorate_core_tests::paxos::ledger::Ledger;
use quorate_machine::{Effect, Input, Machine, NodeId, Weigh};

type Core = Server<Ledger>;
type Sent = <Core as Machine>::Message;

#[derive(Debug)]
pub(crate) struct Step<'a> {
    pub(crate) input: &'a Input<Core>,
    pub(crate) effects: &'a [Effect<Core>],
    pub(crate) before: &'a LogOf<Ledger>,
    pub(crate) after: &'a LogOf<Ledger>,
}

impl Step<'_> {
    pub(crate) fn judge(&self) {
        self.state();
        let mut is_behind_barrier = false;
        for effect in self.effects {
            match effect {
                Effect::Barrier => is_behind_barrier = true,
                Effect::Send { to, message } => self.outgoing(*to, message, is_behind_barrier),
                _ => {}
            }
        }
        if let Input::Message { from, message } = self.input
            && self.before.is_admitted()
        {
            self.incoming(*from, message);
        }
    }

    #[track_caller]
    fn require(&self, holds: bool, rule: &str) {
        assert!(holds, "{rule}\n{self:?}");
    }

    fn sends(&self, is_wanted: impl Fn(&Sent) -> bool) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Send { message, .. } if is_wanted(message)))
    }

    fn writes(&self, is_wanted: impl Fn(&<Core as Machine>::Write) -> bool) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Persist(write) if is_wanted(write)))
    }

    fn state(&self) {
        let (before, after, config) = (self.before, self.after, self.after.config());
        self.require(
            before.promised() <= after.promised() && before.chosen() <= after.chosen(),
            "nothing goes back",
        );
        let repeats = self.writes(|it| matches!(it, Write::Promise(ballot) if *ballot <= before.promised()));
        self.require(!repeats, "a promise is written once");
        let is_due = |upto: Slot, disk: Slot| (1..=upto.since(disk)).contains(&config.chosen_every.into());
        let is_early =
            self.writes(|it| matches!(it, Write::Chosen(upto) if !is_due(*upto, before.durable().chosen)));
        self.require(
            !is_early && !is_due(after.chosen(), after.durable().chosen),
            "the chosen prefix is written every `chosen_every` slots",
        );
        let leads = after.standing() == ReplicaRole::Leader;
        self.require(
            leads == after.proposed().is_some() && leads == (after.leader() == Some(after.id())),
            "only a leader names itself",
        );
        self.require(
            after.answered().any(|id| id == after.id()) == (leads && config.quorum_check),
            "a leader counts itself",
        );
        if let (Some((_, old)), Some((_, new))) = (before.proposed(), after.proposed()) {
            self.require(
                new == old || new.since(after.chosen()) <= config.window.into(),
                "at most a window is in flight",
            );
        }
        if after.standing() != ReplicaRole::Follower {
            self.require(
                after.promised().incarnation == after.incarnation()
                    && after.durable().incarnation == after.incarnation(),
                "a ballot's incarnation is on disk",
            );
            self.require(
                after.is_admitted() && !after.is_observer() && (leads || !after.is_stopped()),
                "only a running voter campaigns",
            );
        }
        if after.promised() > before.promised() {
            let higher = Some(before.heard()).filter(|heard| *heard > after.promised());
            self.require(
                after.heard() == higher.unwrap_or(Ballot::ZERO),
                "a promise keeps only a higher ballot in mind",
            );
        }
        let status = Status::of(after);
        self.require(
            Status::from_words(status.to_words()) == status,
            "other threads read the status as it is",
        );
    }

    /// Whether the entries of these slots fit into one message. Entries without weight do not keep a heavy one out.
    fn fits(&self, first: Slot, count: usize, limit: u32) -> bool {
        let entries = (0..count).filter_map(|at| self.after.durable().entry(first.after(at)));
        let weights =
            Vec::from_iter(entries.map(|entry| entry.value.weight()).skip_while(|weight| *weight == 0));
        let bytes = self.after.config().message_bytes;
        count <= limit as usize
            && (bytes == 0 || weights.len() <= 1 || weights.iter().sum::<u64>() <= bytes.into())
    }

    fn outgoing(&self, to: NodeId, message: &Sent, is_behind_barrier: bool) {
        let (after, disk, config) = (self.after, self.after.durable(), self.after.config());
        self.require(
            message.is_plausible(after.id(), to, config.members()),
            "a replica's messages are plausible",
        );
        let reveals = matches!(
            message,
            Message::Promise { .. }
                | Message::Accepted { .. }
                | Message::Reject { .. }
                | Message::Alive { .. }
                | Message::Known { .. }
                | Message::Fetch { .. }
        );
        self.require(is_behind_barrier || !reveals, "PX-S19 no unsynced state is sent");
        match message {
            Message::Accept { first, values, .. } => {
                self.require(
                    to != after.id() && self.fits(*first, values.len(), config.batch),
                    "a proposal keeps its limits",
                );
            }
            Message::Accepted { ballot, upto } => {
                let mut open = (after.chosen().0.max(upto.0 - 1)..upto.0).map(Slot);
                self.require(
                    open.all(|slot| disk.vote(slot) == Some(*ballot)),
                    "PX-S16 an acknowledged vote exists",
                );
            }
            Message::Learn { first, entries, .. } => {
                let is_full = first.after(entries.len()) == after.chosen()
                    || !self.fits(*first, entries.len() + 1, config.chunk);
                self.require(
                    is_full && self.fits(*first, entries.len(), config.chunk),
                    "catch-up fills its message",
                );
            }
            Message::Promise { first, accepted, more, .. } => {
                let is_exact = (0..).zip(accepted).all(|(at, entry)| *entry == disk.entry(first.after(at)));
                let next = (first.after(accepted.len()).0..disk.end().0)
                    .map(Slot)
                    .find(|slot| disk.vote(*slot).is_some());
                self.require(
                    is_exact && *more == next.is_some(),
                    "a promise reports the log, and whether more follows",
                );
                let is_full =
                    next.is_none_or(|next| !self.fits(*first, next.since(*first) as usize + 1, config.chunk));
                let fits =
                    accepted.iter().flatten().count() <= 1 || self.fits(*first, accepted.len(), config.chunk);
                self.require(is_full && fits, "a promise fills its message");
            }
            Message::Snapshot { at, of, .. } => {
                let goes_on =
                    self.sends(|it| matches!(it, Message::Snapshot { at: next, .. } if *next == at + 1));
                self.require(
                    goes_on == (at + 1 < *of && (at + 1) % config.chunks > 0),
                    "chunks are sent to the end of their group",
                );
            }
            Message::TimeoutNow { .. } => {
                self.require(
                    after.proposed().is_some_and(|(_, next)| next == after.chosen()),
                    "a leader finishes before it hands over",
                );
            }
            _ => {}
        }
    }

    fn incoming(&self, from: NodeId, message: &Sent) {
        let (before, after, config) = (self.before, self.after, self.after.config());
        match *message {
            Message::Prepare { ballot, .. }
            | Message::Accept { ballot, .. }
            | Message::Commit { ballot, .. }
            | Message::Probe { ballot, .. }
            | Message::PreVote { ballot, .. }
            | Message::TimeoutNow { ballot }
                if ballot < before.promised() =>
            {
                let rejects = self.sends(|it| *it == Message::Reject { promised: before.promised() });
                self.require(
                    before == after && rejects == config.rejects,
                    "PX-S8 a lower ballot is rejected",
                );
            }
            Message::Prepare { ballot, from } => {
                let lags = from.0 < before.durable().log.offset()
                    || from.after(config.chunk as usize) < before.chosen();
                let promises =
                    self.sends(|it| matches!(it, Message::Promise { .. })) && after.promised() == ballot;
                self.require(promises != lags, "a candidate gets a promise unless it lags");
            }
            Message::Accept { ballot, floor, first, ref values, .. } => {
                self.vote(ballot, floor, first, first.after(values.len()))
            }
            Message::Commit { ballot, chosen } => self.commit(from, ballot, chosen),
            Message::Probe { ballot, round } => {
                self.require(self.sends(|it| *it == Message::Alive { ballot, round }), "a probe is answered");
                self.awaits_leader();
            }
            Message::Reject { promised } if promised > before.promised().max(before.heard()) => {
                self.require(
                    after.follows() == promised && after.standing() == ReplicaRole::Follower,
                    "a higher ballot deposes",
                );
            }
            Message::Reject { .. } => self.require(before == after, "a known ballot changes nothing"),
            Message::Learn { first, ref entries, chosen } => {
                let end = first.after(entries.len());
                let learns =
                    before.standing() != ReplicaRole::Leader && (first..end).contains(&before.chosen());
                self.require(
                    if learns { after.chosen() == end } else { self.effects.is_empty() },
                    "the next chosen slots are learned",
                );
                let is_tracked =
                    after.standing() == ReplicaRole::Follower && config.peer_window + config.pin_bytes > 0;
                self.require(
                    self.sends(|_| true) == (learns && (end < chosen || is_tracked)),
                    "a learner asks on, or reports its progress",
                );
            }
            Message::CatchUp { from } if before.standing() != ReplicaRole::Leader => {
                let needs_snapshot = from.0 < before.durable().log.offset();
                let serves = self.sends(|it| matches!(it, Message::Snapshot { .. }) == needs_snapshot);
                self.require(
                    serves == (from < before.chosen()),
                    "catch-up is served from the log while that has the slots",
                );
            }
            Message::Snapshot { upto, at, of, .. } => self.chunk(from, upto, at, of),
            _ => {}
        }
    }

    fn commit(&self, from: NodeId, ballot: Ballot, chosen: Slot) {
        let (after, config) = (self.after, self.after.config());
        self.require(
            after.follows() == ballot && after.leader() == Some(from),
            "a replica follows an active leader",
        );
        let asks = self.sends(|it| matches!(it, Message::CatchUp { .. } | Message::Fetch { .. }));
        self.require(asks == (after.chosen() < chosen), "a replica requests exactly what it lacks");
        self.require(
            !asks || after.durable().vote(after.chosen()) != Some(ballot),
            "a replica learns from its votes",
        );
        let is_paced = config.peer_window > 0 || self.sends(|it| matches!(it, Message::Fetch { .. }));
        self.require(
            self.effects.contains(&Effect::Barrier) == (asks && is_paced),
            "the disk paces catch-up",
        );
        self.awaits_leader();
    }

    fn awaits_leader(&self) {
        let restarts = self.effects.contains(&Effect::SetTimer(TimerKind::Election));
        self.require(restarts != self.after.is_observer(), "a leader's message restarts the election timer");
    }

    fn vote(&self, ballot: Ballot, floor: Slot, first: Slot, end: Slot) {
        let (before, after) = (self.before, self.after);
        if end > before.durable().end().after(before.config().reach as usize) {
            return self.require(self.effects.is_empty(), "a proposal beyond `reach` is dropped");
        }
        let has_votes = |replica: &LogOf<Ledger>, first: Slot| {
            (first.max(before.chosen()).0..end.0)
                .all(|slot| replica.durable().vote(Slot(slot)) == Some(ballot))
        };
        self.require(
            after.promised() == ballot && has_votes(after, first),
            "a replica votes in every open slot",
        );
        self.require(
            self.writes(|it| matches!(it, Write::Accept { .. })) != has_votes(before, first),
            "a vote is written once",
        );
        let covers = self.sends(|it| matches!(it, Message::Accepted { upto, .. } if *upto >= end));
        let is_empty = self.sends(|it| matches!(it, Message::Accepted { upto, .. } if *upto <= floor));
        self.require(
            covers == has_votes(after, floor) && !is_empty,
            "votes are acknowledged up to the first gap",
        );
    }

    fn chunk(&self, from: NodeId, upto: Slot, at: u32, of: u32) {
        let (before, partial) = (self.before, self.before.durable().partial.as_ref());
        let wanted = match partial {
            _ if before.standing() == ReplicaRole::Leader || upto <= before.chosen() => None,
            Some(partial) if partial.upto == upto => Some(partial.next()),
            Some(partial) if partial.upto > upto && before.leader() != Some(from) => None,
            _ => Some(0),
        };
        let stores = wanted == Some(at);
        self.require(self.writes(|_| true) == stores, "chunks are stored in order");
        let asks = if stores {
            at + 1 == of || (at + 1).is_multiple_of(before.config().chunks)
        } else {
            at == 0 && wanted.is_some()
        };
        self.require(
            self.sends(|_| true) == asks,
            "a receiver asks after each group, and after an offer of what it has begun",
        );
        let abandons = stores && at == 0 && partial.is_some_and(|partial| partial.upto > before.chosen());
        let notice = Effect::Publish(Notice::Log(paxos::Notice::StartedAnew { upto }));
        self.require(self.effects.contains(&notice) == abandons, "an abandoned transfer is announced");
    }
}
