//! Deployments with SASL, certificates, Java's stores and JVM flags.

mod certificates;
mod check;
mod deployment;
mod scripts;
mod settings;
mod stock;
mod upgrade;
