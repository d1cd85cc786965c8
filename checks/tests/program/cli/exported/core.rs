//! The test exported from a counterexample of the Paxos core with a planted defect.

use quorate_checks::paxos::{log::{planted::*, scopes}, refine::claim::*};

#[test]
#[should_panic(expected = "refines (every step of the code is a step of the specification, or a stutter) is broken at step 4")]
fn core_does_not_break_refines() {
    let model = refining(scopes::planted(&P05, scopes::crash()));
    let events = [
        r#"{"Timer":{"kind":"Election","node":0}}"#,
        r#"{"Deliver":{"from":0,"message":{"Prepare":{"ballot":{"incarnation":1,"node":0,"round":1},"from":0}},"to":1}}"#,
        r#"{"Deliver":{"from":1,"message":{"Promise":{"accepted":[],"ballot":{"incarnation":1,"node":0,"round":1},"chosen":0,"first":0,"more":false}},"to":0}}"#,
        r#"{"Request":{"id":0,"node":0,"request":{"Submit":1}}}"#,
    ];
    quorate::test::replay(&model, "refines", 0, &events);
}
