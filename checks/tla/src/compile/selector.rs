//! Names of the parts of a definition, such as `Inv!2` and `Theorem!:`.

use crate::source::Node;

/// The part of `body` that one selector names. A part under a binder would need values for its names, and is not
/// supported.
pub(super) fn part<'n>(body: &'n Node, selector: &Node) -> Option<&'n Node> {
    if selector.text() == ":" {
        return Some(body);
    }

    let operands = match (body.kind, &body.children[..]) {
        ("parentheses" | "conj_item" | "disj_item" | "label", _) => return part(body.body(), selector),
        ("conj_list" | "disj_list" | "tuple_literal" | "finite_set_literal" | "if_then_else", all) => {
            Vec::from_iter(all)
        }
        ("bound_op" | "bound_prefix_op", [_, operands @ ..]) => Vec::from_iter(operands),
        ("bound_infix_op", [left, symbol, right]) if symbol.kind != "times" => vec![left, right],
        _ => return None,
    };
    let position: usize = selector.text().parse().ok()?;
    operands.get(position.checked_sub(1)?).copied()
}
