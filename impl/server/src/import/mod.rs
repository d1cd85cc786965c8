//! `quorated import`: reads ZooKeeper's newest valid snapshot, and replays its transaction log. The source is never changed.
//!
//! | file | what it holds |
//! |---|---|
//! | `jute.rs` | ZooKeeper's encoding of values |
//! | `snapshot.rs`, `log.rs` | the two kinds of files |
//! | `tree.rs` | the nodes, and the effect of each transaction |
//!
//! Sources: `zookeeper.jute`, `FileSnap`, `FileTxnLog` and `DataTree` of ZooKeeper 3.8.

mod jute;
mod log;
mod snapshot;
mod tree;

use crate::seeding::{self, Target};
use quorate_core::lock::Zxid;
use quorate_core::node::Seed;
use std::error::Error;
use std::path::{Path, PathBuf};
use tracing::warn;
use tree::Tree;

#[derive(clap::Args, Debug)]
pub(crate) struct Import {
    /// The dataDir of a stopped ZooKeeper server, or a copy of it
    source: PathBuf,
    /// Its dataLogDir [default: SOURCE]
    #[arg(long, value_name = "DIR")]
    log_dir: Option<PathBuf>,
    /// Leave out the entries of access lists that quorated cannot check, such as sasl and x509; their holders lose access
    #[arg(long)]
    drop_unsupported_acls: bool,
    #[command(flatten)]
    target: seeding::Flags,
}

impl Import {
    pub(crate) fn run(self) -> Result<String, Box<dyn Error>> {
        let target = Target::new(self.target)?;
        let snapshots = list(&self.source, "snapshot.")?;
        let logs = list(self.log_dir.as_ref().unwrap_or(&self.source), "log.")
            .map_err(|error| format!("{error}; name ZooKeeper's dataLogDir with --log-dir"))?;
        let (mut tree, needed) = newest_snapshot(&snapshots)?;
        let first = logs.iter().rposition(|(zxid, _)| zxid.saturating_sub(1) <= tree.zxid).unwrap_or(0);
        for (_, path) in &logs[first..] {
            log::replay(path, &mut tree).map_err(|error| format!("{}: {error}", path.display()))?;
        }

        let last = tree.zxid;
        let ephemerals = tree.ephemeral_count();
        if last < needed {
            return Err(format!(
                "transactions are missing: the log ends at {last:#x}, but a snapshot has {needed:#x}"
            )
            .into());
        }

        let nodes = tree.into_nodes(self.drop_unsupported_acls)?;
        let report = target.seed(None, |jump| Seed::imported(nodes, Zxid(last), jump))?;
        Ok(format!("ZooKeeper's last zxid: {last:#x}\ndeleted ephemeral nodes: {ephemerals}\n{report}"))
    }
}

/// The files of one kind, ordered by the zxids in their names. There is at least one.
fn list(dir: &Path, prefix: &str) -> Result<Vec<(u64, PathBuf)>, String> {
    let dir = Some(dir.join("version-2")).filter(|inner| inner.exists()).unwrap_or_else(|| dir.to_owned());
    let entries = dir.read_dir().and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let entries = entries.map_err(|error| format!("cannot read {}: {error}", dir.display()))?;
    let zxid = |name: &str| {
        u64::from_str_radix(
            name.strip_prefix(prefix)?.trim_end_matches(".gz").trim_end_matches(".snappy"),
            16,
        )
        .ok()
    };

    let mut files: Vec<_> =
        entries.iter().filter_map(|it| Some((zxid(it.file_name().to_str()?)?, it.path()))).collect();
    files.sort();
    if files.is_empty() { Err(format!("{} has no file {prefix}*", dir.display())) } else { Ok(files) }
}

/// The tree of the newest valid snapshot, and the zxid that the log must reach. Stopping ZooKeeper can leave its last one incomplete.
fn newest_snapshot(files: &[(u64, PathBuf)]) -> Result<(Tree, u64), String> {
    // The first zxid of an epoch belongs to no transaction.
    let newest = files.iter().map(|(zxid, _)| *zxid).rfind(|zxid| *zxid as u32 != 0).unwrap_or(0);
    for (zxid, path) in files.iter().rev() {
        match snapshot::read(path, *zxid) {
            Ok((tree, end)) => return Ok((tree, end.max(newest))),
            Err(error) => warn!("{}: skipping an invalid snapshot: {error}", path.display()),
        }
    }
    Err("none of ZooKeeper's snapshots is valid".to_owned())
}
