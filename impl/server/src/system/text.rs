//! Reads text files as editors save them.

use anyhow::{Context, Result, ensure};
use quorate_net::text::decode;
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

/// The text of a file in UTF-8, or in UTF-16 with a byte order mark.
pub(crate) fn read(path: &Path) -> Result<String> {
    let bytes = read_bytes(path)?;
    let text = decode(&bytes).with_context(|| path.display().to_string())?;
    Ok(text.into_owned())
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

/// Reads a secret, without the byte order mark and the white space that editors add. It is not decoded, because
/// any bytes make a secret.
pub(crate) fn read_trimmed(path: &Path) -> Result<Vec<u8>> {
    let bytes = read_bytes(path)?;
    Ok(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).trim_ascii().to_vec())
}

/// Reads a token for an HTTP header.
pub(crate) fn read_token(path: &Path) -> Result<Vec<u8>> {
    let token = read(path)?.trim_ascii().as_bytes().to_vec();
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

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_net::tls::Pem;

    fn with_file<T>(bytes: &[u8], read: fn(&Path) -> Result<T>) -> Result<T> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, bytes).unwrap();
        read(file.path())
    }

    fn in_each_encoding(text: &str) -> [Vec<u8>; 4] {
        let marked = format!("\u{feff}{text}");
        let wide = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect();
        [text.into(), marked.clone().into(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)]
    }

    #[test]
    fn each_encoding_gives_the_same_text_and_the_same_token() {
        for bytes in in_each_encoding("café 😀\r\n") {
            assert_eq!(with_file(&bytes, read).unwrap(), "café 😀\r\n");
        }
        for bytes in in_each_encoding("0123456789abcdef\r\n") {
            assert_eq!(with_file(&bytes, read_token).unwrap(), b"0123456789abcdef");
        }
    }

    #[test]
    fn malformed_bytes_are_refused_with_their_line() {
        let latin_1 = b"a\r\ncaf\xe9\r\n";
        let lone_surrogate = b"\xff\xfe\n\0\0\xd8a\0";
        let odd_length = b"\xfe\xff\0\n\0";
        for bytes in [&latin_1[..], lone_surrogate, odd_length] {
            let error = format!("{:#}", with_file(bytes, read).unwrap_err());
            assert!(error.contains(": line 2: expected text in UTF-8"), "{error}");
        }
    }

    #[test]
    fn a_secret_keeps_bytes_that_are_not_text() {
        assert_eq!(with_file(b"\xff\xfe\xe9\0\r\n", read_trimmed).unwrap(), b"\xff\xfe\xe9\0");
    }

    #[test]
    fn a_pem_file_may_have_malformed_bytes_only_outside_its_sections() {
        let read_pem = |path: &Path| Ok(Pem::new(path, &read_bytes(path)?));
        let certificates = |bytes: &[u8]| with_file(bytes, read_pem).unwrap().certificates();
        let section = "-----BEGIN CERTIFICATE-----\r\nAQID\r\n-----END CERTIFICATE-----\r\n";
        let named = [b"friendlyName: caf\xe9\n", section.as_bytes()].concat();
        for bytes in in_each_encoding(section).into_iter().chain([named]) {
            assert_eq!(*certificates(&bytes).unwrap()[0], [1, 2, 3]);
        }

        let damaged = b"-----BEGIN CERTIFICATE-----\nAQ\xe9ID\n-----END CERTIFICATE-----\n";
        assert!(certificates(damaged).unwrap_err().to_string().contains("invalid PEM"));
    }
}
