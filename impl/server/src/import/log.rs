//! A log file: a header, records, and preallocated zeros. A record is an Adler-32 checksum, a buffer with a transaction, and `B`.

use super::jute::Input;
use super::tree::{Header, Tree};
use std::path::Path;

const END_OF_RECORD: &[u8] = b"B";

/// Applies the transactions after the tree's zxid. Only a last record that a crash has cut short is tolerated.
pub(super) fn replay(path: &Path, tree: &mut Tree) -> Result<(), String> {
    let bytes = std::fs::read(path).map_err(|error| error.to_string())?;
    let Some(last) = bytes.iter().rposition(|byte| *byte != 0) else { return Ok(()) };
    let mut input = Input(&bytes);
    input.file_header("ZKLG")?;
    input.0 = bytes.get(bytes.len() - input.0.len()..=last).unwrap_or_default();
    while !input.0.is_empty() {
        let offset = last + 1 - input.0.len();
        match record(&mut input) {
            Ok(Some(record)) => {
                apply(record, tree).map_err(|error| format!("at offset {offset}: {error}"))?
            }
            // A damaged length can reach beyond the end too, but the file then still ends with a whole record.
            Err(_) if !bytes[..=last].ends_with(END_OF_RECORD) => {
                tracing::warn!("{}: ignoring the incomplete last record, at offset {offset}", path.display());
                break;
            }
            _ => return Err(format!("the record at offset {offset} is damaged")),
        }
    }
    Ok(())
}

/// `None` if the record is damaged, and an error if it is incomplete.
fn record<'b>(input: &mut Input<'b>) -> Result<Option<Input<'b>>, String> {
    let checksum = input.long()?;
    let bytes = input.buffer()?;
    let end = input.bytes(1)?;
    Ok(bytes
        .filter(|bytes| end == END_OF_RECORD && checksum == u64::from(adler2::adler32_slice(bytes)))
        .map(Input))
}

fn apply(mut record: Input<'_>, tree: &mut Tree) -> Result<(), String> {
    let session = record.long()?;
    let _xid = record.int()?;
    let zxid = record.long()?;
    let time = record.long()?;
    if zxid <= tree.zxid {
        return Ok(());
    }
    // The lower half of a zxid counts from 1 in each epoch.
    if zxid != tree.zxid + 1 && zxid as u32 != 1 {
        return Err(format!("transactions are missing between {:#x} and {zxid:#x}", tree.zxid));
    }

    tree.zxid = zxid;
    tree.apply(Header { session, time }, record.int()?, record)
}
