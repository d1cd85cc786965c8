//! A log file: a header, records, and preallocated zeros. A record is an Adler-32 checksum, a buffer with a transaction, and `B`.

use super::directory::DataFile;
use super::jute::Input;
use super::tree::{Header, Tree};
use anyhow::{Context, Result, bail, ensure};
use std::path::Path;

const END_OF_RECORD: &[u8] = b"B";

/// The lower half of a zxid, which counts the transactions of an epoch from 1.
pub(super) fn counter(zxid: u64) -> u32 {
    zxid as u32
}

/// Applies all transactions after the tree's zxid.
pub(super) fn replay(logs: &[DataFile], tree: &mut Tree) -> Result<()> {
    let next_zxid = tree.zxid.saturating_add(1);
    // A log is named after its first transaction.
    let first_needed = logs.iter().rposition(|log| log.zxid <= next_zxid).unwrap_or(0);

    for log in &logs[first_needed..] {
        replay_file(&log.path, tree).with_context(|| log.path.display().to_string())?;
    }
    Ok(())
}

/// Applies the transactions of one log file. The only damage that this tolerates is a last record
/// that a crash has cut short.
fn replay_file(path: &Path, tree: &mut Tree) -> Result<()> {
    let bytes = std::fs::read(path)?;
    let Some(last_nonzero) = bytes.iter().rposition(|byte| *byte != 0) else { return Ok(()) };
    let written = &bytes[..=last_nonzero];

    // The header may end in zeros, so it is read from the whole file.
    let mut file = Input::new(&bytes);
    file.file_header("ZKLG")?;
    let header_length = bytes.len() - file.unread.len();

    let mut records = Input::new(written.get(header_length..).unwrap_or_default());
    while !records.unread.is_empty() {
        let offset = written.len() - records.unread.len();
        match read_record(&mut records) {
            Ok(Some(transaction)) => {
                apply(transaction, tree).with_context(|| format!("at offset {offset}"))?
            }
            // A damaged length can reach beyond the end too, but the file then still ends with a whole record.
            Err(_) if !written.ends_with(END_OF_RECORD) => {
                tracing::warn!("{}: ignoring the incomplete last record, at offset {offset}", path.display());
                break;
            }
            _ => bail!("the record at offset {offset} is damaged"),
        }
    }
    Ok(())
}

/// Returns the record's transaction, `None` if the record is damaged, and an error if it is incomplete.
fn read_record<'b>(input: &mut Input<'b>) -> Result<Option<Input<'b>>> {
    let checksum = input.long()?;
    let transaction = input.buffer()?;
    let end = input.bytes(1)?;

    let Some(transaction) = transaction else { return Ok(None) };
    let is_intact = end == END_OF_RECORD && checksum == u64::from(adler2::adler32_slice(transaction));
    Ok(is_intact.then_some(Input::new(transaction)))
}

/// Applies a transaction, unless the tree already has it.
fn apply(mut transaction: Input<'_>, tree: &mut Tree) -> Result<()> {
    let session = transaction.long()?;
    let _xid = transaction.int()?;
    let zxid = transaction.long()?;
    let time = transaction.long()?;
    if zxid <= tree.zxid {
        return Ok(());
    }

    // The first transaction of a new epoch may follow any zxid.
    let is_next = zxid == tree.zxid + 1 || counter(zxid) == 1;
    ensure!(is_next, "transactions are missing between {:#x} and {zxid:#x}", tree.zxid);

    let code = transaction.int()?;
    tree.zxid = zxid;
    tree.apply(Header { session, time }, code, transaction)
}
