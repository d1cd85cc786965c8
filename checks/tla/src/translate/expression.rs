//! The forms of the language, other than applications of operators.

use super::precedence::infix;
use super::{TRUE, Translator, and, or};
use crate::error::Result;
use crate::module::Units;
use crate::scope::{Frame, Meaning, Scope};
use crate::syntax::Node;
use std::sync::Arc;
use tla_checker::ast::{Expr, Value};

/// The constructor of an expression that binds a name to each element of a set.
type Binder = fn(Arc<str>, Box<Expr>, Box<Expr>) -> Expr;

/// A name or a tuple of names, with the set over which it ranges.
type Bound<'a> = (&'a Node, &'a Node);

impl Translator<'_> {
    pub(super) fn form(&mut self, node: &Node, scope: &Scope) -> Result<Expr> {
        match (node.kind, &node.children[..]) {
            ("nat_number" | "binary_number" | "octal_number" | "hex_number" | "string" | "boolean", _) => {
                literal(node)
            }
            ("parentheses" | "label" | "conj_item" | "disj_item", [.., inner]) => self.expr(inner, scope),
            ("conj_list", items) => self.list(items, and, scope),
            ("disj_list", items) => self.list(items, or, scope),
            ("bound_infix_op", [_, symbol, _]) if symbol.kind == "times" => {
                self.each(&factors(node), scope).map(Expr::Cartesian)
            }

            ("bounded_quantification", [quantifier, sets @ .., body]) => {
                let binder = if quantifier.kind == "forall" { Expr::Forall } else { Expr::Exists };
                self.nested(binder, &bounds(sets), body, scope)
            }
            ("choose", [pattern, set, body]) => self.nested(Expr::Choose, &[(pattern, set)], body, scope),
            ("choose" | "unbounded_quantification", _) => {
                Err(node
                    .error("ranges over no set: bound it, or replace its definition in the configuration"))
            }

            ("finite_set_literal", elements) => self.each(elements, scope).map(Expr::SetEnum),
            ("set_filter", [set @ .., body]) => self.nested(filter, &bounds(set), body, scope),
            ("set_map", [body, sets @ ..]) => self.over_product(Expr::SetMap, sets, body, scope),
            ("tuple_literal", items) => self.each(items, scope).map(Expr::TupleLit),

            ("function_literal", [sets @ .., body]) | ("function_definition", [_, sets @ .., body]) => {
                self.over_product(Expr::FnDef, sets, body, scope)
            }
            ("function_evaluation", [function, keys @ ..]) => self.lookup(function, keys, scope),
            ("set_of_functions", [from, to]) => {
                Ok(Expr::FunctionSet(self.boxed(from, scope)?, self.boxed(to, scope)?))
            }
            ("record_literal", fields) => self.fields(fields, scope).map(Expr::RecordLit),
            ("set_of_records", fields) => self.fields(fields, scope).map(Expr::RecordSet),
            ("record_value", [record, field]) => {
                Ok(Expr::FnApp(self.boxed(record, scope)?, key_of(field).into()))
            }
            ("except", [function, updates @ ..]) => self.except(function, updates, scope),

            ("if_then_else", [condition, then, otherwise]) => Ok(Expr::If(
                self.boxed(condition, scope)?,
                self.boxed(then, scope)?,
                self.boxed(otherwise, scope)?,
            )),
            ("case", arms) => self.case(arms, scope),
            ("let_in", [definitions @ .., body]) => {
                self.expr(body, &Arc::new(Frame::Let(Units::of(definitions)?.into(), Arc::clone(scope))))
            }

            ("step_expr_or_stutter" | "step_expr_no_stutter", _) => self.subscripted(node, scope),
            ("fairness", _) => self.liveness(node),
            _ => self.application(node, scope),
        }
    }

    fn list(&mut self, items: &[Node], join: fn(Expr, Expr) -> Expr, scope: &Scope) -> Result<Expr> {
        Ok(self
            .each(items, scope)?
            .into_iter()
            .reduce(join)
            .expect("expected the grammar to require an item"))
    }

    /// One binder within the other, as for `\E a \in A, b \in B`.
    fn nested(&mut self, binder: Binder, bounds: &[Bound<'_>], body: &Node, scope: &Scope) -> Result<Expr> {
        let [(pattern, set), rest @ ..] = bounds else { return self.expr(body, scope) };
        let name = self.fresh(pattern.text());
        let inner = destructure(pattern, Expr::Var(name.clone()), scope);
        Ok(binder(name, self.boxed(set, scope)?, self.nested(binder, rest, body, &inner)?.into()))
    }

    /// One binder over the product of the sets, as for `[a \in A, b \in B |-> e]`.
    fn over_product(&mut self, binder: Binder, sets: &[Node], body: &Node, scope: &Scope) -> Result<Expr> {
        let bounds = bounds(sets);
        if bounds.len() == 1 {
            return self.nested(binder, &bounds, body, scope);
        }

        let name = self.fresh("tuple");
        let mut inner = Arc::clone(scope);
        let mut factors = Vec::new();
        for (index, (pattern, set)) in bounds.into_iter().enumerate() {
            inner = destructure(pattern, Expr::TupleAccess(Expr::Var(name.clone()).into(), index), &inner);
            factors.push(self.expr(set, scope)?);
        }
        Ok(binder(name, Expr::Cartesian(factors).into(), self.boxed(body, &inner)?))
    }

    fn lookup(&mut self, function: &Node, keys: &[Node], scope: &Scope) -> Result<Expr> {
        let key = self.key(keys, scope)?.into();
        Ok(match self.expr(function, scope)? {
            // Within its `LET`, a recursive function is evaluated only where it is applied. Its domain may be infinite.
            Expr::Let(name, definition, body) => Expr::Let(name, definition, Expr::FnApp(body, key).into()),
            function => Expr::FnApp(function.into(), key),
        })
    }

    fn key(&mut self, keys: &[Node], scope: &Scope) -> Result<Expr> {
        match keys {
            [key] => self.expr(key, scope),
            _ => self.each(keys, scope).map(Expr::TupleLit),
        }
    }

    fn fields(&mut self, names_and_values: &[Node], scope: &Scope) -> Result<Vec<(Arc<str>, Expr)>> {
        let mut fields: Vec<(Arc<str>, Expr)> = Vec::new();
        for [name, value] in names_and_values.as_chunks().0 {
            if fields.iter().any(|(known, _)| **known == *name.text()) {
                return Err(name.error("occurs twice in a record"));
            }
            fields.push((name.text().into(), self.expr(value, scope)?));
        }
        Ok(fields)
    }

    fn except(&mut self, function: &Node, updates: &[Node], scope: &Scope) -> Result<Expr> {
        let mut translated = Vec::new();
        for update in updates {
            let mut path = Vec::new();
            for part in &update.children[0].children {
                let is_field = part.kind == "except_update_record_field";
                path.push(if is_field { key_of(part.body()) } else { self.key(&part.children, scope)? });
            }

            // `@` gets a name, because it may be passed to an operator that has an EXCEPT of its own.
            let name = self.fresh("@");
            let old = Meaning::Evaluated { name: name.clone(), is_primed: self.is_primed };
            let value = self.boxed(update.body(), &scope.bind("\\prev_func_val".to_owned(), old))?;
            translated.push((path, Expr::Let(name, Expr::OldValue.into(), value)));
        }
        Ok(Expr::Except(self.boxed(function, scope)?, translated))
    }

    fn case(&mut self, arms: &[Node], scope: &Scope) -> Result<Expr> {
        let mut translated = Vec::new();
        for arm in arms {
            let guard = if arm.kind == "other_arm" { TRUE } else { self.expr(&arm.children[0], scope)? };
            translated.push((guard, self.expr(arm.body(), scope)?));
        }
        Ok(Expr::Case(translated))
    }

    /// `[A]_v` and `<<A>>_v`.
    fn subscripted(&mut self, node: &Node, scope: &Scope) -> Result<Expr> {
        let action = self.expr(&node.children[0], scope)?;
        let unchanged = self.unchanged(&Meaning::Argument(node.body().clone(), Arc::clone(scope)), node)?;
        Ok(match node.kind {
            "step_expr_or_stutter" => or(action, unchanged),
            _ => and(action, Expr::Not(unchanged.into())),
        })
    }
}

fn literal(node: &Node) -> Result<Expr> {
    match tla_checker::parser::parse_expr(node.text()) {
        Ok(value @ Expr::Lit(_)) => Ok(value),
        Ok(_) => Err(node.error("is not supported")),
        Err(cause) => Err(node.error(&format!("is not valid: {cause}"))),
    }
}

/// The evaluator's shortcut for `{s \in SUBSET S : Cardinality(s) > n}` is wrong unless `n` is positive.
fn filter(name: Arc<str>, set: Box<Expr>, predicate: Box<Expr>) -> Expr {
    Expr::SetFilter(name, set, Expr::TLCEval(predicate).into())
}

fn key_of(field: &Node) -> Expr {
    Expr::Lit(Value::Str(field.text().into()))
}

/// `A \X B \X C` is a set of triples.
fn factors(node: &Node) -> Vec<Node> {
    if infix(node).is_none_or(|symbol| symbol.kind != "times") {
        return vec![node.clone()];
    }
    [factors(&node.children[0]), vec![node.body().clone()]].concat()
}

fn bounds(nodes: &[Node]) -> Vec<Bound<'_>> {
    let mut bounds = Vec::new();
    for node in nodes {
        let patterns = &node.children[..node.children.len() - 1];
        bounds.extend(patterns.iter().map(|pattern| (pattern, node.body())));
    }
    bounds
}

/// Binds a name to `value`, or a tuple of names to its items.
fn destructure(pattern: &Node, value: Expr, scope: &Scope) -> Scope {
    if pattern.kind == "identifier" {
        return scope.bind(pattern.name(), Meaning::Rigid(value));
    }
    let mut scope = Arc::clone(scope);
    for (index, name) in pattern.children.iter().enumerate() {
        scope = destructure(name, Expr::TupleAccess(value.clone().into(), index), &scope);
    }
    scope
}
