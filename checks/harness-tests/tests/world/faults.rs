//! Faults that may happen, and need not, hide nothing: neither the end of a run without them, nor a write that nobody waits for.

use quorate::{
    engine::{Options, search},
    verdict::Verdict,
    world::{Calls, Scope, World, WorldModel},
};
use quorate_machine::{Effects, Input, Machine, NodeId, RequestId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};

/// Keeps each request on its disk, and answers only those that it finds there when it starts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Desk(Vec<u64>);

impl Machine for Desk {
    type Config = ();
    type Message = ();
    type Write = u64;
    type Durable = Vec<u64>;
    /// Whether it waits for the disk.
    type Request = bool;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, disk: &Vec<u64>) -> Self {
        Desk(disk.clone())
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
type Desks = WorldModel<Desk, History>;

fn scope(requests: &[bool]) -> Scope<Desk, History> {
    Scope::new("desk", 1, ()).requests(requests.iter().copied())
}

/// The length of the shortest run that breaks the claim.
fn broken(scope: Scope<Desk, History>, claim: fn(&mut Claims<Desks>)) -> Option<usize> {
    let report = search(&WorldModel::new(scope).claim(claim), &Options::default());
    match &report.findings[0].verdict {
        Verdict::Violated(run) => Some(run.len()),
        verdict => {
            assert!(verdict.is_green(), "{verdict:?}");
            None
        }
    }
}

#[test]
fn a_run_may_end_before_the_crash_that_may_happen() {
    let answered = |claims: &mut Claims<Desks>| {
        let all =
            |_: &Desks, world: &World<Desk, History>| world.ghost().iter().all(|(_, reply)| reply.is_some());
        claims.at_end("answered", "every request is answered in the end", all);
    };
    for crashes in [0, 1] {
        assert_eq!(broken(scope(&[false]).crashes(crashes), answered), Some(1), "{crashes} crashes");
    }
}

#[test]
fn a_slow_disk_completes_writes_for_which_nobody_waits() {
    let few = |claims: &mut Claims<Desks>| {
        let few = |_: &Desks, world: &World<Desk, History>| world.node(NodeId(0)).durable().len() <= 1;
        claims.always("few", "at most one request is on disk", few);
    };
    assert_eq!(broken(scope(&[true, false]), few), Some(2));
    assert!(broken(scope(&[true, false]).slow_disk(), few).is_some());
}
