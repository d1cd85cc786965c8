//! Parses TLA+ with the tree-sitter grammar, into a tree that threads can share.

use crate::error::{Error, Result};
use std::ops::{Deref, Range};
use std::sync::Arc;

/// The kinds of node that the tree leaves out, because their parent's kind implies them.
const PUNCTUATION: &str = "all_map_to bullet_conj bullet_disj case_arrow case_box def_eq double_line gets \
    header_line label_as langle_bracket maps_to rangle_bracket rangle_bracket_sub set_in single_line";

/// The distance between tab stops, as TLC's parser has it. Columns decide where the items of a list end.
const TAB_WIDTH: usize = 8;

struct Source {
    /// A path, or else the quoted formula.
    name: String,
    text: String,
    is_formula: bool,
}

#[derive(Clone)]
pub(crate) struct Node(Arc<Parts>);

#[derive(Clone)]
pub(crate) struct Parts {
    /// The name of a rule of the grammar.
    pub kind: &'static str,
    pub children: Vec<Node>,
    source: Arc<Source>,
    range: Range<usize>,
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

    /// Whether a test has written this text, and not a module.
    pub(crate) fn is_in_formula(&self) -> bool {
        self.source.is_formula
    }

    pub(crate) fn error(&self, cause: &str) -> Error {
        Error(format!("{}: `{}` {cause}", self.source.place(self.range.start), self.excerpt()))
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
            | "assumption" => self.defined().name(),
            symbol => format!("\\{symbol}"),
        }
    }

    /// The last child, which is the body of a definition or a binder.
    pub(crate) fn body(&self) -> &Node {
        self.children.last().expect("expected the grammar to require a body")
    }

    /// The parameters of an operator, an instance or a `LAMBDA`.
    pub(crate) fn parameters(&self) -> Vec<&Node> {
        let header = self.children[..self.children.len() - 1].iter();
        match self.kind {
            "lambda" => header.collect(),
            "function_definition" => Vec::new(),
            _ => header.filter(|child| !child.is(self.defined())).collect(),
        }
    }

    fn defined(&self) -> &Node {
        self.children.iter().find(|child| child.kind.ends_with("_op_symbol")).unwrap_or(&self.children[0])
    }
}

impl Source {
    fn place(&self, offset: usize) -> String {
        if self.is_formula {
            return self.name.clone();
        }
        format!("{}:{}", self.name, self.text[..offset].matches('\n').count() + 1)
    }
}

/// Parses the first module of a file.
pub(crate) fn module(path: &str, text: &str) -> Result<Node> {
    let is_header = |line: &&str| line.contains("----") && line.contains("MODULE");
    let preamble = text.lines().take_while(|line| !is_header(line)).count();
    let rest = Vec::from_iter(text.lines().skip(preamble)).join("\n");
    if rest.is_empty() {
        return Err(Error(format!("{path}: expected a line `---- MODULE Name ----`")));
    }

    let text = "\n".repeat(preamble) + &without_comments(&rest) + "\n";
    parse(Source { name: path.to_owned(), text, is_formula: false })
}

/// Parses one expression, with nothing after it.
pub(crate) fn formula(formula: &str) -> Result<Node> {
    let name = format!("in `{formula}`");
    let enclosed = without_comments(&format!("(\n{formula}\n)"));
    let text = format!("---- MODULE Formula ----\nFormula == {enclosed}\n====\n");
    let module = parse(Source { name: name.clone(), text, is_formula: true })?;

    let body = module.children[1].body();
    if body.kind != "parentheses" || body.text() != enclosed {
        return Err(Error(format!("{name}: syntax error: expected one expression")));
    }
    Ok(body.body().clone())
}

fn parse(source: Source) -> Result<Node> {
    let mut parser = tree_sitter::Parser::new();
    parser.set_language(&tree_sitter_tlaplus::LANGUAGE.into()).expect("expected a compatible grammar");
    let tree = parser.parse(&source.text, None).expect("expected a parser without a time limit");
    if tree.root_node().has_error() {
        return Err(syntax_error(tree.root_node(), &source));
    }

    let file = copy(tree.root_node(), &Arc::new(source));
    let module = file.children.iter().find(|child| child.kind == "module");
    module.cloned().ok_or_else(|| Error(format!("{}: expected a module", file.source.name)))
}

fn syntax_error(node: tree_sitter::Node<'_>, source: &Source) -> Error {
    if source.is_formula {
        return Error(format!("{}: syntax error: expected one expression", source.name));
    }
    let children = Vec::from_iter(node.children(&mut node.walk()));
    if let Some(inner) = children.iter().find(|child| child.has_error()) {
        return syntax_error(*inner, source);
    }

    // If the parser has not recovered, the error also covers the correct units before its cause.
    let is_unit = |child: &&tree_sitter::Node<'_>| child.kind().ends_with("_definition");
    let start = children.iter().rfind(is_unit).unwrap_or(&node).start_byte();
    let line = source.text.lines().nth(source.text[..start].matches('\n').count()).unwrap_or_default();
    Error(format!("{}: syntax error in or after `{}`", source.place(start), line.trim()))
}

fn copy(node: tree_sitter::Node<'_>, source: &Arc<Source>) -> Node {
    let mut children = Vec::new();
    for child in node.named_children(&mut node.walk()) {
        if !PUNCTUATION.split(' ').any(|kind| kind == child.kind()) {
            children.push(copy(child, source));
        }
    }
    regrouped(Parts { kind: node.kind(), children, source: Arc::clone(source), range: node.byte_range() })
}

/// The grammar takes the `~(a)` of `~(a) = b` for a call. This moves such a prefix above an operator that binds tighter.
fn regrouped(mut outer: Parts) -> Node {
    if let Some(call) = outer.children.first().filter(|first| first.kind == "bound_nonfix_op").cloned()
        && let [symbol, operand] = &call.children[..]
        && binds_tighter(&outer, symbol)
    {
        let mut prefixed = Parts { kind: call.kind, children: vec![symbol.clone()], ..outer.clone() };
        let enclosed =
            Parts { kind: "parentheses", children: vec![operand.clone()], ..Parts::clone(operand) };
        outer.children[0] = Node(Arc::new(enclosed));
        prefixed.children.push(Node(Arc::new(outer)));
        return Node(Arc::new(prefixed));
    }
    Node(Arc::new(outer))
}

fn binds_tighter(outer: &Parts, prefix: &Node) -> bool {
    const BELOW_NEGATION: [&str; 7] = ["implies", "plus_arrow", "equiv", "iff", "leads_to", "land", "lor"];
    match outer.kind {
        "function_evaluation" | "record_value" | "bound_postfix_op" => true,
        "bound_infix_op" => prefix.name() == "\\lnot" && !BELOW_NEGATION.contains(&outer.children[1].kind),
        _ => false,
    }
}

/// Replaces comments and tabs by spaces, so that all other text keeps its line and its column. The grammar would parse
/// the PlusCal within a comment, and count a tab as one column.
pub(crate) fn without_comments(text: &str) -> String {
    let mut depth = 0_usize;
    let mut lines = Vec::new();
    for mut rest in text.lines() {
        let mut line = String::new();
        while let Some(next) = rest.chars().next() {
            let mut length = next.len_utf8();
            if rest.starts_with("(*") || (depth > 0 && rest.starts_with("*)")) {
                depth = if next == '(' { depth + 1 } else { depth - 1 };
                length = 2;
                line += "  ";
            } else if next == '\t' {
                line += &" ".repeat(TAB_WIDTH - line.chars().count() % TAB_WIDTH);
            } else if depth > 0 {
                line += &" ".repeat(next.len_utf16());
            } else if rest.starts_with("\\*") {
                break;
            } else {
                if next == '"' {
                    length = string_length(rest);
                }
                line += &rest[..length];
            }
            rest = &rest[length..];
        }
        lines.push(line);
    }

    // An unfinished comment stays an error.
    lines.join("\n") + if depth > 0 { "(*" } else { "" }
}

/// The length of the string literal with which `line` begins.
fn string_length(line: &str) -> usize {
    let mut is_escaped = false;
    for (index, character) in line.char_indices().skip(1) {
        if character == '"' && !is_escaped {
            return index + 1;
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    line.len()
}
