//! The operators of the language and of the standard modules.

use super::{FALSE, Role, TRUE, Translator, and, opaque};
use crate::error::{Result, or_stop};
use crate::module::Units;
use crate::scope::{Frame, Meaning};
use crate::syntax::{self, Node};
use std::sync::{Arc, LazyLock};
use tla_checker::ast::{Expr, Value};

type Unary = fn(Box<Expr>) -> Expr;
type Binary = fn(Box<Expr>, Box<Expr>) -> Expr;

static WRITTEN_IN_TLA: LazyLock<Arc<Units>> = LazyLock::new(|| {
    let module = or_stop(syntax::module("Standard.tla", include_str!("Standard.tla")));
    Arc::new(or_stop(Units::of(&module.children[1..])))
});

impl Translator<'_> {
    pub(super) fn standard(&mut self, name: &str, arguments: &[Meaning], at: &Node) -> Result<Expr> {
        match (name, arguments) {
            ("\\prime", [operand]) => self.primed(operand, at),
            ("\\unchanged", [operand]) => self.unchanged(operand, at),
            ("\\enabled", [action]) => self.enabled(action, at),
            ("\\always", [operand]) => self.always(operand, at),
            ("\\eventually" | "\\leads_to", _) => self.liveness(at),
            ("\\eq" | "\\neq" | "\\in" | "\\notin", [left, right]) => self.relation(name, left, right, at),

            ("\\mod", _) => self.apply(&written_in_tla("Modulo"), arguments, at),
            ("SortSeq", _) => self.apply(&written_in_tla(name), arguments, at),
            ("SelectSeq", [items, test]) => {
                Ok(Expr::SelectSeq(self.operand(items, at)?, self.lambda(test, at)?))
            }
            ("BagOfAll", [map, bag]) => Ok(Expr::BagOfAll(self.lambda(map, at)?, self.operand(bag, at)?)),
            ("SubSeq", [items, from, to]) => {
                Ok(Expr::SubSeq(self.operand(items, at)?, self.operand(from, at)?, self.operand(to, at)?))
            }
            ("TLCGet" | "TLCSet" | "RandomElement" | "JavaTime", _) => {
                Err(at.error("is not supported, because its value depends on more than the state"))
            }

            (_, []) if let Some(constant) = constant(name) => Ok(constant),
            (_, [operand]) if let Some(unary) = unary(name) => Ok(unary(self.operand(operand, at)?)),
            (_, [left, right]) if let Some(binary) = binary(name) => {
                Ok(binary(self.operand(left, at)?, self.operand(right, at)?))
            }
            _ if name.starts_with('\\') => Err(at.error("is not supported")),
            (_, []) if at.is_in_formula() => self.model_value(name, at),
            _ => Err(at
                .error(&format!("is not defined: expected an operator {name} of arity {}", arguments.len()))),
        }
    }

    /// A test may name the model values of the configuration, although no module declares them.
    fn model_value(&self, name: &str, at: &Node) -> Result<Expr> {
        let value = self.sources.config.model_values().take(&Value::Model(name.into()));
        value
            .map(Expr::Lit)
            .ok_or_else(|| at.error("is not defined, and is no model value of the configuration"))
    }

    fn operand(&mut self, meaning: &Meaning, at: &Node) -> Result<Box<Expr>> {
        self.value(meaning, at).map(Box::new)
    }

    fn lambda(&mut self, operator: &Meaning, at: &Node) -> Result<Box<Expr>> {
        let name = self.fresh("item");
        let body = self.apply(operator, &[Meaning::Rigid(Expr::Var(name.clone()))], at)?;
        Ok(Expr::Lambda(vec![name], body.into()).into())
    }

    fn primed(&mut self, operand: &Meaning, at: &Node) -> Result<Expr> {
        if self.is_primed {
            return Err(at.error("is primed twice"));
        }
        self.primes += 1;
        self.is_primed = true;
        let expr = self.value(operand, at);
        self.is_primed = false;
        expr
    }

    pub(super) fn unchanged(&mut self, operand: &Meaning, at: &Node) -> Result<Expr> {
        Ok(equal_parts(self.primed(operand, at)?, self.value(operand, at)?))
    }

    fn enabled(&mut self, action: &Meaning, at: &Node) -> Result<Expr> {
        if self.is_primed {
            return Err(at.error("is primed, which is not supported for ENABLED"));
        }

        // ENABLED makes a state predicate of an action.
        let primes = self.primes;
        let action = self.operand(action, at)?;
        self.primes = primes;
        Ok(Expr::EnabledOp(action))
    }

    /// `[][Next]_v` or `[]<>P`. Any other conjunct of a specification would restrict its steps unnoticed.
    fn always(&mut self, operand: &Meaning, at: &Node) -> Result<Expr> {
        let liveness = self.liveness(at)?;
        if let Meaning::Argument(step, scope) = operand
            && let step = without_parentheses(step)
            && step.kind == "step_expr_or_stutter"
        {
            self.role = Role::Plain;
            let next = self.boxed(&step.children[0], scope)?;
            self.role = Role::Behaviour;
            return Ok(Expr::BoxAction(next, TRUE.into()));
        }
        if self.value(operand, at)? != liveness {
            return Err(at.error("is not supported: expected `Init /\\ [][Next]_vars`, and fairness"));
        }
        Ok(liveness)
    }

    /// Stands for any formula about infinite runs. Evaluating it is an error.
    pub(super) fn liveness(&self, at: &Node) -> Result<Expr> {
        match self.role {
            Role::Behaviour => Ok(Expr::Eventually(TRUE.into())),
            Role::Plain => Err(at.error("is a temporal formula, which only TLC checks")),
        }
    }
}

fn without_parentheses(node: &Node) -> &Node {
    if node.kind == "parentheses" { without_parentheses(node.body()) } else { node }
}

fn written_in_tla(name: &str) -> Meaning {
    let scope = Arc::new(Frame::Module(Arc::clone(&WRITTEN_IN_TLA), None));
    Meaning::Definition(WRITTEN_IN_TLA.definitions[name].clone(), scope)
}

/// `after = before`, in a form that gives each variable of a tuple its next value.
fn equal_parts(after: Expr, before: Expr) -> Expr {
    match (after, before) {
        (Expr::TupleLit(after), Expr::TupleLit(before)) => {
            let parts = after.into_iter().zip(before).map(|(after, before)| equal_parts(after, before));
            parts.reduce(and).unwrap_or(TRUE)
        }
        (after @ Expr::Prime(_), before) => Expr::Eq(after.into(), before.into()),
        (after, before) => opaque(Expr::Eq(after.into(), before.into())),
    }
}

fn constant(name: &str) -> Option<Expr> {
    Some(match name {
        "Nat" | "Int" => Expr::Var(name.into()),
        "\\string_set" => Expr::Var("STRING".into()),
        "\\boolean_set" => Expr::SetEnum(vec![FALSE, TRUE]),
        "EmptyBag" => Expr::EmptyBag,
        "Any" => Expr::Any,
        _ => return None,
    })
}

fn unary(name: &str) -> Option<Unary> {
    Some(match name {
        "\\lnot" => Expr::Not,
        "\\negative" => Expr::Neg,
        "\\powerset" => Expr::Powerset,
        "\\union" => Expr::BigUnion,
        "\\domain" => Expr::Domain,
        "Cardinality" => Expr::Cardinality,
        "IsFiniteSet" => Expr::IsFiniteSet,
        "Seq" => Expr::SeqSet,
        "Len" => Expr::Len,
        "Head" => Expr::Head,
        "Tail" => Expr::Tail,
        "Permutations" => Expr::Permutations,
        "PrintT" => Expr::PrintT,
        "ToString" => Expr::TLCToString,
        "TLCEval" => Expr::TLCEval,
        "IsABag" => Expr::IsABag,
        "BagToSet" => Expr::BagToSet,
        "SetToBag" => Expr::SetToBag,
        "BagUnion" => Expr::BagUnion,
        "SubBag" => Expr::SubBag,
        "BagCardinality" => Expr::BagCardinality,
        _ => return None,
    })
}

fn binary(name: &str) -> Option<Binary> {
    Some(match name {
        "\\land" => Expr::And,
        "\\lor" => Expr::Or,
        // In this form the conclusion can give variables their next values, as it does in TLC.
        "\\implies" => |premise, conclusion| Expr::If(premise, conclusion, TRUE.into()),
        "\\equiv" | "\\iff" => Expr::Equiv,
        "\\lt" => Expr::Lt,
        "\\leq" => Expr::Le,
        "\\gt" => Expr::Gt,
        "\\geq" => Expr::Ge,
        "\\plus" => Expr::Add,
        "\\minus" => Expr::Sub,
        "\\mul" => Expr::Mul,
        "\\div" => Expr::Div,
        "\\pow" => Expr::Exp,
        "\\dots_2" => Expr::SetRange,
        "\\cup" => Expr::Union,
        "\\cap" => Expr::Intersect,
        "\\setminus" => Expr::SetMinus,
        "\\subseteq" => Expr::Subset,
        "\\circ" => Expr::Concat,
        "Append" => Expr::Append,
        "\\map_to" => Expr::SingleFn,
        "\\compose" => Expr::FnMerge,
        "Assert" => Expr::Assert,
        "Print" => Expr::Print,
        "\\oplus" => Expr::BagAdd,
        "\\ominus" => Expr::BagSub,
        "\\sqsubseteq" => Expr::SqSubseteq,
        "BagIn" => Expr::BagIn,
        "CopiesIn" => Expr::CopiesIn,
        _ => return None,
    })
}
