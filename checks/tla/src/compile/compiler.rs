//! [`Compiler`]: the state of one compilation.

use super::resolve::Resolver;
use super::scope::Scope;
use crate::error::Result;
use crate::expr::{Definition, Ref};
use crate::intern::lock;
use crate::source::{self, Node, Units, precedence};
use crate::stack::{self, on_large_stack};
use crate::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// How deeply expressions may be nested, with the definitions that they call.
const MAX_NESTING: usize = 2_000;

pub(super) struct Compiler<'a> {
    pub resolver: &'a Resolver,
    pub fields: &'a mut BTreeSet<Value>,
    /// The definitions whose bodies are being compiled, each with whether it may call itself.
    pub unfinished: Vec<(Arc<Definition>, bool)>,
    nesting: usize,
}

impl Resolver {
    /// Compiles a text as if it stood at the end of the root module.
    pub(crate) fn compile_text(&self, text: &str) -> Result<Ref> {
        on_large_stack(|| self.compile(&source::formula(text)?, &self.sources.modules.root))
    }

    /// Compiles an expression of the root, or of a module that it extends.
    pub(crate) fn compile(&self, node: &Node, module: &str) -> Result<Ref> {
        let fields = &mut lock(&self.fields);
        let mut compiler = Compiler { resolver: self, fields, unfinished: Vec::new(), nesting: 0 };

        // The empty LET keeps the LAMBDAs of a test's formula out of the module's table, which is never cleared.
        let expr = compiler.expr(node, &self.module(module).with_let(Units::default()))?;
        expr.analyse();
        Ok(expr)
    }
}

impl Compiler<'_> {
    pub(super) fn expr(&mut self, node: &Node, scope: &Scope) -> Result<Ref> {
        if self.nesting >= MAX_NESTING || stack::is_exhausted() {
            return Err(node.error(&format!("is nested too deeply: the limit is {MAX_NESTING} levels")));
        }
        precedence::check(node)?;

        self.nesting += 1;
        let expr = self.form(node, scope);
        self.nesting -= 1;
        expr
    }

    pub(super) fn each<'n>(
        &mut self,
        nodes: impl IntoIterator<Item = &'n Node>,
        scope: &Scope,
    ) -> Result<Vec<Ref>> {
        nodes.into_iter().map(|node| self.expr(node, scope)).collect()
    }
}
