//! A user's program, written for 30a3ba3 with the names of that release.
//!
//! It is frozen. If it stops compiling or passing, change the libraries and never this program.

mod balance;
mod harness;
mod lock;
mod tickets;
