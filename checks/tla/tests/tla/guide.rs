//! Runs the listings of `docs/check/tla.md` and of the pages that continue it.

use std::fs;

#[test]
fn the_guide_shows_the_files_that_are_tested() {
    let pages = ["tla", "tla-logs", "tla-systems"]
        .map(|name| fs::read_to_string(format!("../../docs/check/{name}.md")));
    let page = pages.map(Result::unwrap).concat();
    let mut files = Vec::from_iter(fs::read_dir("snippets").unwrap().map(|entry| entry.unwrap().path()));
    assert_eq!(page.matches("```rust").count(), files.len());

    files.extend(
        ["Blocks.tla", "Blocks.cfg", "Register.tla", "Register.cfg"]
            .map(|name| format!("tests/specs/{name}").into()),
    );
    files.push("tests/logs/granted.jsonl".into());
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

mod logs {
    include!("../../snippets/translate.rs");
}

mod durable {
    include!("../../snippets/durable.rs");

    #[test]
    fn a_refinement_checks_a_property_on_the_steps_of_the_code() {
        let body = r"EXTENDS Naturals VARIABLE value  Init == value = 0  Put(v) == value' = v  Clear == value' = 0
            Next == Clear \/ \E v \in Nat : Put(v)  Grows == [][value' >= value]_value";
        let spec = crate::fixture::module(body, "INIT Init NEXT Next PROPERTY Grows");
        let scope = |second| {
            World::of::<Store>(1).requests([Some(7), Some(second)]).following(Register(spec.mapped()))
        };

        quorate::test::complete(scope(7));
        crate::fixture::assert_has(
            &crate::fixture::failure(|| quorate::test::complete(scope(3))),
            &["Grows is false"],
        );
    }

    struct OnReply(Mapped);

    mapping! {
        impl Describes<Store> for OnReply {
            fn map_reply(&self, _: NodeId, exchange: &quorate::refine::Exchange<'_, Store>, walk: &mut Walk<'_, Self>) {
                let value = exchange.response();
                walk.take(if exchange.request().is_some() { step!("Put({value})") } else { step!("value = {value}") });
            }
        }
    }

    #[test]
    fn a_mapping_of_replies_alone_misses_a_write_that_a_crash_keeps() {
        let scope = World::of::<Store>(1).requests([Some(7), None]).slow_disk().crashes(1);
        let model = scope.following(OnReply(crate::fixture::open("Register").mapped()));
        let failure = crate::fixture::failure(|| quorate::test::complete(model));
        crate::fixture::assert_has(&failure, &["`value = 7` is false, where value = 0"]);
    }
}

mod foreign {
    use crate::fixture::{assert_has, failure};

    include!("../../snippets/foreign.rs");

    #[test]
    fn a_false_invariant_and_an_unused_action_fail_the_search() {
        assert_has(&failure(|| quorate::test::complete(cell(&[0, 12]))), &["Small is false"]);
        assert_has(&failure(|| quorate::test::complete(cell(&[7]))), &["Clear"]);
    }
}
