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
