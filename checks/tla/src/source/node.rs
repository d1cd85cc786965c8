//! [`Node`]: a syntax tree that threads can share.

use crate::error::{Error, Result};
use std::ops::{Deref, Range};
use std::sync::Arc;

/// A message quotes this many characters of an expression.
const MAX_QUOTED: usize = 160;

pub(super) struct Source {
    /// A path, or else the quoted formula.
    pub name: String,
    pub text: String,
    pub origin: Origin,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Origin {
    File,
    BuiltIn,
    Formula,
}

#[derive(Clone)]
pub(crate) struct Node(pub(super) Arc<Parts>);

#[derive(Clone)]
pub(crate) struct Parts {
    /// The name of a rule of the grammar.
    pub kind: &'static str,
    pub children: Vec<Node>,
    pub(super) source: Arc<Source>,
    pub(super) range: Range<usize>,
}

impl Deref for Node {
    type Target = Parts;

    fn deref(&self) -> &Parts {
        &self.0
    }
}

impl Node {
    pub(crate) fn is(&self, other: &Node) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    pub(crate) fn text(&self) -> &str {
        self.source.text[self.range.clone()].trim()
    }

    /// The text on one line.
    pub(crate) fn excerpt(&self) -> String {
        Vec::from_iter(self.text().split_whitespace()).join(" ")
    }

    /// The text on one line, cut off where a message would become hard to read.
    pub(crate) fn brief(&self) -> String {
        let excerpt = self.excerpt();
        match excerpt.char_indices().nth(MAX_QUOTED) {
            Some((end, _)) => format!("{}…", &excerpt[..end]),
            None => excerpt,
        }
    }

    /// Its identity, as the key of a table.
    pub(crate) fn address(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }

    /// The file and the line.
    pub(crate) fn place(&self) -> String {
        self.source.place(self.range.start)
    }

    pub(crate) fn is_built_in(&self) -> bool {
        self.source.origin == Origin::BuiltIn
    }

    /// The contents of a string literal.
    pub(crate) fn string(&self) -> Result<String> {
        let quoted = self.text();
        let mut characters = quoted[1..quoted.len() - 1].chars();
        let mut string = String::new();
        while let Some(character) = characters.next() {
            string.push(match character {
                '\\' => match characters.next() {
                    Some('n') => '\n',
                    Some('r') => '\r',
                    Some('t') => '\t',
                    Some('f') => '\x0c',
                    Some(literal @ ('"' | '\\')) => literal,
                    _ => return Err(self.error("has an unknown escape")),
                },
                _ => character,
            });
        }
        Ok(string)
    }

    /// Whether a test has written this text, and not a module.
    pub(crate) fn is_in_formula(&self) -> bool {
        self.source.origin == Origin::Formula
    }

    pub(crate) fn error(&self, cause: &str) -> Error {
        Error(format!("{}: `{}` {cause}", self.place(), self.brief()))
    }

    /// The name that this node defines or refers to. All spellings of a symbol have one name, such as `\cup`.
    pub(crate) fn name(&self) -> String {
        match self.kind {
            "identifier" | "identifier_ref" => self.text().to_owned(),
            "nat_number_set" => "Nat".to_owned(),
            "int_number_set" => "Int".to_owned(),
            "prefix_op_symbol" | "infix_op_symbol" | "postfix_op_symbol" => self.children[0].name(),
            "operator_definition"
            | "operator_declaration"
            | "function_definition"
            | "module_definition"
            | "theorem"
            | "assumption" => self.defined().name(),
            symbol => format!("\\{symbol}"),
        }
    }

    /// The last child, which is the body of a definition or a binder. That of a named theorem comes before the proof.
    pub(crate) fn body(&self) -> &Node {
        if self.kind == "theorem" {
            return &self.children[1];
        }
        self.children.last().expect("expected the grammar to require a body")
    }

    /// The parameters of an operator, an instance or a `LAMBDA`.
    pub(crate) fn parameters(&self) -> Vec<&Node> {
        let header = self.children[..self.children.len() - 1].iter();
        match self.kind {
            "lambda" => header.collect(),
            "function_definition" | "theorem" | "assumption" => Vec::new(),
            _ => header.filter(|child| !child.is(self.defined())).collect(),
        }
    }

    /// The number of arguments that a declared parameter or constant takes.
    pub(crate) fn arity(&self) -> usize {
        self.children.iter().filter(|child| child.kind == "placeholder").count()
    }

    fn defined(&self) -> &Node {
        self.children.iter().find(|child| child.kind.ends_with("_op_symbol")).unwrap_or(&self.children[0])
    }
}

impl Source {
    pub(super) fn place(&self, offset: usize) -> String {
        if self.origin == Origin::Formula {
            return self.name.clone();
        }
        format!("{}:{}", self.name, self.text[..offset].matches('\n').count() + 1)
    }
}
