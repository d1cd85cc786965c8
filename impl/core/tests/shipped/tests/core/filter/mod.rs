//! Tests of Consul's filter language.

mod consul;
mod language_properties;
mod limits;
