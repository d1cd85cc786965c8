//! Earlier names of public items. Each module here is re-exported, hidden, by the module whose path it spells.

pub(crate) mod cluster {
    pub use crate::cluster::Envelope as Letter;
}

pub(crate) mod root {
    pub use crate::LogEvent as News;
}
