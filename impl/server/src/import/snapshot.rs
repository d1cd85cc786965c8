//! A snapshot file: a header, the sessions, the access lists, the nodes and an Adler-32 checksum; then, optionally, a digest.

use super::jute::Input;
use super::tree::{Node, Tree};
use quorate_core::lock::{Kind, Permissions, SessionId};
use quorate_core::node::AclEntry;
use std::collections::BTreeMap;
use std::error::Error;
use std::io::Read;
use std::path::Path;

/// The owner of a container, and the upper 24 bits of the owner of a TTL node.
const CONTAINER: u64 = 1 << 63;
const TTL: u64 = 0xff_0000;
const TTL_BITS: u32 = 40;

/// Reads the snapshot that began at `zxid`. Also returns the zxid at which it ended, or 0 if it does not say.
pub(super) fn read(path: &Path, zxid: u64) -> Result<(Tree, u64), Box<dyn Error>> {
    let bytes = decompress(std::fs::read(path)?)?;
    let mut input = Input(&bytes);
    let mut tree = Tree::at(zxid);
    input.file_header("ZKSN")?;

    let sessions: BTreeMap<_, _> = input.list(|it| Ok((it.long()?, it.int()?)))?;
    let mut acls: BTreeMap<_, _> = input.list(|it| Ok((it.long()?, it.acl()?)))?;
    acls.insert(u64::MAX, [AclEntry::new(Permissions::ALL, "world", "anyone")].into());
    loop {
        let path = match input.text()? {
            "/" => break,
            "" => "/",
            path => path,
        };

        let node = Node {
            data: input.buffer()?.map(|data| data.to_vec().into()),
            acl: acls.get(&input.long()?).cloned(),
            czxid: input.long()?,
            mzxid: input.long()?,
            ctime: input.long()?,
            mtime: input.long()?,
            version: input.int()?,
            creations: input.int()?,
            aversion: input.int()?,
            kind: match input.long()? {
                0 => Kind::Persistent,
                CONTAINER => Kind::Container,
                owner if owner >> TTL_BITS == TTL && !sessions.contains_key(&owner) => {
                    Kind::Ttl(owner % (1 << TTL_BITS))
                }
                owner => Kind::Ephemeral(SessionId(owner)),
            },
            pzxid: input.long()?,
        };
        tree.insert(path, node);
    }

    let verify = |input: &mut Input<'_>| {
        let checksum = adler2::adler32_slice(&bytes[..bytes.len() - input.0.len()]);
        let is_intact = (input.long()?, input.text()?) == (checksum.into(), "/");
        if is_intact { Ok(()) } else { Err("its checksum is wrong".to_owned()) }
    };
    verify(&mut input)?;
    let end = input.long().and_then(|end| input.bytes(12).and_then(|_| verify(&mut input)).and(Ok(end)));
    Ok((tree, end.unwrap_or(0)))
}

fn decompress(bytes: Vec<u8>) -> Result<Vec<u8>, Box<dyn Error>> {
    let mut plain = Vec::new();
    if bytes.starts_with(&[0x1f, 0x8b]) {
        flate2::read::GzDecoder::new(&*bytes).read_to_end(&mut plain)?;
    } else if let Some(rest) = bytes.strip_prefix(b"\x82SNAPPY\0") {
        // The framing of snappy-java: two version numbers, and then blocks.
        let mut input = Input(rest);
        input.bytes(8)?;
        while !input.0.is_empty() {
            plain.extend(snap::raw::Decoder::new().decompress_vec(input.buffer()?.unwrap_or_default())?);
        }
    } else {
        return Ok(bytes);
    }
    Ok(plain)
}
