//! Published crates that need threads or global state. Each finding is also shown on the real system.

mod actix;
mod globals;
mod growth;
mod interrupted;
mod services;
mod sqlite;
mod storage;

use std::time::Duration;

quorate_tokio::intercept_io!();

const SECOND: Duration = Duration::from_secs(1);
