//! The settings of a replica whose user changes none.

use crate::paxos::member::Settings;
use crate::paxos::quorum::Quorums;
use crate::paxos::server::{self, clients::Limits};

/// Every directory stores these limits, so a change here would refuse all that were created with the defaults.
const CLIENTS: Limits = Limits { residents: 0, sessions: 256, pipeline: 1024 };

/// A tick is half an election timeout.
const REPLACE_TICKS: u32 = 8;
const FOUNDING_TICKS: u32 = 24;

/// Every member votes.
pub fn server(members: u16) -> server::Config {
    let mut config = server::Config { clients: CLIENTS, ..server::Config::new(members) };
    // Each checkpoint rewrites the log that Paxos retains.
    config.log.log_bytes = 32 << 20;
    config
}

/// The settings of a member. `adjusted` is what the user has made of the defaults for this many `members`.
pub fn settings(mut adjusted: server::Config, members: u16) -> Settings {
    let defaults = server(members);

    // The default quorums of configuration 0 count the observers. Directories and handshakes have them, so only a stop
    // entry can correct them.
    let mut new_quorums = adjusted.log.quorums;
    if new_quorums == defaults.log.quorums {
        new_quorums = Quorums::majority(adjusted.log.replicas);
        if !adjusted.log.quorums.intersect(adjusted.log.replicas) {
            adjusted.log.quorums = new_quorums;
        }
    }

    let snapshot_limits = |server: &server::Config| (server.compact_every, server.log.log_bytes);
    let mut settings = Settings::new(adjusted, new_quorums, FOUNDING_TICKS);
    settings.replace_ticks = Some(REPLACE_TICKS);
    settings.snapshot_percent =
        if snapshot_limits(&adjusted) == snapshot_limits(&defaults) { 100 } else { 0 };
    settings
}
