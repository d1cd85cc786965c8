//! Bounds the memory that access lists of the scheme `auth` take while their writes wait for the log.
//!
//! Such a list is expanded when its write is proposed, and can grow a thousandfold. The program that runs the node limits
//! requests by their size on the wire, so it does not see that. A write with such a list therefore stays unexpanded in its
//! connection's queue while the proposer has a full window of commands. It loses no time, because the proposer would not
//! forward it yet.

use super::client::ClientRequest;
use super::proposer::Proposer;
use super::{Config, Node};
use quorate_machine::{Connection, Effects};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeSet, VecDeque};

/// The connections whose next write waits for room in the proposer's window.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Waitlist {
    order: VecDeque<Connection>,
    members: BTreeSet<Connection>,
    /// The connection that has just left the list, and may begin one write.
    turn: Option<Connection>,
}

fn has_room(proposer: &Proposer, config: &Config) -> bool {
    proposer.weighs_less_than(config.window_bytes.into())
}

impl Waitlist {
    /// Whether the connection's `next` request may begin. If not, the connection gets a turn later.
    pub(super) fn admits(
        &mut self,
        connection: Connection,
        next: Option<&(i32, ClientRequest)>,
        proposer: &Proposer,
        config: &Config,
    ) -> bool {
        let operations = match next {
            Some((_, ClientRequest::Write(operation))) => std::slice::from_ref(operation),
            Some((_, ClientRequest::Multi(operations))) => &operations[..],
            _ => return true,
        };
        if self.turn.take_if(|turn| *turn == connection).is_some() {
            return true;
        }

        // Once a write waits, all others wait behind it. They could otherwise keep the window full for ever.
        let expands = || operations.iter().any(|operation| operation.auth_entries() > 0);
        if self.order.is_empty() && (!expands() || has_room(proposer, config)) {
            return true;
        }

        if self.members.insert(connection) {
            self.order.push_back(connection);
        }
        false
    }
}

impl Node {
    /// Lets the waiting connections begin one write each, in turn, until the window is full again.
    pub(super) fn serve_waitlist(&mut self, effects: &mut Effects<Node>) {
        while let Some(&connection) = self.frontend.waitlist.order.front()
            && has_room(&self.proposer, &self.config)
        {
            self.frontend.waitlist.order.pop_front();
            self.frontend.waitlist.members.remove(&connection);
            self.frontend.waitlist.turn = Some(connection);
            self.serve(connection, effects);
            self.frontend.waitlist.turn = None;
        }
    }
}
