//! Models of the registry and the balancer whose runs need not end, with their liveness claims.
//!
//! The other models claim progress within a bound, or where a run ends, so they cannot show a livelock. Here probes,
//! picks, snapshots and timeouts have no budget. Each file has one model, with its assumptions, its claims and its
//! planted defects.
//!
//! | property | model | built on | what may go on forever |
//! |---|---|---|---|
//! | RB-L1-fair readmission, RB-L4-fair reaping | [`recovery`] | [`super::health`] | probes and flapping |
//! | RB-L2-fair no starvation | [`rotation`] | [`super::schedule`] | picks, and changes of weight and health |
//! | RB-L3-fair convergence, RB-L5-fair no lost wake-up | [`convergence`] | [`super::queries`] | timeouts and cut connections |
//!
//! `checks/balance/src/health/liveness` checks RB-L1-fair and RB-L4-fair on the production health check and catalog.

pub mod convergence;
pub mod recovery;
pub mod rotation;
