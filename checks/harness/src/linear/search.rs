//! Searches for a linearization. Each configuration (a set of linearized operations and the resulting state) is
//! examined only once.

use super::history::OperationId;
use super::part::Part;
use super::rules::{Choice, Rules};
use super::sets::{Done, Taken};
use crate::user_code::guard::quietly;
use foldhash::quality::FixedState;
use hashbrown::HashMap;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The fast search linearizes at most this many operations of unknown outcome in a row. The limit is raised if
/// the history has more such operations.
const MAX_UNKNOWN_IN_A_ROW: usize = 1_000;

/// A metered search counts one step for this many items that it scans or copies.
const ITEMS_PER_STEP: usize = 32;

/// The number of steps after which [`search_both`] decides which search continues.
const TURN: u64 = 1_000;

/// The estimated overhead of a configuration's small allocations.
const ALLOCATION_BYTES: usize = 128;

/// The result of a search.
pub(crate) enum Found {
    /// An order that explains every response. It contains the operations of unknown outcome that took effect.
    Order(Vec<OperationId>),
    /// No linearization exists.
    Nothing {
        /// The longest partial linearization found.
        longest: Vec<OperationId>,
    },
    /// The budget ran out.
    Cut {
        /// The longest partial linearization found.
        longest: Vec<OperationId>,
    },
}

/// The operations that took effect so far, and the resulting state.
struct Configuration<State> {
    done: Done,
    taken: Taken,
    state: State,
    /// The index in [`Search::trail`] of the last operation that took effect; 0 in the initial configuration.
    at: usize,
    /// The number of operations of unknown outcome since the last answered one.
    row: usize,
    /// Whether the successors by answered operations have already been generated, so that only operations of
    /// unknown outcome remain to be tried.
    answered: bool,
}

/// The priority of a configuration: most answered operations first, less [`Rules::PATIENCE`] for each unknown
/// one; then fewest unknown ones.
type Priority = (i64, Reverse<usize>);

impl<State> Configuration<State> {
    fn priority(&self, patience: usize) -> Priority {
        // If only unknown operations remain to be tried, every successor has one more of them, so count that
        // one already.
        let taken = self.taken.len() + usize::from(self.answered);
        (self.done.len() as i64 - (patience * taken) as i64, Reverse(taken))
    }
}

/// How often an operation of unknown outcome may take effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Unknowns {
    /// At most once: the exact search.
    Once,
    /// Any number of times: the fast, over-approximating search. It need not remember which operations took
    /// effect. If it finds no linearization, none exists.
    Often,
}

struct Search<'a, 'h, S: Rules, O, R> {
    rules: &'a S,
    part: &'a Part<'h, O, R>,
    unknowns: Unknowns,
    /// The visited configurations. Maps (answered operations, state) to the sets of unknown operations with
    /// which that pair was reached.
    seen: HashMap<(Done, S::State), Vec<Taken>, FixedState>,
    /// A tree of the explored orders: each entry holds the index of its predecessor entry, and the operation
    /// taken.
    trail: Vec<(usize, OperationId)>,
    /// The greatest number of answered operations in any configuration so far, and that configuration's index
    /// in `trail`.
    longest: (usize, usize),
    /// The configurations examined, plus the other work if the rules are [`Rules::METERED`].
    steps: u64,
    /// An estimate of the memory that the configurations so far hold outside `seen` and `trail`.
    configuration_bytes: usize,
    /// Configurations to examine, by priority. Among equals, the last one added comes first.
    open: BTreeMap<Priority, Vec<Configuration<S::State>>>,
}

/// The fast search, which lets operations of unknown outcome take effect any number of times. Its refutations
/// are sound. It may visit unreachable states, so a panic of the specification yields [`Found::Cut`] instead of
/// an error. It also gives up after [`MAX_UNKNOWN_IN_A_ROW`] unknown operations in a row, because a state such
/// as a queue would grow without bound.
pub(super) fn search_fast<O, R>(rules: &impl Rules, part: &Part<'_, O, R>, budget: u64) -> (Found, u64) {
    // After a panic, the number of configurations examined is unknown. Report 1: this function is called
    // rarely, so the error in the budget is small.
    let cut = |_| (Found::Cut { longest: Vec::new() }, 1);
    quietly(|| search(rules, part, Unknowns::Often, budget)).unwrap_or_else(cut)
}

/// Searches for an order of `part`. Returns the result, and the number of steps taken, at most `budget`.
pub(super) fn search<O, R>(
    rules: &impl Rules,
    part: &Part<'_, O, R>,
    unknowns: Unknowns,
    budget: u64,
) -> (Found, u64) {
    let mut search = Search::new(rules, part, unknowns);
    let ending = search.run(budget);
    (search.found(ending), search.steps.min(budget))
}

/// Runs the exact search, and gives the fast search a turn whenever the exact one makes no progress. The result is
/// that of the exact search, unless the fast one refutes first. Subtracts the steps of both from `left`.
///
/// A search that is cut while steps are left has reached `max_bytes`.
pub(super) fn search_both<O, R>(
    rules: &impl Rules,
    part: &Part<'_, O, R>,
    left: &mut u64,
    max_bytes: u64,
) -> Found {
    let mut exact = Search::new(rules, part, Unknowns::Once);
    let mut fast = (!part.maybe.is_empty()).then(|| Search::new(rules, part, Unknowns::Often));
    loop {
        let before = exact.longest.0;
        let ending = exact.take_turn(left);
        let bytes = exact.bytes() + fast.as_ref().map_or(0, Search::bytes);
        if ending != Ending::Paused || *left == 0 || bytes > max_bytes {
            return exact.found(ending);
        }
        match fast.as_mut().filter(|_| exact.longest.0 == before).map(|fast| fast.take_turn(left)) {
            Some(Ending::Exhausted) => return exact.found(Ending::Exhausted),
            Some(Ending::Complete(_) | Ending::Endless) => fast = None,
            Some(Ending::Paused) | None => {}
        }
    }
}

/// Why a search stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    /// The order that ends at this index in [`Search::trail`] has every answered operation.
    Complete(usize),
    /// No configuration is left.
    Exhausted,
    /// The budget is spent. The search can continue with a larger one.
    Paused,
    /// Too many operations of unknown outcome followed each other.
    Endless,
}

impl<'a, 'h, S: Rules, O, R> Search<'a, 'h, S, O, R> {
    fn new(rules: &'a S, part: &'a Part<'h, O, R>, unknowns: Unknowns) -> Self {
        let (seen, open) = (HashMap::with_hasher(FixedState::default()), BTreeMap::new());
        let mut search = Search {
            rules,
            part,
            unknowns,
            seen,
            trail: Vec::new(),
            longest: (0, 0),
            steps: 0,
            configuration_bytes: 0,
            open,
        };
        let (done, taken, state) = (Done::default(), Taken::default(), rules.init());
        search.meet(Configuration { done, taken, state, at: 0, row: 0, answered: false });
        search
    }

    /// Searches until the total number of steps reaches `budget`.
    fn run(&mut self, budget: u64) -> Ending {
        while let Some(mut configuration) = self.next() {
            if configuration.done.len() == self.part.answered.len() {
                return Ending::Complete(configuration.at);
            }
            if self.steps >= budget && (S::METERED || !configuration.answered) {
                self.push(configuration);
                return Ending::Paused;
            }
            if configuration.answered {
                self.take_unknown(&configuration);
                continue;
            }
            if configuration.row > MAX_UNKNOWN_IN_A_ROW.max(self.part.maybe.len()) {
                return Ending::Endless;
            }
            self.steps += 1;
            if self.take_answered(&configuration) == Choice::Open && !self.part.maybe.is_empty() {
                configuration.answered = true;
                self.push(configuration);
            }
        }
        Ending::Exhausted
    }

    /// Searches for one [`TURN`], and subtracts the steps from `left`.
    fn take_turn(&mut self, left: &mut u64) -> Ending {
        let before = self.steps;
        let ending = self.run(before + TURN.min(*left));
        *left = left.saturating_sub(self.steps - before);
        ending
    }

    /// An upper estimate of the memory in use. A table that doubles briefly needs three times its size.
    fn bytes(&self) -> u64 {
        let seen = self.seen.capacity() * size_of::<((Done, S::State), Vec<Taken>)>();
        let trail = self.trail.capacity() * size_of::<(usize, OperationId)>();
        (3 * (seen + trail) + self.configuration_bytes) as u64
    }

    fn found(&self, ending: Ending) -> Found {
        match ending {
            Ending::Complete(at) => Found::Order(self.order(at)),
            Ending::Exhausted => Found::Nothing { longest: self.order(self.longest.1) },
            Ending::Paused | Ending::Endless => Found::Cut { longest: self.order(self.longest.1) },
        }
    }

    fn push(&mut self, configuration: Configuration<S::State>) {
        self.open.entry(configuration.priority(S::PATIENCE)).or_default().push(configuration);
    }

    fn charge(&mut self, steps: usize) {
        if S::METERED {
            self.steps += steps as u64;
        }
    }

    fn next(&mut self) -> Option<Configuration<S::State>> {
        let mut best = self.open.last_entry()?;
        let configuration = best.get_mut().pop();
        if best.get().is_empty() {
            best.remove();
        }
        configuration
    }

    /// The answered operations that may be linearized next: those that were invoked before the earliest
    /// response among the remaining operations. Also returns the time of that response.
    fn ready(&mut self, done: &Done) -> (Vec<usize>, u64) {
        let (mut ready, mut first_return) = (Vec::new(), u64::MAX);
        for index in done.missing(self.part.answered.len()) {
            let operation = &self.part.answered[index];
            if operation.invoked > first_return {
                break;
            }
            ready.push(index);
            first_return = first_return.min(operation.returned);
        }
        self.charge(ready.len() / ITEMS_PER_STEP);
        (ready, first_return)
    }

    fn take_answered(&mut self, from: &Configuration<S::State>) -> Choice {
        let mut ready = self.ready(&from.done).0;
        let choice = self.rules.choose(&from.state, &mut ready);
        // Iterate in reverse, because the configuration added last is examined first.
        for index in ready.into_iter().rev() {
            for state in self.rules.answered(&from.state, index, &from.done) {
                self.trail.push((from.at, self.part.answered[index].id));
                let (done, taken, at) = (from.done.with(index), from.taken.clone(), self.trail.len());
                self.meet(Configuration { done, taken, state, at, row: 0, answered: false });
            }
        }
        choice
    }

    fn take_unknown(&mut self, from: &Configuration<S::State>) {
        let (ready, first_return) = self.ready(&from.done);
        let part = self.part;
        let groups = self.rules.useful_groups(&from.state, &ready, first_return);
        self.charge(groups.len());
        let untaken = groups.into_iter().filter_map(|group| {
            let group = &part.groups[group];
            group.get(group.partition_point(|index| from.taken.contains(*index))).copied()
        });
        let mut next: Vec<usize> =
            untaken.filter(|index| part.maybe[*index].invoked <= first_return).collect();
        next.sort_unstable();
        for index in next {
            for state in self.rules.unknown(&from.state, index, &from.done) {
                let taken = match self.unknowns {
                    Unknowns::Once => from.taken.with(index),
                    Unknowns::Often => from.taken.clone(),
                };
                self.charge(taken.words() / ITEMS_PER_STEP);
                self.trail.push((from.at, part.maybe[index].id));
                let (done, at) = (from.done.clone(), self.trail.len());
                self.meet(Configuration { done, taken, state, at, row: from.row + 1, answered: false });
            }
        }
    }

    /// Adds a configuration, unless an earlier one subsumes it.
    fn meet(&mut self, configuration: Configuration<S::State>) {
        let key = (configuration.done.clone(), configuration.state.clone());
        let known = self.seen.entry(key).or_default();
        let state_size = self.rules.size(&configuration.state);
        let items = known.len() + configuration.done.gaps() + state_size;
        let is_new = !known.iter().any(|taken| taken.is_subset(&configuration.taken));
        if is_new {
            // Most lists never get a second entry.
            known.reserve_exact(usize::from(known.is_empty()));
            known.push(configuration.taken.clone());
        }
        self.charge(1 + items / ITEMS_PER_STEP);
        if !is_new {
            // Removes the step that led here from the trail; nothing refers to it.
            self.trail.pop();
            return;
        }

        self.configuration_bytes += ALLOCATION_BYTES
            + size_of_val(&configuration)
            + size_of::<u32>() * configuration.done.gaps()
            + size_of::<u64>() * (configuration.taken.words() + state_size);
        if configuration.done.len() > self.longest.0 {
            self.longest = (configuration.done.len(), configuration.at);
        }
        self.push(configuration);
    }

    fn order(&self, mut at: usize) -> Vec<OperationId> {
        let mut order = Vec::new();
        while at > 0 {
            let (before, id) = self.trail[at - 1];
            order.push(id);
            at = before;
        }
        order.reverse();
        order
    }
}
