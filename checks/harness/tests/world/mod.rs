//! The world keeps its contract. Crashes lose unsynced writes, and can occur between any two outputs.
//! Networks lose, duplicate and reorder messages. Codecs and log recovery are checked too.

mod asking;
mod bounds;
mod calls;
mod classics;
mod clocks;
mod covered;
mod default_disk;
mod derived;
mod early_sync;
mod faults;
mod fifo;
mod fixed_limits;
mod further_faults;
mod half_hashed;
mod interning;
mod ledger;
mod letters;
mod liar;
mod links;
mod lockstep;
mod long_backlog;
mod long_scripts;
mod misuse;
mod omitted;
mod omitted_losses;
mod order_of_methods;
mod out_of_scope;
mod postponed;
mod reduction;
mod replies;
mod ring;
mod roles;
mod sequencer;
mod settling;
mod step_cache;
mod streams;
mod symmetry;
mod timed;
pub(crate) mod timed_verdicts;
mod unsent_requests;
mod variants;

use crate::properties::graph::{is_green, run};
use ledger::{Ledger, Receipts};
use quorate::{
    check::{ProptestCheck, Sampling},
    engine::{Ended, Options, Report, search},
    trace::Form,
    verdict::Verdict,
    world::{Codec, Event, NetworkKind, Persistence, Postcard, RestartPolicy, Scope, World},
};
use quorate_machine::Machine;
use quorate_spec::Claims;
use stateright::Model;
use std::sync::Arc;

type Ledgers<const EARLY: bool> = Scope<Ledger<EARLY>, Receipts>;

fn acknowledged_is_durable<const EARLY: bool>(
    _: &Ledgers<EARLY>,
    world: &World<Ledger<EARLY>, Receipts>,
) -> bool {
    let on_disk = |(at, value): &(_, _)| world.node(*at).durable().contains(value);
    world.ghost().acknowledged.iter().all(on_disk)
}

fn something_is_acknowledged<const EARLY: bool>(
    _: &Ledgers<EARLY>,
    world: &World<Ledger<EARLY>, Receipts>,
) -> bool {
    !world.ghost().acknowledged.is_empty()
}

fn everybody_has_it<const EARLY: bool>(_: &Ledgers<EARLY>, world: &World<Ledger<EARLY>, Receipts>) -> bool {
    world.nodes().iter().all(|node| node.durable().len() == 2)
}

fn claims<const EARLY: bool>(claims: &mut Claims<Ledgers<EARLY>>) {
    claims
        .always("durable", "what was acknowledged is on disk", acknowledged_is_durable)
        .when(something_is_acknowledged)
        .sometimes("spread", "both values reach every disk", everybody_has_it);
}

fn scope<const EARLY: bool>(persistence: Persistence) -> Scope<Ledger<EARLY>, Receipts> {
    let mut scope = Scope::new("ledger", 2, 2);
    scope.requests = vec![1, 2];
    scope.crashes = 1;
    scope.persistence = persistence;
    scope
}

fn check<const EARLY: bool>(scope: Scope<Ledger<EARLY>, Receipts>) -> Report<Ledgers<EARLY>> {
    search(&scope.claim(claims::<EARLY>), &Options::default())
}

fn steps_to_violation<const EARLY: bool>(scope: Scope<Ledger<EARLY>, Receipts>) -> Option<usize> {
    let report = check(scope);
    let finding = report.findings.into_iter().find(|finding| finding.claim.id() == "durable");
    match finding.expect("expected a verdict for the claim").verdict {
        Verdict::Violated(run) => Some(run.len()),
        verdict => {
            assert!(verdict.is_green(), "{verdict:?}");
            None
        }
    }
}

#[test]
fn a_ledger_that_waits_for_its_disk_never_loses_what_it_acknowledged() {
    for persistence in [Persistence::Atomic, Persistence::Asynchronous] {
        for comeback in [RestartPolicy::AtOnce, RestartPolicy::Later] {
            for crash_within in [false, true] {
                let scope = Scope { comeback, crash_within, ..scope::<false>(persistence) };
                assert_eq!(steps_to_violation(scope.clone()), None, "{scope}");
            }
        }
    }
}

#[test]
fn acknowledging_before_the_sync_barrier_violates_durability_on_a_slow_disk() {
    // The first step already acknowledges a value that is not on disk.
    assert_eq!(steps_to_violation(scope::<true>(Persistence::Asynchronous)), Some(1));
}

#[test]
fn with_atomic_writes_a_premature_ack_is_detected_only_by_a_crash_between_outputs() {
    let whole = scope::<true>(Persistence::Atomic);
    assert_eq!(steps_to_violation(whole.clone()), None, "no crash occurs inside a step");
    assert_eq!(steps_to_violation(Scope { crash_within: true, ..whole }), Some(1));
}

#[test]
fn the_bounds_say_that_the_disk_may_survive_if_crashes_can_occur_between_outputs() {
    let crash_takes = quorate::world::CrashLoss::Disk;
    for (crash_within, loss) in [(false, "with disk loss"), (true, "with possible disk loss")] {
        let scope = Scope { crash_takes, crash_within, ..scope::<false>(Persistence::Atomic) };
        assert!(scope.to_string().contains(loss), "{scope}");
    }
}

#[test]
fn a_crash_keeps_any_prefix_of_the_unsynced_writes() {
    let model = scope::<false>(Persistence::Asynchronous).claim(claims::<false>);
    let report = search(&model, &Options::default());
    let crash = report
        .coverage
        .iter()
        .find(|(kind, _)| kind.0 == "crash")
        .expect("expected the scope to have crashes");
    assert!(crash.1 > 0, "no crash was taken");
    assert!(matches!(report.ended, Ended::Complete), "the search has no limit");
}

#[test]
fn immediate_and_delayed_restarts_give_the_same_verdicts() {
    for persistence in [Persistence::Atomic, Persistence::Asynchronous] {
        let later = check(Scope { comeback: RestartPolicy::Later, ..scope::<false>(persistence) });
        let at_once = check(scope::<false>(persistence));
        assert!(later.unique_states > at_once.unique_states, "being down is a state of its own");
        let words = |report: Report<Ledgers<false>>| -> Vec<_> {
            report.findings.iter().map(|finding| (finding.claim.id(), finding.verdict.word())).collect()
        };
        assert_eq!(words(later), words(at_once));
    }
}

#[test]
fn a_lossy_network_takes_every_kind_of_fault() {
    let mut scope = scope::<false>(Persistence::Asynchronous);
    scope.network = NetworkKind::Lossy { drops: 1, duplicates: 1 };
    let report = check(scope);
    for (kind, taken) in &report.coverage {
        assert!(*taken > 0, "{kind} was never taken");
    }
    assert!(report.findings.iter().all(|finding| finding.verdict.is_green()));
}

#[test]
fn a_codec_does_not_change_the_verdicts() {
    let plain = check(scope::<false>(Persistence::Asynchronous));
    let mut scope = scope::<false>(Persistence::Asynchronous);
    scope.codec = Some(Arc::new(Postcard));
    let coded = check(scope);
    assert!(coded.findings.iter().all(|finding| finding.verdict.is_green()));
    assert!(coded.unique_states >= plain.unique_states, "the bytes of a log hold at least its state");
}

/// A codec without checksums, which accepts a torn record as complete.
struct Careless;

impl<M: Machine<Message = ledger::Copy, Write = u8>> Codec<M> for Careless {
    fn encode_message(&self, message: &ledger::Copy) -> Vec<u8> {
        vec![message.0]
    }
    fn decode_message(&self, bytes: &[u8]) -> Option<ledger::Copy> {
        bytes.first().map(|byte| ledger::Copy(*byte))
    }
    fn append(&self, log: &mut Vec<u8>, write: &u8) {
        log.extend_from_slice(&[*write, 0]);
    }
    fn recover(&self, log: &[u8]) -> (Vec<u8>, usize) {
        (log.iter().copied().step_by(2).collect(), log.len())
    }
}

#[test]
fn recovery_that_accepts_a_torn_record_is_caught() {
    let mut scope = scope::<false>(Persistence::Asynchronous);
    scope.codec = Some(Arc::new(Careless));
    let Ended::Panicked { message, run, .. } = check(scope).ended else {
        panic!("expected a panic about the torn record")
    };
    assert!(message.contains("recovery kept"), "{message}");
    assert_eq!(run.len(), 1, "a write, and then the crash that recovery does not survive");
}

#[test]
fn random_runs_and_proptest_detect_the_planted_defect_and_pass_the_correct_ledger() {
    let planted = scope::<true>(Persistence::Asynchronous).claim(claims::<true>);
    let sampled = Sampling::new("p", "m", planted.clone(), Form::debug()).seeds(0..20).steps(10);
    let tried = ProptestCheck::new("p", "m", planted, Form::debug()).cases(50).steps(10);
    for outcome in [run(sampled.violated("durable")), run(tried.violated("durable"))] {
        assert!(is_green(&outcome), "{outcome:?}");
        assert_eq!(outcome.results[0].trace_steps, Some(1), "expected a run of one event");
    }

    let sound = scope::<false>(Persistence::Atomic).claim(claims::<false>);
    let sampled = Sampling::new("p", "m", sound.clone(), Form::debug()).seeds(0..50).steps(20);
    let tried = ProptestCheck::new("p", "m", sound, Form::debug()).cases(50).steps(20);
    for outcome in [run(sampled), run(tried)] {
        assert!(is_green(&outcome), "{outcome:?}");
    }
}

/// During a partition, a message across it is not delivered, and may be dropped even without a drop budget.
/// After the partition heals, the message is delivered.
#[test]
fn a_message_across_a_partition_waits_or_is_lost() {
    let network = NetworkKind::Lossy { drops: 0, duplicates: 0 };
    let scope = Scope { network, partitions: 1, crashes: 0, ..scope::<false>(Persistence::Atomic) };
    let model = scope.clone();
    let offered = |world: &World<_, _>| {
        let mut events = Vec::new();
        model.actions(world, &mut events);
        let count = |is: fn(&Event<Ledger<false>>) -> bool| events.iter().filter(|event| is(event)).count();
        let arrive = count(|event| matches!(event, Event::Deliver(_)));
        (arrive, count(|event| matches!(event, Event::Drop(_))), events)
    };
    let take = |world: &World<_, _>, is: fn(&Event<Ledger<false>>) -> bool| {
        let event = offered(world).2.into_iter().find(is).expect("expected an enabled event");
        model.next_state(world, event).expect("expected the event to have a successor")
    };
    let init = model.init_states().remove(0);
    let asked = take(&init, |event| matches!(event, Event::Request { .. }));
    let (arrive, lost, _) = offered(&asked);
    assert!(arrive > 0 && lost == 0, "{arrive} may arrive, {lost} may be lost");
    let apart = take(&asked, |event| matches!(event, Event::Partition(_)));
    assert_eq!((offered(&apart).0, offered(&apart).1), (0, arrive));
    let whole = take(&apart, |event| matches!(event, Event::Heal));
    assert_eq!((offered(&whole).0, offered(&whole).1), (arrive, 0));
    let report = check(scope);
    assert!(report.unhit().is_empty(), "never taken: {:?}", report.unhit());
}
mod without_reduction;
