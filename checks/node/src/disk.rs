//! A disk that deletes all that a checkpoint allows, beside one that ignores checkpoints.

use quorate_core::node::{Chunk, DiskSpace, Durable, Entry, Membership, Node, Write};
use quorate_core::paxos::{self, Ballot, Slot};
use quorate_machine::{Machine, NodeId};
use serde::{Deserialize, Serialize};

/// The difference between the epochs of two consecutive disks of a server.
const EPOCH_STEP: u64 = 100;

/// The number of the disk with this epoch.
pub(crate) fn disk_number(epoch: u64) -> u8 {
    (epoch / EPOCH_STEP) as u8
}

/// The voters of a configuration, each with the number of the disk that may vote.
pub fn voters(membership: &Membership) -> impl Iterator<Item = (NodeId, u8)> {
    membership.voters().map(|member| (member.node, member.disk.map_or(0, disk_number)))
}

/// The measurement of a disk that no run can fill.
pub fn ample() -> DiskSpace {
    DiskSpace::new(0, 1 << 30)
}

/// The disk of a server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Disk {
    /// The newest checkpoint, its chunks, and the later records. A node recovers from this alone.
    pub(crate) kept: Durable,
    /// The records of the snapshot that was begun last.
    chunks: Vec<Write>,
    /// Every other record of the Paxos replica, as if there were no snapshots.
    undeleted: paxos::Durable<Entry, Chunk>,
    /// The number in the newest [`Write::Started`].
    starts: u32,
    /// How often the disk has forgotten. It stands in for the random number that tells two starts from one disk apart.
    #[serde(default)]
    pub(crate) rollbacks: u8,
}

impl Disk {
    /// The disk on which a server starts for the first time.
    pub(crate) fn blank(server: NodeId) -> Disk {
        Disk::numbered(server, 0)
    }

    /// The empty disk of a server that has lost so many.
    pub(crate) fn numbered(server: NodeId, lost: u8) -> Disk {
        let mut disk = Disk::default();
        disk.apply(&Write::Log(paxos::Write::Epoch(1 + u64::from(server.0) + EPOCH_STEP * u64::from(lost))));
        disk
    }

    /// The number of disks that the server had before this one.
    pub(crate) fn number(&self) -> u8 {
        disk_number(self.undeleted.epoch)
    }

    pub(crate) fn configuration(&self) -> u64 {
        self.kept.membership().map_or(0, |membership| membership.number())
    }

    pub fn apply(&mut self, write: &Write) {
        let configuration = self.configuration();
        match write {
            Write::Log(paxos::Write::Chunk { at: 0, .. }) => self.chunks = vec![write.clone()],
            Write::Log(paxos::Write::Chunk { .. }) => self.chunks.push(write.clone()),
            Write::Log(write) => self.undeleted.apply(write),
            Write::Started(starts) => self.starts = *starts,
            Write::Checkpoint(_) => {
                self.kept = Durable::default();
                self.chunks.drain(..).for_each(|chunk| Node::persist(&mut self.kept, &chunk));
            }
            Write::Configured { upto, admitted, .. } => self.leave_configuration(*upto, *admitted),
            Write::Quarantined(_) => {}
            other => panic!("the checks do not know the record {other:?}"),
        }
        Node::persist(&mut self.kept, write);
        if matches!(write, Write::Checkpoint(_)) && self.configuration() > configuration {
            self.leave_configuration(Slot(0), self.kept.log().admitted);
        }
    }

    /// From now on the disk owes no promise and no vote, and only the entries before `upto`.
    fn leave_configuration(&mut self, upto: Slot, admitted: bool) {
        let paxos::Durable { epoch, incarnation, log, .. } = std::mem::take(&mut self.undeleted);
        self.undeleted = paxos::Durable { epoch, incarnation, admitted, chosen: upto, ..Default::default() };
        log.runs(0..upto.0).for_each(|run| self.undeleted.log.put(run.first, Ballot::ZERO, run.values));
    }

    pub(crate) fn has_checkpoint(&self) -> bool {
        self.kept.log().snapshot.is_some()
    }

    /// Whether the disk has a vote or an entry that its snapshot does not cover.
    pub(crate) fn has_entry_beyond_snapshot(&self) -> bool {
        self.has_checkpoint() && self.kept.log().end() > self.kept.log().snapshot_upto()
    }

    /// Compares the records that are kept with all that were written.
    pub(crate) fn lacks_nothing(&self) -> Result<(), String> {
        let (kept, all) = (self.kept.log(), &self.undeleted);
        let header = |log: &paxos::Durable<Entry, Chunk>, starts: u32| {
            (log.promised, log.incarnation, log.epoch, log.admitted, log.known.clone(), starts)
        };
        let (found, expected) = (header(kept, self.kept.starts()), header(all, self.starts));
        if found != expected {
            let [found, expected] =
                [found, expected].map(|(promised, incarnation, epoch, admitted, known, starts)| {
                    format!(
                        "promise {promised}, incarnation {incarnation}, epoch {epoch} (admitted: \
                         {admitted}), {} known epochs and {starts} starts",
                        known.len()
                    )
                });
            return Err(format!("it should have {expected}, but has {found}"));
        }
        if kept.snapshot.as_ref().is_some_and(|snapshot| snapshot.chunks.is_empty()) {
            return Err("its snapshot has no chunks".to_owned());
        }
        if kept.chosen < all.chosen {
            return Err(format!(
                "expected {} slots to be known as chosen, found {}",
                all.chosen, kept.chosen
            ));
        }
        let mut slots = (kept.snapshot_upto().0..all.end().0).map(Slot);
        match slots.find(|slot| all.entry(*slot).is_some_and(|entry| kept.entry(*slot) != Some(entry))) {
            Some(slot) => Err(format!("the vote or entry in slot {slot} is lost")),
            None => Ok(()),
        }
    }
}
