//! The operators on sequences. As in TLC, some of them also take strings.

use super::context::Context;
use super::fault::{Fault, Outcome, check_size};
use super::frame::Frame;
use super::truth::as_truth;
use crate::expr::{Expr, Primitive, Ref};
use crate::value::Value;
use std::ops::Range;

impl Context<'_> {
    #[inline(never)]
    pub(super) fn on_sequence(
        &self,
        primitive: Primitive,
        arguments: &[Ref],
        frame: &Frame<'_>,
    ) -> Outcome<Value> {
        if primitive == Primitive::Fold {
            return self.fold(arguments, frame);
        }

        let sequence = &*self.value(&arguments[0], frame)?;
        match primitive {
            Primitive::Len => length(sequence).map(Value::count),
            Primitive::Head => items(sequence)?.first().cloned().ok_or_else(is_empty),
            Primitive::Tail => match length(sequence)? {
                0 => Err(is_empty()),
                length => self.part(sequence, 1..length),
            },
            Primitive::Append => joined(items(sequence)?, &[self.owned(&arguments[1], frame)?]),
            Primitive::Concat => self.concatenated(sequence, &*self.value(&arguments[1], frame)?),
            Primitive::SubSeq => self.between(
                sequence,
                self.integer(&arguments[1], frame)?,
                self.integer(&arguments[2], frame)?,
            ),
            Primitive::SelectSeq => self.selected(items(sequence)?, &arguments[1], frame),
            Primitive::SortSeq => self.sorted(items(sequence)?, &arguments[1], frame),
            _ => unreachable!("expected an operator on sequences"),
        }
    }

    fn concatenated(&self, front: &Value, back: &Value) -> Outcome<Value> {
        match (front.as_str(), back.as_str()) {
            (Some(front), Some(back)) => {
                check_size(front.len() + back.len())?;
                Ok(self.evaluator.strings.string(&[front, back].concat()))
            }
            (Some(_), None) => Err(Fault::expected("a string", back)),
            (None, _) => joined(items(front)?, items(back)?),
        }
    }

    fn between(&self, sequence: &Value, first: i64, last: i64) -> Outcome<Value> {
        let length = length(sequence)?;
        if first > last {
            return self.part(sequence, 0..0);
        }
        if first < 1 || last > length as i64 {
            return Err(Fault::new(format!("fails: {first}..{last} is not within the domain 1..{length}")));
        }
        self.part(sequence, first as usize - 1..last as usize)
    }

    fn part(&self, sequence: &Value, range: Range<usize>) -> Outcome<Value> {
        Ok(match sequence.as_str() {
            Some(text) => self
                .evaluator
                .strings
                .string(&String::from_iter(text.chars().take(range.end).skip(range.start))),
            None => Value::sequence(items(sequence)?[range].iter().cloned()),
        })
    }

    fn selected(&self, items: &[Value], test: &Expr, frame: &Frame<'_>) -> Outcome<Value> {
        let mut selected = Vec::new();
        for item in items {
            if as_truth(&self.call_with(test, frame, [item])?)? {
                selected.push(item.clone());
            }
        }
        Ok(Value::sequence(selected))
    }

    /// An insertion sort. The order may be partial, and another algorithm would then differ from TLC.
    fn sorted(&self, items: &[Value], precedes: &Expr, frame: &Frame<'_>) -> Outcome<Value> {
        let mut sorted: Vec<Value> = Vec::new();
        for item in items {
            let mut position = sorted.len();
            while position > 0
                && as_truth(&self.call_with(precedes, frame, [item, &sorted[position - 1]])?)?
            {
                position -= 1;
            }
            sorted.insert(position, item.clone());
        }
        Ok(Value::sequence(sorted))
    }

    fn fold(&self, arguments: &[Ref], frame: &Frame<'_>) -> Outcome<Value> {
        let mut result = self.owned(&arguments[1], frame)?;
        for item in items(&*self.value(&arguments[2], frame)?)? {
            result = self.call_with(&arguments[0], frame, [&result, item])?;
        }
        Ok(result)
    }
}

fn items(sequence: &Value) -> Outcome<&[Value]> {
    match sequence {
        Value::Sequence(items) => Ok(items),
        other => Err(Fault::expected("a sequence", other)),
    }
}

fn length(sequence: &Value) -> Outcome<usize> {
    match sequence.as_str() {
        Some(text) => Ok(text.chars().count()),
        None => items(sequence).map(<[Value]>::len),
    }
}

fn joined(front: &[Value], back: &[Value]) -> Outcome<Value> {
    let length = front.len() + back.len();
    check_size(length)?;
    let item = |index: usize| front.get(index).unwrap_or_else(|| &back[index - front.len()]).clone();
    Ok(Value::sequence((0..length).map(item)))
}

fn is_empty() -> Fault {
    Fault::new("fails: the sequence is empty")
}
