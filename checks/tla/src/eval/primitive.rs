//! The operators that are written in Rust, other than those on sequences.

use super::context::Context;
use super::fault::{Cause, Fault, Outcome, check_size};
use super::frame::Frame;
use super::value::not_a_finite_set;
use crate::expr::{Expr, Kind, Primitive, Ref, Traits};
use crate::value::{Sequence, Set, Value};

impl Context<'_> {
    #[inline(never)]
    pub(super) fn primitive(
        &self,
        expr: &Expr,
        primitive: Primitive,
        arguments: &[Ref],
        frame: &Frame<'_>,
    ) -> Outcome<Value> {
        use Primitive::*;

        match primitive {
            Less | AtMost | Greater | AtLeast => self.connective(expr, frame).map(Value::Bool),
            Add | Subtract | Multiply | Divide | Modulo | Power | BitAnd | BitOr | BitXor => arithmetic(
                primitive,
                self.integer(&arguments[0], frame)?,
                self.integer(&arguments[1], frame)?,
            ),
            Negate => arithmetic(Subtract, 0, self.integer(&arguments[0], frame)?),
            Equivalent => {
                Ok(Value::Bool(self.truth(&arguments[0], frame)? == self.truth(&arguments[1], frame)?))
            }

            Range | Powerset => self.listed(expr, frame),
            Cup | Cap | Minus | Union | Seq | Cardinality | IsFiniteSet | Listed => {
                self.on_sets(primitive, arguments, frame)
            }
            Len | Head | Tail | Append | Concat | SubSeq | SelectSeq | SortSeq | Fold => {
                self.on_sequence(primitive, arguments, frame)
            }
            Domain | MapsTo | Merge | Assert | Print | Fails | Scatter => {
                self.on_values(primitive, arguments, frame)
            }
            ToString | ToJson | ToJsonObject | ToInteger => self.on_text(primitive, &arguments[0], frame),
            Level | Statistic | Environment | ReadJson | ReadJsonLines => {
                self.outside(primitive, arguments, frame)
            }
        }
    }

    #[inline(never)]
    fn on_sets(&self, primitive: Primitive, arguments: &[Ref], frame: &Frame<'_>) -> Outcome<Value> {
        let first = &arguments[0];
        let set = match primitive {
            Primitive::Cup => self.set(first, frame)?.union(&*self.set(&arguments[1], frame)?),
            Primitive::Cap | Primitive::Minus => {
                self.restricted(arguments, frame, primitive == Primitive::Cap)?
            }
            Primitive::Union => union_of(&*self.set(first, frame)?)?,
            Primitive::Seq if self.is_finite(first, frame)? && self.listing(first, frame)?.size() == 0 => {
                Set::new([Value::sequence([])])
            }
            Primitive::Seq => {
                return Err(Fault::of(Cause::Unlistable, "is an infinite set, and cannot be listed"));
            }
            Primitive::Cardinality => {
                return i64::try_from(self.listing(first, frame)?.size())
                    .map(Value::Int)
                    .map_err(|_| overflow());
            }
            Primitive::IsFiniteSet => return self.is_finite(first, frame).map(Value::Bool),
            Primitive::Listed => return Ok(Value::sequence(self.set(first, frame)?.iter().cloned())),
            _ => unreachable!("expected an operator on sets"),
        };
        check_size(set.len()).map(|()| Value::Set(set))
    }

    #[inline(never)]
    fn on_values(&self, primitive: Primitive, arguments: &[Ref], frame: &Frame<'_>) -> Outcome<Value> {
        let argument = |position: usize| self.owned(&arguments[position], frame);
        let pairs =
            |function: Value| function.pairs().ok_or_else(|| Fault::expected("a function", &function));

        Ok(match primitive {
            Primitive::Domain => {
                let function = self.value(&arguments[0], frame)?;
                Value::Set(function.domain().ok_or_else(|| Fault::expected("a function", &function))?)
            }
            Primitive::MapsTo => Value::function(&Set::of_sorted([argument(0)?]), [argument(1)?]),
            Primitive::Merge => {
                let mut merged = pairs(argument(0)?)?;
                merged.extend(pairs(argument(1)?)?);
                Value::function_of_pairs(merged)
            }
            Primitive::Assert if self.truth(&arguments[0], frame)? => Value::Bool(true),
            Primitive::Assert => return Err(Fault::assertion(&argument(1)?)),
            Primitive::Print => {
                eprintln!("{}", argument(0)?.shown());
                argument(1)?
            }
            Primitive::Fails => {
                Value::Bool(Context { is_tentative: false, ..*self }.value(&arguments[0], frame).is_err())
            }
            Primitive::Scatter => Value::Int(Sequence::new([argument(0)?]).digest() as u32 as i64),
            _ => unreachable!("expected an operator on any values"),
        })
    }

    #[inline(never)]
    fn on_text(&self, primitive: Primitive, argument: &Expr, frame: &Frame<'_>) -> Outcome<Value> {
        if primitive == Primitive::ToString {
            return Ok(self.evaluator.strings.string(&self.text(argument, frame)?));
        }

        let value = self.value(argument, frame)?;
        let string = |text: String| self.evaluator.strings.string(&text);
        let (converted, wanted) = match primitive {
            Primitive::ToJson => (value.json().map(string), "a finite value"),
            Primitive::ToJsonObject => (value.json_object().map(string), "a function with finite values"),
            _ => {
                (value.as_str().and_then(|text| text.parse().ok()).map(Value::Int), "the text of an integer")
            }
        };
        converted.ok_or_else(|| Fault::expected(wanted, &value))
    }

    /// TLC writes an interval by its bounds. A value does not remember that form, so only an expression can have it.
    fn text(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<String> {
        let value = self.value(expr, frame)?;
        match (&expr.kind, &*value) {
            (Kind::Primitive(Primitive::Range, _), Value::Set(set)) if !set.is_empty() => {
                Ok(format!("{}..{}", set[0].text(), set[set.len() - 1].text()))
            }
            (Kind::Call(_) | Kind::Let { .. }, Value::Set(_))
                if !frame.traits_of(expr).has_any(Traits::PRINTS) =>
            {
                self.unfold(expr, frame, |body, inner| self.text(body, inner))
            }
            _ => Ok(value.text()),
        }
    }
}

fn union_of(sets: &Set) -> Outcome<Set> {
    let mut elements = Vec::new();
    for set in sets.iter() {
        let Value::Set(set) = set else { return Err(not_a_finite_set(set)) };
        elements.extend_from_slice(set);

        if check_size(elements.len() / 2).is_err() {
            elements.sort();
            elements.dedup();
            check_size(elements.len())?;
        }
    }
    Ok(Set::new(elements))
}

#[inline]
fn arithmetic(primitive: Primitive, left: i64, right: i64) -> Outcome<Value> {
    let number = match primitive {
        Primitive::Add => left.checked_add(right),
        Primitive::Subtract => left.checked_sub(right),
        Primitive::Multiply => left.checked_mul(right),
        Primitive::Divide if right == 0 => return Err(Fault::new("divides by zero")),
        Primitive::Divide => floor_division(left, right),
        Primitive::Modulo if right <= 0 => {
            return Err(Fault::new("fails: the second argument of % must be positive"));
        }
        Primitive::Modulo => Some(left.rem_euclid(right)),
        Primitive::Power if right < 0 => return Err(Fault::new("has a negative exponent")),
        Primitive::Power if left == 0 && right == 0 => return Err(Fault::new("is 0^0, which is undefined")),
        Primitive::Power => u32::try_from(right).ok().and_then(|exponent| left.checked_pow(exponent)),
        Primitive::BitAnd => Some(left & right),
        Primitive::BitOr => Some(left | right),
        Primitive::BitXor => Some(left ^ right),
        _ => unreachable!("expected an operator on integers"),
    };
    number.map(Value::Int).ok_or_else(overflow)
}

fn floor_division(left: i64, right: i64) -> Option<i64> {
    let quotient = left.checked_div(right)?;
    let is_rounded_up = left % right != 0 && (left < 0) != (right < 0);
    Some(quotient - i64::from(is_rounded_up))
}

fn overflow() -> Fault {
    Fault::new("overflows an integer of 64 bits")
}
