//! Printing a filter in Consul's syntax.

use super::{
    Filter, Part,
    comparison::{Comparison, Operator},
    selector::Selector,
};
use std::fmt::{self, Display, Formatter, Write};

/// Displays a string as a quoted literal.
struct Quoted<'t>(&'t str);

impl Display for Quoted<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_char('"')?;
        for letter in self.0.chars() {
            match letter {
                '\\' => f.write_str(r"\\"),
                '\n' => f.write_str(r"\n"),
                // Consul ends a string at the first quotation mark, even after a backslash.
                '"' => f.write_str(r"\x22"),
                _ => f.write_char(letter),
            }?;
        }
        f.write_char('"')
    }
}

impl Display for Selector {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Selector::Service => "Service.Service",
            Selector::Id => "Service.ID",
            Selector::Address => "Service.Address",
            Selector::Port => "Service.Port",
            Selector::Weight => "Service.Weights.Passing",
            Selector::Tags => "Service.Tags",
            Selector::Meta | Selector::Fact(_) => "Service.Meta",
            Selector::Checks => "Checks",
            Selector::CheckId => "Checks.CheckID",
            Selector::CheckStatus => "Checks.Status",
        })?;
        match self {
            Selector::Fact(key) if is_name(key) => write!(f, ".{key}"),
            Selector::Fact(key) => write!(f, "[{}]", Quoted(key)),
            _ => Ok(()),
        }
    }
}

/// Whether the key is an identifier, which can follow a dot without quotes.
fn is_name(key: &str) -> bool {
    key.starts_with(|first: char| first.is_ascii_alphabetic())
        && key.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
}

impl Display for Comparison {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Comparison { selector, operator, is_negated } = self;
        let not = if *is_negated { "not " } else { "" };
        match operator {
            Operator::Equals(value) => {
                write!(f, "{selector} {} {}", if *is_negated { "!=" } else { "==" }, Quoted(value))
            }
            Operator::Contains(value) => write!(f, "{} {not}in {selector}", Quoted(value)),
            Operator::Matches(pattern) => write!(f, "{selector} {not}matches {}", Quoted(pattern.text())),
            Operator::IsEmpty => write!(f, "{selector} is {not}empty"),
        }
    }
}

/// The precedence of an expression's outermost operator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    Or,
    And,
    Not,
    Comparison,
}

/// A printed part of a filter.
struct Expression {
    text: String,
    precedence: Precedence,
}

impl Expression {
    /// The text, in parentheses if the precedence is below `required`.
    fn enclosed(self, required: Precedence) -> String {
        if self.precedence < required { format!("({})", self.text) } else { self.text }
    }

    /// Prints `part` with its operands, which it pops from `stack`.
    fn of(part: &Part, stack: &mut Vec<Expression>) -> Expression {
        let mut pop = |required| {
            let operand = stack.pop().expect("`Filter::new` checks that every operator has its operands");
            operand.enclosed(required)
        };

        // Binary operators are left-associative, so a right operand needs the next higher precedence.
        match part {
            Part::Test(comparison) => {
                Expression { text: comparison.to_string(), precedence: Precedence::Comparison }
            }
            Part::Not => {
                let operand = pop(Precedence::Not);
                Expression { text: format!("not {operand}"), precedence: Precedence::Not }
            }
            Part::And => {
                let right = pop(Precedence::Not);
                let left = pop(Precedence::And);
                Expression { text: format!("{left} and {right}"), precedence: Precedence::And }
            }
            Part::Or => {
                let right = pop(Precedence::And);
                let left = pop(Precedence::Or);
                Expression { text: format!("{left} or {right}"), precedence: Precedence::Or }
            }
        }
    }
}

impl Display for Filter {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let mut stack = Vec::new();
        for part in self.parts() {
            let expression = Expression::of(part, &mut stack);
            stack.push(expression);
        }

        match stack.pop() {
            Some(whole) => f.write_str(&whole.text),
            None => Ok(()),
        }
    }
}
