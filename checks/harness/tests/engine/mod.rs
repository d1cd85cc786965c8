//! Tests that a search verifies its own assumptions. Each test breaks one assumption, which would cause a
//! false pass if it went unnoticed.

mod deviations;
mod ends;
mod hashes;
mod impure;
mod late;
mod limits;
mod quotients;
mod rebuilt;
mod threads;
mod timing;
pub(crate) mod toy;
mod types;
