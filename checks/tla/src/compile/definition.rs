//! Compiles a definition once for each instance of its module.

use super::compiler::Compiler;
use super::scope::{Names, Scope};
use crate::error::Result;
use crate::expr::{Call, Callee, Definition, Expr, Kind, Ref};
use crate::intern::{intern, lock};
use crate::source::{Node, Units};
use std::slice;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

impl Compiler<'_> {
    /// A call of the definition `node`, which stands in `home`.
    pub(super) fn call(&mut self, node: &Node, home: &Scope, arguments: Vec<Ref>) -> Result<Kind> {
        let kept = home.kept().iter().position(|kept| kept.is(node));
        Ok(Kind::Call(Call { callee: self.callee(node, home)?, arguments, kept }))
    }

    pub(super) fn callee(&mut self, node: &Node, home: &Scope) -> Result<Callee> {
        let known = lock(&home.table.definitions).get(&node.address()).cloned();
        let definition = known.unwrap_or_else(|| self.define(node, home));
        if let Some(failure) = definition.failure.get() {
            return Err(failure.clone());
        }

        let Some(start) = self.unfinished.iter().position(|(other, _)| Arc::ptr_eq(other, &definition))
        else {
            return Ok(Callee::Finished(definition));
        };
        let cycle = &self.unfinished[start..];
        if !cycle.iter().any(|(_, may_recurse)| *may_recurse) {
            return Err(node.error("calls itself: does a definition lack RECURSIVE?"));
        }
        definition.is_recursive.store(true, Relaxed);
        Ok(Callee::Enclosing(Arc::downgrade(&definition)))
    }

    fn define(&mut self, node: &Node, home: &Scope) -> Arc<Definition> {
        let is_named = matches!(home.names, Names::Module(..)) && node.kind != "lambda";
        let name = is_named.then(|| intern(&format!("{}{}", home.prefix(), node.name())));
        let definition = Arc::new(Definition::new(name, home.depth, node));
        lock(&home.table.definitions).insert(node.address(), Arc::clone(&definition));

        let may_recurse = node.kind == "function_definition" || home.declares_recursive(&node.name());
        self.unfinished.push((Arc::clone(&definition), may_recurse));
        let body = self.body(node, home);
        self.unfinished.pop();

        // A definition that calls this one may be finished already, so even a failure needs a body.
        definition.body.get_or_init(|| {
            body.unwrap_or_else(|failure| {
                let kind = Kind::Unsupported(format!("cannot be read: {failure}"));
                definition.failure.get_or_init(|| failure);
                Expr::new(kind, home.depth, node)
            })
        });
        definition
    }

    fn body(&mut self, node: &Node, home: &Scope) -> Result<Ref> {
        match (node.kind, &node.children[..]) {
            // `f[x \in S] == e` becomes `LET f[x \in S] == e IN f`, whose frame can keep the points of a recursion.
            ("function_definition", _) if matches!(home.names, Names::Module(..)) => {
                let inner = home.with_let(Units::of(slice::from_ref(node))?);
                let body = Expr::new(self.call(node, &inner, Vec::new())?, inner.depth, node);
                Ok(Expr::new(let_in(&inner, body), home.depth, node))
            }
            ("function_definition", [_, bounds @ .., body]) => {
                Ok(Expr::new(Kind::Function(self.binder(bounds, body, home)?), home.depth, node))
            }
            ("module_definition", _) => Err(node.children[0].error("is an instance, and has no value")),
            _ => self.expr(node.body(), &home.with_parameters(node)),
        }
    }
}

/// The `LET` whose scope is `inner`. Its definitions are compiled by then, as far as `body` uses them.
pub(super) fn let_in(inner: &Scope, body: Ref) -> Kind {
    Kind::Let { kept: inner.kept().len(), definitions: inner.table.all_definitions(), body }
}
