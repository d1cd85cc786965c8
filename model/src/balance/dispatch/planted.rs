//! Planted defects.

use super::Dispatch;
use super::scopes::Focus::{Errors, Faults, Probes, Registry};
use crate::{Expectation, Scope};

/// A planted defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// With fewer than half of the hosts up, requests go to all.
    Panic,
    /// The same, but only once a host is ejected.
    EjectionPanics,
    /// A failing host stays in use while another is ejected.
    NoDisplacement,
    /// A client that leaves counts against its host.
    ClientBlamed,
    /// An error that every host gives counts against each.
    RequestBlamed,
    /// An ejection outlasts the recovery of the host's check.
    StaysEjected,
    /// A PUT is retried after a timeout.
    RepeatedPut,
    /// A host whose agent is gone is never used.
    NoReserve,
    /// A host whose probe has timed out stays out although it answers.
    SlowIsDead,
}

/// Every planted variant, with the property that it must violate. A scope's name is the id of its defect.
pub fn all() -> Vec<(&'static str, Scope<Dispatch>)> {
    use Defect::{
        ClientBlamed, EjectionPanics, NoDisplacement, NoReserve, Panic, RepeatedPut, RequestBlamed,
        SlowIsDead, StaysEjected,
    };
    let defects = [
        ("default-panic", Panic, Registry, "RB-S41", 3, "two critical hosts of three get requests"),
        ("ejection-panics", EjectionPanics, Registry, "RB-S41", 4, "an ejection starts panic mode"),
        ("no-displacement", NoDisplacement, Errors, "RB-S45", 8, "one ejection blocks the next"),
        ("client-blamed", ClientBlamed, Faults, "RB-S42-fault", 2, "a client that leaves is a failure"),
        ("request-blamed", RequestBlamed, Errors, "RB-S42-everywhere", 6, "a bad URL ejects a host"),
        ("stays-ejected", StaysEjected, Registry, "RB-S43", 4, "a host stays out after it recovers"),
        ("repeated-put", RepeatedPut, Faults, "RB-S44", 2, "a PUT is sent again after a timeout"),
        ("no-reserve", NoReserve, Registry, "RB-S46", 4, "the loss of all agents empties a route"),
        ("slow-is-dead", SlowIsDead, Probes, "RB-S53", 3, "a busy host counts as down"),
    ];

    let plant = |(name, defect, focus, property, steps, says)| {
        let model = Dispatch::new(focus, steps, Some(defect));
        let expect = vec![(property, Expectation::Violated { steps: steps.into() })];
        (property, Scope { name, says, model, depth: Some(steps.into()), expect })
    };
    defects.map(plant).into()
}
