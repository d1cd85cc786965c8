//! Snapshots that share the tree's pages affect neither its contents nor its chunks, and never change themselves.

use quorate_core::lock::{
    Caller, Chunk, Command, Create, Data, Grant, Lifetime, Operation, Operations, Path, SessionId, Tree,
};
use quorate_core::pages::{Key, Pages};
use quorate_core_tests::runner::{Draw, check, ensure};
use quorate_machine::Replicated;

/// Applies the log entry `index` to a node: a deletion, or else a creation or a change of its data.
pub(super) fn write(tree: &mut Tree, index: u64, path: String, data: Option<Data>) {
    let operation = match data {
        None => Operation::Delete { path, expected: None },
        Some(data) if tree.node(&path).is_some() => Operation::Set { path, data, expected: None },
        Some(data) => {
            let lifetime = Lifetime::Persistent;
            Operation::Create(Create { path, data, acl: Grant::open(), lifetime, sequential: false })
        }
    };

    let caller = Caller { session: SessionId(1), connection: 0, identities: Vec::new() };
    tree.apply(index, &Command::Write { caller, at_ms: 0, operations: Operations::One(operation) });
}

/// The chunks after the head and the one page of sessions.
fn node_chunks(tree: &Tree) -> Vec<Chunk> {
    (2..Tree::chunks(tree)).map(|index| Tree::chunk(tree, index)).collect()
}

#[test]
fn the_integer_prefix_of_a_path_preserves_its_order() {
    let names = ["a", "a!", "a0", "é", "fourteen-bytes", "fourteen-bytes!", "more-than-sixteen-bytes"];
    let mut texts = vec!["/".to_owned()];
    for parent in names {
        texts.push(format!("/{parent}"));
        texts.extend(names.map(|name| format!("/{parent}/{name}")));
        texts.extend(names.map(|name| format!("/a/{parent}/{name}")));
    }

    let mut paths: Vec<Path> = texts.into_iter().map(|text| Path::try_from(text).unwrap()).collect();
    paths.sort();
    assert!(paths.is_sorted_by_key(Key::head));
}

#[test]
fn a_tree_with_snapshots_has_the_pages_of_a_plain_map() {
    check(30, 200, &[&["split by a change", "fewer pages"]], |record, _, steps| {
        let bytes = Data::from(vec![0; 150_000]);
        let mut tree = Tree::default();
        tree.apply(0, &Command::Open { timeout_ms: 1, password: [0; 16] });

        let root = Path::try_from("/".to_owned()).unwrap();
        let mut plain = Pages::default();
        let mut snapshot = None;
        for step in steps {
            let mut draw = Draw::new(step);
            let path = Path::try_from(format!("/{}", draw.below(12))).unwrap();
            let length = draw.pick(&[Some(0), Some(9), Some(30_000), Some(150_000), None]);
            write(&mut tree, 1, path.as_str().to_owned(), length.map(|length| bytes.part(0..length)));

            let old_pages = plain.pages();
            plain.insert(root.clone(), tree.node("/").unwrap().clone());
            let old_node = match tree.node(path.as_str()) {
                Some(node) => plain.insert(path, node.clone()),
                None => plain.remove(&path),
            };
            record.reach(
                "split by a change",
                snapshot.is_some() && old_node.is_some() && plain.pages() > old_pages,
            );
            record.reach("fewer pages", plain.pages() < old_pages);

            let expected: Vec<Chunk> = (0..).map_while(|index| plain.page(index)).map(Chunk::Nodes).collect();
            ensure("the same nodes", tree.nodes().eq(plain.iter()), format_args!(""))?;
            ensure("the same chunks", node_chunks(&tree) == expected, format_args!(""))?;
            if let Some((view, chunks)) = &snapshot {
                ensure("an unchanged snapshot", node_chunks(view) == *chunks, format_args!(""))?;
            }

            match draw.below(8) {
                0 | 1 => snapshot = Some((tree.view(), expected)),
                2 => snapshot = None,
                _ => {}
            }
        }
        Ok(())
    });
}
