//! Runs the listings of `docs/check/tla.md`.

use std::fs;

#[test]
fn the_guide_shows_the_files_that_are_tested() {
    let page = fs::read_to_string("../../docs/check/tla.md").unwrap();
    let mut files = Vec::from_iter(fs::read_dir("snippets").unwrap().map(|entry| entry.unwrap().path()));
    assert_eq!(page.matches("```rust").count(), files.len());

    files.extend(["tests/specs/Blocks.tla".into(), "tests/specs/Blocks.cfg".into()]);
    for file in files {
        assert!(
            page.contains(&fs::read_to_string(&file).unwrap()),
            "expected {} in the guide",
            file.display()
        );
    }
}

mod program {
    use crate::blocks;
    use crate::fixture::{assert_has, failure};

    include!("../../snippets/main.rs");

    #[test]
    fn a_refusal_shows_the_formula_and_the_false_conjunct() {
        let expected = ["Blocks does not allow `Allocate(", "`next' = 0 + 1` is false, where next' = 3"];
        assert_has(&failure(main), &expected);
    }
}

mod checks {
    use crate::blocks;

    include!("../../snippets/refinement.rs");
    include!("../../snippets/proptest.rs");
    include!("../../snippets/loom.rs");
}
