//! Tests of Consul's filter language.

mod consul;
mod random;
