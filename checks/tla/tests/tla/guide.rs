//! Runs the listings of `docs/check/tla.md` and the examples that the manual links to.

use std::fs;

/// The snippets that the manual links to, and does not print.
const LINKED: [&str; 5] = ["batching.rs", "durable.rs", "foreign.rs", "simulation.rs", "translate.rs"];

#[test]
fn the_guide_shows_the_files_that_are_tested() {
    let page = fs::read_to_string("../../docs/check/tla.md").unwrap();
    let mut files = Vec::from_iter(fs::read_dir("snippets").unwrap().map(|entry| entry.unwrap().path()));
    files.retain(|file| !LINKED.iter().any(|name| file.ends_with(name)));
    assert_eq!(page.matches("```rust").count(), files.len());

    files.extend(
        ["Blocks.tla", "Blocks.cfg", "Serving.tla", "Serving.cfg"]
            .map(|name| format!("tests/specs/{name}").into()),
    );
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
            fn map_reply(&self, _: NodeId, exchange: &Exchange<'_, Store>, walk: &mut Walk<'_, Self>) {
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

mod liveness {
    use crate::blocks;
    use crate::fixture::{assert_has, failure, module};

    include!("../../snippets/batching.rs");

    fn search(needs_two: bool, model: Mapped) -> String {
        let scope =
            World::of::<Server>(1).config(needs_two).requests([(2, 2), (2, 1), (1, 1)]).retry_timer(());
        quorate::test::complete(scope.following(Serving(model))).remarks.lines().join("\n")
    }

    /// `Blocks` for two clients, with this `Allocate` and this property.
    fn with(allocate: &str, property: &str) -> Mapped {
        let body = format!(
            r"EXTENDS Naturals CONSTANTS c1, c2 VARIABLES next, last
Allocate(c, size) == next' = next + size /\ {allocate}
Refuse == UNCHANGED <<next, last>>
Next == Refuse \/ \E c \in {{c1, c2}}, size \in 1..2 : Allocate(c, size)
Spec == next = 0 /\ last = 0 /\ [][Next]_<<next, last>> /\ WF_next(Next)
Wanted == {property}"
        );
        module(&body, "CONSTANTS c1 = c1 c2 = c2 SPECIFICATION Spec PROPERTY Wanted").mapped()
    }

    #[test]
    fn the_planted_livelock_breaks_the_property() {
        let expected =
            ["repeat forever", "`<>(owned[c] # {})` is false at tests/specs/Serving.tla:7, where c = c1"];
        assert_has(&failure(|| check(true)), &expected);
    }

    #[test]
    fn liveness_is_demanded_only_by_name() {
        let model = crate::fixture::open("Serving").mapped();
        assert_has(&search(true, model.clone()), &["not evaluated: the liveness of PROPERTY Served"]);

        let summary = search(false, model.with_liveness("Served"));
        assert_has(&summary, &["not evaluated: the liveness of PROPERTY UsedUp", "weak fairness of timer"]);
        assert!(!summary.contains("PROPERTY Served"), "{summary}");
    }

    #[test]
    fn the_fairness_of_the_specification_is_not_assumed() {
        let model = with("last' = 0", "next = 3 ~> [](next = 4)").with_liveness("Wanted");
        search(false, model.clone());
        assert_has(&failure(|| search(true, model)), &["Wanted is violated"]);
    }

    #[test]
    fn candidates_must_agree_on_each_predicate() {
        let model = |property| with(r"last' \in {1, 2}", property).with_liveness("Wanted");
        search(false, model("<>[](last > 0)"));
        assert_has(
            &failure(|| search(false, model("<>(last = 1)"))),
            &["`last = 1` in Wanted is true of only some"],
        );
    }

    #[test]
    fn what_cannot_be_lifted_is_refused() {
        for property in ["WF_next(Next)", "[]<><<Next>>_next", "<>[][Refuse]_next"] {
            let refusal = failure(|| with("last' = 0", property).with_liveness("Wanted"));
            assert_has(&refusal, &["Test.tla:7", "is about the specification's steps"]);
        }
        for (property, name) in [("<>(next = 4)", "Watned"), ("[](next < 9)", "Wanted")] {
            assert_has(
                &failure(|| with("last' = 0", property).with_liveness(name)),
                &["that has liveness", name],
            );
        }
    }
}
