//! The disk of a server that proposes commands: that of its log, and the number of its lives.
//!
//! A log recognises a command by its name. A server that came back without its memory would use names of its earlier life again,
//! and take their answers for its own. So each life has a number, which is on disk before anything is proposed.

use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// The name of a server as a client of its log. Each life has another one, and so has each disk: after the loss of one, lives are
/// counted anew.
pub(crate) fn name(disk: u64, life: u32, id: NodeId) -> u64 {
    disk.wrapping_add(life.into()) << 16 | u64::from(id.0)
}

/// The disk. `D` is that of the log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Disk<D> {
    /// The log's.
    pub log: D,
    /// How often the server has started from this disk. Each life names its commands anew.
    pub lives: u32,
}

/// A record. `W` is one of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Write<W> {
    /// Of the log.
    Log(W),
    /// The number of times that the server has started.
    Life(u32),
}
