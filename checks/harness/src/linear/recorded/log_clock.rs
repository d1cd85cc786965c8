//! Reads the timestamps of Jepsen's logs, for the time axis.

/// The times at which the events of a log were printed.
pub(super) struct LogClock {
    /// The first event's time of day, as the log has it.
    pub(super) origin: String,
    pub(super) elapsed_ns: Vec<f64>,
}

impl LogClock {
    /// Reads the text that precedes each event on its line. Returns `None` unless each has a time of day.
    pub(super) fn read(prefixes: &[&str]) -> Option<LogClock> {
        const DAY_S: f64 = 86_400.0;

        let (origin, mut latest_s) = time_of_day(prefixes.first()?)?;
        let mut elapsed_ns = Vec::new();
        let mut total_ns = 0.0;
        for prefix in prefixes {
            let (_, now_s) = time_of_day(prefix)?;
            let passed_s = (now_s - latest_s).rem_euclid(DAY_S);

            // Threads may log slightly out of order, but the axis must keep the order of the lines.
            if passed_s < DAY_S / 2.0 {
                total_ns += (passed_s * 1e9).round();
                latest_s = now_s;
            }
            elapsed_ns.push(total_ns);
        }
        Some(LogClock { origin: origin.to_owned(), elapsed_ns })
    }
}

/// The first time such as `10:00:00,123` in `text`, and its seconds since midnight.
fn time_of_day(text: &str) -> Option<(&str, f64)> {
    let mut words = text.split(|c: char| !c.is_ascii_digit() && !":,.".contains(c));
    let time = words.find(|word| word.matches(':').count() == 2 && word.contains([',', '.']))?;

    let mut seconds = 0.0;
    for part in time.replace(',', ".").split(':') {
        seconds = seconds * 60.0 + part.parse::<f64>().ok()?;
    }
    Some((time, seconds))
}
