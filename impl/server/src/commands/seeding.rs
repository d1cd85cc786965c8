//! What a restore, an import and a recovery have in common: they write the data directory of one server of a new cluster.
//!
//! The second half of the new cluster id is a hash of the seed and of a random number, which the *seed id* carries from the first
//! server to the others. Peers compare cluster ids, so they exclude the old servers, servers with other data or none, and those of
//! an earlier restore of the same backup.

use crate::config::{CommandLine, Config};
use crate::storage::origin::{self, Generation, Origin};
use crate::storage::{CONFIGURED_ID_BYTES, Identity, Storage};
use anyhow::{Result, anyhow, bail};
use quorate_core::lock::Zxid;
use quorate_core::node::{Seed, SeedError};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::time::SystemTime;

/// 2026-01-01. A clock that shows an earlier time is not set.
const EARLIEST_TIME_US: u64 = 1_767_225_600_000_000;
/// About 36 years.
const ERA_US: u64 = 1 << 50;

#[derive(clap::Args, Debug)]
pub(crate) struct Flags {
    /// The id that this command printed for the first server of the new cluster; omit it there
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    seed_id: Option<SeedId>,
    /// The least amount by which the zxid rises. The new zxid is also at least the Unix time in microseconds
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    zxid_jump: u64,
    #[command(flatten)]
    server: CommandLine,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct SeedId {
    time_us: u64,
    nonce: u32,
    /// A part of the hash, so that a mismatch shows before anything is written.
    check: u32,
}

fn parse_id(text: &str) -> Result<SeedId> {
    let id = u128::from_str_radix(text, 16)
        .map_err(|_| anyhow!("expected the id that the first server printed"))?;
    Ok(SeedId { time_us: (id >> 64) as u64, nonce: (id >> 32) as u32, check: id as u32 })
}

/// The first zxid of a new cluster: the time in microseconds, plus as many eras as it takes to reach `least`.
///
/// No cluster executes an entry every microsecond, so the time exceeds the fencing tokens of all earlier
/// clusters, even of those that the source knows nothing about. Adding whole eras keeps that true among the
/// descendants of a source that is ahead of the clock.
fn first_zxid(time_us: u64, least: u64) -> u64 {
    let eras = least.saturating_sub(time_us).div_ceil(ERA_US);
    time_us.saturating_add(eras.saturating_mul(ERA_US))
}

/// Why a new cluster's fencing tokens may be lower than those of another cluster, earlier or later.
fn token_warnings(time_us: u64, zxid: u64) -> Vec<&'static str> {
    let mut warnings = Vec::new();
    if time_us <= EARLIEST_TIME_US {
        warnings.push(
            "the first server's clock is not set, so fencing tokens may be lower than those of an earlier restore, import \
             or recovery; set the clock, and restore again",
        );
    }
    if zxid > time_us {
        warnings
            .push("the new zxid is ahead of the clock; a later restore of older data may need --zxid-jump");
    }
    warnings
}

/// A data directory that was written.
pub(super) struct Written {
    /// The id for the other servers.
    pub(super) id: SeedId,
    /// Describes the new cluster.
    pub(super) summary: String,
    /// These have been logged.
    pub(super) warnings: Vec<&'static str>,
}

/// The server whose data directory is to be written.
pub(crate) struct Target {
    pub(super) data_dir: PathBuf,
    pub(super) identity: Identity,
    pub(super) id: Option<SeedId>,
    pub(super) jump: u64,
}

impl Target {
    pub(crate) fn new(flags: Flags) -> Result<Target> {
        let Config { data_dir, identity, .. } = Config::load(flags.server)?;
        Ok(Target { data_dir, identity, id: flags.seed_id, jump: flags.zxid_jump })
    }

    /// Writes the data directory, and returns the command's output.
    ///
    /// `build` makes the seed for a jump from `last`, the last zxid of the source.
    pub(crate) fn seed(
        self,
        last: Zxid,
        generation: Generation,
        build: impl FnOnce(u64) -> Result<Seed, SeedError>,
    ) -> Result<String> {
        let Written { id, summary, .. } = self.write(last, generation, build)?;
        let SeedId { time_us, nonce, check } = id;

        let mut report = format!("data directory: {}\n{summary}", self.data_dir.display());
        if self.id.is_none() && self.identity.members.len() > 1 {
            report += &format!(
                "Repeat this for each other member, with --seed-id {time_us:x}{nonce:08x}{check:08x}\n"
            );
        }
        Ok(report)
    }

    /// Like [`Target::seed`], but leaves the output to the caller.
    pub(super) fn write(
        &self,
        last: Zxid,
        generation: Generation,
        build: impl FnOnce(u64) -> Result<Seed, SeedError>,
    ) -> Result<Written> {
        let mut identity = self.identity.clone();
        // The first server draws the time and the nonce. The others take them from its seed id, so
        // that all write the same state.
        let time_us = match self.id {
            Some(id) => id.time_us,
            None => EARLIEST_TIME_US.max(SystemTime::UNIX_EPOCH.elapsed()?.as_micros() as u64),
        };
        let nonce = match self.id {
            Some(id) => id.nonce,
            None => getrandom::u32().map_err(|error| anyhow!("{error}"))?,
        };

        let least = last.0.saturating_add(self.jump);
        let zxid = first_zxid(time_us, least);
        let seed = build(zxid - last.0)?;
        let warnings = token_warnings(time_us, zxid);
        for warning in &warnings {
            tracing::warn!("{warning}");
        }

        // The hash supplies the second half of the cluster id, and then the check of the seed id.
        let mut hash = hash_seed(&seed, &identity, time_us, nonce, least);
        let mut check = [0; 4];
        hash.fill(&mut identity.cluster[CONFIGURED_ID_BYTES..]);
        hash.fill(&mut check);

        let check = u32::from_be_bytes(check);
        if self.id.is_some_and(|id| id.check != check) {
            bail!(
                "--seed-id does not match: every server needs the same data, members, cluster_id, --zxid-jump and \
                        release as the first"
            );
        }

        origin::record(&self.data_dir, &Origin { identity: identity.clone(), generation })?;
        Storage::seed(&self.data_dir, &identity, &seed)?;

        let summary = format!(
            "cluster id: {:032x}\nnodes: {}\nnew zxid: {:#x}\n",
            u128::from_be_bytes(identity.cluster),
            seed.state().tree().node_count(),
            seed.state().zxid().0
        );
        Ok(Written { id: SeedId { time_us, nonce, check }, summary, warnings })
    }
}

/// Hashes everything that the servers of the new cluster must agree on.
fn hash_seed(
    seed: &Seed,
    identity: &Identity,
    time_us: u64,
    nonce: u32,
    least_zxid: u64,
) -> blake3::OutputReader {
    let mut hasher = blake3::Hasher::new_derive_key("quorated seed 1");
    let header = (time_us, nonce, least_zxid, identity.cluster, identity.members.clone(), identity.voters);
    let mut bytes = Vec::new();
    quorate_wire::encode(&header, &mut bytes);

    // The header is hashed together with the first chunk.
    for chunk in seed.state().to_snapshot().chunks {
        quorate_wire::encode(&chunk, &mut bytes);
        hasher.update(&bytes);
        bytes.clear();
    }
    hasher.finalize_xof()
}
