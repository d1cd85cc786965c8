//! Tests of the alternative steps that a trace records, and of a run that does not replay.

use quorate::check::{Check, Context, Sampling};
use quorate::trace::{CheckInfo, Form, Recorder};
use quorate_spec::{Claims, Kind, Spec};
use serde::{Deserialize, Serialize};
use stateright::Model;
use std::hash::{Hash, Hasher};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A state with one field that `Hash` omits, and another that serialization omits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
struct Lamp {
    lit: bool,
    unhashed: bool,
    #[serde(skip)]
    unseen: bool,
}

impl Hash for Lamp {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.lit, self.unseen).hash(hasher);
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Turn {
    Stay,
    Light,
    SetUnhashed,
    SetUnseen,
}

struct Lamps;

impl Model for Lamps {
    type State = Lamp;
    type Action = Turn;

    fn init_states(&self) -> Vec<Lamp> {
        vec![Lamp::default()]
    }

    fn actions(&self, _: &Lamp, actions: &mut Vec<Turn>) {
        actions.extend([Turn::Stay, Turn::Light, Turn::SetUnhashed, Turn::SetUnseen]);
    }

    fn next_state(&self, lamp: &Lamp, turn: Turn) -> Option<Lamp> {
        Some(match turn {
            Turn::Stay => *lamp,
            Turn::Light => Lamp { lit: true, ..*lamp },
            Turn::SetUnhashed => Lamp { unhashed: true, ..*lamp },
            Turn::SetUnseen => Lamp { unseen: true, ..*lamp },
        })
    }
}

impl Spec for Lamps {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("turn")]
    }

    fn kind(&self, _: &Turn) -> Kind {
        Kind("turn")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("dark", "the lamp is dark", |_, lamp| !lamp.lit);
    }
}

#[test]
fn an_untaken_action_is_marked_as_changing_the_state_if_hash_or_serialization_differs() {
    let about = CheckInfo { property: "dark".to_owned(), ..CheckInfo::default() };
    let trace = Recorder::new(&Lamps, Form::serde()).trace(&Lamp::default(), &[], about);
    let offered = &trace.harness.as_ref().unwrap().alternatives[0];
    let effects: Vec<_> = offered.iter().map(|offer| (offer.label.as_str(), offer.effect)).collect();
    assert_eq!(
        effects,
        [("Stay", false), ("Light", true), ("SetUnhashed", true), ("SetUnseen", true)],
        "a field that only the hash or only the serialization covers must count as a change"
    );
}

/// A nondeterministic model: each step leads to a number that has never occurred before.
struct Drifts(AtomicU64);

impl Model for Drifts {
    type State = u64;
    type Action = ();

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, _: &u64, (): ()) -> Option<u64> {
        Some(self.0.fetch_add(1, Relaxed) + 1)
    }
}

impl Spec for Drifts {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("step")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("step")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("low", "the number is low", |_, number| *number < 5);
    }
}

#[test]
fn a_nondeterministic_run_is_reported_as_not_replaying() {
    let folder = tempfile::tempdir().unwrap();
    let sampling = Sampling::new("toy", "drifts", Drifts(AtomicU64::new(0)), Form::serde())
        .seeds(0..1)
        .steps(20)
        .property("low");
    let context = Context { traces: Some(folder.path().to_owned()), ..Context::default() };
    let outcome = Check::from(sampling).run(&context, "drifts");
    assert!(outcome.advice.concat().contains("its trace does not replay"), "{outcome:?}");
}
