//! Parses TLA+ with the tree-sitter grammar.

use super::comments::{require_text, string_length, without_comments};
use super::node::{Node, Origin, Parts, Source};
use crate::error::{Error, Result};
use std::sync::{Arc, LazyLock};

/// The names of its kinds of node outlive every tree.
static GRAMMAR: LazyLock<tree_sitter::Language> = LazyLock::new(|| tree_sitter_tlaplus::LANGUAGE.into());

/// The kinds of node that the tree leaves out, because their parent's kind implies them.
const PUNCTUATION: &str = "all_map_to bullet_conj bullet_disj case_arrow case_box def_eq double_line gets \
    header_line label_as langle_bracket maps_to rangle_bracket rangle_bracket_sub set_in single_line";

/// Trees are dropped by recursion, on the caller's stack.
const MAX_DEPTH: usize = 1_000;

/// Parses the module with this name, or else the first one of the file.
pub(super) fn module(path: &str, text: &str, name: Option<&str>, origin: Origin) -> Result<Node> {
    let Some(preamble) = header_line(text, name) else {
        return Err(Error(format!("{path}: expected a line `---- MODULE Name ----`")));
    };
    let rest = without_comments(&Vec::from_iter(text.lines().skip(preamble)).join("\n"));

    // Whatever follows the module need not be TLA+.
    let mut text = "\n".repeat(preamble);
    let mut unfinished = 0;
    for line in rest.lines() {
        text = text + line + "\n";
        unfinished += i32::from(module_name(line).is_some());
        unfinished -= i32::from(line.trim_start().starts_with("===="));
        if unfinished == 0 {
            break;
        }
    }
    require_text(path, &text)?;
    parse(Source { name: path.to_owned(), text, origin })
}

/// The index of the line at which the module with this name begins, or else the first one.
pub(super) fn header_line(text: &str, name: Option<&str>) -> Option<usize> {
    text.lines().position(|line| module_name(line).is_some_and(|found| name.is_none_or(|name| name == found)))
}

fn module_name(line: &str) -> Option<&str> {
    let (before, after) = line.split_once("MODULE")?;
    before.trim_end().ends_with("----").then(|| after.trim().trim_end_matches('-').trim_end())
}

/// Parses one expression, with nothing after it.
pub(crate) fn formula(formula: &str) -> Result<Node> {
    let name = format!("in `{formula}`");
    let enclosed = without_comments(&format!("(\n{formula}\n)"));
    let text = format!("---- MODULE Formula ----\nFormula == {enclosed}\n====\n");
    let module = parse(Source { name: name.clone(), text, origin: Origin::Formula })?;

    let body = module.children[1].body();
    if body.kind != "parentheses" || body.text() != enclosed {
        return Err(Error(format!("{name}: syntax error: expected one expression")));
    }
    Ok(body.body().clone())
}

fn parse(source: Source) -> Result<Node> {
    check_brackets(&source)?;
    let mut parser = tree_sitter::Parser::new();
    parser.set_language(&GRAMMAR).expect("expected a compatible grammar");
    let tree = parser.parse(&source.text, None).expect("expected a parser without a time limit");
    if tree.root_node().has_error() {
        return Err(syntax_error(tree.root_node(), &source));
    }

    let file = copy(tree.root_node(), &Arc::new(source), 0)?;
    let module = file.children.iter().find(|child| child.kind == "module");
    module.cloned().ok_or_else(|| Error(format!("{}: expected a module", file.source.name)))
}

/// The parser's time is quadratic in the depth, so the tree's own limit would come late.
fn check_brackets(source: &Source) -> Result<()> {
    let mut depth = 0_usize;
    let mut offset = 0;
    while let Some(next) = source.text[offset..].chars().next() {
        match next {
            '(' | '[' | '{' if depth >= MAX_DEPTH => return Err(too_deep(source, offset)),
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        offset += if next == '"' { string_length(&source.text[offset..]) } else { next.len_utf8() };
    }
    Ok(())
}

fn too_deep(source: &Source, offset: usize) -> Error {
    Error(format!("{}: an expression is nested more than {MAX_DEPTH} deep", source.place(offset)))
}

fn syntax_error(node: tree_sitter::Node<'_>, source: &Source) -> Error {
    if source.origin == Origin::Formula {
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

fn copy(node: tree_sitter::Node<'_>, source: &Arc<Source>, depth: usize) -> Result<Node> {
    if depth > MAX_DEPTH {
        return Err(too_deep(source, node.start_byte()));
    }

    let mut children = Vec::new();
    for child in node.named_children(&mut node.walk()) {
        if !PUNCTUATION.split(' ').any(|kind| kind == child.kind()) {
            children.push(copy(child, source, depth + 1)?);
        }
    }
    let kind = GRAMMAR.node_kind_for_id(node.kind_id()).expect("expected a kind of this grammar");
    Ok(regrouped(Parts { kind, children, source: Arc::clone(source), range: node.byte_range() }))
}

/// The grammar takes the `~(a)` of `~(a) = b` for a call. This moves such a prefix above an operator that binds
/// tighter.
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
