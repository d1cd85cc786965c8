//! Rebuilds ZooKeeper's last tree from its snapshots and logs.

use super::directory::DataFile;
use super::log;
use super::snapshot::{self, Snapshot};
use super::tree::Tree;
use anyhow::{Context, Result, ensure};
use tracing::warn;

/// Replays the logs on the newest valid snapshot. Neither list is empty.
pub(super) fn recover(snapshots: &[DataFile], logs: &[DataFile]) -> Result<Tree> {
    let mut newest_first = snapshots.iter().rev().filter_map(read_if_valid);
    let Snapshot { mut tree, end_zxid } =
        newest_first.next().context("none of ZooKeeper's snapshots is valid")?;
    let start_zxid = tree.zxid;
    log::replay(logs, &mut tree)?;

    let needed = last_transaction_in_names(snapshots).max(end_zxid.unwrap_or(0));
    ensure!(
        tree.zxid >= needed,
        "transactions are missing: the log ends at {:#x}, but a snapshot has {needed:#x}",
        tree.zxid
    );

    if tree.has_unlisted_close
        && let Err(error) = repair_pzxids(&mut tree, start_zxid, newest_first.next(), logs)
    {
        warn!(
            "if a session closed during the snapshot, the pzxid of its nodes' parents may be too low: {error:#}"
        );
    }
    Ok(tree)
}

/// Stopping ZooKeeper can leave its last snapshot incomplete.
fn read_if_valid(file: &DataFile) -> Option<Snapshot> {
    snapshot::read(file)
        .inspect_err(|error| warn!("{}: skipping an invalid snapshot: {error:#}", file.path.display()))
        .ok()
}

/// Even the name of an invalid snapshot shows that a transaction was committed.
fn last_transaction_in_names(snapshots: &[DataFile]) -> u64 {
    // The first zxid of an epoch belongs to no transaction.
    snapshots.iter().map(|file| file.zxid).rfind(|zxid| log::counter(*zxid) != 0).unwrap_or(0)
}

/// Accounts for the ephemeral nodes that were deleted while the snapshot of `start_zxid` was written.
///
/// A snapshot writes a parent before its children. If a session closes in between, the snapshot has the parent's old `pzxid` and
/// lacks the session's node. If the log does not list that node either, only a replay from an earlier point finds its deletion.
fn repair_pzxids(
    tree: &mut Tree,
    start_zxid: u64,
    previous: Option<Snapshot>,
    logs: &[DataFile],
) -> Result<()> {
    let mut history = match previous {
        Some(snapshot) => snapshot.tree,
        // The whole log has just been replayed.
        None if start_zxid == 0 => return Ok(()),
        None => Tree::at(0),
    };
    // A tree without a snapshot lacks the root, which no transaction creates.
    history.copy_root_from(tree);

    log::replay(logs, &mut history)?;
    tree.raise_pzxids_to(&history);
    Ok(())
}
