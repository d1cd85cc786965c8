//! Reads text files as editors save them.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// No configuration is this large, and a path may name a device without end.
const MAX_BYTES: u64 = 1 << 20;
const MIN_TOKEN_BYTES: usize = 16;

/// The text of a file in UTF-8, in UTF-16 with a byte order mark, or else in Latin-1, which is what Java assumes.
pub(crate) fn read(path: &Path) -> Result<String, String> {
    read_bytes(path).map(|bytes| decode(&bytes))
}

pub(crate) fn read_bytes(path: &Path) -> Result<Vec<u8>, String> {
    let read = || {
        let mut bytes = Vec::new();
        let count = File::open(path)?.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;
        if count as u64 > MAX_BYTES { Err(io::Error::other("it is larger than 1 MiB")) } else { Ok(bytes) }
    };
    read().map_err(|error| format!("cannot read {}: {error}", path.display()))
}

fn decode(bytes: &[u8]) -> String {
    let utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        String::from_utf16_lossy(&bytes.as_chunks().0.iter().copied().map(unit).collect::<Vec<_>>())
    };
    match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => str::from_utf8(rest)
            .map_or_else(|_| rest.iter().copied().map(char::from).collect(), str::to_owned),
    }
}

/// Reads a secret, without the byte order mark and the white space that editors add.
pub(crate) fn read_trimmed(path: &Path) -> Result<Vec<u8>, String> {
    let bytes = read_bytes(path)?;
    Ok(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).trim_ascii().to_vec())
}

/// Reads a token for an HTTP header.
pub(crate) fn read_token(path: &Path) -> Result<Vec<u8>, String> {
    let token = read_trimmed(path)?;
    if token.len() < MIN_TOKEN_BYTES || !token.iter().all(u8::is_ascii_graphic) {
        let path = path.display();
        return Err(format!(
            "{path}: expected a token of at least {MIN_TOKEN_BYTES} ASCII characters, without spaces"
        ));
    }
    Ok(token)
}
