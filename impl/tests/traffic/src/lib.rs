//! Scenarios of load and faults, in which the capacity of the hosts is the limit.
//!
//! [`simulate`] runs one through the tower layer and its `Dispatcher` in simulated time. The bench `overload` serves
//! the same hosts over TCP, behind real proxies.

mod clients;
mod host;
pub mod scenarios;
mod simulation;

pub use clients::{Results, offer};
pub use host::Host;
pub use scenarios::Scenario;
pub use simulation::{Simulated, simulate};
