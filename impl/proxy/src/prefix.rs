//! Matches a route's prefix against a path.

/// The start of `path` that matches `prefix` in whole segments: `/api` matches `/api/x`, but not `/apix`.
pub(crate) fn matched<'p>(prefix: &str, path: &'p str) -> Option<&'p str> {
    let mut wanted = prefix.as_bytes();
    let mut rest = path.as_bytes();
    while let Some(byte) = take_byte(&mut wanted) {
        if take_byte(&mut rest) != Some(byte) {
            return None;
        }
    }

    let ends_segment = prefix.is_empty() || matches!(rest, [] | [b'/', ..]);
    ends_segment.then(|| &path[..path.len() - rest.len()])
}

/// Takes the next byte. An escape is decoded only if a URL cannot contain its byte, so `%2F` is no separator.
fn take_byte(text: &mut &[u8]) -> Option<u8> {
    if let [b'%', high, low, rest @ ..] = *text
        && let [Some(high), Some(low)] = [high, low].map(|digit| char::from(*digit).to_digit(16))
        && let byte = (high * 16 + low) as u8
        && (!byte.is_ascii_graphic() || b"\"#<>^`{|}".contains(&byte))
    {
        *text = rest;
        return Some(byte);
    }
    text.split_off_first().copied()
}
