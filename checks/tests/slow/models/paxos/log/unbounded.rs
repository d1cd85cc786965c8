//! Tests the log model's step function beyond the bounds of any search. Bounds only limit the actions that a
//! search tries. The step function accepts any numbers, and always supports every optional part of the model.

use quorate_model::paxos::log::Log;
use quorate_model::paxos::log::action::Action::{self, *};
use quorate_model::paxos::log::property;
use quorate_model::paxos::log::state::{
    Acceptor, Ballot, Incarnation, Operation, Replica, Slot, State, Value,
};

#[test]
fn actions_are_enabled_with_numbers_beyond_the_bounds_of_any_search() {
    let model = Log::one_slot();
    let ballot = Ballot(u64::MAX);
    let start = State::new(3, 2);
    let started = model
        .apply(&start, Prepare { ballot, owner: Incarnation(77) })
        .expect("expected an unused ballot to start");
    let promised = model
        .apply(&started, Promise { acceptor: Acceptor(2), ballot })
        .expect("expected the highest ballot to be promised");
    assert_eq!(promised.promised(Acceptor(2)), ballot);
    assert_eq!(
        model.apply(&promised, Promise { acceptor: Acceptor(2), ballot }),
        None,
        "a repeated promise is not a step"
    );
    assert_eq!(model.apply(&start, Prepare { ballot: Ballot::NONE, owner: Incarnation(0) }), None);
    assert_eq!(
        model.apply(&promised, Prepare { ballot, owner: Incarnation(78) }),
        None,
        "a ballot cannot be started twice"
    );
}

/// A state that uses all optional parts of the model: three acceptors with slow disks, one replica that
/// executes commands, and an observer.
fn everything() -> State {
    State::new(3, 0).with_replicas([Replica(0), Replica(3)]).with_disks()
}

/// Applies the actions of `run` to `state`. Panics if an action is not enabled.
fn after(model: &Log, mut state: State, run: &[Action]) -> State {
    for (number, action) in (1..).zip(run) {
        state = model
            .apply(&state, *action)
            .unwrap_or_else(|| panic!("step {number}: {action:?} is not enabled"));
    }
    state
}

const BALLOT: Ballot = Ballot(1 << 40);
const HIGHER: Ballot = Ballot(1 << 41);
const FIRST: Acceptor = Acceptor(0);
const SECOND: Acceptor = Acceptor(1);
const OBSERVER: Replica = Replica(3);

/// Command 200 is submitted, proposed in slots 0 and 1, and accepted by two acceptors, which sync and send their votes. Then
/// both slots are decided.
fn decided_twice() -> Vec<Action> {
    let both = |steps: &dyn Fn(Acceptor) -> Vec<Action>| [steps(FIRST), steps(SECOND)].concat();
    let sync_and_send = |acceptor| vec![Sync { acceptor }, Tell { acceptor }];
    let slots = [Slot(0), Slot(1)];
    let mut run = vec![Submit { command: 200 }, Prepare { ballot: BALLOT, owner: Incarnation(9) }];
    run.extend(both(&|acceptor| vec![Promise { acceptor, ballot: BALLOT }]));
    run.extend(both(&sync_and_send));
    run.extend(slots.map(|slot| Propose { ballot: BALLOT, slot, value: Value::Command(200) }));
    run.extend(both(&|acceptor| slots.map(|slot| Accept { acceptor, ballot: BALLOT, slot }).to_vec()));
    run.extend(both(&sync_and_send));
    run.extend(slots.map(|slot| Decide { ballot: BALLOT, slot }));
    run
}

#[test]
fn the_models_optional_features_work_together_although_no_search_combines_them() {
    let model = Log::two_slots();
    let mut run = decided_twice();
    let (first, executed) =
        (Replica(0), [Slot(0), Slot(1)].map(|slot| Execute { replica: Replica(0), slot }));
    run.extend(executed);
    run.extend([Slot(0), Slot(1)].map(|slot| Answer { replica: first, slot }));
    run.extend([Capture { replica: first }, Install { replica: OBSERVER, upto: Slot(2) }]);
    run.extend([
        Compact { replica: first, upto: Slot(2) },
        Promise { acceptor: Acceptor(2), ballot: BALLOT },
    ]);
    run.push(Restart { replica: Replica(2) });
    run.push(ReadIndex { read: 99, ballot: BALLOT, index: Slot(2) });
    run.extend([FIRST, SECOND].map(|acceptor| Confirm { read: 99, acceptor }));
    run.push(Read { read: 99, replica: OBSERVER });
    let end = after(&model, everything(), &run);
    let answers = |operation| end.calls[&operation].answers.values().copied().collect::<Vec<_>>();
    assert_eq!(answers(Operation::Command(200)), [0, 0], "the retry must get the first reply");
    assert_eq!(answers(Operation::Read(99)), [1]);
    let executing = Log { replicas: 1, observers: 1, ..model };
    assert!(property::executed_prefix(&executing, &end));
    assert!(property::exactly_once(&executing, &end));
    assert!(property::snapshot_exact(&executing, &end));
    assert!(property::acknowledged_is_durable(&executing, &end));
    assert_eq!(property::linearizable(&executing, &end), Ok(()));
    assert!(property::told_is_synced(&executing, &end));
}

#[test]
fn a_crash_loses_unsynced_promises_and_executions_outside_of_snapshots() {
    let model = Log::two_slots();
    let start = everything();
    let promised = after(
        &model,
        start,
        &[Prepare { ballot: BALLOT, owner: Incarnation(9) }, Promise { acceptor: FIRST, ballot: BALLOT }],
    );
    assert_eq!(
        model.apply(&promised, Tell { acceptor: FIRST }),
        None,
        "nothing is synced, so nothing may be sent"
    );
    let restarted = after(&model, promised, &[Restart { replica: Replica(0) }]);
    assert_eq!(restarted.believed(FIRST), Ballot::NONE);

    let decided = after(&model, everything(), &decided_twice());
    let executed = after(&model, decided, &[Execute { replica: OBSERVER, slot: Slot(0) }]);
    assert_eq!(executed.replicas[&OBSERVER].executed, Slot(1));
    let restarted = after(&model, executed, &[Restart { replica: OBSERVER }]);
    assert_eq!(restarted.replicas[&OBSERVER].executed, Slot(0));
}

#[test]
fn a_promise_counts_towards_a_slots_quorum_only_if_made_before_that_slot_was_compacted() {
    let model = Log::two_slots();
    let on_time =
        vec![Prepare { ballot: HIGHER, owner: Incarnation(10) }, Promise { acceptor: FIRST, ballot: HIGHER }];
    let executes = [0, 1].map(|slot| Execute { replica: Replica(0), slot: Slot(slot) });
    let compacts = [Capture { replica: Replica(0) }, Compact { replica: Replica(0), upto: Slot(2) }];
    // The second acceptor has votes, and the third has none.
    let third = Acceptor(2);
    let rest = [
        Promise { acceptor: third, ballot: HIGHER },
        Sync { acceptor: FIRST },
        Tell { acceptor: FIRST },
        Sync { acceptor: third },
        Tell { acceptor: third },
    ];
    let proposal = Propose { ballot: HIGHER, slot: Slot(1), value: Value::Command(200) };
    let noop = Propose { ballot: HIGHER, slot: Slot(1), value: Value::Noop };

    let before =
        [decided_twice(), executes.to_vec(), on_time.clone(), compacts.to_vec(), rest.to_vec()].concat();
    let promised_before = after(&model, everything(), &before);
    assert!(
        model.apply(&promised_before, proposal).is_some(),
        "a promise from before compaction reports the vote"
    );
    assert_eq!(model.apply(&promised_before, noop), None);

    let late = [decided_twice(), executes.to_vec(), compacts.to_vec(), on_time, rest.to_vec()].concat();
    let promised_after = after(&model, everything(), &late);
    assert_eq!(model.apply(&promised_after, proposal), None, "only one acceptor has reported");
    assert_eq!(model.apply(&promised_after, noop), None);
    let defective =
        Log { planted: Some(quorate_model::paxos::log::planted::Defect::CompactedMeansNoVote), ..model };
    assert!(defective.apply(&promised_after, noop).is_some(), "with the defect, silence counts as a report");
}

#[test]
fn acceptors_and_replicas_that_do_not_exist_take_no_step() {
    let model = Log::two_slots();
    let state = after(&model, everything(), &decided_twice());
    let missing = Replica(77);
    let steps = [
        Sync { acceptor: Acceptor(77) },
        Tell { acceptor: Acceptor(77) },
        Restart { replica: missing },
        Execute { replica: missing, slot: Slot(0) },
        Answer { replica: missing, slot: Slot(0) },
        Capture { replica: missing },
        Install { replica: missing, upto: Slot(1) },
        Compact { replica: missing, upto: Slot(1) },
        Compact { replica: OBSERVER, upto: Slot(1) },
        Confirm { read: 1, acceptor: Acceptor(77) },
        Read { read: 1, replica: missing },
    ];
    for step in steps {
        assert_eq!(model.apply(&state, step), None, "{step:?}");
    }
}
