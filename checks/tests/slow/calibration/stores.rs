//! Tests that a search gives the same results however it stores states: whole or as fingerprints, packed or
//! not, and with or without symmetry reduction.

use quorate::adapter::Adapter;
use quorate::engine::{Options, Store, Symmetry, search, search_symmetric};
use quorate::verdict::Verdict;
use quorate_checks::calibration::eight_timers::{EightTimers, stateright_version};
use quorate_checks::calibration::two_phase_commit::{
    Messages, RmState, State, TmState, TwoPhaseCommit, canonical, packed::PackedTwoPhaseCommit, swaps,
};
use quorate_spec::{Claims, Kind, Spec};
use stateright::{Checker, Model};

type Canonical = (TmState, bool, bool, Vec<u8>);

fn symmetry() -> Symmetry<TwoPhaseCommit, Canonical> {
    Symmetry { canonical, images: swaps }
}

fn audit() -> Options {
    Options { store: Store::Audit, ..Options::single() }
}

#[test]
fn the_eight_timers_model_has_256_states() {
    let report = search(&EightTimers, &audit());
    assert_eq!(report.failures(), Vec::<String>::new());
    assert_eq!(report.unique_states, 256);
    assert_eq!(search(&EightTimers, &Options::single()).unique_states, 256);
}

#[test]
fn a_broken_hash_limits_stateright_to_nine_states_and_is_reported_by_our_audit() {
    let theirs = stateright_version().checker().spawn_bfs().join();
    assert_eq!(theirs.unique_state_count(), 9);
    theirs.assert_properties();
    let report = search(&Adapter::new(stateright_version()), &audit());
    assert_eq!(report.unique_states, 256);
    let audit = report.audit.as_ref().unwrap();
    assert_eq!(audit.hash_broken, 256 - 9);
    assert!(
        report
            .failures()
            .iter()
            .any(|line| line.contains("hash broken: 247 states with the hash of a different state"))
    );
    let (one, other) = audit.alike.as_ref().unwrap();
    assert_ne!(one, other);
    let Verdict::Violated(run) = &report.findings[0].verdict else {
        panic!("expected the violation that stateright misses")
    };
    assert_eq!(run.len(), 7);
}

#[test]
fn an_audit_of_a_sound_hash_passes_with_the_same_state_count() {
    let report = search(&TwoPhaseCommit::new(5), &audit());
    assert_eq!(report.failures(), Vec::<String>::new());
    assert_eq!((report.unique_states, report.collision_odds), (8_832, 0.0));
}

#[test]
fn packed_states_give_the_same_results_as_plain_ones() {
    for threads in [1, 2] {
        let options = Options { threads, ..Options::default() };
        let plain = search(&TwoPhaseCommit::planted(6), &options);
        let packed = PackedTwoPhaseCommit(TwoPhaseCommit::planted(6)).search(&options);
        assert_eq!(plain.levels, packed.levels);
        assert_eq!((plain.transitions, plain.coverage), (packed.transitions, packed.coverage));
        let (Verdict::Violated(one), Verdict::Violated(other)) =
            (&plain.findings[0].verdict, &packed.findings[0].verdict)
        else {
            panic!("expected a violation in both searches")
        };
        assert_eq!(one.actions().collect::<Vec<_>>(), other.actions().collect::<Vec<_>>());
        let model = PackedTwoPhaseCommit(TwoPhaseCommit::planted(6));
        let unfolded: Vec<State> = other.states().map(|state| model.unfold(*state)).collect();
        assert_eq!(one.states().collect::<Vec<_>>(), unfolded.iter().collect::<Vec<_>>());
    }
}

#[test]
fn two_phase_commit_has_the_known_orbit_counts() {
    for (managers, orbits) in [(5, 314), (7, 920), (8, 1_461)] {
        let report = search_symmetric(&TwoPhaseCommit::new(managers), &symmetry(), &Options::single());
        assert_eq!(report.failures(), Vec::<String>::new());
        assert_eq!(report.unique_states, orbits);
    }
}

#[test]
fn a_counterexample_found_under_symmetry_replays_at_any_thread_count() {
    let mut runs = Vec::new();
    for threads in [1, 2] {
        let model = TwoPhaseCommit::planted(7);
        let report = search_symmetric(&model, &symmetry(), &Options { threads, ..Options::default() });
        let Verdict::Violated(run) = &report.findings[0].verdict else { panic!("expected a violation") };
        assert_eq!(run.len(), 15);
        let mut state = model.init_states().remove(0);
        for (action, after) in &run.steps {
            state = model.next_state(&state, *action).unwrap();
            assert_eq!(state, *after);
        }
        runs.push(run.actions().copied().collect::<Vec<_>>());
    }
    assert_eq!(runs[0], runs[1]);
}

/// Two-phase commit with a claim about one particular manager.
#[derive(Clone)]
struct Favourite(TwoPhaseCommit);

impl Model for Favourite {
    type State = State;
    type Action = <TwoPhaseCommit as Model>::Action;
    fn init_states(&self) -> Vec<State> {
        self.0.init_states()
    }
    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        self.0.actions(state, actions);
    }
    fn next_state(&self, state: &State, action: Self::Action) -> Option<State> {
        self.0.next_state(state, action)
    }
}

impl Spec for Favourite {
    fn kinds(&self) -> Vec<Kind> {
        self.0.kinds()
    }
    fn kind(&self, action: &Self::Action) -> Kind {
        self.0.kind(action)
    }
    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("last", "the last manager never aborts while the others work", |_, state| {
            let (last, others) = state.rms.split_last().unwrap();
            *last != RmState::Aborted || others.iter().any(|rm| *rm != RmState::Working)
        });
    }
}

#[test]
fn a_claim_that_tells_symmetric_states_apart_is_caught() {
    let symmetry: Symmetry<Favourite, Canonical> = Symmetry {
        canonical: |model, state| canonical(&model.0, state),
        images: |model, state| swaps(&model.0, state),
    };
    let report = search_symmetric(&Favourite(TwoPhaseCommit::new(3)), &symmetry, &Options::single());
    let told_apart = "last: symmetric states give different results".to_owned();
    assert!(report.asymmetries.contains(&told_apart), "{:?}", report.asymmetries);
    assert!(!report.is_green());
}

#[test]
fn a_canonical_form_that_merges_inequivalent_states_is_caught() {
    let symmetry: Symmetry<TwoPhaseCommit, Canonical> = Symmetry {
        // Swapping the states of two managers without their messages is not a symmetry.
        images: |_, state| {
            let mut image = state.clone();
            image.rms.swap(0, 1);
            vec![image]
        },
        canonical: |model, state| {
            let messages = state.messages.iter().filter(|message| !matches!(message, Messages::Prepared(_)));
            canonical(model, &State { messages: messages.copied().collect(), ..state.clone() })
        },
    };
    let report = search_symmetric(&TwoPhaseCommit::new(3), &symmetry, &Options::single());
    assert!(report.asymmetries.contains(&"symmetric states have different successors".to_owned()));
}
