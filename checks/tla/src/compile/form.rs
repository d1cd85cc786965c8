//! The forms of the language, other than applications of operators.

use super::compiler::Compiler;
use super::definition::let_in;
use super::scope::{Meaning, Scope};
use super::standard::junction;
use crate::error::Result;
use crate::expr::{Binder, Expr, Kind, Ref, Temporal, Update};
use crate::source::precedence::infix;
use crate::source::{Node, Units};
use crate::value::{Set, Value};

const UNBOUNDED: &str = "ranges over no set: bound it, or replace its definition in the configuration";

impl Compiler<'_> {
    pub(super) fn form(&mut self, node: &Node, scope: &Scope) -> Result<Ref> {
        let kind = match (node.kind, &node.children[..]) {
            ("parentheses" | "label" | "conj_item" | "disj_item", [.., inner]) => {
                return self.expr(inner, scope);
            }
            ("nat_number" | "binary_number" | "octal_number" | "hex_number", _) => {
                Kind::Literal(number(node)?)
            }
            ("string", _) => Kind::Literal(self.resolver.strings.string(&node.string()?)),
            ("boolean", _) => Kind::Literal(Value::Bool(node.text() == "TRUE")),

            ("conj_list" | "disj_list", items) => {
                junction(node.kind == "conj_list", self.each(items, scope)?)
            }
            ("if_then_else", [test, then, otherwise]) => {
                Kind::If(self.expr(test, scope)?, self.expr(then, scope)?, self.expr(otherwise, scope)?)
            }
            ("case", arms) => return self.case(node, arms, scope),
            ("let_in", [definitions @ .., body]) => {
                let inner = scope.with_let(Units::of(definitions)?);
                let_in(&inner, self.expr(body, &inner)?)
            }

            ("bounded_quantification", [quantifier, bounds @ .., body]) => {
                self.quantified(quantifier, bounds, body, scope)?
            }
            ("choose", [pattern, set, body]) => Kind::Choose(self.bind(&[(pattern, set)], body, scope)?),
            ("set_filter", [bound @ .., body]) => Kind::Filter(self.binder(bound, body, scope)?),
            ("set_map", [body, bounds @ ..]) => Kind::Map(self.binder(bounds, body, scope)?),
            ("function_literal", [bounds @ .., body]) => Kind::Function(self.binder(bounds, body, scope)?),

            ("finite_set_literal", elements) => Kind::SetOf(self.each(elements, scope)?),
            ("tuple_literal", items) => Kind::Tuple(self.each(items, scope)?),
            ("record_literal" | "set_of_records", fields) => self.record(node, fields, scope)?,
            ("set_of_functions", [from, to]) => {
                Kind::FunctionSet(self.expr(from, scope)?, self.expr(to, scope)?)
            }
            ("bound_infix_op", [_, symbol, _]) if symbol.kind == "times" => {
                let sets = self.each(factors(node), scope)?;
                Kind::RecordSet(Set::new((1..=sets.len()).map(Value::count)), sets)
            }

            ("function_evaluation", [function, keys @ ..]) => {
                Kind::Apply(self.expr(function, scope)?, self.key(node, keys, scope)?)
            }
            ("record_value", [record, field]) => {
                Kind::Apply(self.expr(record, scope)?, self.field(field, scope))
            }
            ("except", [function, updates @ ..]) => {
                let updates =
                    updates.iter().map(|update| self.update(update, scope)).collect::<Result<_>>()?;
                Kind::Except(self.expr(function, scope)?, updates)
            }

            ("step_expr_or_stutter" | "step_expr_no_stutter", [action, subscript]) => {
                self.subscripted(node, action, subscript, scope)?
            }
            ("fairness", [subscript, action]) => Kind::Temporal(Temporal::Fair {
                is_strong: node.text().starts_with("SF_"),
                level: scope.instance_level(),
                step: Expr::new(self.subscripted(node, action, subscript, scope)?, scope.depth, node),
            }),
            ("unbounded_quantification", [quantifier, ..]) if quantifier.kind.starts_with("temporal") => {
                Kind::Temporal(Temporal::Unsupported)
            }
            ("choose" | "unbounded_quantification", _) => Kind::Unsupported(UNBOUNDED.to_owned()),
            ("real_number" | "assume_prove" | "proof_step_ref", _) => {
                Kind::Unsupported("is not supported".to_owned())
            }
            ("lambda", _) => return Err(node.error("is an operator, but a value is expected")),
            _ => return self.application(node, scope),
        };
        Ok(Expr::new(kind, scope.depth, node))
    }

    fn quantified(&mut self, quantifier: &Node, bounds: &[Node], body: &Node, scope: &Scope) -> Result<Kind> {
        let kind = if quantifier.kind == "forall" { Kind::Forall } else { Kind::Exists };

        // TLC rejects `\E a \in A, b \in f[a]`, but its meaning is plain, and a mapping may have been written so.
        let reads_earlier =
            |index: usize| bounds[..index].iter().any(|bound| mentions_name_of(bounds[index].body(), bound));
        if (1..bounds.len()).any(reads_earlier) {
            let (names, sets) = self.names_and_sets(&pairs(&bounds[..1]), scope)?;
            let inner = scope.bind(names);
            let rest = self.quantified(quantifier, &bounds[1..], body, &inner)?;
            return Ok(kind(Binder { sets, body: Expr::new(rest, inner.depth, body) }));
        }
        self.binder(bounds, body, scope).map(kind)
    }

    pub(super) fn binder(&mut self, bounds: &[Node], body: &Node, scope: &Scope) -> Result<Binder> {
        self.bind(&pairs(bounds), body, scope)
    }

    fn bind(&mut self, bounds: &[(&Node, &Node)], body: &Node, scope: &Scope) -> Result<Binder> {
        let (names, sets) = self.names_and_sets(bounds, scope)?;
        Ok(Binder { sets, body: self.expr(body, &scope.bind(names))? })
    }

    fn names_and_sets(&mut self, bounds: &[(&Node, &Node)], scope: &Scope) -> Result<(Bound, Vec<Ref>)> {
        let mut names = Vec::new();
        for (slot, (pattern, _)) in bounds.iter().enumerate() {
            let local = scope.next_local(slot);
            if pattern.kind == "identifier" {
                names.push((pattern.name(), Meaning::Local(local, 0)));
            }
            names.extend(
                (1..).zip(&pattern.children).map(|(item, name)| (name.name(), Meaning::Item(local, item))),
            );
        }
        Ok((names, self.each(bounds.iter().map(|(_, set)| *set), scope)?))
    }

    /// A chain of `IF`s.
    fn case(&mut self, node: &Node, arms: &[Node], scope: &Scope) -> Result<Ref> {
        let kind = match arms {
            [] => Kind::NoArm,
            [other] if other.kind == "other_arm" => return self.expr(other.body(), scope),
            [arm, later @ ..] => Kind::If(
                self.expr(&arm.children[0], scope)?,
                self.expr(arm.body(), scope)?,
                self.case(node, later, scope)?,
            ),
        };
        Ok(Expr::new(kind, scope.depth, node))
    }

    fn record(&mut self, node: &Node, names_and_values: &[Node], scope: &Scope) -> Result<Kind> {
        let mut pairs: Vec<(Value, Ref)> = Vec::new();
        for [name, value] in names_and_values.as_chunks().0 {
            let field = self.resolver.strings.string(name.text());
            if pairs.iter().any(|(known, _)| *known == field) {
                return Err(name.error("occurs twice in a record"));
            }
            pairs.push((field, self.expr(value, scope)?));
        }
        pairs.sort_by(|(one, _), (other, _)| one.cmp(other));
        let (fields, values): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();

        let mut fields = Set::of_sorted(fields);
        match self.fields.get(&Value::Set(fields.clone())) {
            Some(Value::Set(shared)) => fields = shared.clone(),
            _ if node.is_in_formula() => {}
            _ => self.fields.extend([Value::Set(fields.clone())]),
        }
        Ok(if node.kind == "record_literal" {
            Kind::Record(fields, values)
        } else {
            Kind::RecordSet(fields, values)
        })
    }

    fn field(&self, name: &Node, scope: &Scope) -> Ref {
        Expr::new(Kind::Literal(self.resolver.strings.string(name.text())), scope.depth, name)
    }

    fn key(&mut self, node: &Node, keys: &[Node], scope: &Scope) -> Result<Ref> {
        match keys {
            [key] => self.expr(key, scope),
            _ => Ok(Expr::new(Kind::Tuple(self.each(keys, scope)?), scope.depth, node)),
        }
    }

    fn update(&mut self, update: &Node, scope: &Scope) -> Result<Update> {
        let mut path = Vec::new();
        for part in &update.children[0].children {
            path.push(match part.kind {
                "except_update_record_field" => self.field(part.body(), scope),
                _ => self.key(part, &part.children, scope)?,
            });
        }
        let old = ("\\prev_func_val".to_owned(), Meaning::Local(scope.next_local(0), 0));
        Ok(Update { path, value: self.expr(update.body(), &scope.bind(vec![old]))? })
    }

    /// `[A]_v` and `<<A>>_v`.
    fn subscripted(&mut self, node: &Node, action: &Node, subscript: &Node, scope: &Scope) -> Result<Kind> {
        let action = self.expr(action, scope)?;
        let unchanged = Expr::new(Kind::Unchanged(self.expr(subscript, scope)?), scope.depth, node);
        Ok(match node.kind {
            "step_expr_or_stutter" => Kind::Or(vec![action, unchanged]),
            _ => Kind::And(vec![action, Expr::new(Kind::Not(unchanged), scope.depth, node)]),
        })
    }
}

type Bound = Vec<(String, Meaning)>;

fn number(node: &Node) -> Result<Value> {
    let (radix, digits) = match node.kind {
        "binary_number" => (2, &node.text()[2..]),
        "octal_number" => (8, &node.text()[2..]),
        "hex_number" => (16, &node.text()[2..]),
        _ => (10, node.text()),
    };
    i64::from_str_radix(digits, radix).map(Value::Int).map_err(|_| node.error("is no integer of 64 bits"))
}

/// `A \X B \X C` is a set of triples.
fn factors(node: &Node) -> Vec<&Node> {
    if infix(node).is_none_or(|symbol| symbol.kind != "times") {
        return vec![node];
    }
    [factors(&node.children[0]), vec![node.body()]].concat()
}

/// Each name or tuple of names, with the set over which it ranges.
fn pairs(bounds: &[Node]) -> Vec<(&Node, &Node)> {
    let mut pairs = Vec::new();
    for bound in bounds {
        let patterns = &bound.children[..bound.children.len() - 1];
        pairs.extend(patterns.iter().map(|pattern| (pattern, bound.body())));
    }
    pairs
}

/// Whether `node` may refer to a name that `bound` introduces.
fn mentions_name_of(node: &Node, bound: &Node) -> bool {
    match (node.kind, &node.children[..]) {
        ("identifier_ref", _) => bound.children[..bound.children.len() - 1]
            .iter()
            .any(|pattern| pattern.children.iter().chain([pattern]).any(|name| name.text() == node.text())),
        ("record_value", [record, _]) => mentions_name_of(record, bound),
        (_, children) => children.iter().any(|child| mentions_name_of(child, bound)),
    }
}
