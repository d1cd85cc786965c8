//! A reference model of the lock service, and a generator of its commands.

pub mod generate;
pub mod judge;
pub mod kinds;
pub mod model;
