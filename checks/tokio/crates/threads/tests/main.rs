//! Published crates that need threads or global state. Each finding is also shown on the real system.

mod actix;
mod first_open;
mod globals;
mod growth;
mod interrupted;
mod lock_files;
mod members;
mod mqtt;
mod power_cuts;
mod real;
mod services;
mod sqlite;
mod storage;

use std::time::Duration;

quorate_tokio::intercept_io!();

const SECOND: Duration = Duration::from_secs(1);
