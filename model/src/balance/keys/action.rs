//! The requests, which are the actions of the model.

use super::state::Index;
use serde::{Deserialize, Serialize};

/// One request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// A client writes a value. (`Acquire` and `Release` write 0.)
    Set {
        /// The value.
        value: u8,
        /// For compare-and-set: the index that the key must have. 0 means that the key must not exist.
        seen: Option<Index>,
    },
    /// A client deletes the key.
    Delete {
        /// For compare-and-delete: the index that the key must have.
        seen: Option<Index>,
    },
    /// A session acquires the key.
    Acquire {
        /// The session.
        session: u8,
        /// Whether the request arrives after any lock-delay has passed.
        is_late: bool,
    },
    /// A session releases the key.
    Release {
        /// The session.
        session: u8,
    },
    /// A session ends.
    End {
        /// The session.
        session: u8,
    },
}
