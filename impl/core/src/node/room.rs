//! Keeps disks from filling. [`Config::disk_space`](super::Config::disk_space) turns it on.
//!
//! Free space differs between nodes, so it never changes how an entry executes.
//!
//! * A node refuses growth before it proposes it, unless a majority of the voters has room.
//! * A node that cannot hold the data is *full* while the others have such a majority. It then ignores Paxos, as if it were cut off,
//!   and so keeps the space that it needs to catch up later.
//! * A snapshot comes early on a small disk, and waits while it would not fit.

use super::Node;
use super::client::{Body, ClientRequest};
use super::disk_space::{DiskSpace, SpaceReport};
use super::entry::Command;
use super::frontend::Client;
use super::identity::Schemes;
use super::message::Peer;
use super::proposer::Proposer;
use super::state::{Applied, State};
use crate::paxos::{self, ReplicaRole};
use postcard::ser_flavors::Size;
use quorate_machine::{Effects, NodeId, Weigh};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Room {
    /// The latest report of each connected peer, with the tick at which it arrived.
    reports: BTreeMap<NodeId, (u64, SpaceReport)>,
    /// See [`SpaceReport::peak`].
    pub(super) peak: u64,
    /// The peak before the snapshot that is being written. Until that is complete, peers get the previous one.
    pub(super) previous_peak: u64,
    is_full: bool,
    /// The tick at which this node began to hand leadership over, in order to count as full.
    yielding_since: Option<u64>,
    /// The weight of the last state that was found too large for a snapshot, and the free bytes at that time.
    too_large: Option<(u64, u64)>,
}

/// What becomes of a connection's next request.
pub(super) enum Admission {
    Begin,
    /// It is judged again once an earlier request is answered.
    Hold,
    Refuse(Body),
}

impl Proposer {
    /// The reply to a command for which the disks have no room.
    pub(super) fn disk_refusal(&self, state: &State, command: &Command) -> Option<Applied> {
        let limit = self.disk_limit?;
        let fits = state.stored_bytes() + self.pending_bytes + command.weight() <= limit;
        if fits { None } else { state.refuse_growth(command, limit) }
    }
}

impl Client {
    /// Judges the next held request against the disks' limit. Each of the `servers` may have as much in flight as this one.
    pub(super) fn admission(
        &self,
        state: &State,
        proposer: &Proposer,
        required: Schemes,
        servers: u16,
    ) -> Admission {
        let (Some(limit), Some(caller), Some((_, request))) =
            (proposer.disk_limit, self.caller(), self.held.front())
        else {
            return Admission::Begin;
        };
        let weight = match request {
            ClientRequest::Write(operation) => operation.weight(),
            ClientRequest::Multi(operations) => operations.iter().map(Weigh::weight).sum(),
            _ => return Admission::Begin,
        };

        let can_wait = !self.begun.is_empty();
        let in_flight = proposer.pending_bytes * if can_wait { servers.into() } else { 1 };
        if state.stored_bytes() + in_flight + weight <= limit {
            return Admission::Begin;
        }

        let command = match caller.admit(request.clone(), required) {
            ClientRequest::Write(operation) => Command::Write { caller: caller.clone(), operation },
            ClientRequest::Multi(operations) => Command::Multi { caller: caller.clone(), operations },
            _ => return Admission::Begin,
        };
        match state.refuse_growth(&command, limit) {
            Some(_) if can_wait => Admission::Hold,
            Some(Applied::Answered(body)) => Admission::Refuse(body),
            _ => Admission::Begin,
        }
    }
}

impl Node {
    /// The [stored bytes](State::stored_bytes) for which a majority of the voters has room. This node refuses growth beyond them.
    pub fn disk_limit(&self) -> Option<u64> {
        self.proposer.disk_limit
    }

    /// The space of this node, or of a connected peer.
    pub fn disk_space(&self, node: NodeId) -> Option<DiskSpace> {
        self.space_report(node).map(|report| report.space)
    }

    /// Whether this node, or a connected peer, takes no entries because its disk cannot hold the data.
    pub fn is_disk_full(&self, node: NodeId) -> bool {
        self.space_report(node).is_some_and(|report| report.is_full)
    }

    pub(super) fn is_full(&self) -> bool {
        self.room.is_full
    }

    fn space_report(&self, node: NodeId) -> Option<SpaceReport> {
        if node != self.id() {
            return self.room.reports.get(&node).map(|(_, report)| *report);
        }

        let previous_peak = if self.capture.is_some() { self.room.previous_peak } else { 0 };
        let peak = self.room.peak.max(previous_peak).max(self.state.stored_bytes());
        Some(SpaceReport {
            space: self.config.disk_space?,
            zxid: self.zxid().0,
            peak,
            is_full: self.room.is_full,
        })
    }

    pub(super) fn receive_space_report(&mut self, from: NodeId, report: SpaceReport) {
        self.room.reports.insert(from, (self.now, report));
        self.review_room();
    }

    /// Reports to the peers, and takes a snapshot that has been waiting for space.
    pub(super) fn tick_room(&mut self, effects: &mut Effects<Node>) {
        let Some(report) = self.space_report(self.id()) else { return };

        // A peer that returns may be of a release that sends no reports.
        let peers = self.connected_peers();
        self.room.reports.retain(|peer, _| peers.contains(peer));
        if self.now.is_multiple_of(self.config.retry_ticks.into()) {
            for peer in peers {
                effects.send(peer, Peer::Space(Box::new(report)).into());
            }
        }

        self.review_room();
        self.capture_if_due();
    }

    /// The voters on which a quorum can count, each with the `bound` of its disk, greatest first.
    fn voters_by(&self, bound: fn(DiskSpace) -> u64) -> Vec<(u64, NodeId)> {
        let is_available = |voter: &NodeId| {
            if *voter == self.id() {
                return self.has_vote();
            }
            let silence = self.room.reports.get(voter).map_or(0, |(at, _)| self.now - at);
            let timeout = self.latencies.adapt(self.config.ready_ticks) + self.config.retry_ticks;
            silence <= timeout.into()
                && self.peer_health(*voter).is_some_and(|peer| peer.votes && !peer.differs)
        };

        let available = self.voters().filter(is_available);
        let mut voters: Vec<_> =
            available.map(|voter| (self.disk_space(voter).map_or(u64::MAX, bound), voter)).collect();
        voters.sort_by(|one, other| other.cmp(one));
        voters
    }

    /// Derives the limit on growth, and whether this node is full.
    pub(super) fn review_room(&mut self) {
        let Some(own) = self.space_report(self.id()) else { return };
        let last_of_majority = self.voters().count() / 2;

        // While too few voters are heard, the last limit holds: they may only be busy, and writes would then pass unchecked.
        if let Some(&(limit, _)) = self.voters_by(DiskSpace::limit).get(last_of_majority) {
            self.proposer.disk_limit = (limit < u64::MAX).then_some(limit);
        }

        let reports = self.room.reports.values().map(|(_, report)| report);
        let sources = reports.filter(|report| report.zxid > own.zxid && !report.is_full);
        let needed = sources.map(|report| report.peak).max().unwrap_or(self.state.stored_bytes());

        let voters = self.voters_by(DiskSpace::ceiling);
        let has_majority_room = voters.get(last_of_majority).is_some_and(|(ceiling, _)| needed <= *ceiling);

        // Even a quorum that needs this node gains nothing if the missing entries and a snapshot would fill its disk.
        let missing = needed.saturating_sub(own.peak);
        let would_overflow = missing > own.space.free / 8 && needed + missing > own.space.free / 4 * 3;

        if needed > own.space.ceiling() && (has_majority_room || would_overflow) {
            self.withdraw(voters.first().map_or(self.id(), |(_, voter)| *voter));
        } else {
            self.room.is_full = false;
            self.room.yielding_since = None;
        }
    }

    /// Becomes full. A leader first gives its successor some time to take over.
    fn withdraw(&mut self, successor: NodeId) {
        let leads = self.replica.standing() == ReplicaRole::Leader;
        match self.room.yielding_since {
            None if leads => {
                self.room.yielding_since = Some(self.now);
                let to = self.cluster.replica_of(&self.config, successor);
                self.request_from_replica(paxos::Request::Transfer { to });
            }
            Some(since) if leads && self.now - since <= self.config.retry_ticks.into() => {}
            _ => {
                self.replica.step_down(None, &mut self.from_log);
                self.room.is_full = true;
            }
        }
    }

    pub(super) fn note_peak(&mut self) {
        if self.config.disk_space.is_some() {
            self.room.peak = self.room.peak.max(self.state.stored_bytes());
        }
    }

    /// The weight of the log at which a snapshot is due, given the `usual` one.
    pub(super) fn capture_threshold(&mut self, usual: u64) -> u64 {
        let Some(space) = self.config.disk_space else { return usual };
        let stored = self.state.stored_bytes();
        self.note_peak();

        // Deleted data takes space until the next snapshot, also on a peer that catches up from here.
        let mut disks = self.room.reports.values().map(|(_, report)| report.space).chain([space]);
        let has_shrunk = disks.any(|disk| stored <= disk.limit() && self.room.peak > disk.ceiling());
        if has_shrunk { 1 } else { usual.min(space.log_bytes()).max(1) }
    }

    /// Whether a snapshot fits. Weights overstate small records, so a doubtful state is encoded, at most once for each notable change.
    pub(super) fn has_room_for_snapshot(&mut self) -> bool {
        let Some(space @ DiskSpace { free, .. }) = self.config.disk_space else { return true };

        // A peer keeps some log from before its snapshot, so catching up can pass through more data than its peak.
        // The disk has room for that log, but not for snapshots of data that the rest of it deletes.
        let stored = self.state.stored_bytes();
        let has_deleted = |peer: &SpaceReport| peer.zxid > self.zxid().0 && peer.peak < stored;
        let will_shrink = !self.room.is_full && self.room.reports.values().any(|(_, peer)| has_deleted(peer));
        if will_shrink && stored > space.ceiling() {
            return false;
        }

        let weight = self.state.weight();
        let available = free / 8 * 7;
        if weight <= available {
            return true;
        }
        if self.room.too_large.is_some_and(|(old_weight, old_free)| {
            weight >= old_weight / 16 * 15 && free / 17 * 16 <= old_free
        }) {
            return false;
        }

        let bytes = postcard::serialize_with_flavor(&self.state.to_snapshot(), Size::default());
        let fits = bytes.is_ok_and(|bytes: usize| bytes as u64 <= available);
        self.room.too_large = (!fits).then_some((weight, free));
        fits
    }
}
