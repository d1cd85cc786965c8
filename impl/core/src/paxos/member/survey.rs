//! What a member has heard from the others, and the two decisions that follow from it: whether a new disk may join
//! configuration 0, and which configuration a leader proposes.
//!
//! Any stop entry is safe. The rules for proposing one protect availability.

use super::Settings;
use super::durable::Configuration;
use super::message::Report;
use crate::paxos::Slot;
use quorate_machine::NodeId;
use serde::Serialize;

/// A report or a heartbeat counts as recent for this many ticks.
const RECENT_TICKS: u32 = 2;

/// A voter that has heard no leader for this many ticks reports that it does not vote. An election takes fewer.
const DEAF_TICKS: u32 = 6;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
struct Heard {
    report: Report,
    /// The ticks since it arrived.
    age: u32,
    /// Whether it comes from the disk that has the vote, and says that it does not vote.
    is_deaf: bool,
}

/// Two processes may claim one id, so the reports of the disk that has the vote are kept apart from any other's.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Peer {
    voter: Option<Heard>,
    other: Option<Heard>,
    /// Whether any message has arrived. A plain forwarder sends messages, but no reports.
    is_heard: bool,
    /// For how many ticks this member has led while the voting disk was deaf.
    deaf_ticks: u32,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Survey {
    /// By node id. It includes this member, which records its own reports.
    peers: Vec<Peer>,
    /// For how many ticks this member has listened in its configuration, as far as that matters.
    ticks: u32,
    /// What this member had executed at the last ticks, oldest first. A peer has caught up if it has the first.
    applied: [Slot; RECENT_TICKS as usize + 1],
    /// The ticks since the last heartbeat, while that is recent.
    heartbeat_age: Option<u32>,
    /// The ticks since this member has led or heard a leader, up to [`DEAF_TICKS`].
    leaderless_ticks: u32,
    /// Whether any member has reported data. It is never cleared, since the data outlasts that member's process.
    has_seen_data: bool,
}

impl Survey {
    pub(super) fn new(settings: &Settings, applied: Slot) -> Survey {
        let log = &settings.server.log;
        Survey {
            peers: vec![Peer::default(); usize::from(log.replicas) + usize::from(log.observers)],
            ticks: 0,
            applied: [applied; _],
            heartbeat_age: None,
            leaderless_ticks: 0,
            has_seen_data: false,
        }
    }

    pub(super) fn tick(&mut self, settings: &Settings, applied: Slot, is_leading: bool) {
        self.ticks = (self.ticks + 1).min(settings.replace_ticks.unwrap_or(0).max(settings.founding_ticks));
        self.applied.rotate_left(1);
        self.applied[RECENT_TICKS as usize] = applied;
        self.heartbeat_age = self.heartbeat_age.map(|age| age + 1).filter(|age| *age <= RECENT_TICKS);
        self.leaderless_ticks = if is_leading { 0 } else { DEAF_TICKS.min(self.leaderless_ticks + 1) };

        let aged = |heard: Option<Heard>, limit| {
            heard.map(|heard| Heard { age: heard.age + 1, ..heard }).filter(|heard| heard.age <= limit)
        };
        let voter_ticks = settings.replace_ticks.unwrap_or(RECENT_TICKS);
        for peer in &mut self.peers {
            peer.voter = aged(peer.voter, voter_ticks);
            peer.other = aged(peer.other, RECENT_TICKS);

            // Without a leader every voter is deaf, so only a leader may count.
            let is_deaf = is_leading && peer.voter.is_some_and(|heard| heard.is_deaf);
            peer.deaf_ticks = if is_deaf { voter_ticks.min(peer.deaf_ticks + 1) } else { 0 };
        }
    }

    pub(super) fn note_leader(&mut self) {
        self.leaderless_ticks = 0;
    }

    pub(super) fn misses_leader(&self) -> bool {
        self.leaderless_ticks == DEAF_TICKS
    }

    pub(super) fn note_message(&mut self, from: NodeId) {
        self.peers[usize::from(from.0)].is_heard = true;
    }

    pub(super) fn note_heartbeat(&mut self) {
        self.heartbeat_age = Some(0);
    }

    /// `current` is this member's configuration, unless that is the first.
    pub(super) fn note_report(&mut self, from: NodeId, report: Report, current: Option<&Configuration>) {
        self.has_seen_data |= report.has_data;

        let peer = &mut self.peers[usize::from(from.0)];
        peer.is_heard = true;
        if current.map_or(report.votes, |current| current.admits(from, report.disk)) {
            peer.voter = Some(Heard { report, age: 0, is_deaf: !report.votes });
            if report.votes {
                peer.deaf_ticks = 0;
            }
        } else {
            peer.other = Some(Heard { report, age: 0, is_deaf: false });
        }
    }

    /// A member's recent report. That of its voting disk takes precedence, unless that is deaf.
    pub(super) fn recent(&self, node: NodeId) -> Option<Report> {
        self.heard(node).map(|heard| heard.report)
    }

    fn heard(&self, node: NodeId) -> Option<Heard> {
        let peer = self.peers.get(usize::from(node.0))?;
        let both = peer.voter.into_iter().chain(peer.other);
        both.filter(|heard| heard.age <= RECENT_TICKS).min_by_key(|heard| heard.is_deaf)
    }

    /// Whether a new disk may take a vote in configuration 0. Enough empty disks would admit each other, and then
    /// serve an empty state. So beside data, a disk joins only a cluster that works, and from which it has learned.
    pub(super) fn may_join(&self, settings: &Settings, has_data: bool, may_found: bool) -> bool {
        if has_data || self.has_seen_data {
            return has_data && self.heartbeat_age.is_some();
        }
        may_found && (self.peers.iter().all(|peer| peer.is_heard) || self.ticks >= settings.founding_ticks)
    }

    /// The first configuration after 0, once every member understands stop entries. It replaces no disk:
    /// `first_disk` gives the one that a member has introduced itself with.
    pub(super) fn upgrade(
        &self,
        settings: &Settings,
        cluster: u64,
        first_disk: impl Fn(NodeId) -> Option<u64>,
    ) -> Option<Configuration> {
        if self.nodes().any(|node| self.recent(node).is_none()) {
            return None;
        }

        let voters = settings.server.log.members().voters();
        let disks = voters.map(|node| self.voting_disk(node).or_else(|| first_disk(node))).collect();
        self.if_it_works(Configuration { cluster, number: 1, disks, quorums: settings.new_quorums })
    }

    /// The first configuration after 0 of a cluster whose log is empty. It need not wait for an absent member, which
    /// has no data to keep readable. Such a member keeps its vote if it has introduced a disk.
    pub(super) fn founding(
        &self,
        settings: &Settings,
        cluster: u64,
        first_disk: impl Fn(NodeId) -> Option<u64>,
    ) -> Option<Configuration> {
        if self.nodes().any(|node| self.peers[usize::from(node.0)].is_heard && self.recent(node).is_none()) {
            return None;
        }

        let disks = settings
            .server
            .log
            .members()
            .voters()
            .map(|node| self.recent(node).map(|report| report.disk).or_else(|| first_disk(node)));
        self.if_it_works(Configuration {
            cluster,
            number: 1,
            disks: disks.collect(),
            quorums: settings.new_quorums,
        })
    }

    /// The configuration that gives a vote to each disk that may have one now, and that has the new quorums. `None` if
    /// it would change nothing.
    pub(super) fn replacement(&self, settings: &Settings, current: &Configuration) -> Option<Configuration> {
        let mut next = Configuration { number: current.number + 1, ..current.clone() };
        for (node, disk) in self.nodes().zip(&mut next.disks) {
            let is_vacant = disk.is_none() || self.has_lost_voter(settings, node);
            if is_vacant && let Some(report) = self.caught_up(node, current.number) {
                *disk = Some(report.disk);
            }
        }

        // An earlier release may have written the first stop entry with the quorums of configuration 0.
        if current.quorums == settings.server.log.quorums {
            next.quorums = settings.new_quorums;
        }
        let is_same = next.disks == current.disks && next.quorums == current.quorums;
        if is_same { None } else { self.if_it_works(next) }
    }

    /// Whether the member's voting disk has been silent or deaf for long enough to be replaced.
    fn has_lost_voter(&self, settings: &Settings, node: NodeId) -> bool {
        let Some(ticks) = settings.replace_ticks.filter(|ticks| self.ticks >= *ticks) else { return false };
        let peer = &self.peers[usize::from(node.0)];
        peer.voter.is_none_or(|heard| heard.is_deaf && peer.deaf_ticks >= ticks)
    }

    /// A configuration without working quorums could never be changed again.
    fn if_it_works(&self, next: Configuration) -> Option<Configuration> {
        let is_available = |node: &NodeId| {
            self.caught_up(*node, next.number - 1).is_some_and(|report| next.admits(*node, report.disk))
        };
        let needed = next.quorums.prepare.max(next.quorums.accept);
        (self.nodes().filter(is_available).count() >= needed.into()).then_some(next)
    }

    fn caught_up(&self, node: NodeId, configuration: u64) -> Option<Report> {
        let report = self.heard(node).filter(|heard| !heard.is_deaf)?.report;
        (report.configuration == configuration && report.applied >= self.applied[0]).then_some(report)
    }

    /// The disk that has the member's vote, if it still answers.
    fn voting_disk(&self, node: NodeId) -> Option<u64> {
        self.peers[usize::from(node.0)].voter.map(|heard| heard.report.disk)
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.peers.len() as u16).map(NodeId)
    }
}
