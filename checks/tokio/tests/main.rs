//! Tests of hosted async programs.

mod determinism;
mod election;
mod io;
mod script;
mod searches;
mod verdicts;
