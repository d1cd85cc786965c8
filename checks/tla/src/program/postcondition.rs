//! `POSTCONDITION`: a formula about a whole search, and the statistics that it may read.

use super::load::{Predicate, Program};
use crate::error::{Result, without_verdict};
use crate::eval::{Explanation, ROOT};
use crate::expr::Traits;
use crate::intern::lock;
use crate::value::{Sequence, Value};
use quorate::spec::{Gap, Remarks};
use std::collections::HashSet;
use std::sync::Mutex;
use std::time::Instant;

pub(crate) struct Postconditions {
    predicates: Vec<Predicate>,
    counts: Mutex<Counts>,
}

struct Counts {
    start: Instant,
    /// The harness expands some states twice, to test that the model is deterministic.
    expanded: HashSet<u128>,
    steps: usize,
    diameter: i64,
}

impl Counts {
    fn new() -> Counts {
        Counts { start: Instant::now(), expanded: HashSet::new(), steps: 0, diameter: 0 }
    }
}

impl Postconditions {
    pub(crate) fn new(program: &Program) -> Result<Postconditions> {
        let predicates = program.predicates(&program.sources().config.postconditions)?;
        Ok(Postconditions { predicates, counts: Mutex::new(Counts::new()) })
    }

    pub(crate) fn restart(&self) {
        *lock(&self.counts) = Counts::new();
    }

    /// Counts a state that the search expands. `identity` is that of its class, under a reduction.
    #[inline]
    pub(crate) fn count(&self, program: &Program, state: &Sequence, identity: &Sequence, steps: usize) {
        if self.predicates.is_empty() {
            return;
        }
        let mut counts = lock(&self.counts);
        if counts.expanded.insert(identity.digest()) {
            counts.steps += steps;
            counts.diameter = counts.diameter.max(program.level_of(state).unwrap_or_default());
        }
    }

    pub(crate) fn judge(&self, program: &Program, is_complete: bool, remarks: &mut Remarks) {
        if self.predicates.is_empty() {
            return;
        }
        *lock(&program.evaluator.statistics) = Some(self.statistics(program));

        for Predicate { name, expr } in &self.predicates {
            let title = format!("POSTCONDITION {name}");
            let unsupported = |why| Gap::Unsupported { property: name.clone(), why };
            if !is_complete {
                remarks.gap(unsupported(format!("{title} needs a complete search")));
                continue;
            }
            match program.evaluator.without_state(|context| context.truth(expr, ROOT)) {
                Ok(true) => remarks.statistics.push(format!("{title} holds")),
                Ok(false) => {
                    let mut why = Explanation::default();
                    // It has a value without a state, so any state will do.
                    if let Some(state) = program.initial.first() {
                        program.explain(expr, state, None, &mut why);
                    }
                    remarks.failures.push(format!("{title} is false: {why}"));
                }
                Err(fault) if expr.has(Traits::UNSUPPORTED) => {
                    remarks.gap(unsupported(format!("{title}: {fault}")));
                }
                Err(fault) => {
                    remarks.failures.push(without_verdict(format!("cannot evaluate {title}: {fault}")))
                }
            }
        }
        *lock(&program.evaluator.statistics) = None;
    }

    /// The value of `TLCGet("stats")`.
    fn statistics(&self, program: &Program) -> Value {
        let counts = lock(&self.counts);
        let fields = [
            ("diameter", Value::Int(counts.diameter)),
            ("distinct", Value::count(counts.expanded.len())),
            ("duration", Value::Int(counts.start.elapsed().as_secs().cast_signed())),
            ("generated", Value::count(program.initial.len() + counts.steps)),
            ("initial", Value::count(program.initial.len())),
            ("queue", Value::Int(0)),
        ];
        let strings = &program.evaluator.strings;
        Value::function_of_pairs(
            fields.into_iter().map(|(name, value)| (strings.string(name), value)).collect(),
        )
    }
}
