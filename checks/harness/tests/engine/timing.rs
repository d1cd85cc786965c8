//! The reported time covers the preparation of a search, and all its attempts.

use quorate::engine::{Options, fingerprint, search};
use quorate_spec::{Claims, Kind, Remarks, Spec};
use stateright::Model;
use std::{hint::black_box, sync::Mutex, time::Instant};

/// Records how long each of its preparations took, and asks for three attempts.
#[derive(Default)]
struct Prepared(Mutex<Vec<f64>>);

impl Model for Prepared {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, _: &mut Vec<()>) {}

    fn next_state(&self, _: &u8, (): ()) -> Option<u8> {
        None
    }
}

impl Spec for Prepared {
    fn kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("step")
    }

    fn claims(&self, _: &mut Claims<Self>) {}

    fn before_search(&self) {
        let started = Instant::now();
        black_box((0..500_000).fold(0, |print, _| fingerprint(&print)));
        self.0.lock().unwrap().push(started.elapsed().as_secs_f64());
    }

    fn after_search(&self, _: bool) -> Remarks {
        Remarks { again: self.0.lock().unwrap().len() < 3, ..Remarks::default() }
    }
}

#[test]
fn the_reported_time_includes_every_preparation() {
    let model = Prepared::default();
    let report = search(&model, &Options::single());
    assert!(report.wall_seconds >= model.0.lock().unwrap().iter().sum());
}
