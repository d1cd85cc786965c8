//! The test exported from a counterexample of two-phase commit with a planted defect.

use quorate_checks::calibration::two_phase_commit::TwoPhaseCommit;

#[test]
#[should_panic(expected = "2PC-1 (no manager has aborted while another has committed) is broken at step 15")]
fn two_phase_commit_does_not_break_2pc_1() {
    let model = TwoPhaseCommit::planted(7);
    let events = [
        (r#"RmPrepare(0)"#, 0),
        (r#"TmReceivePrepared(0)"#, 0),
        (r#"RmPrepare(1)"#, 0),
        (r#"TmReceivePrepared(1)"#, 0),
        (r#"RmPrepare(2)"#, 0),
        (r#"TmReceivePrepared(2)"#, 0),
        (r#"RmPrepare(3)"#, 0),
        (r#"TmReceivePrepared(3)"#, 0),
        (r#"RmPrepare(4)"#, 0),
        (r#"TmReceivePrepared(4)"#, 0),
        (r#"RmPrepare(5)"#, 0),
        (r#"TmReceivePrepared(5)"#, 0),
        (r#"TmCommit"#, 0),
        (r#"RmReceiveCommit(0)"#, 0),
        (r#"RmChooseToAbort(6)"#, 0),
    ];
    quorate::test::replay_or_search(&model, "2PC-1", 0, &events);
}
