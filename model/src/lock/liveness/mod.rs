//! Models of the lock service whose runs need not end, with their liveness claims.
//!
//! The other models bound the length of a run, so they cannot show a livelock. Here requests, heartbeats and retries
//! have no budget. Each file has one model, with its assumptions, its claim and its planted defects.
//!
//! | property | model | built on | what may go on forever |
//! |---|---|---|---|
//! | LK-L1-fair a waiter gets the lock | [`grants`] | [`super::native`] | other clients take the lock, cancel and time out |
//! | LK-L2-fair a dead session expires | [`dead_session`] | [`super::clock`] | ticks, and the heartbeats of other sessions |
//! | LK-L4-fair followers and observers catch up | [`catch_up`] | | heartbeats and retransmissions |
//!
//! No code is shown to refine these models. `checks/lock` checks that a waiter gets the lock (LK-L1), and that a
//! silent session expires (LK-L2), within its own bounds.

pub mod catch_up;
pub mod dead_session;
pub mod grants;
