//! Tests of the balancer through its public interface.

mod balance;
#[cfg(feature = "consul")]
mod consul;
mod defaults;
mod servers;
mod sick;
mod threads;
