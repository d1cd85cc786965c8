//! The time axis on which a history is drawn. No verdict depends on it.

use super::event::{Record, Records, Time};

/// From this value on, a timestamp is taken to count from an epoch, and not from the start of the test.
const EPOCH_TIME: f64 = 1e9;
/// The same for timestamps in nanoseconds.
const EPOCH_TIME_NS: f64 = 1e15;

/// Maps events to coordinates.
pub(super) struct Axis {
    /// `ns`, `time` for an unknown unit, or `event` if the file has only an order.
    pub(super) unit: &'static str,
    /// The recorded time at the coordinate 0, unless that is 0 too.
    pub(super) origin: Option<String>,
    scale: Scale,
}

enum Scale {
    /// The events' own timestamps, from this one on.
    Recorded(Time),
    /// The nanoseconds of each event, by position.
    Logged(Vec<f64>),
    Order,
}

impl Axis {
    pub(super) fn new(file: &Records) -> Axis {
        if let Some(clock) = &file.log_clock {
            let scale = Scale::Logged(clock.elapsed_ns.clone());
            return Axis { unit: "ns", origin: Some(clock.origin.clone()), scale };
        }

        let times = file.list.iter().flat_map(Record::events).filter_map(|event| event.time);
        let Some(first) = times.min() else {
            return Axis { unit: "event", origin: None, scale: Scale::Order };
        };

        let (unit, epoch) = if file.is_edn { ("ns", EPOCH_TIME_NS) } else { ("time", EPOCH_TIME) };
        if first.since(Time::ZERO) < epoch {
            return Axis { unit, origin: None, scale: Scale::Recorded(Time::ZERO) };
        }
        let origin = first.floor();
        Axis { unit, origin: Some(origin.to_string()), scale: Scale::Recorded(Time::whole(origin)) }
    }

    /// The coordinate of the event with this index and timestamp; `None` if it lacks a timestamp that others have.
    pub(super) fn at(&self, position: usize, time: Option<Time>) -> Option<f64> {
        match &self.scale {
            Scale::Recorded(origin) => Some(time?.since(*origin)),
            Scale::Logged(elapsed_ns) => Some(elapsed_ns[position]),
            Scale::Order => Some((position + 1) as f64),
        }
    }
}

/// The times at which the events of a log were printed.
pub(super) struct LogClock {
    /// The first event's time of day, as the log has it.
    origin: String,
    elapsed_ns: Vec<f64>,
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
