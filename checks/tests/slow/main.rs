//! Tests of the checks themselves, and of the program `quorate`.

mod balance;
mod calibration;
mod cli;
mod counterexamples;
mod explanations;
mod lock;
mod models;
mod paxos;
mod tiers;
mod tour;
