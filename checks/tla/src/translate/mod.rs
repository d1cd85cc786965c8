//! Translates syntax trees into the expressions that the evaluator runs.
//!
//! The evaluator has a parser of its own, but that misreads valid TLA+ without an error: it ignores the alignment of
//! lists within parentheses, and ranks several operators wrongly. Its names are also scoped dynamically, and its
//! instances live in thread-local tables. So it gets only closed expressions, in which
//!
//! * each definition is expanded, unless it is recursive, and each constant is a value;
//! * each bound variable has a name of its own;
//! * only variables are primed.
//!
//! [`expression`] has the forms of the language, [`call`] expands definitions, and [`standard`] has the built-in
//! operators. [`relation`] keeps the evaluator from guessing where TLC reports an error.

mod call;
mod expression;
mod precedence;
mod relation;
mod standard;

pub(crate) use relation::definitions;

use crate::error::Result;
use crate::scope::{Scope, Sources};
use crate::syntax::Node;
use std::collections::BTreeMap;
use std::sync::Arc;
use tla_checker::ast::{Expr, Value};

/// The limits of an expression after its definitions are expanded.
const MAX_DEPTH: usize = 1_000;
const MAX_NODES: usize = 5_000_000;

pub(crate) const TRUE: Expr = Expr::Lit(Value::Bool(true));
pub(crate) const FALSE: Expr = Expr::Lit(Value::Bool(false));

/// What a formula is used as.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Role {
    /// An action or a state function.
    Plain,
    /// An initial predicate, in which `x = 0` gives `x` its value. It may have temporal conjuncts.
    Behaviour,
}

/// An application of an operator that is an action.
pub(crate) struct Call {
    pub name: &'static str,
    pub arguments: Vec<Expr>,
}

/// The calls within a formula. The expansion of each is an [`Expr::LabeledAction`], whose label is the key.
pub(crate) type Calls = BTreeMap<Arc<str>, Call>;

pub(crate) struct Translated {
    pub expr: Expr,
    pub calls: Calls,
}

pub(crate) fn translate(sources: &Sources, node: &Node, scope: &Scope, role: Role) -> Result<Translated> {
    let mut translator = Translator {
        sources,
        role,
        is_primed: false,
        primes: 0,
        names: 0,
        nodes: 0,
        depth: 0,
        recursions: Vec::new(),
        calls: Calls::new(),
    };
    let expr = translator.expr(node, scope)?;
    Ok(Translated { expr, calls: translator.calls })
}

struct Translator<'a> {
    sources: &'a Sources,
    role: Role,
    /// Whether the current node stands under a prime.
    is_primed: bool,
    /// The number of primes so far. An operator whose expansion raises it is an action.
    primes: usize,
    names: usize,
    nodes: usize,
    depth: usize,
    recursions: Vec<call::Recursion>,
    calls: Calls,
}

impl Translator<'_> {
    fn expr(&mut self, node: &Node, scope: &Scope) -> Result<Expr> {
        self.nodes += 1;
        if self.nodes > MAX_NODES {
            return Err(node.error(&format!("is part of a formula that expands to over {MAX_NODES} terms")));
        }
        if self.depth >= MAX_DEPTH {
            return Err(node.error(&format!("is nested {MAX_DEPTH} deep: does a definition lack RECURSIVE?")));
        }
        precedence::check(node)?;

        let primes = self.primes;
        self.depth += 1;
        let expr = self.form(node, scope)?;
        self.depth -= 1;

        // The evaluator may take a guard for an action, and then follows each of its true branches separately.
        let is_guard = self.role == Role::Plain && self.primes == primes && self.recursions.is_empty();
        Ok(if is_guard && matches!(expr, Expr::Or(..) | Expr::Exists(..)) { opaque(expr) } else { expr })
    }

    fn boxed(&mut self, node: &Node, scope: &Scope) -> Result<Box<Expr>> {
        self.expr(node, scope).map(Box::new)
    }

    fn each(&mut self, nodes: &[Node], scope: &Scope) -> Result<Vec<Expr>> {
        nodes.iter().map(|node| self.expr(node, scope)).collect()
    }

    /// A name that nothing else has.
    fn fresh(&mut self, stem: &str) -> Arc<str> {
        self.names += 1;
        format!("{stem}#{}", self.names).into()
    }
}

pub(crate) fn and(left: Expr, right: Expr) -> Expr {
    Expr::And(left.into(), right.into())
}

fn or(left: Expr, right: Expr) -> Expr {
    Expr::Or(left.into(), right.into())
}

/// The same value, in a form to which the evaluator applies none of its special cases.
fn opaque(expr: Expr) -> Expr {
    Expr::TLCEval(expr.into())
}
