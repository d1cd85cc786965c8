//! Carries out an operator's requests, on any node. A change polls the members, proposes a stop entry like any other command, and waits
//! until the new configuration is established. It does so twice if new voters must first catch up as observers.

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

/// A new voter has this many times `Config::ready_ticks` to catch up. The caller may then ask again.
const CATCH_UP_PERIODS: u64 = 4;

/// A change in progress.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Change {
    on: Connection,
    edits: Vec<Edit>,
    phase: Phase,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    /// The members are polled since this tick, at which this was the node's zxid.
    Polling { since: u64, goal: Zxid },
    /// The stop entry for this configuration is proposed.
    Proposed { next: Arc<Membership>, is_last: bool },
    /// That configuration has begun, with this version. Others may follow before this node finds one established.
    Entered { version: Zxid, is_last: bool },
}

impl Cluster {
    pub(super) fn has_requests(&self) -> bool {
        let is_polling = self.change.as_ref().is_some_and(|it| matches!(it.phase, Phase::Polling { .. }));
        is_polling || !self.lists.is_empty()
    }

    /// The present configuration, with the ids and addresses of its members.
    pub(super) fn described(&self) -> Option<&Arc<Membership>> {
        self.membership.as_ref().or(self.initial.as_ref())
    }

    pub(in crate::node) fn cancel(&mut self, on: Connection) {
        self.lists.remove(&on);
        self.change.take_if(|change| change.on == on);
    }
}

impl Node {
    pub(in crate::node) fn call_cluster(
        &mut self,
        on: Connection,
        request: MembershipRequest,
        effects: &mut Effects<Node>,
    ) {
        match request {
            MembershipRequest::Start(initial) => self.cluster.initial = Some(initial),
            MembershipRequest::List => {
                self.cluster.lists.insert(on, self.now);
                self.poll_members(effects);
            }
            MembershipRequest::Change(_) if self.cluster.change.is_some() => {
                self.answer(on, MembershipReply::Refused(Refusal::InProgress), effects);
            }
            MembershipRequest::Change(edits) => self.begin_change(on, edits, effects),
        }
    }

    /// Begins the change that a ZooKeeper client asks for. It needs the right to write `/zookeeper/config`.
    pub(in crate::node) fn reconfig(
        &mut self,
        on: Connection,
        caller: &Caller,
        edits: Vec<Edit>,
        effects: &mut Effects<Node>,
    ) -> Result<(), Error> {
        self.cluster.described().ok_or(Error::ReconfigDisabled)?;
        caller.permit(&self.state.tree().node(CONFIG).ok_or(lock::Error::NoNode)?.acl, Permissions::WRITE)?;
        if self.cluster.change.is_some() {
            return Err(Error::ReconfigInProgress);
        }
        self.begin_change(on, edits, effects);
        Ok(())
    }

    fn begin_change(&mut self, on: Connection, edits: Vec<Edit>, effects: &mut Effects<Node>) {
        let phase = Phase::Polling { since: self.now, goal: self.state.zxid() };
        self.cluster.change = Some(Box::new(Change { on, edits, phase }));
        self.poll_members(effects);
    }

    /// Does what has become possible, at the end of each input.
    pub(in crate::node) fn advance_requests(&mut self, effects: &mut Effects<Node>) {
        let is_busy = self.cluster.change.is_some() || !self.cluster.lists.is_empty();
        let Some(current) = self.cluster.described().filter(|_| is_busy).cloned() else { return };
        for (on, since) in self.cluster.lists.clone() {
            let replies = self.replies_since(since, &current);
            if replies.len() == current.members.len() || self.now - since > self.config.retry_ticks.into() {
                self.cluster.lists.remove(&on);
                self.answer(on, MembershipReply::Listed(Arc::clone(&current), replies), effects);
            }
        }

        if let Some(mut change) = self.cluster.change.take() {
            match self.advance_change(&mut change, &current, effects) {
                Ok(false) => self.cluster.change = Some(change),
                Ok(true) => self.answer(change.on, MembershipReply::Changed(current), effects),
                Err(refusal) => self.answer(change.on, MembershipReply::Refused(refusal), effects),
            }
        }

        if !self.cluster.has_requests() {
            self.cluster.replies.clear();
        }
    }

    /// The progress of this node, and of the members that have answered a recent poll.
    fn replies_since(&self, since: u64, current: &Membership) -> Vec<(NodeId, Progress)> {
        let since = since.max(self.now.saturating_sub(self.config.ready_ticks.into()));
        let recent = self.cluster.replies.iter().filter(|(_, (polled, _))| *polled >= since);
        let all =
            recent.map(|(node, (_, progress))| (*node, *progress)).chain([(self.id(), self.progress())]);
        all.filter(|(node, _)| current.by_node(*node).is_some()).collect()
    }

    /// Returns whether the change is complete.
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
                self.proposer
                    .propose(Connection { client: self.id(), number: 0 }, Command::Stop(Arc::clone(&next)));
                change.phase = Phase::Proposed { next, is_last };
            }
            Phase::Proposed { next, .. } if current.number < next.number => {}
            Phase::Proposed { next, .. } if current.members != next.members => return Err(Refusal::Conflict),
            Phase::Proposed { is_last, .. } => {
                change.phase = Phase::Entered { version: current.version, is_last: *is_last };
                return self.advance_change(change, current, effects);
            }
            Phase::Entered { .. } if !self.progress().is_established => {}
            Phase::Entered { is_last: true, .. } => return Ok(true),
            Phase::Entered { version, .. } => {
                for edit in change.edits.iter_mut().filter(|edit| matches!(edit, Edit::Expect(_))) {
                    *edit = Edit::Expect(*version);
                }
                change.phase = Phase::Polling { since: self.now, goal: self.state.zxid() };
                self.poll_members(effects);
            }
        }
        Ok(false)
    }

    /// The next step; `None` while more replies may change the verdict.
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

        let waited = self.now - since;
        let period = u64::from(self.config.ready_ticks);
        let survey =
            Survey { current, replies: &self.replies_since(since, current), goal: goal.max(current.version) };
        let is_settled = self.is_ready() && self.progress().is_established;
        let moves = edits.iter().any(|edit| matches!(edit, Edit::Replace { peer_addr: Some(_), .. }));

        match if is_settled { survey.next_step(edits) } else { Err(Refusal::NoQuorum) } {
            // The server gets time to say that it still votes at its old address.
            Ok(Step::Prepare(_)) if moves && waited < self.config.retry_ticks.into() => Ok(None),
            Err(Refusal::NoQuorum | Refusal::LosesQuorum { .. }) if waited <= period => Ok(None),
            Err(Refusal::Silent(_) | Refusal::Behind(..)) if waited <= period * CATCH_UP_PERIODS => Ok(None),
            verdict => verdict.map(Some),
        }
    }

    fn answer(&mut self, on: Connection, reply: MembershipReply, effects: &mut Effects<Node>) {
        if !self.frontend.clients.contains_key(&on) {
            return effects.send(on.client, Message::MembershipReply(on, Box::new(reply)));
        }

        let body = match reply {
            MembershipReply::Refused(Refusal::Conflict) => lock::Error::BadVersion.into(),
            MembershipReply::Refused(Refusal::Outdated(_)) => Body::Refused(Error::ReconfigDisabled),
            MembershipReply::Refused(
                Refusal::NoQuorum | Refusal::LosesQuorum { .. } | Refusal::Silent(_) | Refusal::Behind(..),
            ) => Body::Refused(Error::NewConfigNoQuorum),
            MembershipReply::Refused(_) => lock::Error::BadArguments.into(),
            _ => self.state.read(&Caller::server(), Read::Data, CONFIG).unwrap_or_else(Body::from),
        };
        self.reply_and_serve(on, body, effects);
    }
}
