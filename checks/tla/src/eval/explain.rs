//! [`Explanation`]: why a formula is false.
//!
//! A walk reports the conjunct at which each of its branches fails. The branch with the most true conjuncts before that
//! is the best guess at what the user meant.

use super::context::Context;
use super::frame::Frame;
use super::trail::Trail;
use crate::expr::{Expr, Kind, Traits};
use crate::value::Value;
use std::fmt;

/// A sentence shows no more values than this.
const MAX_READINGS: usize = 8;

#[derive(Default)]
pub(crate) struct Explanation {
    /// The number of true conjuncts before the failure, or 0 if there was no failure.
    progress: usize,
    sentence: String,
    /// The file and the line of the conjunct, unless a test has written it.
    place: Option<String>,
}

impl Explanation {
    pub(crate) fn progress(&self) -> usize {
        self.progress
    }

    pub(crate) fn place(&self) -> Option<&str> {
        self.place.as_deref()
    }

    /// `verdict` says what is wrong with `expr`, such as "is false".
    pub(super) fn note(
        &mut self,
        expr: &Expr,
        verdict: &str,
        frame: &Frame<'_>,
        context: &Context<'_>,
        trail: &Trail<'_>,
    ) {
        let progress = trail.progress();
        if progress <= self.progress {
            return;
        }

        let mut readings = Readings { context, frame, depth: expr.depth, found: Vec::new() };
        readings.add(expr);
        readings.found.truncate(MAX_READINGS);

        self.progress = progress;
        self.place = (!expr.node.is_in_formula()).then(|| expr.node.place());
        self.sentence = format!("`{}` {verdict}", expr.node.brief());
        if let Some(place) = &self.place {
            self.sentence += &format!(" at {place}");
        }
        if !readings.found.is_empty() {
            self.sentence += &format!(", where {}", readings.found.join(", "));
        }
    }
}

impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.sentence)
    }
}

/// Collects the values that a conjunct reads, such as `log[i] = <<>>`.
struct Readings<'a> {
    context: &'a Context<'a>,
    frame: &'a Frame<'a>,
    /// The depth of the conjunct. Names that are bound within it have no single value.
    depth: u32,
    found: Vec<String>,
}

impl Readings<'_> {
    fn add(&mut self, expr: &Expr) {
        match &expr.kind {
            Kind::Unchanged(kept) => return self.add_changes(kept, self.frame),
            Kind::Enabled(..) => return,
            _ => {}
        }

        if let Some(value) = self.value_of_name(expr) {
            self.push(&expr.node.brief(), &value);
            // The function is implied by its value at the key, but the key is not.
            let mut part = expr;
            while let Kind::Apply(inner, _) | Kind::Prime(inner) = &part.kind {
                if let Kind::Apply(_, key) = &part.kind {
                    self.add(key);
                }
                part = inner;
            }
            if !matches!(part.kind, Kind::Call(_)) {
                return;
            }
        }
        for child in expr.children() {
            self.add(child);
        }
    }

    /// The value of a name, of a part of it, or of a call.
    fn value_of_name(&self, expr: &Expr) -> Option<Value> {
        let is_name = match &expr.kind {
            Kind::Literal(value) => {
                expr.node.kind == "identifier_ref" && value.as_str() != Some(expr.node.text())
            }
            Kind::Local(_) => expr.node.kind != "prev_func_val",
            Kind::Variable(_) | Kind::Prime(_) | Kind::Apply(..) | Kind::Call(_) => true,
            _ => false,
        };
        if !is_name || self.reads_inner_name(expr, self.depth + 1..expr.depth + 1) || expr.has(Traits::PRINTS)
        {
            return None;
        }
        Context { is_tentative: true, ..*self.context }.owned(expr, self.frame).ok()
    }

    /// Whether `expr` reads one of the frames between the conjunct and itself.
    fn reads_inner_name(&self, expr: &Expr, depths: std::ops::Range<u32>) -> bool {
        let depth = match &expr.kind {
            Kind::Local(local) | Kind::CallLocal(local, _) => Some(local.depth),
            _ => expr.definition().map(|definition| definition.depth),
        };
        depth.is_some_and(|depth| depths.contains(&depth))
            || expr.children().iter().any(|child| self.reads_inner_name(child, depths.clone()))
    }

    /// The parts of a tuple under `UNCHANGED` that have changed.
    fn add_changes(&mut self, kept: &Expr, frame: &Frame<'_>) {
        let context = self.context;
        match &kept.kind {
            _ if kept.depth > frame.depth => {}
            Kind::Tuple(items) => {
                for item in items {
                    self.add_changes(item, frame);
                }
            }
            Kind::Call(_) => {
                let _ = context.unfold(kept, frame, |body, inner| {
                    self.add_changes(body, inner);
                    Ok(())
                });
            }
            _ => {
                let after = context.primed().and_then(|primed| primed.owned(kept, frame));
                if let (Ok(before), Ok(after)) = (context.owned(kept, frame), after)
                    && before != after
                {
                    self.push(&kept.node.brief(), &before);
                    self.push(&format!("{}'", kept.node.brief()), &after);
                }
            }
        }
    }

    fn push(&mut self, name: &str, value: &Value) {
        let value = value.brief();
        let reading = format!("{name} = {value}");
        if name != value && !self.found.contains(&reading) {
            self.found.push(reading);
        }
    }
}
