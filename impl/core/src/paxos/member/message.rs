//! The messages between members. Their encoding is positional: append variants, and change none.

use super::durable::Configuration;
use crate::paxos::Slot;
use crate::paxos::history::Evidence;
use crate::paxos::server::clients::{ClientId, CommandId};
use serde::{Deserialize, Serialize};

/// A message between members. `M` is a message of the log, and `C` is a command.
///
/// The first four variants encode as those of a `ForwarderMessage`, and configuration 0 uses no others. The last two are
/// sent only once the log has a hash, which shows that every member can decode them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[allow(missing_docs, reason = "`ForwarderMessage` and `Configuration` describe the fields")]
#[non_exhaustive]
pub enum Message<M, C> {
    /// A message of the log in configuration 0.
    Log(M),
    /// To the leader: open a session.
    Open(u64),
    /// From the leader: the session is open. In configuration 0, this also carries each [`Report`]. Until the log has a
    /// hash, it carries each offer to compare histories.
    Opened { name: u64, session: ClientId },
    /// To the leader: execute this command once.
    Forward { stamp: CommandId, command: C },
    /// A message of the log in a later configuration.
    Tagged { cluster: u64, configuration: u64, message: M },
    /// The sender's progress.
    Report(Report),
    /// The configurations that the sender has entered and the receiver has not, each with its first slot.
    Configurations(Vec<(Slot, Configuration)>),
    /// Follows the data of one kind, to find out whether that is still in transit.
    Marker(Data, u64),
    /// The data before that marker has arrived, or is lost.
    MarkerReply(Data, u64),
    /// `Tagged`, from a member whose log has a hash.
    Compared { cluster: u64, configuration: u64, evidence: Box<Evidence>, message: M },
    /// `Report`, from a member whose log has a hash.
    Statement(Box<Statement>),
}

/// A report, with the sender's history and the free space of its disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Statement {
    pub(super) report: Report,
    pub(super) evidence: Evidence,
    pub(super) room: u64,
}

/// The name of the `Opened` that carries an offer. No incarnation has it, so an earlier release ignores the message.
pub(super) const OFFER: u64 = NOBODY - 1;

impl<M, C> Message<M, C> {
    /// Says that the process on this disk can compare histories. It precedes each of its reports.
    pub(super) fn offer(disk: u64) -> Self {
        Message::Opened { name: OFFER, session: ClientId(disk) }
    }
}

/// A kind of data that can be large.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Data {
    /// Proposed or chosen entries.
    Entries,
    /// The chunks of a snapshot.
    Chunks,
    /// Forwarded commands.
    Commands,
}

/// What a member tells the others at each tick.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    /// Its [`Configuration::cluster`]; 0 in configuration 0.
    pub cluster: u64,
    /// The configuration that it has entered.
    pub configuration: u64,
    /// The epoch of its disk.
    pub disk: u64,
    /// Whether it votes in its configuration. After configuration 0, it must also hear a leader.
    pub votes: bool,
    /// Whether it holds an entry of the cluster's log.
    pub has_data: bool,
    /// It has executed the slots before this one.
    pub applied: Slot,
}

/// The low 16 bits of an incarnation's name are its node id, and no node has this one.
const NOBODY: u64 = 0xffff;
const VOTES: u64 = 1 << 16;
const HAS_DATA: u64 = 1 << 17;
const APPLIED_SHIFT: u32 = 18;

impl Report {
    /// In configuration 0 a peer may be a plain forwarder, which cannot decode a report. So the report travels as the
    /// session of an incarnation that does not exist, which a forwarder ignores.
    pub(super) fn message<M, C>(self) -> Message<M, C> {
        if self.configuration > 0 {
            return Message::Report(self);
        }

        let applied = self.applied.0.min(u64::MAX >> APPLIED_SHIFT) << APPLIED_SHIFT;
        let flags = (u64::from(self.votes) * VOTES) | (u64::from(self.has_data) * HAS_DATA);
        Message::Opened { name: applied | flags | NOBODY, session: ClientId(self.disk) }
    }

    /// The report that the fields of a [`Message::Opened`] carry, if any.
    pub(super) fn in_opened(name: u64, session: ClientId) -> Option<Report> {
        (name & NOBODY == NOBODY).then_some(Report {
            cluster: 0,
            configuration: 0,
            disk: session.0,
            votes: name & VOTES != 0,
            has_data: name & HAS_DATA != 0,
            applied: Slot(name >> APPLIED_SHIFT),
        })
    }
}
