//! A log is rejected only after every order has been tried.

use super::*;
use serde_json::json;

/// Each process counts for itself.
#[derive(Default)]
struct Counters {
    /// Whether the state records which of the processes 1 and 2 began.
    has_race: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Counts {
    of: [usize; 10],
    winner: Option<usize>,
}

#[derive(Clone, PartialEq, Debug)]
enum Step {
    Count(usize),
    /// Allowed only while the processes 1 and 2 are at certain counts.
    Meet,
}

impl Model for Counters {
    type State = Counts;
    type Action = Step;

    fn init_states(&self) -> Vec<Counts> {
        vec![Counts::default()]
    }

    fn actions(&self, _: &Counts, steps: &mut Vec<Step>) {
        steps.extend((0..10).map(Step::Count).chain([Step::Meet]));
    }

    fn next_state(&self, counts: &Counts, step: Step) -> Option<Counts> {
        let mut next = counts.clone();
        let Step::Count(process) = step else { return (counts.of[1..3] == [1, 9]).then_some(next) };

        next.of[process] += 1;
        if self.has_race && process > 0 {
            next.winner.get_or_insert(process);
        }
        Some(next)
    }
}

/// A kind for each process spares the tests most comparisons.
const COUNTS: [&str; 10] = ["A", "B", "C", "D", "E", "F", "G", "H", "I", "J"];

impl Spec for Counters {
    fn kinds(&self) -> Vec<Kind> {
        COUNTS.into_iter().chain(["Meet"]).map(Kind).collect()
    }

    fn kind(&self, step: &Step) -> Kind {
        Kind(if let Step::Count(process) = step { COUNTS[*process] } else { "Meet" })
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

#[test]
fn an_impossible_value_in_ten_linked_files_is_named_early_without_a_verdict() {
    let mut texts = vec![String::new(); 10];
    for count in 0..370_usize {
        for (process, text) in texts.iter_mut().enumerate() {
            let cause = count.checked_sub(3).map(|earlier| 10 * earlier + (process + 1) % 10);
            let mut event =
                json!({ "action": COUNTS[process], "send": 10 * count + process, "receive": cause });
            if (process, count) == (4, 99) {
                event["state.of.4"] = 999.into();
            }
            *text += &format!("{event}\n");
        }
    }

    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    let validation =
        try_validate(&Validator::new(Counters::default()), &Vec::from_iter(texts.chunks(1))).unwrap();
    assert_eq!(validation.verdict, LogVerdict::Unknown);
    for part in
        ["probably no action explains", "p4:100.", "`state.of.4` is 999 in the event, but 100 in the model"]
    {
        assert!(validation.to_string().contains(part), "{validation}");
    }
    assert!(validation.states < 37_000 && validation.to_string().contains("Reduction: "), "{validation}");
}

/// Validates `event` next to two processes that have so many orders that the search gets stuck.
fn beside_two_counters(validator: &Validator, event: &str) -> Validation {
    let [one, other] = [1, 2].map(|process| {
        format!("{}\n", json!({ "action": COUNTS[process] })).repeat(80)
            + &json!({ "send": process }).to_string()
    });

    let validation = try_validate(validator, &[&[event], &[&one], &[&other]]).unwrap();
    assert!(validation.states > 4_096, "{validation}");
    validation
}

#[test]
fn an_event_that_needs_a_rare_order_is_accepted() {
    let cases = [
        (false, r#"{"state.of.1": 1, "state.of.2": 9}"#),
        (false, r#"{"action": "Meet"}"#),
        (true, r#"{"state.winner": 2, "receive": [1, 2]}"#),
    ];

    for (has_race, event) in cases {
        let validation = beside_two_counters(&Validator::new(Counters { has_race }), event);
        assert_eq!(validation.verdict, LogVerdict::Accepted, "{validation}");
    }
}

#[test]
fn an_impossible_event_is_rejected_if_the_budget_covers_every_order() {
    let validation =
        beside_two_counters(&Validator::new(Counters::default()), r#"{"action": "A", "arg0": 5}"#);
    assert!(
        matches!(validation.verdict, LogVerdict::Rejected(_)) && validation.states >= 81 * 81,
        "{validation}"
    );
}

/// A semaphore with two permits. The state counts those that are held.
struct Permits;

#[derive(Clone, PartialEq, Debug)]
enum Call {
    Acquire { granted: bool },
    Release,
    Other,
}

impl Model for Permits {
    type State = u8;
    type Action = Call;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, held: &u8, calls: &mut Vec<Call>) {
        calls.extend([Call::Acquire { granted: *held < 2 }, Call::Release, Call::Other]);
    }

    fn next_state(&self, held: &u8, call: Call) -> Option<u8> {
        match call {
            Call::Acquire { granted } => Some(held + u8::from(granted)),
            Call::Release => held.checked_sub(1),
            Call::Other => Some(*held),
        }
    }
}

impl Spec for Permits {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Acquire"), Kind("Release"), Kind("Other")]
    }

    fn kind(&self, call: &Call) -> Kind {
        match call {
            Call::Acquire { .. } => Kind("Acquire"),
            Call::Release => Kind("Release"),
            Call::Other => Kind("Other"),
        }
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

#[test]
fn a_refusal_that_needs_two_brief_holders_at_once_is_never_rejected() {
    for (unrelated, verdict) in [(70, LogVerdict::Accepted), (1_500, LogVerdict::Unknown)] {
        let rest = vec![r#"{"action": "Other"}"#; unrelated].join("\n");
        let holder = [r#"{"action": "Acquire", "granted": true}"#, r#"{"action": "Release"}"#, &rest];
        // The lines of the second holder come too late for the order that the search tries first.
        let late = [&[r#"{"action": "Other"}"#; 3][..], &holder].concat();
        let refused = [r#"{"action": "Acquire", "granted": false}"#, &rest];

        let validation = try_validate(&Validator::new(Permits), &[&holder, &late, &refused]).unwrap();
        assert_eq!(validation.verdict, verdict, "{validation}");
    }
}
