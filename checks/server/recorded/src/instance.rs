//! The model of the log, for one configuration.
//!
//! The model's acceptors are durable, so a promise or a vote happens when its sync completes. A message may then reveal it.
//!
//! Slots share only ballots and promises. So the model's state holds one slot at a time, and the others are set aside.

use crate::event::{Batch, Digest, OwnedBallot, Start, Voter, impossible};
use quorate::validate::{Objection, Rules, Taken};
use quorate_model::paxos::log::Log;
use quorate_model::paxos::log::action::Action;
use quorate_model::paxos::log::state::{Acceptor, Ballot, Incarnation, Learner, Slot, State, Value};
use std::collections::BTreeMap;
use std::mem;

pub(crate) struct Instance {
    /// The first slot of the configuration.
    pub(crate) first: u64,
    voters: Vec<Voter>,
    rules: Rules<Log>,
    /// The model's state, with the slot `focus`.
    pub(crate) state: State,
    focus: u64,
    /// The states of the other slots, without ballots and promises.
    others: BTreeMap<u64, State>,
    /// The commands of each slot. The model knows a command by its index here.
    commands: BTreeMap<u64, Vec<String>>,
    /// The first slot of each ballot.
    floors: BTreeMap<Ballot, u64>,
    /// The end of the votes that each acceptor has sent at each ballot.
    acknowledged: BTreeMap<(Acceptor, Ballot), u64>,
}

impl Instance {
    pub(crate) fn new(first: u64, voters: Vec<Voter>) -> Result<Instance, Objection> {
        let Ok(acceptors @ 1..) = u8::try_from(voters.len()) else {
            return Err(Objection::Invalid(format!("expected 1 to 255 voters, found {}", voters.len())));
        };
        let majority = acceptors / 2 + 1;
        let model = Log { acceptors, phase1: majority, phase2: majority, ..Log::two_slots() };

        Ok(Instance {
            first,
            voters,
            state: model.start(),
            rules: Rules::new(model),
            focus: first,
            others: BTreeMap::new(),
            commands: BTreeMap::new(),
            floors: BTreeMap::new(),
            acknowledged: BTreeMap::new(),
        })
    }

    /// The acceptor of a node that acts with this disk. It may use no other disk afterwards.
    pub(crate) fn acceptor(&mut self, node: u16, disk: u64) -> Result<Acceptor, Objection> {
        for (index, voter) in self.voters.iter_mut().enumerate() {
            if voter.node == node && *voter.disk.get_or_insert(disk) == disk {
                return Ok(Acceptor(index as u8));
            }
        }
        Err(impossible(format!("node {node} acts as an acceptor, but has no vote with this data directory")))
    }

    /// A synced promise. That of its owner starts the ballot.
    pub(crate) fn promise(
        &mut self,
        acceptor: Acceptor,
        owned: OwnedBallot,
        taken: &mut Taken,
    ) -> Result<(), Objection> {
        let ballot = owned.number();
        if owned.owner == acceptor.0 {
            self.take(Action::Prepare { ballot, owner: Incarnation(owned.incarnation.into()) }, taken)?;
        }
        self.take(Action::Promise { acceptor, ballot }, taken)
    }

    /// Synced votes.
    pub(crate) fn vote(
        &mut self,
        acceptor: Acceptor,
        batch: &Batch,
        taken: &mut Taken,
    ) -> Result<(), Objection> {
        let ballot = batch.ballot.number();
        for (slot, digest) in batch.slots() {
            let slot = self.propose(acceptor, batch.ballot, slot, digest, taken)?;
            if !self.state.has_voted(acceptor, slot, ballot) {
                self.take(Action::Accept { acceptor, ballot, slot }, taken)?;
            }
        }
        Ok(())
    }

    pub(crate) fn send_proposals(
        &mut self,
        sender: Acceptor,
        floor: u64,
        batch: &Batch,
        taken: &mut Taken,
    ) -> Result<(), Objection> {
        self.floors.insert(batch.ballot.number(), floor);
        for (slot, digest) in batch.slots() {
            self.propose(sender, batch.ballot, slot, digest, taken)?;
        }
        Ok(())
    }

    pub(crate) fn send_promise(&self, acceptor: Acceptor, ballot: Ballot) -> Result<(), Objection> {
        if self.state.sent_promise(acceptor) >= ballot {
            return Ok(());
        }

        let reason = format!("acceptor {} sends its promise before its sync has completed", acceptor.0);
        Err(Objection::new(&Action::Promise { acceptor, ballot }, reason))
    }

    /// An acknowledgement of the slots before `upto`. Those that the sender has `executed` need no vote.
    pub(crate) fn send_votes(
        &mut self,
        acceptor: Acceptor,
        ballot: Ballot,
        executed: u64,
        upto: u64,
    ) -> Result<(), Objection> {
        let floor = self.floors.get(&ballot).copied().unwrap_or(self.first);
        let earlier = self.acknowledged.insert((acceptor, ballot), upto).unwrap_or(floor);

        for slot in earlier.max(executed)..upto {
            let slot = self.focus_on(slot);
            if !self.state.has_sent_vote(acceptor, slot, ballot) {
                let reason = format!(
                    "acceptor {} sends its vote in slot {} before its sync has completed",
                    acceptor.0, slot.0
                );
                return Err(Objection::new(&Action::Accept { acceptor, ballot, slot }, reason));
            }
        }
        self.send_promise(acceptor, ballot)
    }

    /// An executed value. One learner stands for all servers.
    pub(crate) fn learn(&mut self, slot: u64, digest: &Digest, taken: &mut Taken) -> Result<(), Objection> {
        let slot = self.focus_on(slot);
        let value = self.value(digest, taken)?;
        if self.state.learned[0].get(&slot) == Some(&value) {
            return Ok(());
        }
        self.take(Action::Learn { learner: Learner(0), slot, value }, taken)
    }

    /// A restart must find all that was synced. It may find more, because a kill can come between a write and its event.
    pub(crate) fn recover(&mut self, start: &Start, taken: &mut Taken) -> Result<(), Objection> {
        let promised = start.promised.number();
        let is_voter =
            self.voters.iter().any(|voter| voter.node == start.node && voter.disk == Some(start.disk));
        if !is_voter && promised == Ballot::NONE {
            return Ok(());
        }
        let acceptor = self.acceptor(start.node, start.disk)?;

        let mut batches: Vec<&Batch> = start.votes.iter().collect();
        batches.sort_by_key(|batch| batch.ballot.number());
        let mut recovered = BTreeMap::new();
        for batch in batches {
            self.vote(acceptor, batch, taken)?;
            recovered.extend(batch.slots().map(|(slot, _)| (slot, batch.ballot.number())));
        }

        let mut slots: Vec<u64> = self.others.range(start.chosen..).map(|(slot, _)| *slot).collect();
        if self.focus >= start.chosen {
            slots.push(self.focus);
        }
        for slot in slots {
            let slot = self.focus_on(slot);
            if let Some((ballot, _)) = self.state.report(acceptor, slot, Ballot(u64::MAX))
                && recovered.get(&slot.0) != Some(&ballot)
            {
                let reason =
                    format!("acceptor {} restarts without its synced vote in slot {}", acceptor.0, slot.0);
                return Err(Objection::new(&Action::Accept { acceptor, ballot, slot }, reason));
            }
        }

        let ballot = self.state.promised(acceptor);
        if promised < ballot {
            let reason = format!("acceptor {} restarts without its synced promise", acceptor.0);
            return Err(Objection::new(&Action::Promise { acceptor, ballot }, reason));
        }
        if promised > ballot {
            self.promise(acceptor, start.promised, taken)?;
        }
        Ok(())
    }

    /// A proposal happens when the ballot's owner first sends it or votes for it. Returns its slot, which has the focus.
    fn propose(
        &mut self,
        actor: Acceptor,
        owned: OwnedBallot,
        slot: u64,
        digest: &Digest,
        taken: &mut Taken,
    ) -> Result<Slot, Objection> {
        let ballot = owned.number();
        let slot = self.focus_on(slot);
        let value = self.value(digest, taken)?;
        if self.state.proposed.get(&(ballot, slot)) == Some(&value) {
            return Ok(slot);
        }

        let action = Action::Propose { ballot, slot, value };
        if owned.owner != actor.0 {
            return Err(Objection::new(&action, "the owner of the ballot has not proposed this value"));
        }
        self.take(action, taken)?;
        Ok(slot)
    }

    /// The model's value for a digest in the slot that has the focus. A new command is submitted first.
    fn value(&mut self, digest: &Digest, taken: &mut Taken) -> Result<Value, Objection> {
        let Some(digest) = digest else { return Ok(Value::Noop) };
        let commands = self.commands.entry(self.focus).or_default();
        let index = commands.iter().position(|known| known == digest).unwrap_or(commands.len());
        let Ok(command) = u8::try_from(index) else {
            return Err(Objection::Invalid(
                "expected at most 256 different proposals in one slot".to_owned(),
            ));
        };

        if index == commands.len() {
            commands.push(digest.clone());
            self.take(Action::Submit { command }, taken)?;
        }
        Ok(Value::Command(command))
    }

    /// Puts this slot into the model's state.
    fn focus_on(&mut self, slot: u64) -> Slot {
        if slot != self.focus {
            let mut next =
                self.others.remove(&slot).unwrap_or_else(|| State::new(self.voters.len() as u8, 1));
            next.owner = mem::take(&mut self.state.owner);
            next.promised = mem::take(&mut self.state.promised);

            self.others.insert(self.focus, mem::replace(&mut self.state, next));
            self.focus = slot;
        }
        Slot(slot)
    }

    fn take(&mut self, action: Action, taken: &mut Taken) -> Result<(), Objection> {
        self.rules.take(&mut self.state, action, taken)
    }
}
