//! The filter grammar, with one parser function for each rule.
//!
//! The parser makes one pass from left to right. It backtracks over at most one keyword or symbol, so its
//! time is linear in the length of the text.

use crate::comparison::{Comparison, Kind, Operator, Selector};
use crate::error::{Error, Reason};
use crate::pattern::{self, Pattern};
use winnow::{
    ascii::{digit0, digit1, escaped, multispace0},
    combinator::{alt, cut_err, delimited, eof, fail, not, opt, preceded, repeat, terminated},
    error::ErrMode,
    prelude::*,
    token::{self, one_of, take_till, take_while},
};

const MAX_COMPARISONS: usize = 64;
const MAX_PATTERN_BYTES: usize = 512;

/// One element of a filter in postfix order. A list, unlike a tree, needs no recursion to evaluate or drop.
#[derive(Clone, Debug)]
pub(crate) enum Part {
    Comparison(Comparison),
    And,
    Or,
    Not,
}

type Parsed<T> = ModalResult<T, Reason>;
type Rule = fn(&mut &str, &mut Remaining) -> Parsed<Vec<Part>>;

/// How many more parentheses, comparisons and slow character classes the filter may have. The limits are
/// checked during parsing, so that an oversized filter fails early.
struct Remaining<'s> {
    selectors: &'s [(&'s str, Kind)],
    parentheses: usize,
    comparisons: usize,
    /// How many more slow-to-compile character classes the filter's regular expressions may have.
    classes: usize,
    /// The bytes that are left for large regular expressions.
    table_bytes: usize,
}

/// Parses a complete filter into its parts, in postfix order. An empty text has none.
pub(crate) fn parse(text: &str, selectors: &[(&str, Kind)]) -> Result<Vec<Part>, Error> {
    if text.trim().is_empty() {
        return Ok(Vec::new());
    }
    let mut remaining = Remaining {
        selectors,
        parentheses: 64,
        comparisons: MAX_COMPARISONS,
        classes: 256,
        table_bytes: pattern::SHARED_BYTES,
    };
    let end = preceded(multispace0, eof).context("`and`, `or` or the end");
    terminated(|input: &mut &str| any(input, &mut remaining), end).parse(text).map_err(|error| {
        let before = text.get(..error.offset()).unwrap_or(text);
        Error { column: before.chars().count() + 1, reason: error.into_inner() }
    })
}

/// Parses a disjunction: `all { "or" all }`
fn any(input: &mut &str, remaining: &mut Remaining) -> Parsed<Vec<Part>> {
    chain(input, remaining, all, "or", &Part::Or)
}

/// Parses a conjunction: `one { "and" one }`
fn all(input: &mut &str, remaining: &mut Remaining) -> Parsed<Vec<Part>> {
    chain(input, remaining, one, "and", &Part::And)
}

fn chain(
    input: &mut &str,
    remaining: &mut Remaining,
    operand: Rule,
    between: &'static str,
    operator: &Part,
) -> Parsed<Vec<Part>> {
    let mut parts = operand(input, remaining)?;
    while opt(word(between)).parse_next(input)?.is_some() {
        parts.extend(operand(input, remaining)?);
        parts.push(operator.clone());
    }
    Ok(parts)
}

/// Parses one operand with optional negations: `{ "not" } ( "(" any ")" | comparison )`
fn one(input: &mut &str, remaining: &mut Remaining) -> Parsed<Vec<Part>> {
    let negations: usize = repeat(0.., word("not")).parse_next(input)?;
    multispace0(input)?;
    let mut parts = if input.starts_with('(') {
        remaining.parentheses = remaining.parentheses.checked_sub(1).ok_or(ErrMode::Cut(Reason::Deep))?;
        *input = &input[1..];
        let parts = any(input, remaining)?;
        remaining.parentheses += 1;
        preceded(multispace0, ')').context("`and`, `or` or `)`").parse_next(input)?;
        parts
    } else {
        remaining.comparisons = remaining.comparisons.checked_sub(1).ok_or(ErrMode::Cut(Reason::Many))?;
        vec![Part::Comparison(comparison(input, remaining)?)]
    };
    if negations % 2 == 1 {
        parts.push(Part::Not);
    }
    Ok(parts)
}

/// One side of a comparison.
enum Operand {
    /// A dotted name with optional keys: a selector or a value.
    Path(Vec<String>),
    /// A quoted string: a value or a JSON pointer.
    Text(String),
    /// A number, which is always a value.
    Number(String),
}

impl Operand {
    fn into_value(self) -> String {
        match self {
            Operand::Path(path) => path.join("."),
            Operand::Text(value) | Operand::Number(value) => value,
        }
    }

    fn into_selector(self, selectors: &[(&str, Kind)]) -> Result<Selector, Reason> {
        let path = match self {
            Operand::Path(path) => path,
            // A JSON pointer, RFC 6901.
            Operand::Text(text) if text.starts_with('/') => {
                text.split('/').skip(1).map(|part| part.replace("~1", "/").replace("~0", "~")).collect()
            }
            Operand::Text(_) | Operand::Number(_) => {
                return Err(Reason::Expected("a selector, such as Service.Meta.env"));
            }
        };
        Selector::find(path, selectors)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Verb {
    Equals,
    In,
    Contains,
    Matches,
    IsEmpty,
}

/// Parses a comparison: `selector verb value | value "in" selector | selector "is" "empty"`
fn comparison(input: &mut &str, remaining: &mut Remaining) -> Parsed<Comparison> {
    let start = *input;
    let first = operand.context("a selector or a value").parse_next(input)?;
    let (verb, is_negated) = verb(input)?;
    multispace0(input)?;
    let second = *input;
    let (selector, operator) = if verb == Verb::In {
        let selector = operand.context("a selector").parse_next(input)?;
        let selector =
            selector.into_selector(remaining.selectors).or_else(|reason| fail_at(input, second, reason))?;
        (selector, Operator::Contains(first.into_value()))
    } else {
        let selector =
            first.into_selector(remaining.selectors).or_else(|reason| fail_at(input, start, reason))?;
        let mut value = || operand.context("a value").parse_next(input).map(Operand::into_value);
        let operator = match verb {
            Verb::Equals => Operator::Equals(value()?),
            Verb::In | Verb::Contains => Operator::Contains(value()?),
            Verb::Matches => {
                let text = value()?;
                if text.len() > MAX_PATTERN_BYTES {
                    return fail_at(input, second, Reason::Long);
                }
                let Some(classes) = remaining.classes.checked_sub(pattern::slow_classes(&text)) else {
                    return fail_at(
                        input,
                        second,
                        Reason::Pattern("the filter has too many character classes".to_owned()),
                    );
                };
                remaining.classes = classes;
                let pattern = Pattern::compile(&text, &mut remaining.table_bytes);
                Operator::Matches(pattern.or_else(|why| fail_at(input, second, Reason::Pattern(why)))?)
            }
            Verb::IsEmpty => Operator::IsEmpty,
        };
        (selector, operator)
    };
    Comparison::new(selector, operator, is_negated).or_else(|reason| fail_at(input, start, reason))
}

/// Fails with an error that points at `position`, which is earlier in the input.
fn fail_at<'t, T>(input: &mut &'t str, position: &'t str, reason: Reason) -> Parsed<T> {
    *input = position;
    Err(ErrMode::Cut(reason))
}

/// Parses a comparison operator, such as `==` or `not in`. Returns the operator and whether it is negated.
fn verb(input: &mut &str) -> Parsed<(Verb, bool)> {
    let is_negated = |not: Option<_>| not.is_some();
    let emptiness = terminated(opt(word("not")), word("empty")).context("`empty` or `not empty`");
    let named = alt((
        word("in").value(Verb::In),
        word("contains").value(Verb::Contains),
        word("matches").value(Verb::Matches),
    ));
    alt((
        preceded(multispace0, "==").value((Verb::Equals, false)),
        preceded(multispace0, "!=").value((Verb::Equals, true)),
        preceded(word("is"), cut_err(emptiness.map(is_negated))).map(|not| (Verb::IsEmpty, not)),
        (opt(word("not")).map(is_negated), named).map(|(not, verb)| (verb, not)),
    ))
    .context("`==`, `!=`, `in`, `contains`, `matches` or `is empty`")
    .parse_next(input)
}

/// Matches this keyword, but not a longer name that starts with it.
fn word<'t>(wanted: &'static str) -> impl Parser<&'t str, (), ErrMode<Reason>> {
    preceded(multispace0, name.verify(move |name: &str| name == wanted)).void()
}

fn name<'t>(input: &mut &'t str) -> Parsed<&'t str> {
    (one_of(|c: char| c.is_ascii_alphabetic()), take_while(0.., is_inside)).take().parse_next(input)
}

fn is_inside(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

fn operand(input: &mut &str) -> Parsed<Operand> {
    alt((path.map(Operand::Path), text.map(Operand::Text), number.map(Operand::Number))).parse_next(input)
}

/// Parses a dotted path with optional keys: `name { "." ( name | digits ) | "[" text "]" }`
fn path(input: &mut &str) -> Parsed<Vec<String>> {
    let mut path = vec![name(input)?.to_owned()];
    let after_dot = cut_err(alt((name, digit1))).context("a name");
    let key = cut_err(terminated(
        preceded(multispace0, text).context("a key in quotation marks"),
        preceded(multispace0, ']').context("`]`"),
    ));
    let mut more = alt((preceded('.', after_dot).map(str::to_owned), preceded('[', key)));
    while let Some(part) = opt(more.by_ref()).parse_next(input)? {
        path.push(part);
    }
    Ok(path)
}

/// Parses a number that no letter or digit follows: `[ "-" ] ( "0" | "1".."9" { digit } ) [ "." digits ]`
fn number(input: &mut &str) -> Parsed<String> {
    let start = *input;
    if !start.starts_with(|first: char| first == '-' || first.is_ascii_digit()) {
        return fail(input);
    }
    let whole = alt(("0".void(), (one_of('1'..='9'), digit0).void()));
    let number = (opt('-'), whole, opt(('.', digit1))).take().map(str::to_owned);
    let end = not(one_of(|letter| is_inside(letter) || letter == '.'));
    terminated(number, end)
        .parse_next(input)
        .or_else(|_: ErrMode<Reason>| fail_at(input, start, Reason::Expected("a number or a quoted string")))
}

/// A string in quotation marks or backticks.
fn text(input: &mut &str) -> Parsed<String> {
    let plain = take_till(1.., ['"', '\\']);
    let quoted = escaped(plain, '\\', cut_err(escape).context("an escape, such as `\\n` or `\\x22`"));
    let raw = take_till(0.., '`').map(str::to_owned);
    alt((
        delimited('"', quoted, cut_err('"').context("a closing quotation mark")),
        delimited('`', raw, cut_err('`').context("a closing backtick")),
    ))
    .parse_next(input)
}

/// The escape sequence after a backslash.
fn escape(input: &mut &str) -> Parsed<char> {
    let letter = token::any.verify_map(|letter| {
        Some(match letter {
            '"' | '\\' => letter,
            'n' => '\n',
            't' => '\t',
            'r' => '\r',
            'a' => '\x07',
            'b' => '\x08',
            'f' => '\x0c',
            'v' => '\x0b',
            _ => return None,
        })
    });
    let byte = preceded('x', code(2)).verify(char::is_ascii);
    alt((letter, byte, preceded('u', code(4)), preceded('U', code(8)))).parse_next(input)
}

/// Parses a character code with the given number of hexadecimal digits, and returns the character.
fn code<'t>(digits: usize) -> impl Parser<&'t str, char, ErrMode<Reason>> {
    take_while(digits, |digit: char| digit.is_ascii_hexdigit())
        .verify_map(|code| u32::from_str_radix(code, 16).ok().and_then(char::from_u32))
}
