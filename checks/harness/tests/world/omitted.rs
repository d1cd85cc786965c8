//! When a search with default settings drops dead messages, and how deep its local graph goes.

use quorate::engine::{Limits, Options, Report, search};
use quorate::judge::Reduction;
use quorate::prelude::*;
use quorate::world::Scope;

/// Node 0 sends the numbers up to `count`, and node 1 ignores those below it. From there, each node answers a new highest
/// number with the next one, up to `last`. Beyond 60, the number 0 is a shortcut to the end.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Rally {
    id: NodeId,
    count: u8,
    last: u8,
    highest: u8,
}

impl Machine for Rally {
    type Config = (u8, u8);
    type Message = u8;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(&(count, last): &(u8, u8), id: NodeId, (): &()) -> Self {
        Rally { id, count, last, highest: 0 }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == NodeId(0) => effects.set_timer(()),
            Input::Timer(()) => {
                for number in 0..=self.count {
                    effects.send(NodeId(1), number);
                }
            }
            Input::Message { from, message } if message >= self.count && message > self.highest => {
                self.highest = message;
                if message < self.last {
                    effects.send(from, message + 1);
                }
            }
            Input::Message { message: 0, .. } if self.highest > 60 => self.highest = self.last,
            _ => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

fn rally(count: u8, last: u8) -> Scope<Rally> {
    Scope::new("rally", 2, (count, last)).timer((), 1)
}

fn finishes(claims: &mut Claims<Scope<Rally>>) {
    claims.sometimes("last", "the last number arrives", |model, world| {
        model.ids().filter_map(|id| world.machine(id)).any(|node| node.highest == node.last)
    });
}

fn length(report: &Report<Scope<Rally>>) -> Option<usize> {
    report.findings[0].verdict.run().map(|run| run.len())
}

/// With a claim about ends, a search delivers the messages that a node ignores.
fn ends(claims: &mut Claims<Scope<Rally>>) {
    claims.at_end("ends", "a run may end anywhere", |_, _| true);
}

#[test]
fn ignored_messages_stay_in_flight_and_omitted_kinds_count_as_taken() {
    let report = search(&rally(18, 18).lossy(1, 0).claim(finishes), &Options::single());
    assert!(report.is_green(), "{report:?}");
    assert_eq!((report.unique_states, length(&report)), (3, Some(2)));
    assert_eq!(report.remarks.reductions, [Reduction::Delays(vec![Kind("deliver"), Kind("drop")])]);
}

#[test]
fn outside_a_search_every_step_is_offered() {
    let model = rally(3, 3).lossy(1, 0).claim(finishes);
    let report = search(&model, &Options::single());

    let (_, sent) = &report.findings[0].verdict.run().unwrap().steps[0];
    assert_eq!(quorate::steps::offers(&model, sent).len(), 8, "four messages can each arrive or be lost");
}

#[test]
fn a_claim_that_prints_the_world_gets_every_step() {
    let [reduced, whole] = [true, false].map(|reduced| {
        let model = Scope { reduced, ..rally(6, 6).lossy(1, 0) }.claim(|claims| {
            claims.always("printed", "", |_, world| format!("{world:?}").matches("Envelope").count() != 6);
        });
        search(&model, &Options::single()).unique_states
    });
    assert_eq!(reduced, whole);
}

#[test]
fn only_a_large_search_starts_again_without_dead_messages() {
    let small = search(&rally(4, 4).lossy(0, 0).claim(finishes).claim(ends), &Options::single());
    assert!(small.remarks.reductions.is_empty());
    assert_eq!(small.unique_states, 1 + 32);

    let large = rally(18, 18).lossy(0, 0).claim(finishes).claim(ends);
    for threads in [1, 2] {
        let report = search(&large, &Options { threads, ..Options::default() });
        assert!(
            report.is_green() && report.remarks.reductions.contains(&Reduction::DeadDeliveries),
            "{report:?}"
        );
        assert_eq!((report.unique_states, length(&report)), (3, Some(2)));
    }
}

#[test]
fn previews_count_every_state_and_step_on_any_number_of_threads() {
    let model = Scope { reduced: false, ..rally(13, 13).lossy(0, 0) }.claim(finishes);
    for threads in [1, 2] {
        let report = search(&model, &Options { threads, ..Options::default() });
        assert!(report.is_green(), "{:?}", report.failures());
        assert_eq!((report.unique_states, report.transitions), (1 + (1 << 14), 1 + (14 << 13)));
    }
}

#[test]
fn a_counterexample_has_its_dead_deliveries_even_if_the_search_for_a_shorter_one_is_cut() {
    let model = rally(18, 18).lossy(0, 0).claim(|claims| {
        claims.at_end("never", "no run ends", |_, _| false);
    });
    let limits = Limits { states: Some(20_000), ..Limits::default() };
    let report = search(&model, &Options { limits, ..Options::single() });

    assert_eq!(length(&report), Some(20));
    assert!(report.findings[0].verdict.run().unwrap().last().network().is_empty());
    assert_eq!(report.remarks.advice, ["never: its run may not be the shortest"]);
}

#[test]
fn a_shallow_graph_is_deepened_until_it_has_every_step() {
    let report = search(&rally(1, 70).claim(finishes), &Options::single());
    assert!(report.is_green(), "{report:?}");
    assert_eq!(length(&report), Some(63), "the number 0 looks dead in a shallow graph");
}

#[test]
fn a_deepened_graph_saves_states() {
    // The rally is three times as deep as a first graph.
    let [reduced, whole] = [true, false].map(|reduced| {
        let model = Scope { reduced, ..rally(6, 56).lossy(0, 0) }.claim(finishes);
        model.hooks().try_reduction(100_000);
        search(&model, &Options::single())
    });
    assert!(reduced.is_green() && whole.is_green());
    assert!(10 * reduced.unique_states < whole.unique_states, "{reduced:?} {whole:?}");
}

#[test]
fn a_claim_that_can_notice_dead_messages_gets_them() {
    let readers: [fn(&mut Claims<Scope<Rally>>); 3] = [
        |claims| _ = claims.every_step("step", "", |step| step.before.nodes() != step.after.nodes()),
        |claims| _ = claims.always("network", "", |_, world| world.network().len() != 4),
        |claims| _ = claims.always("budget", "", |_, world| world.left().drops > 0),
    ];
    for reader in readers {
        let model = rally(3, 3).lossy(2, 0).claim(reader);
        model.hooks().try_reduction(100_000);
        let report = search(&model, &Options::single());
        assert!(length(&report).is_some() && report.remarks.reductions.is_empty(), "{report:?}");
    }
}

#[test]
fn a_counterexample_about_ends_includes_the_steps_that_only_send_dead_messages() {
    // Node 1 answers the number 1 with 2, and node 0 ignores that.
    #[derive(Clone, PartialEq, Eq, Hash, Debug)]
    struct Echo(NodeId);

    impl Machine for Echo {
        type Config = ();
        type Message = u8;
        type Write = ();
        type Durable = ();
        type Request = ();
        type Response = ();
        type Notice = ();
        type TimerKind = ();

        fn recover((): &(), id: NodeId, (): &()) -> Self {
            Echo(id)
        }

        fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
            match input {
                Input::Start if self.0 == NodeId(0) => effects.send(NodeId(1), 1),
                Input::Message { from, message: 1 } => effects.send(from, 2),
                _ => {}
            }
        }

        fn persist((): &mut (), (): &()) {}
    }

    let model = World::of::<Echo>(2).claim(|claims| {
        claims.at_end("never", "no run ends", |_, _| false);
    });
    let report = search(&model, &Options::single());

    let run = report.findings[0].verdict.run().unwrap();
    assert_eq!((report.unique_states, run.len()), (1, 1));
    assert!(quorate::steps::is_end(&model, run.last()));
}
