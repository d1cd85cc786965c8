//! A disk forgets exactly what the scope allows.

use super::{HandlerFn, Log, Probe, Probes, assert_fails, histories, scope, searched};
use crate::properties::graph::untraced;
use quorate::check::Check;
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::trace::{CheckInfo, Recorder, replay};
use quorate::world::{DiskFaults, Event, Rollback};

/// Publishes the next number once it is synced.
fn count(probe: &mut Probe, input: Input<Probe>, effects: &mut Effects<Probe>) {
    if let Input::Request { .. } = input {
        probe.value += 1;
        effects.persist(probe.value);
        effects.barrier();
        effects.publish(probe.value);
    }
}

fn counter(requests: usize) -> Scope<Probe, Log> {
    scope(1, count).requests(vec![(); requests]).claim(|claims| {
        claims.always("unique", "no number repeats", |_, world| world.ghost().notices.is_sorted_by(u64::lt));
        claims.because(|run| Some(format!("the numbers are {:?}", run.last.ghost().notices)));
    })
}

fn truncation() -> DiskFaults {
    DiskFaults::new().truncations(1, 1)
}

#[test]
fn a_truncation_loses_only_the_newest_writes_and_a_revert_any_number() {
    let seen = |faults| histories(&counter(3).disk_faults(faults));
    assert_eq!(seen(DiskFaults::new()), "1 | 1 2 | 1 2 3");
    assert_eq!(seen(truncation()), "1 | 1 1 | 1 1 2 | 1 2 | 1 2 2 | 1 2 3");

    let deeper = "1 | 1 1 | 1 1 2 | 1 2 | 1 2 1 | 1 2 2 | 1 2 3";
    assert_eq!(seen(DiskFaults::new().truncations(1, 2)), deeper);
    assert_eq!(seen(DiskFaults::new().reverts(1)), deeper);

    let twice = "1 | 1 1 | 1 1 1 | 1 1 2 | 1 2 | 1 2 1 | 1 2 2 | 1 2 3";
    assert_eq!(seen(DiskFaults::new().truncations(2, 1)), twice);
}

#[test]
fn a_mark_tells_the_starts_from_one_disk_apart() {
    let model =
        counter(2).disk_faults(truncation()).marking(|disk, rollbacks| *disk += 10 * u64::from(rollbacks));
    assert_eq!(histories(&model), "1 | 1 11 | 1 2");
    quorate::test::complete(model);
}

#[test]
fn a_clone_speaks_under_its_nodes_id_and_changes_nothing_else() {
    let greet: HandlerFn = |probe, input, effects| match input {
        // Only a clone has a mark on its disk.
        Input::Start if probe.value > 0 && effects.choose(2) == 1 => {
            effects.persist(99);
            effects.barrier();
            effects.publish(99);
            effects.send(NodeId(1 - probe.id.0), ());
        }
        Input::Message { from, .. } => effects.publish(from.0.into()),
        _ => {}
    };
    let cloned = |times| {
        let model = scope(2, greet).fifo(0).disk_faults(DiskFaults::new().clones(times));
        model.choices().marking(|disk, mark| *disk = mark.into())
    };

    assert_eq!(histories(&cloned(1)), "0 | 1");
    assert_eq!(histories(&cloned(2)), "0 | 0 0 | 0 1 | 1 | 1 0 | 1 1");
    for world in super::states(&cloned(1)) {
        assert!(world.nodes().iter().all(|node| **node.durable() == 0));
    }
}

#[test]
fn a_choice_needs_a_scope_with_choices() {
    let draw: HandlerFn = |_, _, effects| {
        let number = effects.choose(2) as u64;
        effects.persist(number);
        effects.publish(number);
    };
    let model = scope(1, draw).disk_faults(truncation()).choices();
    assert_eq!(histories(&model), "0 | 0 0 | 0 1 | 1 | 1 0 | 1 1");

    let later = scope(1, |probe, input, effects| {
        if let Input::Request { .. } = input {
            probe.value = effects.choose(2) as u64;
        }
    });
    assert_fails(&searched(&later.requests([()]).disk_faults(truncation())).failures(), "add `.choices()`");
}

#[test]
fn a_counterexample_shows_the_fault_and_replays() {
    let faults = [
        (
            truncation(),
            "replica 0 crashes; its disk loses 1 synced write",
            "crash and restart, disk truncated",
        ),
        (
            DiskFaults::new().reverts(1),
            "replica 0 crashes; its disk is replaced by copy 0",
            "crash and restart, disk reverted",
        ),
    ];
    for (faults, label, mark) in faults {
        let model = counter(2).disk_faults(faults);
        assert!(model.bounds().ends_with(&faults.to_string()));
        let report = searched(&model);
        let run = report.findings[0].verdict.run().expect("expected a number to repeat");

        for form in [Form::<Probes>::debug, Form::serde] {
            let about = CheckInfo { property: "unique".to_owned(), ..CheckInfo::default() };
            let trace = Recorder::new(&model, form()).trace(&run.init, &run.steps, about);
            assert_eq!(replay(&model, &form(), &trace).unwrap().steps, run.steps);
            assert!(trace.description.contains("the numbers are [1, 1]"), "{}", trace.description);

            let steps = trace.harness.unwrap().steps;
            let step = steps.iter().find(|step| step.label == label).expect(label);
            assert_eq!(step.fault.as_deref(), Some(mark));
        }
    }
}

#[test]
fn a_step_claim_of_the_plain_world_sees_the_disk_before_a_rollback() {
    let model = counter(1).claim(|claims| {
        claims.every_step("kept", "the disk never goes back", |step| {
            step.before.node(NodeId(0)).durable() <= step.after.node(NodeId(0)).durable()
        });
    });
    let report = searched(&model.disk_faults(truncation()));
    assert_eq!(report.finding("kept").unwrap().verdict.run().map(|run| run.len()), Some(2));
}

#[test]
fn an_event_beyond_the_scope_is_no_step() {
    let model = counter(1).disk_faults(truncation());
    let written = model.next_states(&model.init_states()[0]).remove(0);
    let is_step = |node, to| {
        let event = Event::Rollback { node: NodeId(node), to, choices: Box::default() };
        model.next_state(&written, event).is_some()
    };

    assert!(is_step(0, Rollback::Truncate { writes: 1 }));
    assert!(!is_step(9, Rollback::Truncate { writes: 1 }));
    assert!(!is_step(0, Rollback::Truncate { writes: 2 }));
    assert!(!is_step(0, Rollback::Revert { copy: 0 }));
    assert_eq!(model.next_state(&written, Event::CopyDisk { node: NodeId(9) }), None);
}

#[test]
fn a_step_of_a_long_run_allocates_no_more_than_one_of_a_short_run() {
    let write: HandlerFn = |probe, _, effects| {
        probe.value += 1;
        effects.persist(probe.value);
    };
    let scope = scope(1, write).clients(u16::MAX, |_, requests| requests.push(()));
    let model = scope.disk_faults(DiskFaults::new().truncations(2, 3).reverts(2)).forgetting();
    let model = model.claim(|claims| _ = claims.always("any", "anything goes", |_, _| true));

    // The first action is the request, so the budgets stay unused, and the past is kept throughout.
    let pick = |model: &Probes, world: &_, _: &mut _| quorate::steps::offers(model, world).into_iter().next();
    let bytes = |steps| {
        let runs = Sampling::new("p", "m", model.clone(), Form::debug()).seeds(0..1).steps(steps).pick(pick);
        let check = Check::from(runs);
        let run = || assert_eq!(check.run(&untraced(), "long").results[0].transitions, steps as u64);
        allocation_counter::measure(run).bytes_total
    };
    assert!(bytes(2_048) < 18 * bytes(128));
}

/// The model and its mapping: a number that may fall by at most one. An action is the next number.
struct Slipping;

impl Model for Slipping {
    type State = u64;
    type Action = u64;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, number: &u64, actions: &mut Vec<u64>) {
        actions.extend([number + 1, number.saturating_sub(1)]);
    }

    fn next_state(&self, _: &u64, next: u64) -> Option<u64> {
        Some(next)
    }
}

impl Spec for Slipping {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Set")]
    }

    fn kind(&self, _: &u64) -> Kind {
        Kind("Set")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Refines for Slipping {
    type Machine = Probe;
    type Ghost = Log;
    type Abstract = Self;

    fn specification(&self) -> &Self {
        self
    }

    fn abstraction(&self, disks: &[&u64], log: &Log) -> u64 {
        assert_eq!(*disks[0], log.notices.len() as u64 - log.forgotten, "the ghost missed a rollback");
        *disks[0]
    }

    fn witness(&self, _: NodeId, seen: &Observation<Probe>, _: &Log, walk: &mut Walk<'_, Self>) {
        if let Observation::Durable(number) = seen {
            walk.take(*number);
        }
    }

    fn witness_rollback(&self, _: NodeId, _: &u64, after: &u64, _: &Log, walk: &mut Walk<'_, Self>) {
        walk.take(*after);
    }

    fn same(&self, wanted: &u64, named: &u64) -> bool {
        wanted == named
    }
}

#[test]
fn a_refinement_sees_rollbacks() {
    let refinement =
        |faults| scope(1, count).requests([(), ()]).restarts_later().disk_faults(faults).refining(Slipping);
    quorate::test::complete(refinement(truncation()));

    let report = search(&refinement(DiskFaults::new().reverts(1)), &Options::single());
    assert_eq!(report.finding("refines").unwrap().verdict.run().map(|run| run.len()), Some(4));
}

#[test]
#[should_panic(expected = "unique is violated in 3 steps")]
fn random_runs_find_a_forgotten_write() {
    let runs =
        Sampling::new("inputs", "counter", counter(40).disk_faults(truncation()).forgetting(), Form::serde());
    quorate::test::check(runs.seeds(0..2).tally(|_, _| {
        eprintln!("a run is over");
        Vec::new()
    }));
}

#[test]
fn a_violation_is_printed_before_it_is_shortened() {
    let mut command = std::process::Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "inputs::disks::random_runs_find_a_forgotten_write", "--nocapture"]);
    let shown = String::from_utf8(command.output().unwrap().stderr).unwrap();

    let (before, after) = shown.split_once("a run is over").expect(&shown);
    let (first, later) = after.split_once("a run is over").expect(&shown);
    assert!(!before.contains("is violated"), "{shown}");
    assert!(first.contains("seed 0: unique is violated; a shortened run follows"), "{shown}");
    assert!(
        later.contains("unique is violated in 3 steps: the numbers are [1, 1]") && !later.contains("follows"),
        "{shown}"
    );
}
