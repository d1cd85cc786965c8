//! The reference model of one connection's watches. It finds missed changes in the history, where the core infers them from zxids.

use crate::lock_properties::cluster::History;
use quorate_core::lock::{Change, Permissions, ServiceEvent, watches::Interest};
use quorate_core_tests::lock::model::{allows, parent};
use std::{collections::BTreeSet, ops::RangeInclusive};

pub(super) type Watches = BTreeSet<(String, Interest)>;

pub(super) fn is_persistent(interest: Interest) -> bool {
    matches!(interest, Interest::Lasting | Interest::Below)
}

/// Whether a change fires any of the watches. Removes the one-shot watches that it fires.
pub(super) fn fire(watches: &mut Watches, change: &Change) -> bool {
    let mut has_fired = false;
    watches.retain(|(path, interest)| {
        let fires = match (interest, change) {
            (Interest::Below, Change::Created(node) | Change::Deleted(node) | Change::Data(node)) => {
                node == path
                    || path == "/"
                    || (path.starts_with('/') && node.starts_with(&format!("{path}/")))
            }
            (Interest::Data, Change::Data(node) | Change::Deleted(node))
            | (Interest::Birth, Change::Created(node))
            | (Interest::Children, Change::Children(node) | Change::Deleted(node)) => node == path,
            (Interest::Lasting, _) => change.path() == path,
            _ => false,
        };
        has_fired |= fires;
        !fires || is_persistent(*interest)
    });
    has_fired
}

/// The events that make up for the entries with these zxids. A node that was created again counts as changed.
pub(super) fn missed(
    history: &History,
    zxids: RangeInclusive<usize>,
    (path, interest): &(String, Interest),
    identities: &[String],
) -> Vec<Change> {
    let now = &history.states[*zxids.end()];
    let happened = |change: fn(String) -> Change, path: &str| {
        let change = change(path.to_owned());
        let mut events = zxids.clone().flat_map(|zxid| &history.states[zxid].events);
        events.any(|event| matches!(event, ServiceEvent::Node(other, _) if *other == change))
    };
    let Some(node) = now.nodes.get(path) else {
        // A persistent watch gets a deletion, which may be spurious, unless the nearest ancestor has kept its children.
        let mut ancestors = std::iter::successors(Some(parent(path)), |path| Some(parent(path)));
        let nearest = ancestors.find(|path| now.nodes.contains_key(*path)).expect("the root exists");
        let is_deleted = match interest {
            Interest::Data | Interest::Children => true,
            Interest::Lasting => happened(Change::Children, nearest) || happened(Change::Created, nearest),
            Interest::Birth | Interest::Below => false,
        };
        return Vec::from_iter(is_deleted.then(|| Change::Deleted(path.clone())));
    };
    let is_new = happened(Change::Created, path);
    let changed =
        |change: fn(String) -> Change| (is_new || happened(change, path)).then(|| change(path.clone()));
    match interest {
        _ if !allows(&node.acl, identities, Permissions::READ) => Vec::new(),
        Interest::Below => Vec::new(),
        Interest::Birth => vec![Change::Created(path.clone())],
        Interest::Lasting if is_new => vec![Change::Created(path.clone())],
        Interest::Lasting => changed(Change::Data).into_iter().chain(changed(Change::Children)).collect(),
        Interest::Data => Vec::from_iter(changed(Change::Data)),
        Interest::Children => Vec::from_iter(changed(Change::Children)),
    }
}
