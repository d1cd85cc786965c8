//! Earlier names of public items. Each module here is re-exported, hidden, by the module whose path it spells.

pub(crate) mod engine {
    pub use crate::engine::ThreadBudget as Crew;
}

pub(crate) mod explorer {
    pub use crate::explorer::HttpRequest as Ask;
    pub use crate::explorer::HttpResponse as Answer;
    pub use crate::explorer::MAX_PAGE_BYTES as MOST_BYTES;
    pub use crate::explorer::PAGE as BOARD;
}

pub(crate) mod foreign {
    pub use crate::foreign::ReplayedState as Past;
}

pub(crate) mod prelude {
    pub use crate::prelude::LockstepTest as Following;
    pub use crate::prelude::ProptestCheck as Choosing;
}

pub(crate) mod registry {
    pub use crate::registry::LockstepTest as Following;
    pub use crate::registry::ProptestCheck as Choosing;
    pub use crate::registry::SelectedRun as Kept;
}

pub(crate) mod root {
    pub use crate::wrapper as around;
}

pub(crate) mod trace {
    pub use crate::trace::CaptureError as Unfit;
    pub use crate::trace::Delivery as Fate;
}

pub(crate) mod trace_states {
    pub use crate::trace::states::PathSegment as Place;
}

pub(crate) mod world {
    pub use crate::world::BoundFn as Within;
    pub use crate::world::CrashLoss as Takes;
    pub use crate::world::LivenessTimers as Calm;
    pub use crate::world::MAX_PROPHECY_REPLICAS as FORETOLD;
    pub use crate::world::MAX_TIMER_BUDGETS as TIMER_KINDS;
    pub use crate::world::Partition as Split;
    pub use crate::world::RemainingBudgets as Left;
    pub use crate::world::RequestsFn as Ask;
    pub use crate::world::RestartPolicy as Comeback;
}

pub(crate) mod world_sequencer {
    pub use crate::world::sequencer::CommandId as Stamp;
}

pub(crate) mod wrapper {
    pub use crate::wrapper::Wrapper as Around;
}
