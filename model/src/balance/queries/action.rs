//! Everything that can happen.

use super::state::LISTS;
use serde::{Deserialize, Serialize};

/// One step. Replicas and watchers are numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// The log gets an entry.
    Append {
        /// For each list, whether the entry changes it.
        changes: [bool; LISTS],
    },
    /// A replica applies its next entry.
    Apply {
        /// The replica.
        replica: u8,
    },
    /// A replica installs a snapshot.
    Install {
        /// The replica.
        replica: u8,
        /// The number of entries in the snapshot.
        length: u8,
    },
    /// A watcher asks for a newer answer than it has.
    Ask {
        /// The watcher.
        watcher: u8,
        /// The replica.
        replica: u8,
    },
    /// Its replica answers the question, or lets it wait.
    Look {
        /// The watcher.
        watcher: u8,
    },
    /// The watcher receives the answer.
    Hear {
        /// The watcher.
        watcher: u8,
    },
    /// Its connection is cut, or its wait is over.
    Leave {
        /// The watcher.
        watcher: u8,
    },
}
