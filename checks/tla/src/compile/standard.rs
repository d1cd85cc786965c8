//! The operators that no module defines.

use super::compiler::Compiler;
use crate::error::Result;
use crate::expr::{Expr, Kind, Primitive, Ref, Temporal};
use crate::source::Node;
use crate::value::{Infinite, Set, Value};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

/// The operators of the language that take one argument, and two. A symbol has the name of its rule in the grammar.
const UNARY: [&str; 5] = ["\\lnot", "\\prime", "\\unchanged", "\\enabled", "\\always"];
const BINARY: [&str; 8] = ["\\eq", "\\neq", "\\in", "\\notin", "\\subseteq", "\\land", "\\lor", "\\implies"];

/// TLC evaluates these, but their values are no functions of the state.
const IMPURE: &str = "CounterExample JavaTime PickSuccessor RandomElement TLCGet TLCGetAndSet TLCGetOrDefault TLCSet \
    ToTrace Trace";

const UNSUPPORTED: [&str; 3] = ["\\slash", "\\cdot", "\\real_number_set"];

/// The other names that have a meaning here.
const OTHERS: &str = "Any Int Nat \\eventually \\leads_to \\plus_arrow \\times";

/// The figures of a whole search that `TLCGet` has.
const STATISTICS: [&str; 6] = ["diameter", "distinct", "duration", "generated", "queue", "stats"];

/// Whether a module may use this name without a definition.
pub(super) fn exists(name: &str) -> bool {
    let listed = UNARY.into_iter().chain(BINARY).chain(UNSUPPORTED);
    let mut listed = listed.chain(IMPURE.split_whitespace()).chain(OTHERS.split_whitespace());
    Primitive::named(name).is_some() || listed.any(|own| own == name)
}

fn primitive(name: &str, at: &Node) -> Option<(Primitive, usize)> {
    Primitive::named(name).or_else(|| Primitive::private(name).filter(|_| at.is_built_in()))
}

/// For each parameter of the operator, the number of its own arguments.
pub(super) fn arities(name: &str, at: &Node) -> Option<Vec<usize>> {
    if let Some((primitive, count)) = primitive(name, at) {
        return Some((0..count).map(|position| primitive.parameter_arity(position)).collect());
    }
    UNARY.contains(&name).then(|| vec![0]).or_else(|| BINARY.contains(&name).then(|| vec![0, 0]))
}

impl Compiler<'_> {
    pub(super) fn standard(&self, name: &str, arguments: Vec<Ref>, depth: u32, at: &Node) -> Result<Kind> {
        if let Some((primitive, _)) = primitive(name, at) {
            return Ok(Kind::Primitive(primitive, arguments));
        }

        let negated = |kind| Kind::Not(Expr::new(kind, depth, at));
        let infinite = |set| Kind::Literal(Value::Infinite(set));
        let argument = |position: usize| Arc::clone(&arguments[position]);
        Ok(match (name, arguments.len()) {
            ("Nat", 0) => infinite(Infinite::Nat),
            ("Int", 0) => infinite(Infinite::Int),
            ("\\string_set", 0) => infinite(Infinite::Strings),
            ("Any", 0) => infinite(Infinite::Any),
            ("\\boolean_set", 0) => Kind::Literal(Value::Set(Set::of_sorted([false, true].map(Value::Bool)))),

            ("\\lnot", 1) => Kind::Not(argument(0)),
            ("\\prime", 1) => Kind::Prime(argument(0)),
            ("\\unchanged", 1) => Kind::Unchanged(argument(0)),
            ("\\enabled", 1) => Kind::Enabled(argument(0), 0),
            ("\\always", 1) => Kind::Always(argument(0)),

            ("\\eq", 2) => Kind::Equal(argument(0), argument(1)),
            ("\\neq", 2) => negated(Kind::Equal(argument(0), argument(1))),
            ("\\in", 2) => Kind::Member(argument(0), argument(1)),
            ("\\notin", 2) => negated(Kind::Member(argument(0), argument(1))),
            ("\\subseteq", 2) => Kind::Subset(argument(0), argument(1)),
            ("\\implies", 2) => Kind::Implies(argument(0), argument(1)),
            ("\\land" | "\\lor", 2) => junction(name == "\\land", arguments),

            ("\\eventually", 1) => Kind::Temporal(Temporal::Eventually(argument(0))),
            ("\\leads_to", 2) => Kind::Temporal(Temporal::LeadsTo(argument(0), argument(1))),
            ("\\plus_arrow", _) => Kind::Temporal(Temporal::Unsupported),
            ("TLCGet", 1) => self.figure(argument(0)),
            ("_Lacking", 0) if at.is_built_in() => Kind::Unsupported("is not supported".to_owned()),
            _ if UNSUPPORTED.contains(&name) => Kind::Unsupported("is not supported".to_owned()),
            _ if IMPURE.split_whitespace().any(|impure| impure == name) => Kind::Unsupported(
                "is not supported, because its value depends on more than the state".to_owned(),
            ),
            // A test may name the model values of the configuration, although no module declares them.
            (_, 0) if at.is_in_formula() => {
                let unknown = || at.error("is not defined, and is no model value of the configuration");
                Kind::Literal(self.resolver.model_value(name).ok_or_else(unknown)?)
            }
            (_, 0) => return Err(at.error("is not defined")),
            (_, arity) => {
                return Err(
                    at.error(&format!("is not defined: expected an operator {name} of arity {arity}"))
                );
            }
        })
    }

    /// `TLCGet(key)`
    fn figure(&self, key: Ref) -> Kind {
        let name = match &key.kind {
            Kind::Literal(value) => value.as_str().unwrap_or_default(),
            _ => "",
        };
        if name == "level" {
            self.resolver.reads_level.store(true, Relaxed);
            return Kind::Primitive(Primitive::Level, Vec::new());
        }
        if name == "config" {
            return Kind::Literal(self.configuration());
        }
        if STATISTICS.contains(&name) {
            return Kind::Primitive(Primitive::Statistic, vec![key]);
        }
        Kind::Unsupported(format!(
            "is not supported: TLCGet has only level, config, {}",
            STATISTICS.join(", ")
        ))
    }

    /// Specifications demand one worker in order to get a strict breadth-first search, which any number gives here.
    fn configuration(&self) -> Value {
        let config = &self.resolver.sources.config;
        let string = |text: &str| self.resolver.strings.string(text);
        Value::function_of_pairs(vec![
            (string("mode"), string(if config.is_simulated { "simulate" } else { "bfs" })),
            (string("deadlock"), Value::Bool(config.check_deadlock != Some(false))),
            (string("worker"), Value::Int(1)),
        ])
    }
}

/// A conjunction or a disjunction, with the parts of those of its own kind that it contains.
pub(super) fn junction(is_conjunction: bool, parts: Vec<Ref>) -> Kind {
    let mut flat = Vec::new();
    for part in parts {
        match &part.kind {
            Kind::And(inner) if is_conjunction => flat.extend_from_slice(inner),
            Kind::Or(inner) if !is_conjunction => flat.extend_from_slice(inner),
            _ => flat.push(part),
        }
    }
    if is_conjunction { Kind::And(flat) } else { Kind::Or(flat) }
}
