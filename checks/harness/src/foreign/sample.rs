//! Uses random walks to test whether a projection omits state that affects the system's behaviour.

use super::Foreign;
use super::consistency::differs;
use crate::steps::random::Random;
use crate::user_code::guard::caught;
use foldhash::quality::FixedState;
use hashbrown::HashMap;
use quorate_spec::words::plural;
use std::fmt;

/// The size of the sample that follows a search.
const AUDIT_WALKS: u64 = 128;
const AUDIT_STEPS: usize = 24;
const AUDIT_SUCCESSORS: u64 = 300;

/// Two event lists that lead to the same projection, but behave differently from there.
#[derive(Clone, PartialEq, Debug)]
pub struct Difference<E> {
    /// One list of events.
    pub one: Vec<E>,
    /// The other list.
    pub other: Vec<E>,
    /// The next event that gives different projections after the two lists; `None` if the two lists already
    /// enable different events.
    pub event: Option<E>,
}

/// The result of sampling a projection.
#[must_use]
#[derive(Clone, PartialEq, Debug)]
pub struct ProjectionSample<E> {
    /// The number of distinct projections reached.
    pub states: u64,
    /// The number of pairs compared: different event lists that lead to the same projection.
    pub pairs: u64,
    /// The number of next events that were compared, each by applying it after both lists of a pair.
    pub successors: u64,
    /// The first pair that behaves differently.
    pub difference: Option<Difference<E>>,
    /// The first event list after which two calls of `events` returned different results, with a description of
    /// the difference.
    pub inconsistent: Option<(Vec<E>, String)>,
    /// The first panic of the system: the events before it, and its message.
    pub panicked: Option<(Vec<E>, String)>,
}

impl<E> ProjectionSample<E> {
    /// Whether the sample passes: some pairs were compared, all behaved alike, and the system was consistent
    /// and never panicked.
    pub fn is_green(&self) -> bool {
        !self.is_over() && self.successors > 0
    }

    /// Whether a failure has been found, which ends the sampling.
    fn is_over(&self) -> bool {
        self.difference.is_some() || self.inconsistent.is_some() || self.panicked.is_some()
    }
}

impl<E> fmt::Display for ProjectionSample<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (states, pairs, successors) = (self.states, self.pairs, self.successors);
        write!(
            f,
            "{}, {} of paths to the same projection, {} compared",
            plural(states, "projection"),
            plural(pairs, "pair"),
            plural(successors, "successor")
        )
    }
}

/// Makes `walks` random walks of up to `steps` events. Whenever a new event list reaches a known projection, it
/// is compared with the first list that reached this projection. Both must enable the same events, and each
/// event must lead to the same projection. If that held for all such pairs, the projection would be sound, by
/// induction. A sample is evidence for this, not proof.
pub fn sample_projection<F: Foreign>(
    foreign: &F,
    seed: u64,
    walks: u64,
    steps: usize,
) -> ProjectionSample<F::Event> {
    sample_within(foreign, seed, walks, steps, u64::MAX)
}

/// Samples a projection that relies on `Debug` text. Returns the failure, if it merges states that behave differently.
pub(super) fn audit_identities<F: Foreign>(foreign: &F) -> Option<String> {
    let sample = sample_within(foreign, 0, AUDIT_WALKS, AUDIT_STEPS, AUDIT_SUCCESSORS);
    let Difference { one, other, event } = sample.difference?;
    let how = event.map_or("enable different events".to_owned(), |event| format!("differ after {event:?}"));
    Some(format!(
        "the projection is unsound: {one:?} and {other:?} have the same projection, but {how}; \
         `Rebuilt::identity` needs a `Debug` text that shows the whole of each start and input"
    ))
}

/// Like [`sample_projection`], but begins no further walk once it has compared so many `successors`.
fn sample_within<F: Foreign>(
    foreign: &F,
    seed: u64,
    walks: u64,
    steps: usize,
    successors: u64,
) -> ProjectionSample<F::Event> {
    let mut random = Random::new(seed);
    let mut paths: Paths<F> = HashMap::with_hasher(FixedState::default());
    let mut sample = ProjectionSample {
        states: 0,
        pairs: 0,
        successors: 0,
        difference: None,
        inconsistent: None,
        panicked: None,
    };
    for _ in 0..walks {
        let mut path = Vec::new();
        let walked = caught(|| walk(foreign, &mut path, steps, &mut random, &mut paths, &mut sample));
        if let Err(message) = walked {
            sample.panicked = Some((path, message));
        }
        if sample.is_over() || sample.successors >= successors {
            break;
        }
    }
    sample.states = paths.len() as u64;
    sample
}

/// For each projection, the event lists that are known to reach it.
type Paths<F> = HashMap<<F as Foreign>::Projection, Vec<Vec<<F as Foreign>::Event>>, FixedState>;

/// Makes one random walk. `path` holds its events so far, including the one being applied.
fn walk<F: Foreign>(
    foreign: &F,
    path: &mut Vec<F::Event>,
    steps: usize,
    random: &mut Random,
    paths: &mut Paths<F>,
    sample: &mut ProjectionSample<F::Event>,
) {
    let mut live = foreign.start();
    for _ in 0..steps {
        let known = paths.entry(foreign.project(&live)).or_default();
        if !known.contains(path) {
            if let Some(first) = known.first() {
                sample.pairs += 1;
                compare(foreign, first, path, sample);
            }
            known.push(path.clone());
        }
        if sample.is_over() {
            return;
        }
        let events = foreign.events(&live);
        let again = foreign.events(&live);
        sample.inconsistent = differs(&events, &again).map(|difference| (path.clone(), difference));
        if events.is_empty() || sample.is_over() {
            return;
        }
        let event = &events[random.below(events.len())];
        path.push(event.clone());
        foreign.apply(&mut live, event);
    }
}

fn compare<F: Foreign>(
    foreign: &F,
    one: &[F::Event],
    other: &[F::Event],
    sample: &mut ProjectionSample<F::Event>,
) {
    let differ = |event| Some(Difference { one: one.to_vec(), other: other.to_vec(), event });
    let offered = |path: &[F::Event]| foreign.events(&replay(foreign, path));
    let (events, others) = (offered(one), offered(other));
    if events != others {
        // Blame the projection only if the system is deterministic: replaying each list must enable the same
        // events as before.
        let inconsistent = [(one, &events), (other, &others)]
            .into_iter()
            .find_map(|(path, before)| Some((path.to_vec(), differs(before, &offered(path))?)));
        sample.difference = if inconsistent.is_some() { None } else { differ(None) };
        sample.inconsistent = inconsistent;
        return;
    }
    for event in events {
        let after = |path| {
            let mut live = replay(foreign, path);
            foreign.apply(&mut live, &event);
            foreign.project(&live)
        };
        sample.successors += 1;
        if after(one) != after(other) {
            sample.difference = differ(Some(event));
            return;
        }
    }
}

/// Replays `events` in a new system.
pub(super) fn replay<F: Foreign>(foreign: &F, events: &[F::Event]) -> F::Live {
    let mut live = foreign.start();
    for event in events {
        foreign.apply(&mut live, event);
    }
    live
}
