//! Tests that enabling faults hides no behaviour: a state is terminal even if a fault is still enabled, and
//! a write is synced even if no effect waits for it.

use quorate::{
    engine::{Options, search},
    verdict::Verdict,
    world::{Calls, Scope, World},
};
use quorate_machine::{Effects, Input, Machine, NodeId, RequestId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};

/// A machine that persists each request. It replies only on startup, to the requests that it finds on disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Journal(Vec<u64>);

impl Machine for Journal {
    type Config = ();
    type Message = ();
    type Write = u64;
    type Durable = Vec<u64>;
    /// Whether the machine issues a barrier after it has written the request.
    type Request = bool;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, disk: &Vec<u64>) -> Self {
        Journal(disk.clone())
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => self.0.iter().for_each(|id| effects.reply(RequestId(*id), ())),
            Input::Request { id, request: waits } => {
                effects.persist(id.0);
                if waits {
                    effects.barrier();
                    effects.publish(());
                }
            }
            Input::Message { .. } | Input::Timer(()) => {}
        }
    }

    fn persist(disk: &mut Vec<u64>, id: &u64) {
        disk.push(*id);
    }
}

type History = Calls<bool, ()>;
type Journals = Scope<Journal, History>;

fn scope(requests: &[bool]) -> Scope<Journal, History> {
    Scope::new("desk", 1, ()).requests(requests.iter().copied())
}

/// The length of the shortest run that violates the claim.
fn broken(scope: Scope<Journal, History>, claim: fn(&mut Claims<Journals>)) -> Option<usize> {
    let report = search(&scope.claim(claim), &Options::default());
    match &report.findings[0].verdict {
        Verdict::Violated(run) => Some(run.len()),
        verdict => {
            assert!(verdict.is_green(), "{verdict:?}");
            None
        }
    }
}

#[test]
fn a_state_is_terminal_even_if_a_crash_is_still_enabled() {
    let answered = |claims: &mut Claims<Journals>| {
        let all = |_: &Journals, world: &World<Journal, History>| {
            world.ghost().iter().all(|(_, reply)| reply.is_some())
        };
        claims.at_end("answered", "every request is answered in the end", all);
    };
    for crashes in [0, 1] {
        assert_eq!(
            broken(scope(&[false]).crashes(crashes).atomic_writes(), answered),
            Some(1),
            "{crashes} crashes"
        );
    }
}

#[test]
fn a_slow_disk_also_syncs_writes_without_a_barrier() {
    let few = |claims: &mut Claims<Journals>| {
        let few = |_: &Journals, world: &World<Journal, History>| world.node(NodeId(0)).durable().len() <= 1;
        claims.always("few", "at most one request is on disk", few);
    };
    assert_eq!(broken(scope(&[true, false]), few), Some(2));
    assert!(broken(scope(&[true, false]).slow_disk(), few).is_some());
}
