//! The test exported from a counterexample of the Paxos core with a planted defect.

use quorate_checks::paxos::{log::{planted::*, scopes}, refine::claim::*};

#[test]
#[should_panic(expected = "refines (every step of the code is a step of the specification, or a stutter) is broken at step 4")]
fn core_does_not_break_refines() {
    let model = refining(scopes::planted(&P05, scopes::crash()));
    let events = [
        (r#"Timer { node: NodeId(0), kind: Election }"#, 0),
        (r#"Deliver(Envelope { to: NodeId(1), from: NodeId(0), message: Prepare { ballot: Ballot { round: 1, node: NodeId(0), incarnation: 1 }, from: Slot(0) } })"#, 0),
        (r#"Deliver(Envelope { to: NodeId(0), from: NodeId(1), message: Promise { ballot: Ballot { round: 1, node: NodeId(0), incarnation: 1 }, chosen: Slot(0), first: Slot(0), accepted: [], more: false } })"#, 0),
        (r#"Request { node: NodeId(0), id: RequestId(0), request: Submit(1) }"#, 0),
    ];
    quorate::test::replay_or_search(&model, "refines", 0, &events);
}
