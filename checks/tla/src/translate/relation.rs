//! `=` and `\in`, which either give a variable its value or test one.
//!
//! The evaluator would also take `f'[1] = 0` for an assignment that keeps the rest of `f`, and `1 = "1"` for false. TLC
//! reports an error for both, so a test never reaches the evaluator as a plain equation.

use super::{Role, Translator, and, opaque};
use crate::error::Result;
use crate::scope::Meaning;
use crate::syntax::Node;
use std::collections::BTreeSet;
use std::sync::Arc;
use tla_checker::ast::{Expr, IntDomain, Value};
use tla_checker::eval::Definitions;
use tla_checker::parser::parse_expr;
use tla_checker::substitution::substitute_expr;

/// The name and the body of the operator that compares `a` with `b`. A model value can be compared with anything.
const EQUALS: &str = "=";
const EQUALS_BODY: &str = r#"IF a = b THEN TRUE ELSE ~Assert(
    (b \in Models) \/ (IF a \in Int THEN b \in Int ELSE IF a \in STRING THEN b \in STRING ELSE (a \in Models) \/ (
        (b \notin Int) /\ (b \notin STRING) /\ ((a \in {TRUE, FALSE}) = (b \in {TRUE, FALSE}))
        /\ ((a \in (SUBSET Any)) = (b \in (SUBSET Any))))),
    <<"cannot compare values of different types", a, b>>)"#;

/// The definitions to which translated expressions refer.
pub(crate) fn definitions(model_values: BTreeSet<Value>) -> Definitions {
    let mut definitions = Definitions::new();
    let mut sets = vec![("Models".into(), Expr::Lit(Value::set(model_values)))];

    // The evaluator's own `Nat` ends at 100. It decides membership in `Nat \ {0}` only if `Nat` is a name.
    for domain in [IntDomain::Nat, IntDomain::Int, IntDomain::String] {
        let set = Expr::Lit(Value::IntSet(domain));
        definitions.insert(domain.name().into(), (Vec::new(), Arc::new(set.clone())));
        sets.push((domain.name().into(), set));
    }

    let equals = substitute_expr(&parse_expr(EQUALS_BODY).expect("expected a valid body"), &sets);
    definitions.insert(EQUALS.into(), (vec!["a".into(), "b".into()], Arc::new(equals)));
    definitions
}

impl Translator<'_> {
    pub(super) fn relation(
        &mut self,
        symbol: &str,
        left: &Meaning,
        right: &Meaning,
        at: &Node,
    ) -> Result<Expr> {
        let left = self.value(left, at)?;
        let right = self.value(right, at)?;

        // The formula of a test only selects among the successors that `Next` has produced.
        let may_assign = match &left {
            Expr::Prime(_) => !at.is_in_formula(),
            Expr::Var(name) => self.role == Role::Behaviour && !name.contains('#'),
            _ => false,
        };
        Ok(match symbol {
            "\\eq" if may_assign => Expr::Eq(left.into(), opaque(right).into()),
            "\\in" if may_assign => Expr::In(left.into(), right.into()),
            "\\eq" => opaque(Expr::FnCall(EQUALS.into(), vec![left, right])),
            "\\neq" => Expr::Not(Expr::FnCall(EQUALS.into(), vec![left, right]).into()),
            "\\in" => opaque(self.member(left, right)),
            _ => Expr::Not(self.member(left, right).into()),
        })
    }

    /// Tests membership in a range or a filtered set without listing it, which the evaluator would do.
    fn member(&mut self, element: Expr, set: Expr) -> Expr {
        match set {
            Expr::SetRange(low, high) => {
                let name = self.fresh("number");
                let number = || Box::new(Expr::Var(name.clone()));
                let models = Expr::Lit(Value::set(self.sources.config.model_values()));
                let test = and(
                    Expr::NotIn(number(), models.into()),
                    and(Expr::Le(low, number()), Expr::Le(number(), high)),
                );
                Expr::Let(name, opaque(element).into(), test.into())
            }
            Expr::SetFilter(name, set, predicate) => {
                let test = and(self.member(Expr::Var(name.clone()), *set), *predicate);
                Expr::Let(name, opaque(element).into(), test.into())
            }
            set => Expr::In(element.into(), set.into()),
        }
    }
}
