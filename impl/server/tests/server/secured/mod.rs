//! Deployments with SASL, certificates, Java's stores and JVM flags.

mod certificates;
mod check;
pub(crate) mod deployment;
mod guards;
mod ipv6;
mod keys;
mod scripts;
mod settings;
mod stock;
mod upgrade;
