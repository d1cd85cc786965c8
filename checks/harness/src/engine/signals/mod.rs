//! What a search tells the model that it runs, through the thread on which it calls that model.

pub(crate) mod atomic_writes;
pub(crate) mod expansion;
pub(crate) mod graph_limit;
pub(crate) mod unreduced;
