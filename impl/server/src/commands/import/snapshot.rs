//! A snapshot file: a header, the sessions, the access lists, the nodes and an Adler-32 checksum; then, optionally, a digest.

use super::directory::DataFile;
use super::jute::Input;
use super::tree::{Node, Tree};
use anyhow::{Result, ensure};
use quorate_core::lock::{Kind, Permissions, SessionId};
use quorate_core::node::AclEntry;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::rc::Rc;

const CONTAINER_OWNER: u64 = 1 << 63;

/// The owner of a TTL node is this tag, followed by the TTL in [`TTL_BITS`] bits.
const TTL_TAG: u64 = 0xff_0000;
const TTL_BITS: u32 = 40;

/// The id of the access list that is open to all. The snapshot's table leaves it out.
const OPEN_ACL_ID: u64 = u64::MAX;

/// Follows the last node, and each checksum. The root's path is stored as the empty string.
const END_MARK: &str = "/";

const GZIP_MAGIC: &[u8] = &[0x1f, 0x8b];
const SNAPPY_MAGIC: &[u8] = b"\x82SNAPPY\0";

type AclsById = BTreeMap<u64, Rc<[AclEntry]>>;

pub(super) struct Snapshot {
    pub(super) tree: Tree,
    /// The last transaction before the snapshot was complete, if the file says.
    pub(super) end_zxid: Option<u64>,
}

/// Reads and verifies a snapshot, which may be compressed. Its sessions serve only to classify the
/// nodes' owners.
pub(super) fn read(file: &DataFile) -> Result<Snapshot> {
    let bytes = decompress(std::fs::read(&file.path)?)?;
    let mut input = Input::new(&bytes);
    input.file_header("ZKSN")?;

    let sessions = input.list(read_session_id)?;
    let mut acls: AclsById = input.list(|entry| Ok((entry.long()?, entry.acl()?)))?;
    acls.insert(OPEN_ACL_ID, [AclEntry::new(Permissions::ALL, "world", "anyone")].into());

    let mut tree = Tree::at(file.zxid);
    loop {
        let path = match input.text()? {
            END_MARK => break,
            "" => "/",
            path => path,
        };
        tree.insert(path, read_node(&mut input, &acls, &sessions)?);
    }
    verify_checksum(&mut input, &bytes)?;

    Ok(Snapshot { tree, end_zxid: read_digest_zxid(&mut input, &bytes).ok() })
}

fn read_session_id(input: &mut Input<'_>) -> Result<u64> {
    let id = input.long()?;
    let _timeout_ms = input.int()?;
    Ok(id)
}

/// Reads a node. The fields below stand in the order of the file.
fn read_node(input: &mut Input<'_>, acls: &AclsById, sessions: &BTreeSet<u64>) -> Result<Node> {
    Ok(Node {
        data: input.data()?,
        acl: acls.get(&input.long()?).cloned(),
        czxid: input.long()?,
        mzxid: input.long()?,
        ctime: input.long()?,
        mtime: input.long()?,
        version: input.int()?,
        creations: input.int()?,
        aversion: input.int()?,
        kind: kind_of_owner(input.long()?, sessions),
        pzxid: input.long()?,
    })
}

/// ZooKeeper stores a node's kind in its field `ephemeralOwner`.
fn kind_of_owner(owner: u64, sessions: &BTreeSet<u64>) -> Kind {
    // The id of a session on server 255 can begin with the tag too.
    let is_ttl = owner >> TTL_BITS == TTL_TAG && !sessions.contains(&owner);
    match owner {
        0 => Kind::Persistent,
        CONTAINER_OWNER => Kind::Container,
        _ if is_ttl => Kind::Ttl(owner % (1 << TTL_BITS)),
        _ => Kind::Ephemeral(SessionId(owner)),
    }
}

/// Reads a checksum, which covers all of `file` before it.
fn verify_checksum(input: &mut Input<'_>, file: &[u8]) -> Result<()> {
    let covered = &file[..file.len() - input.unread.len()];
    let checksum = input.long()?;
    let mark = input.text()?;
    ensure!(
        checksum == u64::from(adler2::adler32_slice(covered)) && mark == END_MARK,
        "its checksum is wrong"
    );
    Ok(())
}

fn read_digest_zxid(input: &mut Input<'_>, file: &[u8]) -> Result<u64> {
    let zxid = input.long()?;
    let _version = input.int()?;
    let _digest = input.long()?;
    verify_checksum(input, file)?;
    Ok(zxid)
}

/// Undoes gzip or snappy compression, which the first bytes reveal.
fn decompress(bytes: Vec<u8>) -> Result<Vec<u8>> {
    if bytes.starts_with(GZIP_MAGIC) {
        let mut plain = Vec::new();
        flate2::read::GzDecoder::new(&*bytes).read_to_end(&mut plain)?;
        Ok(plain)
    } else if let Some(stream) = bytes.strip_prefix(SNAPPY_MAGIC) {
        decompress_snappy(Input::new(stream))
    } else {
        Ok(bytes)
    }
}

/// Reads the framing of snappy-java: two version numbers, and then blocks.
fn decompress_snappy(mut input: Input<'_>) -> Result<Vec<u8>> {
    let _versions = input.bytes(8)?;

    let mut plain = Vec::new();
    while !input.unread.is_empty() {
        let block = input.buffer()?.unwrap_or_default();
        plain.extend(snap::raw::Decoder::new().decompress_vec(block)?);
    }
    Ok(plain)
}
