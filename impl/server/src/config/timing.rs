//! The settings of the timers.

use super::options::Options;
use anyhow::{Result, bail, ensure};
use quorate_core::node::Timing;

/// An election timeout must span this many heartbeats, so that one late heartbeat causes no election.
const HEARTBEATS_PER_TIMEOUT: u32 = 3;

pub(super) fn settings(options: &Options) -> Result<Timing> {
    let mut timing = Timing::default();
    timing.heartbeat_ms = options.heartbeat_ms.unwrap_or(timing.heartbeat_ms);
    timing.resend_ms = options.resend_ms.unwrap_or(timing.resend_ms);
    timing.election_ms = options.election_timeout_ms.unwrap_or(timing.election_ms);
    timing.sync_limit_ms = options.sync_limit_ms.unwrap_or(timing.sync_limit_ms);

    ensure!(timing.heartbeat_ms > 0, "heartbeat_ms must be at least 1");
    ensure!(timing.resend_ms > 0, "resend_ms must be at least 1");
    if timing.election_ms / HEARTBEATS_PER_TIMEOUT < timing.heartbeat_ms {
        bail!(
            "election_timeout_ms must be at least {HEARTBEATS_PER_TIMEOUT} times heartbeat_ms, got {} and {}",
            timing.election_ms,
            timing.heartbeat_ms
        );
    }
    Ok(timing)
}
