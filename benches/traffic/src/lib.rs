//! Scenarios of load and faults, in which the capacity of the hosts is the limit.
//!
//! [`simulate`] runs one through the tower layer and its `Dispatcher` in simulated time. The bench `overload` serves
//! the same hosts over TCP, behind real proxies. The [`finder`] compares drawn scenarios with [`least_connections`].

mod clients;
mod draw;
pub mod finder;
mod host;
mod reference;
pub mod scenarios;
mod simulation;

pub use clients::{Results, offer};
pub use host::Host;
pub use reference::{least_connections, perfect_health_checks};
pub use scenarios::Scenario;
pub use simulation::{Simulated, simulate};
