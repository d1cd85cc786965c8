//! Java properties files, as `java.util.Properties.load` reads them.
//!
//! Java reads Latin-1, while editors save UTF-8, and no rule tells the two apart. So a file in Latin-1 is accepted only
//! where the encoding makes no difference: if all but its comments are ASCII.

use quorate_net::text;

/// One key with its value. ZooKeeper trims both.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Property {
    /// The line on which it begins, from 1; 0 for a JVM flag.
    pub(super) line: usize,
    pub(super) key: String,
    pub(super) value: String,
}

impl Property {
    pub(super) fn jvm_flag(key: &str, value: &str) -> Property {
        Property { line: 0, key: key.to_owned(), value: value.to_owned() }
    }

    pub(super) fn is_jvm_flag(&self) -> bool {
        self.line == 0
    }
}

#[derive(Debug, thiserror::Error)]
#[error("{cause}")]
pub(super) struct SyntaxError {
    pub(super) line: usize,
    cause: &'static str,
}

const INVALID_ESCAPE: &str = "expected four hex digits after \\u, and surrogates only in pairs";
const NOT_ASCII: &str = "expected only ASCII outside comments, because the file is neither UTF-8 nor UTF-16; save it as \
                         UTF-8, or write \\u escapes";

/// The properties in the order of the file.
pub(super) fn parse(bytes: &[u8]) -> Result<Vec<Property>, SyntaxError> {
    let (text, is_malformed) = text::decode_lossy(bytes);
    let text = text.replace("\r\n", "\n");
    let mut lines = (1..).zip(text.split(['\n', '\r']).map(str::trim_start));
    let mut properties = Vec::new();
    while let Some((line, first)) = lines.next() {
        if first.is_empty() || first.starts_with(['#', '!']) {
            continue;
        }

        let mut logical = first.to_owned();
        while is_continued(&logical) {
            logical.pop();
            logical += lines.next().map_or("", |(_, next)| next);
        }

        if is_malformed && !logical.is_ascii() {
            return Err(SyntaxError { line, cause: NOT_ASCII });
        }

        let (key, value) = split(&logical);
        let key = unescape(key).ok_or(SyntaxError { line, cause: INVALID_ESCAPE })?;
        let value = unescape(value).ok_or(SyntaxError { line, cause: INVALID_ESCAPE })?;
        properties.push(Property { line, key, value });
    }
    Ok(properties)
}

/// Whether the line ends in a backslash that is not itself escaped.
fn is_continued(line: &str) -> bool {
    let backslashes = line.bytes().rev().take_while(|byte| *byte == b'\\').count();
    backslashes % 2 == 1
}

/// The key ends at the first `=`, `:` or space that is not escaped.
fn split(line: &str) -> (&str, &str) {
    let mut is_escaped = false;
    let end = line.find(|c: char| {
        let is_end = !is_escaped && (c == '=' || c == ':' || c.is_whitespace());
        is_escaped = !is_escaped && c == '\\';
        is_end
    });

    let (key, rest) = line.split_at(end.unwrap_or(line.len()));
    let rest = rest.trim_start();
    (key, rest.strip_prefix(['=', ':']).unwrap_or(rest))
}

/// Resolves backslash escapes, and trims the result; `None` for a malformed `\uXXXX`. It works in
/// UTF-16, since two escapes may form one character.
fn unescape(text: &str) -> Option<String> {
    let mut units = Vec::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let escape = if c == '\\' { chars.next() } else { None };
        let unescaped = match escape {
            Some('u') => {
                let mut unit = 0;
                for _ in 0..4 {
                    unit = unit * 16 + chars.next()?.to_digit(16)? as u16;
                }
                units.push(unit);
                continue;
            }
            Some('t') => '\t',
            Some('n') => '\n',
            Some('r') => '\r',
            Some('f') => '\x0c',
            Some(other) => other,
            None => c,
        };
        units.extend_from_slice(unescaped.encode_utf16(&mut [0; 2]));
    }
    Some(String::from_utf16(&units).ok()?.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separators_comments_escapes_and_continuations_are_read_as_in_java() {
        let text = "# comment \\\r\n ! comment\r\na=1\r  b : 2 \n\nc\t3\nd\ne\\=f\\ g = x\\:y\\\\\nh=1,\\\r\n   #2\n\
                    i==\\u00e9\\ud83d\\ude00\\tz\nj=end\\";
        let found: Vec<_> =
            parse(text.as_bytes()).unwrap().into_iter().map(|it| (it.line, it.key, it.value)).collect();
        let expected = [
            (3, "a", "1"),
            (4, "b", "2"),
            (6, "c", "3"),
            (7, "d", ""),
            (8, "e=f g", "x:y\\"),
            (9, "h", "1,#2"),
            (11, "i", "=é😀\tz"),
            (12, "j", "end"),
        ];
        assert_eq!(found, expected.map(|(line, key, value)| (line, key.to_owned(), value.to_owned())));
    }

    #[test]
    fn a_broken_unicode_escape_names_its_line() {
        assert_eq!(parse(b"a=1\ndataDir=C:\\users").unwrap_err().line, 2);
        assert_eq!(parse(b"a=1\n\nb=\\ud83d").unwrap_err().line, 3);
    }

    #[test]
    fn latin_1_is_read_in_comments_and_refused_where_it_would_matter() {
        assert_eq!(parse(b"# caf\xe9\ndataDir=caf\\u00e9").unwrap()[0].value, "café");
        assert_eq!(parse("dataDir=café".as_bytes()).unwrap()[0].value, "café");

        // The second value is `Ã©` in Latin-1, which the comment suggests, and `é` in UTF-8.
        for file in [&b"a=1\ndataDir=caf\xe9"[..], b"# caf\xe9\ndataDir=\xc3\xa9"] {
            let error = parse(file).unwrap_err();
            assert_eq!((error.line, error.cause), (2, NOT_ASCII));
        }
    }
}
