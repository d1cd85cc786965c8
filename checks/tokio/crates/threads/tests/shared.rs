//! Tests that cannot have fresh statics: they are about shared ones, or leave real threads behind.

mod globals;
mod members;
mod mqtt;
#[allow(dead_code, reason = "the stores need more of it")]
mod real;

use std::time::Duration;

quorate_tokio::intercept_io!();

const SECOND: Duration = Duration::from_secs(1);
