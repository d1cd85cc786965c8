//! Durations in Go's notation, such as `1m30s` or `0.5h`.

/// The nanoseconds in a millisecond.
pub(super) const MS: u64 = 1_000_000;

/// Why a text is not a duration, in Go's words.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DurationError {
    #[error("time: invalid duration {0}")]
    Invalid(String),
    #[error("time: missing unit in duration {0}")]
    MissingUnit(String),
    #[error("time: unknown unit {unit} in duration {text}")]
    UnknownUnit { unit: String, text: String },
}

/// Parses a duration into nanoseconds.
pub(crate) fn parse(text: &str) -> Result<i64, DurationError> {
    let invalid = || DurationError::Invalid(text.to_owned());
    let mut rest = text.strip_prefix(['-', '+']).unwrap_or(text);
    // Zero is the only number that needs no unit.
    if rest == "0" {
        return Ok(0);
    }

    let mut total = 0.0;
    let is_numeric = |c: char| c.is_ascii_digit() || c == '.';
    loop {
        let (number, after_number) = split_while(rest, is_numeric);
        let (unit, after_unit) = split_while(after_number, |c| !is_numeric(c));
        let number: f64 = number.parse().map_err(|_| invalid())?;
        let unit_ns = match unit {
            "ns" => 1.0,
            "us" | "µs" | "μs" => 1e3,
            "ms" => 1e6,
            "s" => 1e9,
            "m" => 60e9,
            "h" => 3600e9,
            "" => return Err(DurationError::MissingUnit(text.to_owned())),
            _ => return Err(DurationError::UnknownUnit { unit: unit.to_owned(), text: text.to_owned() }),
        };

        total += (number * unit_ns).round();
        rest = after_unit;
        if rest.is_empty() {
            break;
        }
    }

    if total >= i64::MAX as f64 {
        return Err(invalid());
    }
    let signed = if text.starts_with('-') { -total } else { total };
    Ok(signed as i64)
}

/// Splits off the longest prefix whose characters all match.
fn split_while(text: &str, matches: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|c| !matches(c)).unwrap_or(text.len()))
}

/// Writes milliseconds as Go prints a duration, such as `250ms` or `1h0m30s`.
pub(crate) fn format(ms: u64) -> String {
    let hours = ms / 3_600_000;
    let minutes = ms / 60_000 % 60;
    let seconds = (ms % 60_000) as f64 / 1e3;
    match ms {
        1..1_000 => format!("{ms}ms"),
        0 | 1_000..60_000 => format!("{seconds}s"),
        60_000..3_600_000 => format!("{minutes}m{seconds}s"),
        _ => format!("{hours}h{minutes}m{seconds}s"),
    }
}
