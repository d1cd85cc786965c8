//! Explains a search that does not end: names a field that keeps growing, with a run.
//!
//! An infinite state space has arbitrarily long runs that repeat no state. A randomised depth-first search looks for
//! one. A number or a length that reaches a new maximum in every part of that run is reported. This is a hint: the
//! field may have a bound beyond the run.
//!
//! The heuristic misses a field that grows less than once in 40 steps.

use super::Form;
use super::notation::{Form as Structure, Notation};
use crate::engine::fingerprint;
use crate::steps;
use crate::steps::random::Random;
use crate::trace::sorting::SharedSort;
use crate::user_code::guard::quietly;
use quorate_spec::{Kind, Spec};
use serde_json::Value;
use std::collections::{BTreeMap, HashSet};
use std::fmt::{self, Debug, Display, Write};
use std::hash::Hash;
use std::time::{Duration, Instant};

/// The number of states of the run. A `u8` that counts its steps does not overflow.
const LENGTH: usize = 240;
/// The run is divided into parts of this many states.
const PART: usize = 40;
/// One state in this many is measured. A prime is unlikely to be the period of a loop.
const STRIDE: usize = 7;
/// The number of depth-first searches, and the number of steps of each.
const ATTEMPTS: u64 = 12;
const STEPS_PER_ATTEMPT: usize = 5_000;
/// The diagnosis gives up after this long, because the user has already waited for the search.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Only this many elements of a collection are measured.
const MAX_ELEMENTS: usize = 16;
/// The run is printed until the field has grown this often.
const SHOWN_INCREASES: usize = 3;

/// Why the state space of `model` may be infinite, in several lines. `advice` is the model's own [`Spec::growth`].
pub(crate) fn explain_growth<M>(
    model: &M,
    form: Form<M>,
    advice: &dyn Fn() -> Option<String>,
) -> Option<String>
where
    M: Spec<State: Hash, Action: Clone + Debug>,
{
    let text = explain(&mut Stack { model, form, frames: Vec::new() }, advice);
    model.hooks().forget();
    text
}

/// A run that can be extended and shortened. The trait hides the model's types, so the rest is compiled once.
trait Path {
    /// Starts anew in a random initial state, and returns its fingerprint.
    fn restart(&mut self, random: &mut Random) -> Option<u128>;
    /// Lists the actions of the last state, and returns their kinds.
    fn expand(&mut self) -> Vec<Kind>;
    /// Keeps the states up to `index`, and takes an action from there. Returns the fingerprint of the next state.
    fn branch(&mut self, index: usize, action: usize) -> Option<u128>;
    fn variables(&self, index: usize) -> Value;
    /// The label of the step to the state at `index`.
    fn label(&self, index: usize) -> String;
}

struct Stack<'m, M: Spec> {
    model: &'m M,
    form: Form<M>,
    frames: Vec<Frame<M>>,
}

struct Frame<M: Spec> {
    state: M::State,
    actions: Vec<M::Action>,
    /// The index of the action that leads to the next frame.
    taken: usize,
}

impl<M: Spec<State: Hash>> Stack<'_, M> {
    fn push(&mut self, state: M::State) -> u128 {
        let hash = fingerprint(&state);
        self.frames.push(Frame { state, actions: Vec::new(), taken: 0 });
        hash
    }
}

impl<M: Spec<State: Hash, Action: Clone + Debug>> Path for Stack<'_, M> {
    fn restart(&mut self, random: &mut Random) -> Option<u128> {
        self.frames.clear();
        self.model.hooks().forget();

        let mut initial = steps::initial(self.model);
        if initial.is_empty() {
            return None;
        }
        let (_, state) = initial.swap_remove(random.below(initial.len()));
        Some(self.push(state))
    }

    fn expand(&mut self) -> Vec<Kind> {
        let frame = self.frames.last_mut().expect("expected a state");
        frame.actions = steps::offers(self.model, &frame.state);
        frame.actions.iter().map(|action| self.model.kind(action)).collect()
    }

    fn branch(&mut self, index: usize, action: usize) -> Option<u128> {
        self.frames.truncate(index + 1);
        let frame = &mut self.frames[index];
        frame.taken = action;
        let next = steps::take(self.model, &frame.state, frame.actions[action].clone())?;
        Some(self.push(next))
    }

    fn variables(&self, index: usize) -> Value {
        Value::Object(self.form.vars(self.model, &self.frames[index].state))
    }

    fn label(&self, index: usize) -> String {
        let Frame { state, actions, taken } = &self.frames[index - 1];
        self.model.picture(state, &actions[*taken], &self.frames[index].state).label
    }
}

fn explain(path: &mut dyn Path, advice: &dyn Fn() -> Option<String>) -> Option<String> {
    let deadline = Instant::now() + TIMEOUT;
    let mut attempt = |seed| {
        find_long_run(path, seed, deadline)?;
        let fields = growing_fields(path, deadline)?;
        let (field, others) = fields.split_first()?;
        Some(describe(path, field, others))
    };

    // The model may panic in states that the search did not reach.
    let found = (0..ATTEMPTS).find_map(|seed| quietly(|| attempt(seed)).ok().flatten());
    match (quietly(advice).ok().flatten(), found) {
        (Some(advice), Some(found)) => Some(format!("{advice}\n{found}")),
        (None, Some(found)) => Some(format!("the state space may be infinite: {found}")),
        (advice, None) => advice,
    }
}

/// Makes `path` a run of [`LENGTH`] different states.
fn find_long_run(path: &mut dyn Path, seed: u64, deadline: Instant) -> Option<()> {
    let mut random = Random::new(seed);
    let mut seen = HashSet::from([path.restart(&mut random)?]);

    // Every other attempt ranks the kinds of action, so that it can starve the step that would end the growth.
    let mut shuffled = |kinds: Vec<Kind>| {
        let rank = |kind| if seed.is_multiple_of(2) { fingerprint(&(seed, kind)) } else { 0 };
        let keys: Vec<_> = kinds.into_iter().map(|kind| (rank(kind), random.bits())).collect();
        let mut actions: Vec<usize> = (0..keys.len()).collect();
        actions.shared_sort_by_key(|action| keys[*action]);
        actions
    };

    // For each state of the path: the actions that remain to be tried.
    let mut untried = vec![shuffled(path.expand())];
    for _ in (0..STEPS_PER_ATTEMPT).take_while(|_| Instant::now() < deadline) {
        let Some(action) = untried.last_mut()?.pop() else {
            untried.pop();
            continue;
        };
        if path.branch(untried.len() - 1, action).is_some_and(|next| seen.insert(next)) {
            untried.push(shuffled(path.expand()));
        }
        if untried.len() == LENGTH {
            return Some(());
        }
    }
    None
}

/// A number in a state, or the length of a collection.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Field {
    path: String,
    is_length: bool,
}

impl Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}`{}`", if self.is_length { "the length of " } else { "" }, self.path)
    }
}

/// The greatest magnitude of each field in some states.
#[derive(Default)]
struct Maxima(BTreeMap<Field, u128>);

impl Maxima {
    fn note(&mut self, path: &str, is_length: bool, size: u128) {
        let maximum = self.0.entry(Field { path: path.to_owned(), is_length }).or_default();
        *maximum = size.max(*maximum);
    }

    fn measure(&mut self, path: &str, value: &Value) {
        let child = |name: &str| Notation::Itf.join(path, name);
        match Notation::Itf.form(value) {
            Structure::Variant(_, inner) => self.measure(path, inner),
            Structure::Record(fields) => {
                for (name, field) in fields {
                    self.measure(&child(name), field);
                }
            }
            Structure::List(items) => {
                self.note(path, true, items.len() as u128);
                for (index, item) in items.iter().enumerate().take(MAX_ELEMENTS) {
                    self.measure(&child(&index.to_string()), item);
                }
            }
            Structure::Set(items) => {
                self.note(path, true, items.len() as u128);
                for item in items.iter().take(MAX_ELEMENTS) {
                    self.measure(&child("*"), item);
                }
            }
            Structure::Map(pairs) => {
                self.note(path, true, pairs.len() as u128);
                for pair in pairs.iter().take(MAX_ELEMENTS) {
                    self.measure(&child("keys"), &pair[0]);
                    self.measure(&child(&Notation::Itf.show(&pair[0])), &pair[1]);
                }
            }
            Structure::Leaf => {
                if let Some(text) = value.as_str() {
                    self.note(path, true, text.len() as u128);
                } else if let Ok(number) = Notation::Itf.show(value).parse::<i128>() {
                    self.note(path, false, number.unsigned_abs());
                }
            }
        }
    }
}

/// The fields that reach a new maximum in every part of the run, the likeliest cause first.
fn growing_fields(path: &dyn Path, deadline: Instant) -> Option<Vec<Field>> {
    let mut growing: Option<Maxima> = None;
    for start in (0..LENGTH).step_by(PART) {
        let mut part = Maxima::default();
        for index in (start..start + PART).step_by(STRIDE) {
            if Instant::now() >= deadline {
                return None;
            }
            part.measure("", &path.variables(index));
        }

        if let Some(earlier) = growing {
            part.0.retain(|field, size| earlier.0.get(field).is_some_and(|before| *before < *size));
        }
        growing = Some(part);
    }

    // The network and the ghost of a world usually grow because a machine does.
    let mut fields: Vec<Field> = growing?.0.into_keys().collect();
    fields.shared_sort_by_key(|field| !field.path.starts_with("nodes."));
    Some(fields)
}

/// Names `field`, and lists the first steps of the run with its values.
fn describe(path: &dyn Path, field: &Field, others: &[Field]) -> String {
    let size_at = |index| {
        let mut state = Maxima::default();
        state.measure("", &path.variables(index));
        state.0.get(field).copied().unwrap_or(0)
    };

    let mut text = format!("{field} keeps growing in a run of {} steps, which begins:", LENGTH - 1);
    let mut maximum = size_at(0);
    let mut increases = 0;
    for index in 1..LENGTH {
        let _ = write!(text, "\n{}", super::Row::step(index, &path.label(index)));
        let size = size_at(index);
        if size > maximum {
            let _ = write!(text, "  ({maximum} → {size})");
            maximum = size;
            increases += 1;
        }
        if increases == SHOWN_INCREASES {
            break;
        }
    }

    if !others.is_empty() {
        let names: Vec<String> = others.iter().take(MAX_ELEMENTS).map(Field::to_string).collect();
        let _ = write!(text, "\nalso growing: {}", names.join(", "));
    }
    text
}
