//! Turns the bytes of a file into text, so that the server, the proxy and the runtime read the same files.
//!
//! A file is in UTF-8, or in UTF-16 with a byte order mark. The mark is not part of the text.

use std::borrow::Cow;

/// A file has bytes that are not text.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: expected text in UTF-8, or in UTF-16 with a byte order mark; save the file as UTF-8")]
pub struct NotText {
    line: usize,
}

/// The text of a file.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    let (text, is_malformed) = decode_lossy(bytes);
    if is_malformed {
        let line = 1 + text.lines().take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER)).count();
        return Err(NotText { line });
    }
    Ok(text)
}

/// The text of a file with U+FFFD for malformed bytes, and whether it has any. This is for formats whose comments
/// may be in any encoding, and whose parser refuses such bytes everywhere else.
pub fn decode_lossy(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    (text, is_malformed)
}
