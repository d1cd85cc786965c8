//! Turns the builder's options into the settings of the core, and gives the durations of its timers.

use super::service::defaults;
use crate::config::Config;
use crate::error::Error;
use quorate_core::paxos::TimerKind;
use quorate_core::paxos::member::{Settings, Timer};
use quorate_core::paxos::server;
use std::ops::RangeInclusive;
use std::time::Duration;

pub(super) const MAX_COMMAND_BYTES: u32 = 1 << 20;

/// Paxos keeps up to twice `log_bytes` of entries, and the volume must hold two checkpoints with those. So by default that
/// setting is at most the volume's size divided by this.
const LOG_SHARE: u64 = 32;

pub(super) type Adjustment = Box<dyn FnOnce(&mut server::Config) + Send>;

/// The settings of a cluster that was not founded from an export.
pub(super) fn settings(
    config: &Config,
    adjustments: Vec<Adjustment>,
    replaces: bool,
    volume_bytes: Option<u64>,
) -> Result<Settings, Error> {
    let members = config.member_count()?;
    let mut server = defaults::server(members);
    if let Some(bytes) = volume_bytes {
        let share = u32::try_from(bytes / LOG_SHARE).unwrap_or(u32::MAX);
        server.log.log_bytes = server.log.log_bytes.min(share.max(1));
    }
    for adjust in adjustments {
        adjust(&mut server);
    }

    let mut settings = defaults::settings(server, members);
    validate(config, &settings.server)?;
    settings.replace_ticks.take_if(|_| !replaces);
    Ok(settings)
}

fn validate(config: &Config, paxos: &server::Config) -> Result<(), Error> {
    let members = config.member_count()?;
    paxos.validate().map_err(Error::invalid)?;
    if paxos.log.replicas + paxos.log.observers != members || paxos.clients.sessions < members.into() {
        return Err(Error::invalid(format_args!(
            "expected {members} replicas and observers, and a session for each"
        )));
    }

    // The factor leaves room for the ids and ballots around the commands.
    let needed = paxos.log.message_bytes.max(MAX_COMMAND_BYTES).saturating_mul(2);
    if config.max_message_bytes < needed {
        let found = config.max_message_bytes;
        return Err(Error::invalid(format_args!(
            "expected `max_message_bytes` of at least {needed}, got {found}"
        )));
    }
    Ok(())
}

/// Adds the settings that a directory and every peer must share.
pub(super) fn with_fixed(config: Config, paxos: &server::Config) -> Config {
    config
        .fixed("paxos.log.replicas", paxos.log.replicas)
        .fixed("paxos.log.quorums.prepare", paxos.log.quorums.prepare)
        .fixed("paxos.log.quorums.accept", paxos.log.quorums.accept)
        .fixed("paxos.clients.residents", paxos.clients.residents)
        .fixed("paxos.clients.sessions", paxos.clients.sessions)
        .fixed("paxos.clients.pipeline", paxos.clients.pipeline)
}

pub(super) fn duration(timer: Timer, election_timeout: Duration) -> RangeInclusive<Duration> {
    let exactly = |duration| duration..=duration;
    match timer {
        Timer::Log(TimerKind::Election) => election_timeout..=election_timeout * 2,
        Timer::Log(TimerKind::Heartbeat) => exactly(election_timeout / 5),
        Timer::Log(TimerKind::Capture) => exactly(Duration::ZERO),
        // Resending, retries and ticks.
        _ => exactly(election_timeout / 2),
    }
}
