//! Carries out an operator's membership requests, on any node. For a change, the node polls the members,
//! proposes a stop entry like any other command, and waits until the new configuration has committed an
//! entry. If new voters must first catch up as observers, these steps run twice.
//!
//! A *poll* asks a member for its progress. A *stop entry* ends the current configuration, and names the
//! members of the next. `since` and `polled` are ticks of this node's clock.

use super::Cluster;
use super::plan::{Step, Survey};
use crate::lock::{self, Authority, Permissions, Zxid};
use crate::node::access::Caller;
use crate::node::change::{Edit, MembershipReply, MembershipRequest, Refusal};
use crate::node::client::{Body, Error, Read};
use crate::node::entry::Command;
use crate::node::membership::Membership;
use crate::node::operation::CONFIG;
use crate::node::report::Progress;
use crate::node::{Message, Node};
use quorate_machine::{Connection, Effects, NodeId};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The time that a new voter gets to catch up, in multiples of `Config::ready_ticks`. After that the change
/// is refused, and the operator may retry.
const CATCH_UP_PERIODS: u64 = 4;

/// A change in progress.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Change {
    #[serde(rename = "on")]
    connection: Connection,
    edits: Vec<Edit>,
    phase: Phase,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    /// The node has been asking the members for their progress since the tick `since`. `goal` is the node's
    /// zxid at that tick, which a member must reach to count as caught up.
    Polling { since: u64, goal: Zxid },
    /// The node has proposed the log entry that switches to the configuration `next`. `is_last` is false if
    /// `next` is only an interim configuration, in which new voters catch up before they vote.
    Proposed { next: Arc<Membership>, is_last: bool },
    /// The proposed configuration took effect at the zxid `version`. The node now waits until an entry is
    /// committed in that configuration. If the membership changes again meanwhile, the node waits for a
    /// commit in the newest configuration instead.
    Entered { version: Zxid, is_last: bool },
}

impl Cluster {
    /// Whether a membership request is waiting for the members to report their progress.
    pub(super) fn is_polling(&self) -> bool {
        let is_polling =
            self.change.as_ref().is_some_and(|change| matches!(change.phase, Phase::Polling { .. }));
        is_polling || !self.lists.is_empty()
    }

    /// The present configuration, with the ids and addresses of its members.
    pub(in crate::node) fn current_membership(&self) -> Option<&Arc<Membership>> {
        self.membership.as_ref().or(self.initial.as_ref())
    }

    pub(in crate::node) fn cancel(&mut self, connection: Connection) {
        self.lists.remove(&connection);
        if self.change.as_ref().is_some_and(|change| change.connection == connection) {
            self.change = None;
        }
    }
}

impl Node {
    /// Handles an operator's membership request. Only one change runs at a time. A reply that needs the
    /// members' progress reports is sent later, by [`Node::advance_requests`].
    pub(in crate::node) fn call_cluster(
        &mut self,
        connection: Connection,
        request: MembershipRequest,
        effects: &mut Effects<Node>,
    ) {
        match request {
            MembershipRequest::Start(initial) => self.cluster.initial = Some(initial),
            MembershipRequest::List => {
                self.cluster.lists.insert(connection, self.now);
                self.poll_members(effects);
            }
            MembershipRequest::Change(_) if self.has_requested_change() => {
                self.answer(connection, MembershipReply::Refused(Refusal::InProgress), effects);
            }
            MembershipRequest::Change(edits) => self.begin_change(connection, edits, effects),
        }
    }

    /// Begins the membership change of a ZooKeeper client's `reconfig` request. The client needs write
    /// permission on `/zookeeper/config`.
    pub(in crate::node) fn reconfig(
        &mut self,
        connection: Connection,
        caller: &Caller,
        edits: Vec<Edit>,
        effects: &mut Effects<Node>,
    ) -> Result<(), Error> {
        if self.cluster.current_membership().is_none() {
            return Err(Error::ReconfigDisabled);
        }

        let config_node = self.state.tree().node(CONFIG).ok_or(lock::Error::NoNode)?;
        self.state.rights(caller).permit(&config_node.acl, Permissions::WRITE)?;
        if self.has_requested_change() {
            return Err(Error::ReconfigInProgress);
        }

        self.begin_change(connection, edits, effects);
        Ok(())
    }

    /// Begins a membership change that restores the voting right of `voter`, which has lost its disk and now
    /// has a new one. Does nothing if another change is in progress. The node starts this change itself, so
    /// no operator gets a reply.
    pub(in crate::node) fn begin_replacement(&mut self, voter: NodeId, effects: &mut Effects<Node>) {
        if self.cluster.change.is_none()
            && let Some(member) = self.cluster.current_membership().and_then(|current| current.by_node(voter))
        {
            let edit = Edit::Replace { id: member.server.id, peer_addr: None, client_addr: None };
            self.begin_change(Connection { client: self.id(), number: 0 }, vec![edit], effects);
        }
    }

    /// Whether a change that an operator or a client requested is in progress. A change that this node
    /// started by itself does not count, because a requested change takes priority and cancels the automatic
    /// change.
    fn has_requested_change(&self) -> bool {
        self.cluster.change.as_ref().is_some_and(|change| change.connection.client != self.id())
    }

    pub(super) fn begin_change(
        &mut self,
        connection: Connection,
        edits: Vec<Edit>,
        effects: &mut Effects<Node>,
    ) {
        let phase = Phase::Polling { since: self.now, goal: self.state.zxid() };
        self.cluster.change = Some(Box::new(Change { connection, edits, phase }));
        self.poll_members(effects);
    }

    /// Answers each request to list the members, once all members have reported their progress or the request
    /// has timed out. Also advances any membership change in progress. The node calls this after each input
    /// that it handles.
    pub(in crate::node) fn advance_requests(&mut self, effects: &mut Effects<Node>) {
        if self.cluster.change.is_none() && self.cluster.lists.is_empty() {
            return;
        }
        let Some(current) = self.cluster.current_membership().cloned() else { return };

        for (connection, since) in self.cluster.lists.clone() {
            let replies = self.replies_since(since, &current);
            let is_overdue = self.now - since > self.config.retry_ticks.into();
            if replies.len() == current.members.len() || is_overdue {
                self.cluster.lists.remove(&connection);
                self.answer(connection, MembershipReply::Listed(Arc::clone(&current), replies), effects);
            }
        }

        if let Some(mut change) = self.cluster.change.take() {
            match self.advance_change(&mut change, &current, effects) {
                Ok(false) => self.cluster.change = Some(change),
                Ok(true) => self.answer(change.connection, MembershipReply::Changed(current), effects),
                Err(refusal) => self.answer(change.connection, MembershipReply::Refused(refusal), effects),
            }
        }

        if !self.cluster.is_polling() {
            self.cluster.replies.clear();
        }
    }

    /// The progress of this node, and of the members that have answered a recent progress poll.
    fn replies_since(&self, since: u64, current: &Membership) -> Vec<(NodeId, Progress)> {
        let oldest_poll = since.max(self.now.saturating_sub(self.config.ready_ticks.into()));

        let mut replies = Vec::new();
        for (&node, &(polled, progress)) in &self.cluster.replies {
            if polled >= oldest_poll {
                replies.push((node, progress));
            }
        }
        replies.push((self.id(), self.progress()));

        replies.retain(|(node, _)| current.by_node(*node).is_some());
        replies
    }

    /// Moves a change to its next phase, if it can. Returns whether the change is complete.
    fn advance_change(
        &mut self,
        change: &mut Change,
        current: &Membership,
        effects: &mut Effects<Node>,
    ) -> Result<bool, Refusal> {
        match &change.phase {
            Phase::Polling { since, goal } => {
                let (next, is_last) = match self.decide(&change.edits, current, *since, *goal)? {
                    None => return Ok(false),
                    Some(Step::Nothing) => return Ok(true),
                    Some(Step::Prepare(next)) => (Arc::new(next), false),
                    Some(Step::Complete(next)) => (Arc::new(next), true),
                };

                // Propose the stop entry with a placeholder for the connection, since no client needs the
                // entry's result. The node detects the outcome by watching the configuration number.
                let internal = Connection { client: self.id(), number: 0 };
                self.proposer.propose(internal, Command::Stop(Arc::clone(&next)));
                change.phase = Phase::Proposed { next, is_last };
            }

            // Wait until the node enters the next configuration. That may be the proposed configuration, or
            // the result of a concurrent change that was chosen first.
            Phase::Proposed { next, .. } if current.number < next.number => {}
            Phase::Proposed { next, .. } if current.members != next.members => return Err(Refusal::Conflict),
            Phase::Proposed { is_last, .. } => {
                change.phase = Phase::Entered { version: current.version, is_last: *is_last };
                return self.advance_change(change, current, effects);
            }

            // Wait until the new configuration is established, that is, until its first leader has committed
            // an entry.
            Phase::Entered { .. } if !self.progress().is_established => {}
            Phase::Entered { is_last: true, .. } => return Ok(true),
            Phase::Entered { version, .. } => {
                // The first step of this change, the interim configuration, has itself raised the membership
                // version. Update the version that the request expects, so that the final step does not
                // mistake the first one for a concurrent change.
                for edit in change.edits.iter_mut().filter(|edit| matches!(edit, Edit::Expect(_))) {
                    *edit = Edit::Expect(*version);
                }
                change.phase = Phase::Polling { since: self.now, goal: self.state.zxid() };
                self.poll_members(effects);
            }
        }
        Ok(false)
    }

    /// Decides the next step of a membership change, from the progress that the members have reported since
    /// the tick `since`. Returns `None` while further replies could still change the decision. A member
    /// counts as caught up once it has executed the log up to the zxid `goal`, and has entered the
    /// configuration `current`.
    fn decide(
        &self,
        edits: &[Edit],
        current: &Membership,
        since: u64,
        goal: Zxid,
    ) -> Result<Option<Step>, Refusal> {
        if let Some(member) = self.cluster.outdated.iter().find_map(|node| current.by_node(*node)) {
            return Err(Refusal::Outdated(member.server.id));
        }

        let verdict = if self.is_ready() && self.progress().is_established {
            let replies = self.replies_since(since, current);
            let survey = Survey { current, replies: &replies, goal: goal.max(current.version) };
            survey.next_step(edits)
        } else {
            Err(Refusal::NoQuorum)
        };

        let waited = self.now - since;
        let period = u64::from(self.config.ready_ticks);
        let replaces_at_new_address =
            edits.iter().any(|edit| matches!(edit, Edit::Replace { peer_addr: Some(_), .. }));

        match verdict {
            // If a request replaces a server's disk and also changes its address, first give the server time
            // to answer at its old address. If the server reports that it still votes, then it has not lost
            // its disk, and the request is refused.
            Ok(Step::Prepare(_)) if replaces_at_new_address && waited < self.config.retry_ticks.into() => {
                Ok(None)
            }
            // Do not refuse the change yet: first give the members time to answer and to catch up.
            Err(Refusal::NoQuorum | Refusal::LosesQuorum { .. }) if waited <= period => Ok(None),
            Err(Refusal::Silent(_) | Refusal::Behind(..)) if waited <= period * CATCH_UP_PERIODS => Ok(None),
            verdict => verdict.map(Some),
        }
    }

    /// Sends the reply to a membership request. A ZooKeeper client that called `reconfig` gets the reply in
    /// ZooKeeper's form.
    fn answer(&mut self, connection: Connection, reply: MembershipReply, effects: &mut Effects<Node>) {
        if connection.client == self.id() {
            return;
        }

        let is_zookeeper_client = self.frontend.clients.contains_key(&connection);
        if !is_zookeeper_client {
            effects.send(connection.client, Message::MembershipReply(connection, Box::new(reply)));
            return;
        }

        let body = match reply {
            MembershipReply::Refused(Refusal::Conflict) => lock::Error::BadVersion.into(),
            MembershipReply::Refused(Refusal::Outdated(_)) => Body::Refused(Error::ReconfigDisabled),
            MembershipReply::Refused(
                Refusal::NoQuorum | Refusal::LosesQuorum { .. } | Refusal::Silent(_) | Refusal::Behind(..),
            ) => Body::Refused(Error::NewConfigNoQuorum),
            MembershipReply::Refused(_) => lock::Error::BadArguments.into(),
            // On success, ZooKeeper returns the new contents of `/zookeeper/config`.
            _ => self.state.read(&Caller::server(), Read::Data, CONFIG).unwrap_or_else(Body::from),
        };
        self.reply_and_serve(connection, body, effects);
    }
}
