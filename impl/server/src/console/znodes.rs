//! ZooKeeper's nodes, as a client without credentials sees them.

use super::view::{PREVIEW_BYTES, VALUE_BYTES, View, excerpt};
use super::visibility::{Survey, Visibility, is_existence_known, is_listable, is_readable};
use quorate_core::lock::{Kind, Tree};
use serde_json::{Value, json};

/// The nodes that anybody can find.
pub(super) fn count(view: &View) -> Value {
    let Some(survey) = view.browsable_tree().and(view.survey()) else {
        return json!({ "total": 0, "visibility": Visibility::Hidden });
    };
    json!({ "total": survey.nodes, "partial": survey.is_cut, "visibility": survey.visibility() })
}

/// That of the nodes that a search covers, or else of the requested node's existence.
pub(super) fn visibility(view: &View) -> Visibility {
    match view.browsable_tree() {
        Some(tree) if !view.is_search() => Visibility::full_if(is_existence_known(tree, view.path)),
        tree => tree.and(view.survey()).map_or(Visibility::Hidden, Survey::visibility),
    }
}

pub(super) fn one(view: &View) -> Option<Value> {
    let tree = view.browsable_tree().filter(|tree| is_existence_known(tree, view.path))?;
    let stat = tree.node(view.path)?.stat();
    let mut item = row(tree, view.path, VALUE_BYTES)?;
    if !is_readable(tree, view.path) {
        return Some(item);
    }

    let mut facts = vec![
        ("Children", stat.children.to_string()),
        ("Version", stat.version.to_string()),
        ("Create zxid", format!("{:#x}", stat.created.0)),
        ("Modify zxid", format!("{:#x}", stat.changed.0)),
    ];
    if let Some(session) = stat.owner {
        facts.push(("Session", format!("{:#x}", session.0)));
    }

    item["facts"] = json!(facts);
    item["modified_ms"] = json!(stat.changed_ms);
    Some(item)
}

/// A page of a node's children, or of all nodes whose paths match the search.
pub(super) fn browse(view: &View) -> Value {
    let mut scan = view.scan();
    let Some(tree) = view.browsable_tree().filter(|tree| view.is_search() || is_readable(tree, view.path))
    else {
        return scan.finish();
    };

    // Siblings are adjacent, and no name is less than a space.
    let first = if view.from.is_empty() {
        let parent = if view.is_search() { "" } else { view.path.trim_end_matches('/') };
        format!("{parent}/ ")
    } else {
        view.from.clone()
    };

    let mut parent = "";
    let mut is_listed = true;
    for (path, _) in tree.nodes_from(&first) {
        if scan.is_done() || (!view.is_search() && path.parent() != view.path) {
            break;
        }

        if view.is_search() && path.parent() != parent {
            parent = path.parent();
            is_listed = is_listable(tree, parent);
        }

        // Hidden nodes do not count against the scan's bound, or its answer would show how many there are.
        if is_listed {
            let path = path.as_str();
            scan.offer(path, if view.finds([path]) { row(tree, path, PREVIEW_BYTES) } else { None });
        }
    }
    scan.finish()
}

fn row(tree: &Tree, path: &str, max_bytes: usize) -> Option<Value> {
    let node = tree.node(path)?;
    if !is_readable(tree, path) {
        return Some(json!({ "key": path, "label": "restricted" }));
    }

    let label = match node.kind {
        Kind::Persistent => None,
        Kind::Ephemeral(_) => Some("ephemeral"),
        Kind::Container => Some("container"),
        Kind::Ttl(_) => Some("TTL"),
    };
    Some(json!({
        "key": path,
        "value": excerpt(&node.data, max_bytes),
        "bytes": node.data.len(),
        "label": label,
        "below": { "total": node.children },
    }))
}
