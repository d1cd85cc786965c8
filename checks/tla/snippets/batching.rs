// Holds the server of `docs/check/tla.md` to the liveness property `Served` of `tests/specs/Serving.tla`.
//
// The test passes, because the ids suffice for its three requests. With `check(true)`, a request that is
// alone in its batch waits for a second one. Every step is still a step of the specification, so only
// `Served` fails, with a loop in which the timer fires forever.

use blocks::{Allocator, Config};
use quorate::prelude::*;
use quorate::wrapper::{Layer, Wrapper};
use quorate_tla::{Mapped, Tla, mapping, step};

/// Collects requests for two ticks of a timer, and then passes them to the allocator.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Batching { needs_two: bool, ticks: u8, batch: Vec<(RequestId, (u8, u32))> }

impl Layer<Allocator> for Batching {
    type Config = bool;

    fn recover(needs_two: &bool, id: NodeId, next: &u32) -> (Allocator, Self) {
        let allocator = Allocator::recover(&Config { max: 4, waits_for_disk: true }, id, next);
        (allocator, Batching { needs_two: *needs_two, ticks: 0, batch: Vec::new() })
    }

    fn handle(&mut self, allocator: &mut Allocator, input: Input<Allocator>, effects: &mut Effects<Allocator>) {
        match input {
            Input::Request { id, request } => self.batch.push((id, request)),
            Input::Timer(()) => {
                self.ticks = (self.ticks + 1) % 2;
                let is_too_small = self.needs_two && self.batch.len() < 2; // the defect
                if self.ticks == 0 && !is_too_small {
                    for (id, request) in self.batch.drain(..) {
                        allocator.handle(Input::Request { id, request }, effects);
                    }
                }
            }
            _ => {}
        }
        if !self.batch.is_empty() {
            effects.set_timer(());
        }
    }
}

type Server = Wrapper<Allocator, Batching>;

struct Serving(Mapped);

mapping! {
    impl Describes<Server> for Serving {
        fn map_reply(&self, _: NodeId, exchange: &Exchange<'_, Server>, walk: &mut Walk<'_, Self>) {
            let (client, size) = exchange.request();
            let first = exchange.response().expect("the ids suffice");
            walk.take(step!(r"Allocate(c{client}, {size}) /\ next' = {first} + {size}"));
        }

        fn waived(&self) -> Vec<Waiver> {
            vec![Waiver { kind: Kind("Refuse"), reason: "the ids suffice" }]
        }
    }
}

fn check(needs_two: bool) {
    let spec = Tla::open("tests/specs/Serving.tla").unwrap();
    let scope = World::of::<Server>(1).config(needs_two).requests([(2, 2), (2, 1), (1, 1)]).retry_timer(());
    quorate::test::complete(scope.following(Serving(spec.mapped().with_liveness("Served"))));
}

#[test]
fn every_client_is_served() {
    check(false);
}
