//! The models on which proptest's cases run: one for all cases, or one that is built from each drawn value.

use crate::refine::Performed;
use crate::world::{FILTERED, NEVER_SENT};
use proptest::strategy::{Just, SBoxedStrategy, Strategy};
use quorate_spec::Remarks;
use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;

/// A value of the user's strategy. Its type is erased, so that proptest's runner is compiled once.
pub(crate) type Value = Arc<dyn AnyValue>;

pub(crate) trait AnyValue: Any + Debug {}

impl<T: Any + Debug> AnyValue for T {}

/// A strategy, and the function that builds a model from each of its values.
pub(crate) struct Family<M> {
    pub(super) strategy: SBoxedStrategy<Value>,
    build: Box<dyn Fn(&Value) -> M + Send + Sync>,
}

impl<M> Family<M> {
    pub(crate) fn new<T: Clone + Debug + 'static>(
        strategy: impl Strategy<Value = T> + Send + Sync + 'static,
        build: impl Fn(T) -> M + Send + Sync + 'static,
    ) -> Self {
        let build = move |value: &Value| {
            let value: &dyn Any = &**value;
            build(value.downcast_ref::<T>().expect("expected a value of this strategy").clone())
        };
        Family { strategy: strategy.prop_map(erase).sboxed(), build: Box::new(build) }
    }

    pub(crate) fn build(&self, value: &Value) -> M {
        (self.build)(value)
    }
}

fn erase(value: impl AnyValue) -> Value {
    Arc::new(value)
}

/// The strategy of a check whose model is fixed. It uses no random numbers.
pub(super) fn nothing() -> SBoxedStrategy<Value> {
    Just(()).prop_map(erase).sboxed()
}

/// The remarks of all models of a family. What one case has left out is a failure only if all others have too.
#[derive(Default)]
pub(super) struct MergedRemarks {
    performed: Performed,
    /// The lines that every case has, and the caveats and scope limits of any case.
    lines: Option<Vec<String>>,
    failures: Vec<String>,
    has_sent_a_whole_script: bool,
}

impl MergedRemarks {
    pub(super) fn add(&mut self, mut remarks: Remarks) {
        let is_lasting = |line: &String| {
            ["not evaluated: ", "scope limit: ", "timers that are set", FILTERED]
                .iter()
                .any(|start| line.starts_with(start))
        };
        remarks.lines.retain(|line| !self.performed.add(line));
        let lines = self.lines.get_or_insert_with(|| remarks.lines.clone());
        lines.retain(|line| is_lasting(line) || remarks.lines.contains(line));
        add_new(lines, remarks.lines.into_iter().filter(is_lasting));

        self.has_sent_a_whole_script |= !remarks.failures.iter().any(|failure| failure.contains(NEVER_SENT));
        add_new(&mut self.failures, remarks.failures);
    }

    pub(super) fn finish(self) -> Remarks {
        let MergedRemarks { performed, lines, mut failures, has_sent_a_whole_script } = self;
        failures.retain(|failure| !performed.refutes(failure));

        // Some case has sent each request before the furthest one that is unsent.
        let furthest = failures.iter().filter_map(|failure| unsent_request(failure)).max();
        let unsent = furthest.filter(|_| !has_sent_a_whole_script);
        failures.retain(|failure| unsent_request(failure).is_none_or(|index| Some(index) == unsent));

        let mut lines = lines.unwrap_or_default();
        if !performed.is_empty() {
            lines.push(performed.to_string());
        }
        Remarks { lines, failures, ..Remarks::default() }
    }
}

/// The index of the request in a failure that says that it is never sent.
fn unsent_request(failure: &str) -> Option<usize> {
    let (index, rest) = failure.split_once("request ")?.1.split_once(' ')?;
    index.parse().ok().filter(|_| rest.contains(NEVER_SENT))
}

fn add_new(known: &mut Vec<String>, texts: impl IntoIterator<Item = String>) {
    for text in texts {
        if !known.contains(&text) {
            known.push(text);
        }
    }
}
