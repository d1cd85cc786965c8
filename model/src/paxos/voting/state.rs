//! The state of `Voting`: the acceptors' votes and promises.

use serde::{Deserialize, Serialize};

/// The number of acceptors.
pub const ACCEPTORS: usize = 3;
/// The number of ballots.
pub const BALLOTS: usize = 3;
/// The number of values.
pub const VALUES: u8 = 2;
/// The number of acceptors in a quorum.
pub const QUORUM: usize = 2;

/// A ballot, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Ballot(pub u8);

/// A value, numbered from 1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Value(pub u8);

/// An acceptor, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Acceptor(pub u8);

/// The whole state.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// The acceptors.
    pub acceptors: [Memory; ACCEPTORS],
}

/// One acceptor.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Memory {
    /// The promised ballot: the acceptor casts no vote below it (`maxBal`).
    pub promised: Option<Ballot>,
    /// The acceptor's vote at each ballot (`votes`).
    pub votes: [Option<Value>; BALLOTS],
}

impl State {
    /// All acceptors, in order.
    pub fn acceptors() -> impl Iterator<Item = Acceptor> {
        (0..ACCEPTORS as u8).map(Acceptor)
    }

    /// All ballots, in order.
    pub fn ballots() -> impl DoubleEndedIterator<Item = Ballot> {
        (0..BALLOTS as u8).map(Ballot)
    }

    /// All values, in order.
    pub fn values() -> impl Iterator<Item = Value> {
        (1..=VALUES).map(Value)
    }

    /// The vote of `acceptor` at `ballot`, if it cast one.
    ///
    /// # Panics
    /// If there is no such acceptor or ballot.
    pub fn vote(&self, acceptor: Acceptor, ballot: Ballot) -> Option<Value> {
        self.acceptors[acceptor.0 as usize].votes[ballot.0 as usize]
    }

    /// The ballot below which `acceptor` casts no vote.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn promised(&self, acceptor: Acceptor) -> Option<Ballot> {
        self.acceptors[acceptor.0 as usize].promised
    }

    /// The number of type-correct states: every acceptor has any promise, and any vote at each ballot.
    pub const COUNT: u128 = acceptor_state_count().pow(ACCEPTORS as u32);

    /// Every type-correct state, reachable or not.
    pub fn all() -> impl Iterator<Item = State> {
        (0..State::COUNT).map(State::unpack)
    }

    /// The state as a number below [`State::COUNT`].
    pub fn pack(&self) -> u128 {
        // Each acceptor is one digit, and the first is the least significant.
        self.acceptors.iter().rev().fold(0, |packed, memory| packed * acceptor_state_count() + memory.pack())
    }

    /// The inverse of [`State::pack`]: each digit of `packed` is one acceptor, the least significant first.
    pub fn unpack(mut packed: u128) -> State {
        let acceptors = std::array::from_fn(|_| {
            let memory = Memory::unpack(packed % acceptor_state_count());
            packed /= acceptor_state_count();
            memory
        });
        State { acceptors }
    }
}

/// The number of possible votes at one ballot: a value, or none.
const VOTE_STATES: u128 = VALUES as u128 + 1;

/// The number of possible promises: a ballot, or none.
const PROMISE_STATES: u128 = BALLOTS as u128 + 1;

/// The number of possible states of one acceptor.
const fn acceptor_state_count() -> u128 {
    VOTE_STATES.pow(BALLOTS as u32) * PROMISE_STATES
}

impl Memory {
    /// The acceptor as a number. The votes are its low digits, in base [`VOTE_STATES`], and the promise is
    /// the rest. In both, 0 stands for none.
    fn pack(&self) -> u128 {
        let mut packed = self.promised.map_or(0, |ballot| ballot.0 as u128 + 1);
        for vote in self.votes.iter().rev() {
            let digit = vote.map_or(0, |value| value.0 as u128);
            packed = packed * VOTE_STATES + digit;
        }
        packed
    }

    /// The inverse of [`Memory::pack`].
    fn unpack(mut packed: u128) -> Memory {
        let votes = std::array::from_fn(|_| {
            let value = packed % VOTE_STATES;
            packed /= VOTE_STATES;
            (value > 0).then_some(Value(value as u8))
        });
        Memory { promised: (packed > 0).then(|| Ballot(packed as u8 - 1)), votes }
    }
}
