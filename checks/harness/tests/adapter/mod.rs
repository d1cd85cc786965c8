//! stateright models in the adapter: their counts and verdicts beside stateright's, their traces, and their commands.

mod bridge;
pub(crate) mod commands;
mod compare;
mod courier;
mod diagrams;
mod eventually;
mod plain;
mod registers;
