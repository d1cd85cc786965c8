//! `Rebuilt::identity` is only as complete as the `Debug` text of the inputs.

use quorate::engine::{Options, search};
use quorate::foreign::{Foreign, Part, Rebuilt, Replayed};
use quorate_spec::{Claims, Kind};
use std::fmt;

struct Packet {
    byte: u8,
    is_abridged: bool,
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_abridged { f.write_str("<1b>") } else { self.byte.fmt(f) }
    }
}

/// Shows each byte once the next one has arrived.
struct Delay(Vec<u8>);

impl Part for Delay {
    type Start = ();
    type Input = Packet;
    type Output = ();
    type View = Option<u8>;

    fn start((): &()) -> Self {
        Delay(Vec::new())
    }

    fn step(&mut self, packet: &Packet) {
        self.0.insert(0, packet.byte);
    }

    fn view(&self) -> Option<u8> {
        self.0.get(1).copied()
    }
}

struct Line {
    is_abridged: bool,
}

impl Foreign for Line {
    type Live = Rebuilt<Delay>;
    type Event = u8;
    type Projection = (u128, Option<u8>);

    fn start(&self) -> Self::Live {
        Rebuilt::new(())
    }

    fn events(&self, node: &Self::Live) -> Vec<u8> {
        if node.view().is_none() { vec![0, 1, 2] } else { Vec::new() }
    }

    /// The events 0 and 2 give the same input, so their states are rightly merged.
    fn apply(&self, node: &mut Self::Live, event: &u8) {
        node.step(Packet { byte: event % 2, is_abridged: self.is_abridged });
    }

    fn project(&self, node: &Self::Live) -> Self::Projection {
        (node.identity(), *node.view())
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("receive")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("receive")
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        claims.always("bit", "the node shows a bit", |_, state| state.projection().1 < Some(2));
    }
}

#[test]
fn different_inputs_that_print_alike_fail_the_search() {
    let report = search(&Replayed::new(Line { is_abridged: true }), &Options::single());
    assert_eq!(report.unique_states, 3);
    assert!(!report.is_green());
    assert!(report.failures().concat().contains("the projection is unsound"), "{:?}", report.failures());
}

#[test]
fn equal_inputs_of_different_events_do_not() {
    assert_eq!(quorate::test::complete(Replayed::new(Line { is_abridged: false })).unique_states, 7);
}
