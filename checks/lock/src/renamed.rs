//! Earlier names of public items. Each module here is re-exported, hidden, by the module whose path it spells.

pub(crate) mod expiry {
    pub use crate::expiry::diagram as picture;
}

pub(crate) mod expiry_history {
    pub use crate::expiry::history::History as Past;
}

pub(crate) mod expiry_machine {
    pub use crate::expiry::machine::PeerMessage as Said;
    pub use crate::expiry::machine::ServerRequest as Asked;
}

pub(crate) mod expiry_scopes {
    pub use crate::expiry::scopes::long_term as long_reign;
    pub use crate::expiry::scopes::term as reign;
}

pub(crate) mod frontend {
    pub use crate::frontend::diagram as picture;
    pub use crate::frontend::labels as words;
}

pub(crate) mod frontend_clients {
    pub use crate::frontend::clients::Application as Person;
    pub use crate::frontend::clients::Behaviour as Does;
    pub use crate::frontend::clients::ClientEvent as News;
}

pub(crate) mod frontend_history {
    pub use crate::frontend::history::History as Past;
}

pub(crate) mod native_scopes {
    pub use crate::native::scopes::MAX_REQUESTS as LONGEST;
}

pub(crate) mod refine {
    pub use crate::refine::frontend as door;
}

pub(crate) mod root {
    pub use crate as lock;
    pub use crate::frontend as door;
    pub use quorate_checks_faults as faults;
}

pub(crate) mod tree_scopes {
    pub use crate::tree::scopes::MAX_WRITES as LONGEST;
}
