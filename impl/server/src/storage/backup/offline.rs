//! `quorated snapshot save --data-dir`: a backup from the whole log of a stopped server.

use super::{Backup, Output};
use crate::storage::Storage;
use crate::storage::origin::Generation;
use anyhow::{Context, Result, bail};
use quorate_core::node::{Durable, State, Survivor};
use std::path::Path;
use std::time::SystemTime;

/// Writes the backup, and returns its summary. The data directory is not changed.
pub(crate) fn save(data_dir: &Path, path: &Path) -> Result<String> {
    let mut output = Output::create(path)?;
    let (identity, durable) = Storage::read(data_dir)?;
    let Replayed { mut state, unconfirmed, left_out } = replay(&durable)?;
    state.erase_passwords();
    let fault = durable.fault();
    drop(durable);
    if state.applied().0 == 0 {
        bail!("{}: this server has no data", data_dir.display());
    }

    let unix_time = SystemTime::UNIX_EPOCH.elapsed()?.as_secs();
    let generation = Generation::of(data_dir);
    let pieces =
        Backup { unix_time, server: identity.server_id(), generation, is_stale: true, state }.encode();
    for piece in pieces {
        output.write(&piece)?;
    }

    let mut summary = output.finish()?;
    summary += &format!("entries not known to be chosen: {unconfirmed}\n");
    if left_out > 0 {
        summary += &format!("entries left out, because the log has a gap before them: {left_out}\n");
    }
    if fault.is_some() {
        summary += "quarantined: this server lacks writes that the others have, or has another history\n";
    }
    Ok(summary)
}

pub(super) struct Replayed {
    pub(super) state: State,
    /// The executed entries that the server did not know to be chosen.
    pub(super) unconfirmed: u64,
    /// The entries behind a gap. Without their predecessors they would give a state that no client has seen.
    pub(super) left_out: usize,
}

/// Executes the log up to its end or its first gap.
pub(super) fn replay(durable: &Durable) -> Result<Replayed> {
    let (mut state, survivor) = execute_chosen(durable)?;
    let left_out = survivor.complete(&mut state);
    let unconfirmed = state.zxid().0 - survivor.zxid().0;
    Ok(Replayed { state, unconfirmed, left_out })
}

/// The state after the entries that are known to be chosen, and the rest of the log.
pub(crate) fn execute_chosen(durable: &Durable) -> Result<(State, Survivor)> {
    let log = durable.log();
    let mut state = match &log.snapshot {
        Some(snapshot) => State::from_snapshot(snapshot).context("the snapshot holds no valid state")?,
        None => State::default(),
    };
    let configuration = durable.membership().map_or(0, |membership| membership.number());

    while state.applied() < log.chosen
        && state.configuration() <= configuration
        && let Some(entry) = log.entry(state.applied())
    {
        state.apply(&entry.value);
    }

    let survivor = Survivor::new(&state, log, configuration);
    Ok((state, survivor))
}
