//! Defects in agreement itself, with one type for each defect.

use super::{Defect, Notes, Persist, Sent};
use crate::log::core::{Core, Part};
use quorate_core::{
    paxos::quorum::Quorums,
    paxos::{Ballot, Config, Message, ReplicaRole, Slot, Write},
};
use quorate_flat::Set;
use quorate_machine::{Input, Machine, NodeId};

pub(super) const FILE: (&str, &str) = (module_path!(), file!());

macro_rules! defect {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Debug)]
        pub struct $name;
    };
}

defect!(
    /// A proposer ignores the values reported in promises.
    P01
);

impl Defect for P01 {
    fn id(&self) -> &'static str {
        "P01"
    }

    fn what(&self) -> &'static str {
        "proposer ignores the values reported in promises"
    }

    fn input(&self, _: &mut Notes, _: &mut Core, input: Input<Core>) -> Input<Core> {
        match input {
            Input::Message { from, message: Message::Promise { ballot, chosen, first, .. } } => {
                let (accepted, more) = (Vec::new(), false);
                let message = Message::Promise { ballot, chosen, first, accepted, more };
                Input::Message { from, message }
            }
            input => input,
        }
    }
}

defect!(
    /// An acceptor has a single variable for the promised and the accepted ballot.
    P03
);

impl Defect for P03 {
    fn id(&self) -> &'static str {
        "P03"
    }

    fn what(&self) -> &'static str {
        "a promise reports the ballot just promised as that of the accepted value"
    }

    fn sends(&self, _: &Notes, _: &Core, to: NodeId, mut message: Message<u8, Part>) -> Option<Sent> {
        if let Message::Promise { ballot, accepted, .. } = &mut message {
            for entry in accepted.iter_mut().flatten() {
                entry.ballot = *ballot;
            }
        }
        Some((to, message))
    }
}

defect!(
    /// An accepted value is not written to disk.
    P05
);

impl Defect for P05 {
    fn id(&self) -> &'static str {
        "P05"
    }

    fn what(&self) -> &'static str {
        "accepted value not durable"
    }

    fn disk(&self) -> Persist {
        |durable, write| match write {
            Write::Accept { ballot, .. } => durable.apply(&Write::Promise(*ballot)),
            write => durable.apply(write),
        }
    }
}

defect!(
    /// An acceptor promises any ballot, even one below its promise.
    P07
);

impl Defect for P07 {
    fn id(&self) -> &'static str {
        "P07"
    }

    fn what(&self) -> &'static str {
        "prepare lowers the promise"
    }

    fn input(&self, _: &mut Notes, replica: &mut Core, input: Input<Core>) -> Input<Core> {
        if let Input::Message { message: Message::Prepare { ballot, .. }, .. } = &input
            && *ballot < replica.promised()
        {
            let mut durable = replica.durable().clone();
            durable.promised = Ballot::ZERO;
            *replica = Core::recover(replica.config(), replica.id(), &durable);
        }
        input
    }

    /// Lets a written promise overwrite a higher promise on disk.
    fn disk(&self) -> Persist {
        |durable, write| {
            durable.apply(write);
            if let Write::Promise(ballot) = write {
                durable.promised = *ballot;
            }
        }
    }
}

defect!(
    /// A quorum is n/2 replicas.
    P09
);

impl Defect for P09 {
    fn id(&self) -> &'static str {
        "P09"
    }

    fn what(&self) -> &'static str {
        "quorum off by one"
    }

    fn config(&self, config: &Config) -> Config {
        let half = config.replicas / 2;
        Config { quorums: Quorums { prepare: half, accept: half }, ..*config }
    }
}

/// Replica 2 uses the ballots of replica 1. An acceptor repeats its promise for a ballot that it has already
/// promised, as it must on a network that duplicates messages, and sends it to whichever replica sent the
/// `Prepare`.
#[derive(Debug)]
pub struct P11;

impl P11 {
    const ONE: NodeId = NodeId(1);
    const OTHER: NodeId = NodeId(2);

    /// The id under which replica `me` knows `node`. Replica 2 sees ids 1 and 2 swapped.
    fn swapped(me: NodeId, node: NodeId) -> NodeId {
        match node {
            P11::ONE if me == P11::OTHER => P11::OTHER,
            P11::OTHER if me == P11::OTHER => P11::ONE,
            node => node,
        }
    }
}

impl Defect for P11 {
    fn id(&self) -> &'static str {
        "P11"
    }

    fn what(&self) -> &'static str {
        "two proposers can own the same ballot, and a promise is given again"
    }

    fn at(&self, id: NodeId) -> Notes {
        Notes { me: id, asker: id, ..Notes::default() }
    }

    fn name(&self, id: NodeId) -> NodeId {
        if id == P11::OTHER { P11::ONE } else { id }
    }

    fn input(&self, notes: &mut Notes, _: &mut Core, input: Input<Core>) -> Input<Core> {
        notes.asker = notes.me;
        match input {
            Input::Message { from, message } => {
                let sender = match &message {
                    Message::Prepare { ballot, .. } | Message::Accept { ballot, .. } => {
                        notes.asker = from;
                        ballot.node
                    }
                    _ => P11::swapped(notes.me, from),
                };
                Input::Message { from: sender, message }
            }
            input => input,
        }
    }

    fn sends(&self, notes: &Notes, _: &Core, to: NodeId, message: Message<u8, Part>) -> Option<Sent> {
        let to = match &message {
            Message::Promise { .. } | Message::Accepted { .. } => notes.asker,
            _ => P11::swapped(notes.me, to),
        };
        Some((to, message))
    }
}

/// Promises are counted without regard to their senders, so a duplicated promise counts twice.
#[derive(Debug)]
pub struct P13;

impl Defect for P13 {
    fn id(&self) -> &'static str {
        "P13"
    }

    fn what(&self) -> &'static str {
        "promises counted, not collected in a set"
    }

    fn input(&self, notes: &mut Notes, replica: &mut Core, input: Input<Core>) -> Input<Core> {
        let Input::Message { from, message: Message::Promise { ballot, chosen, first, accepted, more } } =
            input
        else {
            return input;
        };
        let mut sender = from;
        if replica.standing() == ReplicaRole::Candidate && ballot == replica.promised() {
            if ballot != notes.ballot {
                (notes.ballot, notes.counted) = (ballot, Set::new());
            }
            let mut others = (0..replica.config().replicas).map(NodeId);
            if notes.counted.contains(&from) {
                sender = others.find(|other| !notes.counted.contains(other)).unwrap_or(from);
            }
            notes.counted.insert(sender);
        }
        Input::Message { from: sender, message: Message::Promise { ballot, chosen, first, accepted, more } }
    }
}

defect!(
    /// A leader counts acceptances of any ballot.
    P15
);

impl Defect for P15 {
    fn id(&self) -> &'static str {
        "P15"
    }

    fn what(&self) -> &'static str {
        "accepts counted across ballots"
    }

    fn input(&self, _: &mut Notes, replica: &mut Core, input: Input<Core>) -> Input<Core> {
        match input {
            Input::Message { from, message: Message::Accepted { upto, .. } }
                if replica.standing() == ReplicaRole::Leader =>
            {
                Input::Message { from, message: Message::Accepted { ballot: replica.promised(), upto } }
            }
            input => input,
        }
    }
}

defect!(
    /// An acknowledgement also covers the missing slots below the accepted ones.
    P27
);

impl Defect for P27 {
    fn id(&self) -> &'static str {
        "P27"
    }

    fn what(&self) -> &'static str {
        "an acceptor with an empty log acknowledges over a gap"
    }

    fn input(&self, _: &mut Notes, replica: &mut Core, mut input: Input<Core>) -> Input<Core> {
        if let Input::Message { message: Message::Accept { floor, first, .. }, .. } = &mut input
            && replica.durable().end() == Slot(0)
        {
            *floor = *first;
        }
        input
    }
}
