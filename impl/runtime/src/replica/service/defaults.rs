//! The settings of a replica whose user changes none.

use quorate_core::paxos::server::{self, clients::Limits};

/// Every directory stores these limits, so a change here would refuse all that were created with the defaults.
const CLIENTS: Limits = Limits { residents: 0, sessions: 256, pipeline: 1024 };

/// A tick is half an election timeout.
pub const REPLACE_TICKS: u32 = 8;
pub const FOUNDING_TICKS: u32 = 24;

pub fn server(voters: u16) -> server::Config {
    let mut config = server::Config { clients: CLIENTS, ..server::Config::new(voters) };
    // Each checkpoint rewrites the log that Paxos retains.
    config.log.log_bytes = 32 << 20;
    config
}
