// A system that cannot be cloned, and follows `tests/specs/Register.tla`.
//
// A search of a `Foreign` system replays its events. The specification's state is kept beside the system, and
// each formula is taken through `Rules`, which checks the invariants and the properties too. Calling
// `next_state` would check neither. One `sometimes` claim for each action fails the search if the code never
// performs it.
//
// This search does not print the specification's caveats. `spec.unevaluated()` lists them.

use quorate::foreign::{Foreign, Replayed};
use quorate::prelude::*;
use quorate::validate::{Objection, Rules, Taken};
use quorate_tla::{Formula, Mapped, State, Tla, step};
use std::sync::atomic::{AtomicU8, Ordering::SeqCst};

struct Cell { spec: Mapped, rules: Rules<Mapped>, writes: Vec<u8> }

/// What the specification has made of the events so far.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Judged { state: State, last_action: &'static str, objection: Option<String> }

impl Cell {
    fn report(&self, judged: &mut Judged, formula: Formula) {
        judged.last_action = self.spec.kind(&formula).0;
        let result = self.rules.take(&mut judged.state, formula, &mut Taken::default());
        if let Err(Objection::Unexplained { reason, .. }) = result {
            judged.objection.get_or_insert(reason);
        }
    }
}

impl Foreign for Cell {
    type Live = (AtomicU8, Judged);
    type Event = u8;
    type Projection = (u8, Judged);

    fn start(&self) -> Self::Live {
        (AtomicU8::new(0), Judged { state: self.spec.init_states().remove(0), last_action: "", objection: None })
    }
    fn events(&self, _: &Self::Live) -> Vec<u8> { self.writes.clone() }
    fn project(&self, (cell, judged): &Self::Live) -> (u8, Judged) { (cell.load(SeqCst), judged.clone()) }
    fn kinds(&self) -> Vec<Kind> { vec![Kind("write")] }
    fn kind(&self, _: &u8) -> Kind { Kind("write") }

    fn apply(&self, (cell, judged): &mut Self::Live, value: &u8) {
        match (cell.swap(*value, SeqCst), value) {
            (0, 0) => {}
            (_, 0) => self.report(judged, step!("Clear")),
            _ => self.report(judged, step!("Put({value})")),
        }
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        claims.always("refines", "the specification allows each step, and its invariants hold", |_, state| {
            state.projection().1.objection.clone().map_or(Ok(()), Err)
        });
        for Kind(action) in self.spec.kinds() {
            let claim = claims.named(action, "the code performs this action");
            claim.sometimes(move |_, state| state.projection().1.last_action == action);
        }
    }
}

fn cell(writes: &[u8]) -> Replayed<Cell> {
    let spec = Tla::open("tests/specs/Register.tla").unwrap().mapped();
    Replayed::new(Cell { rules: Rules::new(spec.clone()), spec, writes: writes.to_vec() })
}

#[test]
fn the_cell_follows_the_specification() {
    quorate::test::complete(cell(&[0, 7]));
}
