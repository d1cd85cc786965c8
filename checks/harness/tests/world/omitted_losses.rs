//! A search that takes no loss still finds panics, and what a claim sees by looking ahead in another scope.

use quorate::engine::{Ended, Limits, Options, Report, search};
use quorate::prelude::*;
use quorate::world::{Event, LivenessTimers, Scope};

/// Node 0 sends `COPIES` copies of each number below its configured count. Node 1 collects them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Collector {
    id: NodeId,
    config: Config,
    seen: u16,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Config {
    count: u8,
    panics_when_full: bool,
}

const COPIES: u8 = 2;

impl Collector {
    fn is_full(&self) -> bool {
        self.seen.count_ones() == u32::from(self.config.count)
    }
}

impl Machine for Collector {
    type Config = Config;
    type Message = u8;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(config: &Config, id: NodeId, (): &()) -> Self {
        Collector { id, config: *config, seen: 0 }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == NodeId(0) => {
                for number in 0..COPIES * self.config.count {
                    effects.send(NodeId(1), number / COPIES);
                }
            }
            Input::Message { message, .. } => {
                self.seen |= 1 << message;
                assert!(!(self.is_full() && self.config.panics_when_full), "full");
            }
            _ => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

type Collectors = Scope<Collector>;

fn scope(count: u8, panics_when_full: bool) -> Scope<Collector> {
    Scope::new("collectors", 2, Config { count, panics_when_full })
}

fn is_full(_: &Collectors, world: &World<Collector>) -> bool {
    world.machine(NodeId(1)).is_some_and(Collector::is_full)
}

fn searched(world: &Collectors, threads: usize) -> Report<Collectors> {
    let limits = Limits { states: Some(5_000), ..Limits::default() };
    search(world, &Options { threads, limits, ..Options::default() })
}

#[test]
fn a_panic_of_a_handler_is_found_within_the_limit_that_suffices_without_it() {
    let world =
        |scope: Scope<Collector>| scope.lossy(3, 0).claim(|claims| _ = claims.sometimes("full", "", is_full));
    assert!(searched(&world(scope(9, false)), 1).is_green());
    let unreduced = searched(&world(Scope { reduced: false, ..scope(9, true) }), 1);
    assert!(matches!(unreduced.ended, Ended::Bounded { .. }), "{unreduced:?}");

    for threads in [1, 2, 8] {
        let report = searched(&world(scope(9, true)), threads);
        let Ended::Panicked { message, run, during } = &report.ended else { panic!("{report:?}") };
        assert_eq!((message.as_str(), run.len()), ("full", 8));
        assert!(matches!(during, Some(Event::Deliver(_))), "{during:?}");
    }
}

#[test]
fn a_panic_of_a_claim_is_found_within_that_limit_too() {
    let world = scope(9, false).lossy(3, 0).claim(|claims| {
        claims.always("calm", "", |model, world| {
            assert!(!is_full(model, world), "alarmed");
            true
        });
    });

    let report = searched(&world, 1);
    let Ended::Panicked { message, run, during: None } = &report.ended else { panic!("{report:?}") };
    assert_eq!((message.as_str(), run.len()), ("alarmed", 9));
}

#[test]
fn a_claim_that_settles_in_a_second_scope_sees_two_losses() {
    for threads in [1, 2, 8] {
        let world = scope(2, false).lossy(COPIES, 0).claim(|claims| {
            claims.always("fills", "", |_, world| {
                let timers =
                    LivenessTimers { rounds: 0, seldom: (), links_stay_down: false, is_settled: is_full };
                scope(2, false).lossy(0, 0).settles(world, &timers)
            });
        });

        let report = searched(&world, threads);
        let run = report.findings[0].verdict.run().unwrap_or_else(|| panic!("{report:?}"));
        assert!(matches!(Vec::from_iter(run.actions())[..], [Event::Drop(_), Event::Drop(_)]));
    }
}
