//! Consul's keys, as a tree whose folders end in a slash.

use super::scan::MAX_EXAMINED;
use super::view::{PREVIEW_BYTES, VALUE_BYTES, View, excerpt};
use super::visibility::Visibility;
use crate::access::Resource;
use quorate_core::catalog::{Entry, Query};
use serde_json::{Value, json};

/// The most keys that are examined for the size of one folder.
const MAX_FOLDER_COUNT: usize = 1_000;

/// The keys without folders. Their exact total takes a walk through all keys, so the page does not ask for this list.
pub(super) fn flat_list(view: &View) -> Value {
    let entries = view.entries("", "").filter(|entry| view.finds([&entry.key]));
    let mut list = view.page(entries, |entry| row(entry, PREVIEW_BYTES));
    list["visibility"] = json!(view.visibility(Resource::Key, ""));
    list
}

pub(super) fn count(view: &View) -> Value {
    count_below(view, "", MAX_EXAMINED)
}

/// Counts up to `limit` readable keys with a prefix.
fn count_below(view: &View, prefix: &str, limit: usize) -> Value {
    let mut entries = view.entries(prefix, "");
    let total = entries.by_ref().take(limit).count();
    let visibility = view.visibility(Resource::Key, prefix);
    json!({ "total": total, "partial": entries.next().is_some(), "visibility": visibility })
}

fn is_folder(path: &str) -> bool {
    path.is_empty() || path.ends_with('/')
}

/// That of the requested key, or of the keys in the requested folder.
pub(super) fn visibility(view: &View) -> Visibility {
    if is_folder(view.path) {
        view.visibility(Resource::Key, view.path)
    } else {
        Visibility::full_if(view.call.scope.reads_key(view.path))
    }
}

pub(super) fn one(view: &View) -> Option<Value> {
    let entry = view.query(&Query::Entry(view.path.into())).entries.pop()?;
    let mut item = row(&entry, VALUE_BYTES);
    item["facts"] = json!([
        ["Create index", entry.indexes.created.to_string()],
        ["Modify index", entry.indexes.modified.to_string()],
        ["Lock index", entry.lock_index.to_string()],
        ["Flags", entry.flags.to_string()],
    ]);
    Some(item)
}

/// A page of a folder's keys and subfolders, or of the keys below it that match the search.
pub(super) fn browse(view: &View) -> Value {
    let prefix = view.path;
    let mut scan = view.scan();
    if !is_folder(prefix) {
        return scan.finish();
    }

    let mut entries = view.entries(prefix, &view.from);
    while !scan.is_done()
        && let Some(entry) = entries.next()
    {
        let rest = &entry.key[prefix.len()..];
        if rest.is_empty() || !view.finds([&entry.key]) {
            scan.offer(&entry.key, None);
        } else if !view.is_search()
            && let Some((name, _)) = rest.split_once('/')
        {
            let folder = format!("{prefix}{name}/");
            let size = count_below(view, &folder, MAX_FOLDER_COUNT);
            scan.offer(&entry.key, Some(json!({ "key": folder, "below": size })));

            // The digit 0 follows the slash in ASCII, so this skips the rest of the folder.
            entries = view.entries(prefix, &format!("{prefix}{name}0"));
        } else {
            scan.offer(&entry.key, Some(row(entry, PREVIEW_BYTES)));
        }
    }
    scan.finish()
}

fn row(entry: &Entry, max_bytes: usize) -> Value {
    json!({
        "key": entry.key,
        "value": excerpt(&entry.value, max_bytes),
        "bytes": entry.value.len(),
        "index": entry.indexes.modified,
        "label": (!entry.session.is_empty()).then_some("locked"),
    })
}
