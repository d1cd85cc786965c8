//! The test exported from a counterexample of a naive Paxos variant.

use quorate_model::paxos::naive::{Naive, Variant::*};

#[test]
#[should_panic(expected = "PX-S2 (validity: a learned value was proposed) is broken at step 3")]
fn naive_n6_does_not_break_px_s2() {
    let model = Naive { variant: N6, proposers: 2, learners: 2, crashes: 0, start: None };
    let events = [
        (r#"Propose { proposer: 0, number: 1 }"#, 0),
        (r#"Receive(Proposal { proposer: 0, acceptor: 0 })"#, 0),
        (r#"Learn(Agree { acceptor: 0, learner: 0, number: 3 })"#, 0),
    ];
    quorate::test::replay_or_search(&model, "PX-S2", 0, &events);
}
