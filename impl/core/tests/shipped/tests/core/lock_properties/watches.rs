//! The changes that a persistent watch has missed. The core infers them from zxids, and this test finds them in the history.

use super::sharing::write;
use quorate_core::lock::watches::{Interest, missed};
use quorate_core::lock::{Change, Command, Data, Tree, Zxid};
use quorate_core_tests::lock::model::parent;
use quorate_core_tests::runner::{Draw, check, same, variant, words};
use quorate_machine::Replicated;

const PATHS: [&str; 4] = ["/a", "/a/b", "/a/b/c", "/d"];

/// Attempts a write, and returns what it has changed.
fn write_drawn(tree: &mut Tree, index: u64, draw: &mut Draw<'_>) -> Vec<Change> {
    let path = draw.pick(&PATHS);
    let deletes = draw.one_in(3);
    let existed = tree.node(path).is_some();
    write(tree, index, path.to_owned(), (!deletes).then(|| Data::from(vec![1])));

    let in_parent = Change::Children(parent(path).to_owned());
    match (existed, tree.node(path).is_some()) {
        (false, true) => vec![Change::Created(path.to_owned()), in_parent],
        (true, false) => vec![Change::Deleted(path.to_owned()), in_parent],
        (true, true) if !deletes => vec![Change::Data(path.to_owned())],
        _ => Vec::new(),
    }
}

fn expected(tree: &Tree, path: &str, history: &[Change]) -> Vec<Change> {
    let happened = |change: fn(String) -> Change, path: &str| history.contains(&change(path.to_owned()));

    if tree.node(path).is_none() {
        // The deletion may be spurious, but only if the nearest ancestor is new or its children have changed.
        let mut ancestors = std::iter::successors(Some(parent(path)), |path| Some(parent(path)));
        let nearest = ancestors.find(|path| tree.node(path).is_some()).unwrap();
        let may_be_deleted = happened(Change::Children, nearest) || happened(Change::Created, nearest);
        return Vec::from_iter(may_be_deleted.then(|| Change::Deleted(path.to_owned())));
    }
    if happened(Change::Created, path) {
        return vec![Change::Created(path.to_owned())];
    }

    let changes = [Change::Data, Change::Children].map(|change| change(path.to_owned()));
    changes.into_iter().filter(|change| history.contains(change)).collect()
}

#[test]
fn a_persistent_watch_learns_what_it_has_missed() {
    check(100, 20, &[&words("Created Deleted Data Children")], |record, settings, steps| {
        let mut tree = Tree::default();
        tree.apply(0, &Command::Open { timeout_ms: 1, password: [0; 16] });
        let seen_entries = 1 + settings.below(10) as u64;

        let mut history = Vec::new();
        for (index, step) in (1..).zip(steps) {
            let changes = write_drawn(&mut tree, index, &mut Draw::new(step));
            record.log(format_args!("{index}: {changes:?}"));
            if index >= seen_entries {
                history.extend(changes);
            }

            for path in PATHS {
                let found = missed(&tree, path, Interest::Lasting, Zxid(seen_entries));
                for change in &found {
                    record.reach(&variant(change), true);
                }
                same("the missed changes are those of the history", found, expected(&tree, path, &history))?;
            }
        }
        Ok(())
    });
}
