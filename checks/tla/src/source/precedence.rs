//! Rejects expressions that need parentheses in TLA+. The grammar would group them from the left.

use super::node::Node;
use crate::error::Result;

/// The operators of each row have overlapping ranges of precedence.
const CONFLICTS: [&str; 10] = [
    "implies",
    "equiv iff",
    "land lor",
    "eq neq lt gt leq geq in notin subseteq",
    "cup cap setminus",
    "mod plus",
    "mod minus",
    "mul div",
    "pow",
    "times powerset union domain",
];

const ASSOCIATIVE: [&str; 8] = ["land", "lor", "cup", "cap", "plus", "minus", "mul", "times"];

pub(crate) fn check(node: &Node) -> Result<()> {
    let ("bound_infix_op", [left, outer, right]) = (node.kind, &node.children[..]) else { return Ok(()) };
    let prefix = match left.kind {
        "bound_prefix_op" => Some(&left.children[0]),
        "bound_nonfix_op" => Some(left.children[0].body()),
        _ => None,
    };
    for inner in [prefix, infix(left), infix(right)].into_iter().flatten() {
        let has_both =
            |row: &&str| [inner, outer].iter().all(|op| row.split(' ').any(|kind| kind == op.kind));
        let is_chain = inner.kind == outer.kind && ASSOCIATIVE.contains(&outer.kind);
        if !is_chain && CONFLICTS.iter().any(has_both) {
            return Err(node.error(&format!(
                "needs parentheses between `{}` and `{}`",
                inner.text(),
                outer.text()
            )));
        }
    }
    Ok(())
}

/// The symbol of an infix expression.
pub(crate) fn infix(node: &Node) -> Option<&Node> {
    (node.kind == "bound_infix_op").then(|| &node.children[1])
}
