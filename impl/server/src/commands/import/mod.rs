//! `quorated import`: reads ZooKeeper's newest valid snapshot, and replays its transaction log. The source is never changed.
//!
//! | file | what it holds |
//! |---|---|
//! | `jute.rs` | ZooKeeper's encoding of values |
//! | `directory.rs` | the names of its files |
//! | `snapshot.rs`, `log.rs` | the two kinds of files |
//! | `tree.rs` | the nodes, and the effect of each transaction |
//! | `recover.rs` | which files are replayed |
//! | `convert.rs` | the nodes in the core's form |
//!
//! Sources: `zookeeper.jute`, `FileSnap`, `FileTxnLog` and `DataTree` of ZooKeeper 3.8.

mod convert;
mod directory;
mod jute;
mod log;
mod recover;
mod snapshot;
#[cfg(test)]
mod tests;
mod tree;

use crate::commands::seeding::{self, Target};
use crate::storage::origin::Generation;
use anyhow::{Result, anyhow};
use quorate_core::lock::Zxid;
use quorate_core::node::Seed;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
pub(crate) struct Import {
    /// The dataDir of a stopped ZooKeeper server, or a copy of it
    source: PathBuf,
    /// Its dataLogDir [default: SOURCE]
    #[arg(long, value_name = "DIR")]
    log_dir: Option<PathBuf>,
    /// Leave out the entries of access lists that quorated cannot check, such as custom schemes; their holders lose access
    #[arg(long)]
    drop_unsupported_acls: bool,
    #[command(flatten)]
    target: seeding::Flags,
}

impl Import {
    /// Writes the data directory, and returns the report for the operator.
    pub(crate) fn run(self) -> Result<String> {
        let target = Target::new(self.target)?;

        let snapshots = directory::list(&self.source, "snapshot.")?;
        let log_dir = self.log_dir.as_ref().unwrap_or(&self.source);
        let logs = directory::list(log_dir, "log.")
            .map_err(|error| anyhow!("{error:#}; name ZooKeeper's dataLogDir with --log-dir"))?;

        let tree = recover::recover(&snapshots, &logs)?;
        let last_zxid = tree.zxid;
        let ephemerals = tree.ephemeral_count();
        let nodes = convert::nodes(tree, self.drop_unsupported_acls)?;

        let report = target
            .seed(Zxid(last_zxid), Generation::LATEST, |jump| Seed::imported(nodes, Zxid(last_zxid), jump))?;
        Ok(format!("ZooKeeper's last zxid: {last_zxid:#x}\ndeleted ephemeral nodes: {ephemerals}\n{report}"))
    }
}
