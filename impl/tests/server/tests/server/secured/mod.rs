//! Deployments with SASL, certificates, Java's stores and JVM flags.

mod certificates;
mod deployment;
mod settings;
mod stock;
mod upgrade;
