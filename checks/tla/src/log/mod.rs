//! Validates logs against a specification.
//!
//! The harness's validator reads the files, tries the orders of their events, and checks the claims of `model`. It gets
//! the steps of each event from one of two readers: `named` for the usual events, which `event` parses, and
//! `translated` for a log that a function turns into formulas.

mod event;
mod model;
mod named;
mod translated;

pub(crate) use named::validator;
pub(crate) use translated::validator_with;
