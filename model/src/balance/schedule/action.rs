//! The actions of the model.

use serde::{Deserialize, Serialize};

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// The next host is picked.
    Turn,
}
