//! Durations in Go's notation, such as `1m30s` or `0.5h`.

pub(super) const MS: u64 = 1_000_000;

/// Parses a duration into nanoseconds.
pub(super) fn parse(text: &str) -> Result<i64, String> {
    let invalid = || format!("time: invalid duration {text}");
    let mut rest = text.strip_prefix(['-', '+']).unwrap_or(text);
    if rest == "0" {
        return Ok(0);
    }

    let mut total = 0.0;
    let is_numeric = |c: char| c.is_ascii_digit() || c == '.';
    loop {
        let (number, after) = rest.split_at(rest.find(|c| !is_numeric(c)).unwrap_or(rest.len()));
        let (unit, after) = after.split_at(after.find(is_numeric).unwrap_or(after.len()));
        let number: f64 = number.parse().map_err(|_| invalid())?;
        let ns = match unit {
            "ns" => 1.0,
            "us" | "µs" | "μs" => 1e3,
            "ms" => 1e6,
            "s" => 1e9,
            "m" => 60e9,
            "h" => 3600e9,
            "" => return Err(format!("time: missing unit in duration {text}")),
            _ => return Err(format!("time: unknown unit {unit} in duration {text}")),
        };

        total = total + (number * ns).round();
        rest = after;
        if rest.is_empty() {
            let signed = if text.starts_with('-') { -total } else { total };
            return (total < i64::MAX as f64).then_some(signed as i64).ok_or_else(invalid);
        }
    }
}

pub(super) fn format(ms: u64) -> String {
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
