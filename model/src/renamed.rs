//! Earlier names of public items. Each module here is re-exported, hidden, by the module whose path it spells.

pub(crate) mod balance {
    pub use crate::balance::schedule as turns;
}

pub(crate) mod balance_choose_state {
    pub use crate::balance::choose::state::HostStatus as Standing;
}

pub(crate) mod balance_requests_state {
    pub use crate::balance::requests::state::Attempt as Try;
}

pub(crate) mod balance_schedule {
    pub use crate::balance::schedule::Schedule as Turns;
}

pub(crate) mod lock_native_scopes {
    pub use crate::lock::native::scopes::MAX_REQUESTS as LONGEST;
}

pub(crate) mod lock_tree_scopes {
    pub use crate::lock::tree::scopes::MAX_WRITES as LONGEST;
}

pub(crate) mod paxos_agreed_state {
    pub use crate::paxos::agreed::state::CommandId as Stamp;
}

pub(crate) mod paxos_log {
    pub use crate::paxos::log::diagram as picture;
}
