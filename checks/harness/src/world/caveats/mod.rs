//! What a search left out. The model notes it during the search, and the result lists it.

pub(super) mod excluded_steps;
pub(super) mod fired_timers;
pub(super) mod out_of_scope;
pub(super) mod sent_requests;
pub(super) mod sent_variants;
