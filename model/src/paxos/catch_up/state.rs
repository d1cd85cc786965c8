//! The state, and its normal form. A *position* is the end of a prefix of the log.

use crate::paxos::ranks::by_rank;
use serde::Serialize;

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub struct State {
    /// The end of the leader's chosen log.
    pub(super) end: u8,
    /// The end of the leader's newest snapshot.
    pub(super) snapshot: u8,
    /// The end of the snapshot that the leader keeps for the follower, together with the log after it.
    pub(super) pin: Option<u8>,
    /// The end of the follower's log.
    pub(super) learned: u8,
    /// The end of the snapshot of which the follower has only the first chunk.
    pub(super) partial: Option<u8>,
    /// The messages in flight, sorted.
    pub(super) network: Vec<Message>,
    /// How many faults may still happen.
    pub(super) faults: u8,
    /// A ghost: an earlier end of the leader's log. In the step after the follower has reached it, it moves to the
    /// current end.
    pub(super) target: u8,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub(super) enum Message {
    Heartbeat,
    /// The follower asks for the slots from this position on.
    CatchUp(u8),
    /// The slots that the follower asked for, up to this position.
    Learn(u8),
    /// The first chunk of the snapshot that ends at this position.
    FirstChunk(u8),
    /// The follower asks for the last chunk of that snapshot.
    Fetch(u8),
    LastChunk(u8),
}

impl Message {
    /// The log position that the message carries, for renumbering.
    pub(super) fn position(&mut self) -> Option<&mut u8> {
        match self {
            Message::Heartbeat => None,
            Message::CatchUp(position)
            | Message::Learn(position)
            | Message::FirstChunk(position)
            | Message::Fetch(position)
            | Message::LastChunk(position) => Some(position),
        }
    }
}

impl State {
    /// The initial state: both logs are empty, and two faults may happen.
    pub(super) fn new() -> State {
        State {
            end: 0,
            snapshot: 0,
            pin: None,
            learned: 0,
            partial: None,
            network: Vec::new(),
            faults: 2,
            target: 0,
        }
    }

    /// This state with its positions renumbered 0, 1, 2, … in the same order, so that states repeat although
    /// the log grows.
    pub(super) fn normalised(mut self) -> State {
        let State { end, snapshot, pin, learned, partial, network, faults: _, target } = &mut self;
        let mut positions = vec![end, snapshot, learned, target];
        positions.extend(pin.as_mut());
        positions.extend(partial.as_mut());
        positions.extend(network.iter_mut().filter_map(Message::position));

        by_rank(positions);
        self
    }
}
