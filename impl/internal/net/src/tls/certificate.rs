//! Reads the fields of a certificate in DER that rustls does not show.

use der::asn1::{AnyRef, GeneralizedTime, UtcTime};
use der::{Decode, SliceReader, Tag, Tagged};
use std::ops::RangeInclusive;

/// The object identifier 2.5.29.19.
const BASIC_CONSTRAINTS: [u8; 3] = [0x55, 0x1d, 0x13];

/// Whether it has `CA:TRUE`. Version 1 has no extensions, so there a root counts, as in OpenSSL.
pub(super) fn is_authority(certificate: &[u8]) -> Option<bool> {
    let tbs_certificate = fields(AnyRef::from_der(certificate).ok()?).next()?;
    let is_version_1 = fields(tbs_certificate).next()?.tag() == Tag::Integer;
    if is_version_1 {
        return Some(sequences(certificate)?.nth(1)? == sequences(certificate)?.nth(3)?);
    }

    let tagged = fields(tbs_certificate).last().filter(|field| field.tag().is_context_specific())?;
    let mut extensions = fields(fields(tagged).next()?);
    let extension =
        extensions.find(|it| fields(*it).next().is_some_and(|id| id.value() == BASIC_CONSTRAINTS))?;
    let constraints = AnyRef::from_der(fields(extension).last()?.value()).ok()?;
    fields(constraints).next().map(|ca| ca.tag() == Tag::Boolean && ca.value() != [0])
}

/// The sequences in `tbsCertificate`: the signature algorithm, the issuer, the validity, the subject and the public key.
fn sequences(certificate: &[u8]) -> Option<impl Iterator<Item = AnyRef<'_>>> {
    let tbs_certificate = fields(AnyRef::from_der(certificate).ok()?).next()?;
    Some(fields(tbs_certificate).filter(|field| field.tag() == Tag::Sequence))
}

pub(super) fn public_key(certificate: &[u8]) -> Option<AnyRef<'_>> {
    sequences(certificate)?.nth(4)
}

/// Reads `tbsCertificate.validity` (RFC 5280, section 4.1), in Unix time. A start before 1970 counts as 0.
pub(super) fn validity(certificate: &[u8]) -> Option<RangeInclusive<u64>> {
    let mut times = fields(sequences(certificate)?.nth(2)?).map(unix_time);
    let not_before = times.next()?.unwrap_or(0);
    let not_after = times.next()??;
    Some(not_before..=not_after)
}

fn unix_time(time: AnyRef<'_>) -> Option<u64> {
    let since_epoch = match time.tag() {
        Tag::UtcTime => time.decode_as::<UtcTime>().ok()?.to_unix_duration(),
        _ => time.decode_as::<GeneralizedTime>().ok()?.to_unix_duration(),
    };
    Some(since_epoch.as_secs())
}

/// The fields of a DER sequence, up to the first malformed one.
fn fields(sequence: AnyRef<'_>) -> impl Iterator<Item = AnyRef<'_>> {
    let mut reader = SliceReader::new(sequence.value()).ok();
    std::iter::from_fn(move || AnyRef::decode(reader.as_mut()?).ok())
}
