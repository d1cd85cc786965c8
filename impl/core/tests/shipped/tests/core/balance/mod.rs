//! The balancer and the health checks of the core.

mod choose;
mod health;
mod reload;
