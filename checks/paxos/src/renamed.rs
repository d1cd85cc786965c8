//! Earlier names of public items. Each module here is re-exported, hidden, by the module whose path it spells.

pub(crate) mod log {
    pub use crate::log::diagram as picture;
}

pub(crate) mod log_history {
    pub use crate::log::history::NodeIncarnation as Life;
}

pub(crate) mod log_scopes {
    pub use crate::log::scopes::catch_up as lessons;
    pub use crate::log::scopes::catch_up_transfer as taught_transfer;
}

pub(crate) mod root {
    pub use crate as paxos;
}

pub(crate) mod server {
    pub use crate::server::diagram as picture;
}
