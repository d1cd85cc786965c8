//! A store whose mappings read writes, requests and the model's state. Searches and oracles must agree on them.

use quorate::engine::{Options, search};
use quorate::machine::Output;
use quorate::prelude::*;
use std::collections::{BTreeSet, HashSet};
use std::mem::take;
use std::panic::{AssertUnwindSafe, catch_unwind};

const NODE: NodeId = NodeId(0);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Defect {
    None,
    RepliesEarly,
    RepliesTwice,
    StoresAnother,
}

/// Stores the number of each request, and then replies whether that number was new.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Store {
    defect: Defect,
    numbers: BTreeSet<u8>,
}

impl Machine for Store {
    type Config = Defect;
    type Request = u8;
    type Response = bool;
    type Write = u8;
    type Durable = BTreeSet<u8>;
    type Message = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(defect: &Defect, _: NodeId, numbers: &BTreeSet<u8>) -> Self {
        Store { defect: *defect, numbers: numbers.clone() }
    }

    fn persist(numbers: &mut BTreeSet<u8>, number: &u8) {
        numbers.insert(*number);
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, request } = input else { return };
        let number = if self.defect == Defect::StoresAnother { request + 1 } else { request };
        let is_new = self.numbers.insert(number);
        effects.persist(number);

        if self.defect != Defect::RepliesEarly {
            effects.barrier();
        }
        effects.reply(id, is_new);
        if self.defect == Defect::RepliesTwice {
            effects.reply(id, is_new);
        }
    }
}

/// Only stored numbers are confirmed.
struct Stored;

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Keep(u8),
    /// Only the first write of a number has this action too.
    Grow(HashSet<u8>),
    Confirm(u8),
}

/// Eight more numbers make a set whose `Debug` text hardly ever repeats.
fn with_padding(numbers: &BTreeSet<u8>) -> HashSet<u8> {
    numbers.iter().copied().chain(100..108).collect()
}

impl Model for Stored {
    type State = BTreeSet<u8>;
    type Action = Action;

    fn init_states(&self) -> Vec<BTreeSet<u8>> {
        vec![BTreeSet::new()]
    }

    fn actions(&self, numbers: &BTreeSet<u8>, actions: &mut Vec<Action>) {
        actions.extend((0..5).map(Action::Keep));
        actions.extend(numbers.iter().copied().map(Action::Confirm));
        actions.push(Action::Grow(with_padding(numbers)));
    }

    fn next_state(&self, numbers: &BTreeSet<u8>, action: Action) -> Option<BTreeSet<u8>> {
        let mut numbers = numbers.clone();
        if let Action::Keep(number) = action {
            numbers.insert(number);
        }
        Some(numbers)
    }
}

impl Spec for Stored {
    kinds!(Keep, Grow, Confirm);

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Describes<Store> for Stored {
    fn map_observation(&self, _: NodeId, seen: &Observation<Store>, walk: &mut Walk<'_, Self>) {
        let Observation::Durable(number) = seen else { return };
        let is_new = !walk.state().contains(number);
        walk.take(Action::Keep(*number));
        if is_new {
            walk.take(Action::Grow(with_padding(walk.state())));
        }
    }

    fn map_reply(&self, _: NodeId, exchange: &Exchange<'_, Store>, walk: &mut Walk<'_, Self>) {
        walk.take(Action::Confirm(*exchange.request()));
    }
}

fn failure(test: impl FnOnce()) -> Option<String> {
    Some(*catch_unwind(AssertUnwindSafe(test)).err()?.downcast::<String>().unwrap())
}

fn scope(defect: Defect) -> Scope<Store> {
    Scope::<Store>::new("store", 1, defect).requests([1, 3, 1]).slow_disk()
}

/// Gives one request to a new store. Returns its input, its outputs before the sync, and those after.
fn serve(defect: Defect, number: u8) -> (Input<Store>, [Vec<Output<Store>>; 2]) {
    let id = RequestId(number.into());
    let mut outputs = Vec::new();
    let mut store = Driver::<Store>::start(&defect, NODE, &BTreeSet::new(), &mut outputs);
    store.request(id, number, &mut outputs);

    let before = take(&mut outputs);
    store.persisted(store.unsynced(), &mut outputs);
    (Input::Request { id, request: number }, [before, outputs])
}

#[test]
fn searches_runs_and_calls_have_the_same_verdict() {
    let reasons = [
        (Defect::None, None),
        (Defect::RepliesEarly, Some("Confirm")),
        (Defect::StoresAnother, Some("Confirm")),
        (Defect::RepliesTwice, Some("is not waiting")),
    ];
    for (defect, reason) in reasons {
        let searched = failure(|| drop(quorate::test::complete(scope(defect).crashes(1).following(Stored))));
        let in_order = failure(|| {
            let run = Oracle::new(Stored).start();
            let (input, batches) = serve(defect, 1);
            run.input(NODE, &input);
            for outputs in batches {
                run.synced(NODE, &outputs);
            }
        });
        let overlapping = failure(|| {
            let run = Oracle::new(Stored).start();
            let calls = [1, 3].map(|number| (number, run.call(number)));
            for (number, mut call) in calls {
                let (input, batches) = serve(defect, number);
                call.input(NODE, &input);
                for outputs in batches {
                    call.synced(NODE, &outputs);
                }
                call.returned_as([]);
            }
        });

        for message in [searched, in_order, overlapping] {
            let names_reason =
                message.as_ref().zip(reason).is_some_and(|(text, reason)| text.contains(reason));
            assert!(names_reason || (message.is_none() && reason.is_none()), "{defect:?}: {message:?}");
        }
    }
}

#[test]
fn an_oracle_names_what_the_test_has_not_reported() {
    let (input, batches) = serve(Defect::None, 1);
    let outputs = Vec::from_iter(batches.into_iter().flatten());

    let without_writes = failure(|| {
        let run = Oracle::new(Stored).start();
        run.input(NODE, &input);
        run.outputs(NODE, &outputs);
    });
    assert!(without_writes.unwrap().contains("report them with `synced`"));

    let without_request = failure(|| Oracle::new(Stored).start().outputs(NODE, &outputs));
    assert!(without_request.unwrap().contains("report it with `input`"));

    let oracle = Oracle::new(Stored);
    oracle.start().observe(NODE, &Observation::<Store>::Durable(1));
    let caveats = oracle.caveats().join("\n");
    assert!(caveats.contains("`agrees`") && !caveats.contains("`synced`"), "{caveats}");
}

#[test]
fn an_oracle_that_sees_no_write_of_its_mapping_is_undecided_unless_that_is_waived() {
    let (_, [with_write, _]) = serve(Defect::None, 1);
    let skip = |oracle: Oracle<Stored>| {
        let run = oracle.start();
        run.take(Action::Keep(2));
        run.outputs(NODE, &with_write);
    };
    assert!(failure(|| skip(Oracle::new(Stored))).unwrap().contains("undecided: the mapping reads writes"));
    skip(Oracle::new(Stored).waive("writes", "the test has no disk"));
}

#[test]
fn states_differ_in_a_waiting_request_that_the_mapping_will_read() {
    // Both requests write 1, so only the waiting request tells the two states apart.
    #[derive(Clone, PartialEq, Eq, Hash, Debug)]
    struct Careless;

    impl Machine for Careless {
        type Config = ();
        type Request = u8;
        type Response = ();
        type Write = ();
        type Durable = ();
        type Message = ();
        type Notice = ();
        type TimerKind = ();

        fn recover((): &(), _: NodeId, (): &()) -> Self {
            Careless
        }

        fn persist((): &mut (), (): &()) {}

        fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
            let Input::Request { id, .. } = input else { return };
            effects.persist(());
            effects.barrier();
            effects.reply(id, ());
        }
    }

    impl Describes<Careless> for Stored {
        fn map_reply(&self, _: NodeId, exchange: &Exchange<'_, Careless>, walk: &mut Walk<'_, Self>) {
            walk.take(Action::Keep(1));
            walk.take(Action::Confirm(*exchange.request()));
        }
    }

    let scope = World::of::<Careless>(1).slow_disk().clients(1, |_, requests| requests.extend([1, 2]));
    let report = search(&scope.following(Stored), &Options::single());
    assert_eq!(report.finding("refines").unwrap().verdict.run().map(|run| run.len()), Some(2));
}
