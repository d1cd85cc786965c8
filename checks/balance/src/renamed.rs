//! Earlier names of public items. Each module here is re-exported, hidden, by the module whose path it spells.

pub(crate) mod health {
    pub use crate::health::diagram as picture;
}

pub(crate) mod health_history {
    pub use crate::health::history::History as Past;
}

pub(crate) mod keys_scopes {
    pub use crate::keys::scopes::MAX_REQUESTS as LONGEST;
}

pub(crate) mod queries {
    pub use crate::queries::diagram as picture;
}

pub(crate) mod queries_history {
    pub use crate::queries::history::History as Past;
}

pub(crate) mod refine {
    pub use crate::refine::schedule as turns;
}

pub(crate) mod refine_schedule_claim {
    pub use crate::refine::schedule::claim::RefinesSchedule as RefinesTurns;
}

pub(crate) mod registry_scopes {
    pub use crate::registry::scopes::MAX_REQUESTS as LONGEST;
}

pub(crate) mod requests {
    pub use crate::requests::diagram as picture;
}

pub(crate) mod requests_history {
    pub use crate::requests::history::AttemptRecord as Tried;
    pub use crate::requests::history::History as Past;
    pub use crate::requests::history::RequestRecord as Asked;
}

pub(crate) mod root {
    pub use crate as balance;
    pub use quorate_checks_faults as faults;
}
