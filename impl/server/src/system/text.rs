//! Reads text files as editors save them.

use anyhow::{Context, Result, ensure};
use std::fmt;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// No configuration is this large, and a path may name a device without end.
const MAX_BYTES: u64 = 1 << 20;
const MIN_TOKEN_BYTES: usize = 16;

/// A password, which debug output omits.
#[derive(Clone, PartialEq, Default)]
pub(crate) struct Secret(pub(crate) String);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

/// The text of a file in UTF-8, in UTF-16 with a byte order mark, or else in Latin-1, which is what Java assumes.
pub(crate) fn read(path: &Path) -> Result<String> {
    read_bytes(path).map(|bytes| decode(&bytes))
}

/// The contents of a file of at most [`MAX_BYTES`].
pub(crate) fn read_bytes(path: &Path) -> Result<Vec<u8>> {
    let context = || format!("cannot read {}", path.display());
    let file = File::open(path).with_context(context)?;

    let mut bytes = Vec::new();
    file.take(MAX_BYTES + 1).read_to_end(&mut bytes).with_context(context)?;
    ensure!(bytes.len() as u64 <= MAX_BYTES, "{}: it is larger than 1 MiB", context());
    Ok(bytes)
}

/// Chooses the encoding by the byte order mark.
pub(crate) fn decode(bytes: &[u8]) -> String {
    match bytes {
        [0xff, 0xfe, rest @ ..] => decode_utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => decode_utf16(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] => decode_utf8_or_latin1(rest),
        _ => decode_utf8_or_latin1(bytes),
    }
}

fn decode_utf16(bytes: &[u8], to_unit: fn([u8; 2]) -> u16) -> String {
    let (pairs, _odd_byte) = bytes.as_chunks();
    let units: Vec<u16> = pairs.iter().copied().map(to_unit).collect();
    String::from_utf16_lossy(&units)
}

fn decode_utf8_or_latin1(bytes: &[u8]) -> String {
    match str::from_utf8(bytes) {
        Ok(text) => text.to_owned(),
        Err(_) => bytes.iter().copied().map(char::from).collect(),
    }
}

/// Reads a secret, without the byte order mark and the white space that editors add.
pub(crate) fn read_trimmed(path: &Path) -> Result<Vec<u8>> {
    let bytes = read_bytes(path)?;
    Ok(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).trim_ascii().to_vec())
}

/// Reads a token for an HTTP header.
pub(crate) fn read_token(path: &Path) -> Result<Vec<u8>> {
    let token = read_trimmed(path)?;
    check_token(&token).with_context(|| path.display().to_string())?;
    Ok(token)
}

pub(crate) fn check_token(token: &[u8]) -> Result<()> {
    ensure!(
        token.len() >= MIN_TOKEN_BYTES && token.iter().all(u8::is_ascii_graphic),
        "expected a token of at least {MIN_TOKEN_BYTES} ASCII characters, without spaces"
    );
    Ok(())
}
