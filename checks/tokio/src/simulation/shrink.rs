//! Removes the deviations without which a random run fails alike.

use super::guide::Guide;
use super::platform::{execute, execute_guided};
use super::replay::{describe, follow};
use super::run::{Choice, Detail, Failure, Run};
use super::setup::Subject;

/// Shrinking ends once it has spent both this many runs and this many steps. It counts no time, so that its
/// result repeats.
const MIN_RUNS: u64 = 60;
const MIN_STEPS: u64 = 50_000;

/// Shrinking by labels describes a run for each pair of deviations, so it is kept for plans up to this size.
const MAX_LABELLED_DEVIATIONS: usize = 12;
const MAX_LABELLED_STEPS: u64 = 2_000;

/// `run` has failed with the deviations of `prefix`, and with those that its guide has added.
pub(super) fn shrink(subject: &Subject, prefix: Vec<Choice>, run: Run) -> Vec<Choice> {
    let _silence = quorate::logs::silence();
    let run = by_cues(subject, &prefix, run);

    let mut plan = prefix;
    plan.extend(run.guided.iter().map(|(choice, _)| *choice));
    if plan.len() <= MAX_LABELLED_DEVIATIONS && run.length <= MAX_LABELLED_STEPS {
        return by_labels(subject, plan, &run);
    }
    plan
}

/// Removes ever smaller groups of the guided deviations. Each attempt takes one run.
fn by_cues(subject: &Subject, prefix: &[Choice], mut best: Run) -> Run {
    let mut runs = 0;
    let mut steps = 0;
    let mut group = best.guided.len();
    while group > 0 {
        let before = best.guided.len();
        let mut end = before;
        while end > 0 && (runs < MIN_RUNS || steps < MIN_STEPS) {
            let start = end.saturating_sub(group);
            let kept = best.guided[..start].iter().chain(&best.guided[end..]);
            let cues = Vec::from_iter(kept.map(|(_, cue)| *cue));

            let run = execute_guided(subject, prefix, &Guide::following(&cues));
            runs += 1;
            steps += run.length;
            if fail_alike(&run, &best) {
                best = run;
            }
            end = start.min(best.guided.len());
        }

        // One removal can make another possible.
        if group > 1 || best.guided.len() == before {
            group /= 2;
        }
    }
    best
}

/// Removes single deviations, and moves the later ones to the nearest place with the same label.
fn by_labels(subject: &Subject, mut plan: Vec<Choice>, failed: &Run) -> Vec<Choice> {
    let mut wanted = Vec::new();
    for (index, choice) in plan.iter().enumerate() {
        let offers = describe(subject, &plan[..index]).offers;
        let Some(offer) = offers.into_iter().find(|offer| offer.choice == *choice) else { return plan };
        wanted.push((choice.at, offer.label));
    }

    for index in (0..wanted.len()).rev() {
        let removed = wanted.remove(index);
        match follow(subject, &wanted) {
            Some(shorter) if fail_alike(&execute(subject, &shorter, Detail::Verdict), failed) => {
                plan = shorter
            }
            _ => wanted.insert(index, removed),
        }
    }
    plan
}

/// Whether two runs fail with the same message. Its numbers may differ, such as times, terms and counts.
fn fail_alike(one: &Run, other: &Run) -> bool {
    let words = |text: &str| text.replace(|character: char| character.is_ascii_digit(), "");
    let place = |text: &str| text.split(": ").next().map(str::to_owned);
    match (&one.failure, &other.failure) {
        (Some(Failure::Panic(one)), Some(Failure::Panic(other))) => {
            place(one) == place(other) && words(one) == words(other)
        }
        (Some(Failure::Unfinished(one)), Some(Failure::Unfinished(other))) => {
            // A shorter run may leave fewer clients waiting besides the first.
            one.split(" never finishes").next() == other.split(" never finishes").next()
                && one.rsplit(": ").next().map(words) == other.rsplit(": ").next().map(words)
        }
        _ => false,
    }
}
