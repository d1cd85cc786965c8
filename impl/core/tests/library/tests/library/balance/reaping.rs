//! The conditional removal, for every combination of what it names and what is stored.

use quorate_core::balance::Reporter;
use quorate_core::balance::health::{Incarnation, Notice, Status};
use quorate_core::balance::reaping::{Entry, Reap, ReapingStore};
use quorate_core::balance::registry::{Command, Instance, Name, Output};
use quorate_core::balance::store;
use quorate_machine::{Replicated, Weigh};

fn name() -> Name {
    Name::new("web", "web-1")
}

/// An instance whose check `http` has had one result, and the removal that its reporter would propose.
fn reported(status: Status) -> (ReapingStore, Reap) {
    let (mut state, mut reporter) = (ReapingStore::default(), Reporter::new(name(), "http"));
    let instance = Instance::new(name(), "10.0.0.7", 80).check("disk").check("http").into();
    state.apply(0, &Entry::Registry(Command::Register { instance, seen: 0 }));
    let incarnation = state.store.registry.instance(&name()).unwrap().incarnation;
    state.apply(1, &reporter.entry(&Notice::Became { incarnation, status }).unwrap());
    let reap = Reap::new(name(), incarnation, "http", 1);
    assert_eq!(reporter.entry(&Notice::Reap(incarnation)), Some(Entry::Reap(reap.clone())));
    (state, reap)
}

#[test]
fn only_a_check_that_is_still_critical_removes_its_instance() {
    for status in [Status::Passing, Status::Warning, Status::Critical] {
        let (before, Reap { incarnation, .. }) = reported(status);
        let unless_critical = (status != Status::Critical).then_some(Output::Stale(1));
        for (incarnation, check, number, refusal) in [
            (incarnation, "http", 0, Some(Output::Stale(1))),
            (incarnation, "http", 1, unless_critical),
            (incarnation, "http", 2, unless_critical),
            (incarnation, "other", 1, Some(Output::Unknown)),
            (Incarnation(incarnation.0 + 1), "http", 1, Some(Output::Unknown)),
        ] {
            let mut state = before.clone();
            let output = state.apply(2, &Entry::Reap(Reap::new(name(), incarnation, check, number)));
            match refusal {
                Some(refusal) => assert_eq!((output, &state), (store::Output::Registry(refusal), &before)),
                None => assert_eq!(state.store.registry.instance(&name()), None),
            }
        }
    }
}

#[test]
fn snapshots_and_weights_are_those_of_a_store() {
    let (state, reap) = reported(Status::Critical);
    let view = state.view();
    let chunks: Vec<_> = (0..ReapingStore::chunks(&view)).map(|at| ReapingStore::chunk(&view, at)).collect();
    assert_eq!(store::Store::restore(&chunks).as_ref(), Some(&state.store));
    assert_eq!(ReapingStore::restore(&chunks), Some(state));
    let notice = Notice::Became { incarnation: reap.incarnation, status: Status::Passing };
    assert_eq!(Entry::Reap(reap).weight(), Reporter::new(name(), "http").command(&notice).unwrap().weight());
}
