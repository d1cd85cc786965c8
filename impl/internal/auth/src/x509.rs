//! The names in a certificate, as Java's `X500Principal.getName` writes them. Access lists hold them in exactly that form.

use crate::hex;
use der::asn1::{AnyRef, ObjectIdentifier};
use der::{Decode, Encode, Reader, SliceReader, Tag, Tagged};

/// The attribute types that RFC 2253 names. Any other is written as a number.
const KEYWORDS: [(&str, &str); 9] = [
    ("2.5.4.3", "CN"),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.9", "STREET"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("0.9.2342.19200300.100.1.1", "UID"),
    ("0.9.2342.19200300.100.1.25", "DC"),
];

/// Positions among the sequences of a `TBSCertificate` (RFC 5280, section 4.1).
const ISSUER: usize = 1;
const SUBJECT: usize = 3;

/// The subject of a certificate in DER, such as `CN=alice,O=Example`; `None` if it is malformed.
pub fn subject(certificate: &[u8]) -> Option<String> {
    name(certificate, SUBJECT)
}

pub(crate) fn issuer(certificate: &[u8]) -> Option<String> {
    name(certificate, ISSUER)
}

fn name(certificate: &[u8], position: usize) -> Option<String> {
    let signed = *elements(AnyRef::from_der(certificate).ok()?)?.first()?;
    let name = elements(signed)?.into_iter().filter(|field| field.tag() == Tag::Sequence).nth(position)?;

    let mut parts = Vec::new();
    for part in elements(name)?.into_iter().rev() {
        let attributes: Option<Vec<String>> = elements(part)?.into_iter().map(attribute).collect();
        parts.push(attributes?.join("+"));
    }
    Some(parts.join(","))
}

/// The elements of a sequence or a set.
fn elements(container: AnyRef<'_>) -> Option<Vec<AnyRef<'_>>> {
    let mut reader = SliceReader::new(container.value()).ok()?;
    let mut elements = Vec::new();
    while !reader.is_finished() {
        elements.push(reader.decode().ok()?);
    }
    Some(elements)
}

fn attribute(pair: AnyRef<'_>) -> Option<String> {
    let [kind, value] = elements(pair)?[..] else { return None };
    let number = kind.decode_as::<ObjectIdentifier>().ok()?.to_string();
    let keyword = KEYWORDS.iter().find(|(known, _)| *known == number).map(|(_, keyword)| *keyword);

    let is_text = matches!(
        value.tag(),
        Tag::Utf8String | Tag::PrintableString | Tag::Ia5String | Tag::TeletexString | Tag::BmpString
    );
    match (keyword, str::from_utf8(value.value())) {
        (Some(keyword), Ok(text)) if is_text => Some(format!("{keyword}={}", escape(text))),
        // Replacing invalid bytes would give different subjects the same name.
        _ => Some(format!("{}=#{}", keyword.unwrap_or(&number), hex(&value.to_der().ok()?))),
    }
}

/// Escapes the separators, and the blanks at either end.
fn escape(text: &str) -> String {
    const BLANKS: [char; 2] = [' ', '\r'];
    let start = text.len() - text.trim_start_matches(BLANKS).len();
    let end = text.trim_end_matches(BLANKS).len();

    let mut escaped = String::new();
    for (index, character) in text.char_indices() {
        if character == '\0' {
            escaped += "\\00";
            continue;
        }
        if ",=+<>#;\"\\".contains(character) || !(start..end).contains(&index) {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    escaped
}
