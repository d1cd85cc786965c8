//! Indexes that a client has printed with an exponent, such as `1.7988118464032e+15`.
//!
//! After a restore, an import or a recovery, an index has 16 digits, of which Lua prints 14. Such a number stands for
//! every index that rounds to it.

use super::reply::Reply;
use std::ops::RangeInclusive;

/// The indexes that round to this text; `None` unless it is a whole number with an exponent.
///
/// Only the digits that are written count. A client may have dropped zeros, but too wide a range merely delays it.
pub(super) fn range(text: &str) -> Option<RangeInclusive<u64>> {
    let (mantissa, exponent) = text.split_once(['e', 'E'])?;
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));

    // A plus sign that the client has not escaped arrives as a space.
    let exponent: u32 = exponent.trim_start_matches(' ').parse().ok()?;
    let digits: u64 = format!("{whole}{fraction}").parse().ok()?;
    let lost_digits = exponent.checked_sub(fraction.len().try_into().ok()?)?;

    let unit = 10_u64.checked_pow(lost_digits)?;
    let middle = digits.checked_mul(unit)?;
    Some(middle.saturating_sub(unit / 2)..=middle.saturating_add(unit / 2))
}

/// The error for a conditional write. A rounded number may equal the index of a version that the client never saw.
pub(super) fn refusal(name: &str, value: impl std::fmt::Display) -> Reply {
    Reply::text(
        400,
        format!(
            "{name} is {value}, which may have been rounded: a conditional write needs the index as an integer with all \
             its digits. In Lua, print it with string.format(\"%.0f\", index)"
        ),
    )
}

#[cfg(test)]
mod tests {
    use super::range;

    #[test]
    fn a_range_holds_every_index_that_rounds_to_it() {
        for index in (1_799_999_999_999_800..1_800_000_000_000_200_u64).chain([1, 99, (1 << 53) - 1]) {
            for decimals in 0..index.to_string().len() {
                let text = format!("{:.decimals$e}", index as f64);
                assert!(range(&text).unwrap().contains(&index), "{text}");
            }
        }
    }

    #[test]
    fn a_range_is_as_wide_as_the_last_digit() {
        for text in ["1.7988118464032e+15", "1.7988118464032e 15", "1.7988118464032E15"] {
            assert_eq!(range(text), Some(1_798_811_846_403_150..=1_798_811_846_403_250));
        }
    }

    #[test]
    fn other_texts_have_no_range() {
        for text in ["15", "1.5", "1.55e1", "1e-3", "-1e15", "e15", "1e", "1e20", "2e19", "1.2.3e9", "nine"] {
            assert_eq!(range(text), None, "{text}");
        }
    }
}
