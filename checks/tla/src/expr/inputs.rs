//! Finds the [`Inputs`] of an expression: all that its result depends on, so that the evaluator can cache it by them.

use super::primitive::Primitive;
use super::site::Inputs;
use super::traits::Traits;
use super::tree::{Expr, Kind};
use std::collections::{BTreeSet, HashSet};

impl Expr {
    /// There are none if it prints, if it reads more than variables and slots, or if it gets no `number`.
    #[inline]
    pub(crate) fn inputs(&self, number: impl FnOnce() -> Option<usize>) -> Option<&Inputs> {
        self.site.inputs.get_or_init(|| self.find_inputs(number).map(Box::new)).as_deref()
    }

    #[cold]
    fn find_inputs(&self, number: impl FnOnce() -> Option<usize>) -> Option<Inputs> {
        let mut finder = Finder::default();
        finder.add(self, self.depth);
        if finder.reads_search || self.has(Traits::PRINTS | Traits::TEMPORAL) {
            return None;
        }

        Some(Inputs {
            number: number()?,
            kept: finder.kept.difference(&finder.read).copied().collect(),
            read: finder.read.into_iter().collect(),
            locals: finder.locals.into_iter().collect(),
            has_primes: finder.has_primes,
        })
    }
}

#[derive(Default)]
struct Finder {
    read: BTreeSet<usize>,
    kept: BTreeSet<usize>,
    locals: BTreeSet<(u32, usize)>,
    has_primes: bool,
    reads_search: bool,
    /// The bodies of definitions, by their address and the depth with which they were entered.
    visited: HashSet<(usize, u32)>,
}

impl Finder {
    /// The frames beyond the depth `outside` are pushed on the way to `expr`.
    fn add(&mut self, expr: &Expr, outside: u32) {
        match &expr.kind {
            _ if expr.is_constant() => return,
            Kind::Variable(variable) => drop(self.read.insert(*variable)),
            Kind::Local(local) | Kind::CallLocal(local, _) if local.depth <= outside => {
                self.locals.insert((local.depth, local.slot));
            }
            Kind::Primitive(Primitive::Level | Primitive::Statistic, _) => self.reads_search = true,
            Kind::Prime(_) => self.has_primes = true,
            Kind::Unchanged(list) => {
                self.has_primes = true;
                if let Some(variables) = plain_variables(list) {
                    return self.kept.extend(variables);
                }
            }
            _ => {}
        }

        for child in expr.children() {
            self.add(child, outside);
        }
        if let Some(definition) = expr.definition() {
            let outside = outside.min(definition.depth);
            if self.visited.insert((definition.body().address(), outside)) {
                self.add(definition.body(), outside);
            }
        }
    }
}

/// The variables of a tuple that has nothing else.
fn plain_variables(expr: &Expr) -> Option<Vec<usize>> {
    match &expr.kind {
        Kind::Variable(variable) => Some(vec![*variable]),
        Kind::Tuple(items) => items
            .iter()
            .map(|item| plain_variables(item))
            .collect::<Option<Vec<_>>>()
            .map(|lists| lists.concat()),
        Kind::Call(call) if call.arguments.is_empty() => {
            plain_variables(expr.definition().filter(|definition| !definition.is_recursive())?.body())
        }
        _ => None,
    }
}
