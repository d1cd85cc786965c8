//! Keeps the nodes' disks from filling up. Setting [`Config::disk_space`](super::Config::disk_space) enables
//! this.
//!
//! Free space differs between nodes, so it must never affect how an entry executes. The rules are:
//!
//! * A node refuses a write that adds data, before proposing it, unless a majority of the voters has room for
//!   it.
//! * A node whose disk cannot hold the data becomes *full*, provided that a majority of the voters has room.
//!   A full node ignores Paxos messages as if it were partitioned, so it writes no more entries and keeps the
//!   free space that it will need to catch up later.
//! * A burst of entries is written only as far as it fits. Their sender repeats the others.
//! * On a small disk, snapshots are taken earlier than usual. A snapshot that would not fit on the disk is
//!   postponed.

use super::Node;
use super::client::{Body, ClientRequest};
use super::disk_space::{DiskSpace, SpaceReport};
use super::entry::{Command, Entry};
use super::frontend::Client;
use super::identity::Schemes;
use super::message::{LogMessage, Peer};
use super::operation::Operation;
use super::proposer::Proposer;
use super::snapshot::Chunk;
use super::state::{Applied, State};
use crate::batch::Batch;
use crate::paxos::{self, ReplicaRole};
use quorate_machine::{Effects, NodeId, Weigh};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Room {
    /// The latest disk space report of each connected peer, with the tick at which it arrived.
    reports: BTreeMap<NodeId, (u64, SpaceReport)>,
    /// See [`SpaceReport::peak`].
    pub(super) peak: u64,
    /// The value of `peak` when the snapshot in progress began. Until that snapshot is complete, peers still
    /// catch up from the previous one. So the peak in this node's disk space reports must not yet fall below
    /// this value.
    pub(super) previous_peak: u64,
    is_full: bool,
    /// The tick at which this node began to transfer its leadership because its disk is too small. The node
    /// stops accepting entries (becomes full) after the transfer.
    yielding_since: Option<u64>,
    /// Set when a snapshot turns out too large for the disk. Holds the state's approximate size and the
    /// disk's free space at that time, both in bytes.
    too_large: Option<(u64, u64)>,
    /// While a snapshot is being written: the free bytes that remain for further entries.
    #[serde(default)]
    spare: u64,
    /// The size in bytes of the log entries that the last measurement of free disk space may not reflect.
    /// Index 0 counts the current burst: the recent entries written since that measurement. Index 1 counts
    /// the earlier ones. They include the last burst before the measurement, which may still have been buffered.
    #[serde(default)]
    unmeasured: [u64; 2],
    /// The part of the current burst that was written before the last call of [`Room::age_burst`].
    #[serde(default)]
    aged: u64,
}

impl Room {
    /// Removes from the current burst the entries that were written before the previous call. A program may
    /// measure its disk rarely or only once, so the lack of a measurement must not stop the node for good.
    fn age_burst(&mut self) {
        let [burst, earlier] = &mut self.unmeasured;
        *burst -= self.aged;
        *earlier += self.aged;
        self.aged = *burst;
    }
}

/// The result of checking a connection's next request against the disk limit.
pub(super) enum Admission {
    Begin,
    /// The request waits, and is checked again once an earlier request is answered.
    Hold,
    Refuse(Body),
}

impl Proposer {
    /// The error reply for a command that adds data beyond the disk limit; `None` if the command may be
    /// proposed.
    pub(super) fn disk_refusal(&self, state: &State, command: &Command) -> Option<Applied> {
        let limit = self.disk_limit?;
        let fits = state.stored_bytes() + self.pending_bytes + command.weight() <= limit;
        if fits { None } else { state.refuse_growth(command, limit) }
    }
}

impl Client {
    /// Checks the connection's next queued request against the disk limit. If the connection has no request
    /// in progress, a request that adds data and exceeds the limit is refused. Otherwise it stays queued, and
    /// is checked again later. A delay does less harm than a refusal, so the second case uses a stricter
    /// check. That check assumes that every voter has as many bytes of pending writes as this node. `servers`
    /// is the number of voters.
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
        let weigh = |operation: &Operation| operation.weight() + caller.expansion_bytes(operation);
        let weight = match request {
            ClientRequest::Write(operation) => weigh(operation),
            ClientRequest::Multi(operations) => operations.iter().map(weigh).sum(),
            _ => return Admission::Begin,
        };

        let can_wait = !self.begun.is_empty();
        let in_flight = proposer.pending_bytes * if can_wait { servers.into() } else { 1 };
        if state.stored_bytes() + in_flight + weight <= limit {
            return Admission::Begin;
        }

        let command = match caller.admit(request.clone(), required) {
            ClientRequest::Write(mut operation) => {
                caller.expand(std::slice::from_mut(&mut operation));
                Command::Write { caller: caller.clone(), operation }
            }
            ClientRequest::Multi(mut operations) => {
                caller.expand(&mut operations);
                Command::Multi { caller: caller.clone(), operations }
            }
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
    /// The maximum [stored bytes](State::stored_bytes) for which a majority of the voters has disk space.
    /// This node refuses writes that add data beyond this limit.
    pub fn disk_limit(&self) -> Option<u64> {
        self.proposer.disk_limit
    }

    /// The disk space of `node`, which is this node or a connected peer.
    pub fn disk_space(&self, node: NodeId) -> Option<DiskSpace> {
        self.space_report(node).map(|report| report.space)
    }

    /// Whether `node`, which is this node or a connected peer, has stopped accepting entries because its disk
    /// cannot hold the data.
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

    /// Periodically reports this node's disk space to its peers, and begins a postponed snapshot if the disk
    /// now has room for it.
    pub(super) fn tick_room(&mut self, effects: &mut Effects<Node>) {
        if self.config.disk_space.is_none() {
            return;
        }

        // Drop the reports of disconnected peers. A peer may reconnect with an older release that sends no
        // reports, and its last report would then never be replaced. A recent report is kept, because it
        // can arrive before this node's own connection to the peer is up.
        let peers = self.connected_peers();
        let period = u64::from(self.config.retry_ticks);
        self.room.reports.retain(|peer, (at, _)| peers.contains(peer) || self.now - *at <= period);

        if self.now.is_multiple_of(period) {
            self.report_space(peers, effects);

            // While the disk is behind, a measurement could not reflect the entries yet.
            if self.latencies.sync_wait(self.now) == 0 {
                self.room.age_burst();
            }
        }

        self.review_room();
        self.capture_if_due();
    }

    pub(super) fn report_space(&self, peers: impl IntoIterator<Item = NodeId>, effects: &mut Effects<Node>) {
        let Some(report) = self.space_report(self.id()) else { return };
        for peer in peers {
            effects.send(peer, Peer::Space(Box::new(report)).into());
        }
    }

    /// The available voters, sorted by how much data their disks can hold, largest first. `bound` computes
    /// that capacity from a voter's disk space, and the capacity is returned with each voter. A voter that
    /// has not sent a space report is treated as having unlimited space.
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

    /// Recomputes the cluster's disk limit, and whether this node must stop accepting entries for lack of
    /// disk space.
    pub(super) fn review_room(&mut self) {
        let Some(own) = self.space_report(self.id()) else { return };
        let last_of_majority = self.voters().count() / 2;

        // If fewer than a majority of the voters are available, keep the previous limit. The voters that seem
        // unavailable may just be slow to report, and may still commit writes. Without a limit, those writes
        // could fill the disks.
        if let Some(&(limit, _)) = self.voters_by(DiskSpace::limit).get(last_of_majority) {
            self.proposer.disk_limit = (limit < u64::MAX).then_some(limit);
        }

        let reports = self.room.reports.values().map(|(_, report)| report);
        let sources = reports.filter(|report| report.zxid > own.zxid && !report.is_full);
        let needed = sources.map(|report| report.peak).max().unwrap_or(self.state.stored_bytes());

        let voters = self.voters_by(DiskSpace::ceiling);
        let has_majority_room = voters.get(last_of_majority).is_some_and(|(ceiling, _)| needed <= *ceiling);

        // If no majority of the voters has room for the data, this node keeps accepting entries even when it
        // is short of space, because the quorum may depend on this node. The node stops only if its disk has
        // no room for the entries that it lacks plus a snapshot, since it could then not catch up anyway.
        let missing = needed.saturating_sub(own.peak);
        let would_overflow = missing > own.space.free / 8 && needed + missing > own.space.free / 4 * 3;

        if needed > own.space.ceiling() && (has_majority_room || would_overflow) {
            self.withdraw(voters.first().map_or(self.id(), |(_, voter)| *voter));
        } else {
            self.room.is_full = false;
            self.room.yielding_since = None;
        }
    }

    /// Marks this node as full, so that it stops accepting entries. A leader first gives `successor` up to
    /// `retry_ticks` to take over.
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

    pub(super) fn receive_measurement(&mut self, space: DiskSpace) {
        self.config.disk_space = Some(space);
        self.room.unmeasured = [0, self.room.unmeasured[0]];
        self.room.aged = 0;
        self.review_room();
    }

    /// Counts the log entries in `write` as used disk space, until a measurement of the free space reflects
    /// them.
    pub(super) fn charge_disk(&mut self, write: &paxos::Write<Entry, Chunk>) {
        self.room.unmeasured[0] += match write {
            _ if self.config.disk_space.is_none() => 0,
            paxos::Write::Accept { values, .. } => values.iter().map(Weigh::weight).sum(),
            paxos::Write::Learned { entries, .. } => entries.iter().map(|entry| entry.value.weight()).sum(),
            _ => 0,
        };
    }

    /// The bytes to subtract from the measured free space when deciding whether a snapshot fits on the disk.
    /// They cover the entries that this measurement may have missed. They also cover the unexecuted entries,
    /// because the checkpoint record that follows a snapshot stores a second copy of them. A command that
    /// the leader has admitted but not yet proposed still needs room for both copies.
    fn claimed_bytes(&self) -> u64 {
        let slots = self.replica.durable().log.iter_from(self.state.applied().0);
        let unexecuted = slots.filter_map(|(_, held)| held).map(|(_, value)| value.weight());
        unexecuted.chain(self.room.unmeasured).sum::<u64>() + 2 * self.unproposed_weight()
    }

    /// Sets space aside for the snapshot that begins now.
    pub(super) fn reserve_for_snapshot(&mut self) {
        if let Some(space) = self.config.disk_space {
            self.room.spare = space.free.saturating_sub(self.state.weight() + self.claimed_bytes());
        }
    }

    /// The bytes of entries that may be written now; `None` if the node does not know its disk's space.
    ///
    /// Entries need twice their size. While a snapshot is being written, that is because the checkpoint record
    /// that follows it stores a second copy of them. At other times, it leaves room for the small records
    /// without which the node can neither vote nor delete data.
    fn room_for_entries(&self) -> Option<u64> {
        let free = self.config.disk_space?.free.saturating_sub(self.room.unmeasured[0]);
        Some(if self.capture.is_some() { self.room.spare / 2 } else { free / 2 })
    }

    /// Reserves disk space for entries of `weight` bytes, and returns whether they may be written now.
    /// Entries for which the disk has no room are dropped, and their sender retransmits them.
    pub(super) fn take_space(&mut self, weight: impl FnOnce() -> u64) -> bool {
        let Some(room) = self.room_for_entries() else { return true };
        let weight = weight();

        if weight <= room && self.capture.is_some() {
            self.room.spare -= 2 * weight;
        }
        weight <= room
    }

    /// Like [`Node::take_space`], for the entries that a peer's message asks this node to write.
    pub(super) fn take_space_for(&mut self, message: &mut LogMessage) -> bool {
        match message {
            paxos::Message::Accept { first, values, chosen, .. } => {
                let proposed = values.len();
                let fits = self.take_space_for_prefix(values, Weigh::weight);

                // The replica drops a proposal that ends before the chosen slots do.
                if values.len() < proposed {
                    *chosen = (*chosen).min(first.after(values.len()));
                }
                fits
            }
            paxos::Message::Learn { entries, .. } => {
                self.take_space_for_prefix(entries, |entry| entry.value.weight())
            }
            _ => true,
        }
    }

    /// Cuts `batch` to the entries that fit, and reserves space for them. Dropping all of it would not help,
    /// because the sender would repeat the same batch.
    fn take_space_for_prefix<T>(&mut self, batch: &mut Batch<T>, weigh: impl Fn(&T) -> u64) -> bool {
        let Some(room) = self.room_for_entries() else { return true };
        let mut weight = 0;
        let fitting = batch.iter().take_while(|entry| {
            weight += weigh(entry);
            weight <= room
        });

        let count = fitting.count().max(1);
        if count < batch.len() {
            *batch = batch.part(0..count);
        }
        self.take_space(|| batch.iter().map(weigh).sum())
    }

    pub(super) fn note_peak(&mut self) {
        if self.config.disk_space.is_some() {
            self.room.peak = self.room.peak.max(self.state.stored_bytes());
        }
    }

    /// The log size at which the next snapshot is due: the `usual` threshold, or less if disk space is short.
    pub(super) fn capture_threshold(&mut self, usual: u64) -> u64 {
        let Some(space) = self.config.disk_space else { return usual };
        let stored = self.state.stored_bytes();
        self.note_peak();

        // Take a snapshot at once if deletions have shrunk the data so that it now fits on a disk that was
        // too small before. That disk may be this node's or a peer's. Deleted data occupies space until the
        // next snapshot, both here and on a peer that catches up from this node.
        let mut disks = self.room.reports.values().map(|(_, report)| report.space).chain([space]);
        let has_shrunk = disks.any(|disk| stored <= disk.limit() && self.room.peak > disk.ceiling());
        if has_shrunk { 1 } else { usual.min(space.log_bytes()).max(1) }
    }

    /// Whether a snapshot of the current state fits on the disk. The check first uses `State::weight`, a
    /// cheap estimate that is too high for small records. If the estimate does not fit, the check computes
    /// the exact encoded size, which is costly. If that size does not fit either, the answer is cached until
    /// the estimate has shrunk or the free space has grown by about 6 %.
    pub(super) fn has_room_for_snapshot(&mut self) -> bool {
        let Some(space @ DiskSpace { free, .. }) = self.config.disk_space else { return true };

        // Postpone the snapshot if this node is catching up, its state is too large for its disk, and a
        // peer's report shows that later entries will delete data. The disk has room for those entries, but
        // not for a snapshot of the current state. A report shows a deletion if the peer is ahead in the log,
        // and its state has been smaller than this node's current state ever since its last snapshot. This
        // node's state can exceed the peer's reported peak because the peer also sends entries from before
        // that snapshot.
        let stored = self.state.stored_bytes();
        let has_deleted = |peer: &SpaceReport| peer.zxid > self.zxid().0 && peer.peak < stored;
        let will_shrink = !self.room.is_full && self.room.reports.values().any(|(_, peer)| has_deleted(peer));
        if will_shrink && stored > space.ceiling() {
            return false;
        }

        let weight = self.state.weight();
        let available = (free / 8 * 7).saturating_sub(self.claimed_bytes());
        if weight <= available {
            return true;
        }
        if self.room.too_large.is_some_and(|(old_weight, old_free)| {
            weight >= old_weight / 16 * 15 && free / 17 * 16 <= old_free
        }) {
            return false;
        }

        let bytes = postcard::serialized_size(&self.state.to_snapshot());
        let fits = bytes.is_ok_and(|bytes: usize| bytes as u64 <= available);
        self.room.too_large = (!fits).then_some((weight, free));
        fits
    }
}
