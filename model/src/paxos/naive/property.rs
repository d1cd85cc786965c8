//! The claims about the naive Paxos. Real Paxos satisfies them; the table in [`super`] shows which of them
//! each variant breaks.

use quorate_spec::words::{list, or_none};
use quorate_spec::{Claims, Reason, Step, Violation};

use super::Naive;
use super::action::Action;
use super::state::{Number, State};

/// Adds the claims that apply to the configured model.
pub(super) fn claims(model: &Naive, claims: &mut Claims<Naive>) {
    if model.learners > 1 {
        claims
            .always("PX-S1", "agreement: no two learners have learned different values", agreement)
            .because(why_no_agreement)
            .when(two_have_learned);
    }

    claims
        .always("PX-S2", "validity: a learned value was proposed", validity)
        .because(why_invalid)
        .when(learned)
        .always_step("PX-S4", "stability: a learned value never changes", stability)
        .because(why_unstable)
        .when_step(learned_before)
        .at_end("PX-L1", "termination: a value is learned by the end of every run", ends_learned)
        .sometimes("PX-R1", "a value is chosen: a learner has learned it", learned);
}

/// PX-S1. *Paxos Made Simple* §2.1: "only a single value is chosen".
pub fn agreement(_: &Naive, state: &State) -> Result<(), Reason> {
    let mut learned = values(state);
    let first = learned.next();
    if learned.all(|value| Some(value) == first) {
        return Ok(());
    }

    // Point at the learned values in the state. `why_no_agreement` supplies the text.
    let mut reason = Reason::default();
    for (id, learner) in state.learners.iter().enumerate() {
        if learner.learned.is_some() {
            reason = reason.rests_on(format!("learners.{id}.learned"));
        }
    }
    Err(reason)
}

/// PX-S2. *Paxos Made Simple* §2.1: "only a value that has been proposed may be chosen".
pub fn validity(_: &Naive, state: &State) -> bool {
    values(state).all(|value| state.drawn.contains(&Some(value)))
}

/// PX-S4. *Paxos Made Simple* §2.1: "a process never learns that a value has been chosen unless it actually has been",
/// so a learned value never changes.
pub fn stability(_: &Naive, before: &State, _: &Action, after: &State) -> bool {
    before
        .learners
        .iter()
        .zip(&after.learners)
        .all(|(before, after)| before.learned.is_none() || before.learned == after.learned)
}

/// PX-L1. *Paxos Made Simple* §2.1: "some proposed value is eventually chosen".
pub fn ends_learned(model: &Naive, state: &State) -> Result<(), String> {
    if learned(model, state) {
        return Ok(());
    }

    let known = (0..).zip(&state.learners).map(|(number, learner)| {
        let agreed =
            learner.agreed.iter().map(|(acceptor, value)| format!("{value} from acceptor {acceptor}"));
        let agreed = agreed.collect::<Vec<_>>().join(", ");
        let agreed = if agreed.is_empty() { "nothing".to_owned() } else { agreed };
        format!("learner {number} has received {agreed}")
    });

    Err(format!(
        "no further step is possible, and too few acceptors agree for a value to be learned: {}",
        known.collect::<Vec<_>>().join("; ")
    ))
}

/// PX-R1: a learner has learned a value.
pub fn learned(_: &Naive, state: &State) -> bool {
    values(state).next().is_some()
}

/// Whether two learners have each learned a value, so that agreement could be violated.
pub fn two_have_learned(_: &Naive, state: &State) -> bool {
    values(state).count() >= 2
}

/// Whether some learner had already learned a value before the step.
pub fn learned_before(model: &Naive, before: &State, _: &Action, _: &State) -> bool {
    learned(model, before)
}

fn values(state: &State) -> impl Iterator<Item = Number> {
    state.learners.iter().filter_map(|learner| learner.learned)
}

/// Explains a violation of PX-S1 (no two learners have learned different values).
fn why_no_agreement(run: &Violation<Naive>) -> Option<String> {
    let state = run.last;
    let learned = state.learners.iter().enumerate().filter_map(|(id, learner)| {
        let when = run.when(|past| past.learners[id].learned == learner.learned);
        Some(format!("learner {id} learned the value {} {when}", learner.learned?))
    });
    Some(list(learned))
}

/// Explains a violation of PX-S2 (a learned value was proposed).
fn why_invalid(run: &Violation<Naive>) -> Option<String> {
    let state = run.last;
    let value = values(state).find(|value| !state.drawn.contains(&Some(*value)))?;
    Some(format!(
        "the value {value} is learned, but the proposers have proposed {}",
        list(state.drawn.iter().flatten())
    ))
}

/// Explains a violation of PX-S4 (a learned value never changes).
fn why_unstable(run: &Violation<Naive>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    before.learners.iter().zip(&after.learners).enumerate().find_map(|(id, (old, new))| {
        let value = old.learned?;
        if new.learned == Some(value) {
            return None;
        }

        let when = run.when(|past| past.learners[id].learned == old.learned);
        Some(format!(
            "learner {id} learned the value {value} {when}, and now replaces it with {}",
            or_none(new.learned)
        ))
    })
}
