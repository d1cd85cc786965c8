//! A mapping with unlogged steps, for ids that a model cannot list.

use super::*;
use quorate::validate::{EventMapping, Objection, Rules, Taken, UnloggedSteps};
use std::collections::BTreeSet;

/// At most two clients have a seat.
struct Seats;

#[derive(Clone, PartialEq, Debug, serde::Deserialize)]
#[serde(tag = "action", content = "id")]
enum Step {
    Grant(u64),
    Renew(u64),
    Expire(u64),
}

impl Model for Seats {
    type State = BTreeSet<u64>;
    type Action = Step;

    fn init_states(&self) -> Vec<Self::State> {
        vec![BTreeSet::new()]
    }

    fn actions(&self, seated: &Self::State, steps: &mut Vec<Step>) {
        steps.extend(seated.iter().copied().map(Step::Expire));
    }

    fn next_state(&self, seated: &Self::State, step: Step) -> Option<Self::State> {
        let mut next = seated.clone();
        let is_allowed = match step {
            Step::Grant(id) => next.len() < 2 && next.insert(id),
            Step::Renew(id) => next.contains(&id),
            Step::Expire(id) => next.remove(&id),
        };
        is_allowed.then_some(next)
    }
}

impl Spec for Seats {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Grant"), Kind("Renew"), Kind("Expire")]
    }

    fn kind(&self, step: &Step) -> Kind {
        match step {
            Step::Grant(_) => Kind("Grant"),
            Step::Renew(_) => Kind("Renew"),
            Step::Expire(_) => Kind("Expire"),
        }
    }

    fn is_guarded(&self) -> bool {
        true
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always("alone", "client 0 sits alone", |_, seated| seated.len() == 1)
            .when(|_, seated| seated.contains(&0));
    }
}

#[derive(Clone, Default, Hash)]
struct Seated(BTreeSet<u64>);

impl EventMapping for Seated {
    type Event = Step;

    fn kinds(&self) -> Vec<Kind> {
        Seats.kinds()
    }

    fn observe(&mut self, _: usize, step: Step, taken: &mut Taken) -> Result<(), Objection> {
        Rules::new(Seats).take(&mut self.0, step, taken)
    }

    fn variables(&self) -> Vec<(&str, &dyn std::fmt::Debug)> {
        vec![("seated", &self.0)]
    }

    fn unlogged_steps() -> Option<UnloggedSteps<Self>> {
        Some(UnloggedSteps::new(Seats, |seated: &mut Self| &mut seated.0))
    }
}

const GRANTS: &str = r#"{"action": "Grant", "id": 701}
{"action": "Grant", "id": 802}
{"action": "Grant", "id": 903}"#;
const RENEWALS: [&str; 2] = [r#"{"action": "Renew", "id": 701}"#, r#"{"action": "Renew", "id": 802}"#];

fn expiring() -> Validator {
    Validator::mapped::<Seated>().unlogged(["Expire"])
}

#[test]
fn a_later_event_decides_which_step_was_unlogged() {
    for renewal in RENEWALS {
        let validation = accepted(&expiring(), &[&[GRANTS, renewal]]);
        assert_named(&validation, "Assumed 1 unlogged step: Expire ×1.");
        assert_named(&validation, "alone (no run triggered");
    }

    let validation = try_validate(&expiring(), &[&[GRANTS, RENEWALS[0], RENEWALS[1]]]).unwrap();
    assert!(matches!(&validation.verdict, LogVerdict::Rejected(event) if event.line == 5), "{validation}");
    assert_eq!(validation.trace.unwrap().harness.unwrap().steps[3].label, "Expire(802) (unlogged)");
}

#[test]
fn only_the_declared_kinds_are_assumed() {
    assert_eq!(rejected(&Validator::mapped::<Seated>(), &[&[GRANTS]]).line, 3);
    assert_eq!(rejected(&Validator::mapped::<Seated>().unlogged(["Renew"]), &[&[GRANTS]]).line, 3);
}

#[test]
fn neither_a_cut_search_nor_a_malformed_event_is_a_rejection() {
    assert_eq!(try_validate(&expiring().budget(4), &[&[GRANTS]]).unwrap().verdict, LogVerdict::Unknown);

    let error = try_validate(&expiring(), &[&[GRANTS, r#"{"action": "Renew"}"#]]).unwrap_err();
    assert!(error.to_string().contains("p0:4: missing field `id`"), "{error}");
}

#[test]
fn a_mapping_does_not_overlook_a_misnamed_action() {
    let lines = GRANTS.replace(r#""action": "Grant", "id": 903"#, r#""step": "Grant", "id": 903"#);
    assert_undecided(&Validator::mapped::<Seated>(), &[&[&lines]], &["p0:3", "`step`"]);
}
