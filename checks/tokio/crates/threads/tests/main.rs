//! Published crates that need threads or global state. Each finding is also shown on the real system.

mod actix;
mod first_open;
mod growth;
mod interrupted;
mod listings;
mod lock_files;
mod mapped;
mod power_cuts;
mod real;
mod services;
mod sqlite;
mod statics;
mod storage;
mod unsynced;

use std::time::Duration;

// SAFETY: no reference into a static leaves its host.
quorate_tokio::intercept_io!(unsafe fresh_statics);

const SECOND: Duration = Duration::from_secs(1);
