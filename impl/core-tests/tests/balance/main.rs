//! The balancer, the health checks and the registry of the core.

mod choose;
mod health;
mod queries;
mod reaping;
mod registry;
mod reload;
