//! Weights, tombstones, damaged snapshots, and the validation and the text of filters.

use super::filters::filter;
use proptest::{collection::vec, prelude::*};
use quorate_core::balance::filter::{Comparison, Filter, Invalid, Operator, Part, Pattern, Selector};
use quorate_core::balance::health::{Incarnation, Status};
use quorate_core::balance::keys::{self, Keys, SessionId};
use quorate_core::balance::registry::{self, Instance, Name, Registry, Set};
use quorate_core::balance::store::{Chunk, Command, Store};
use quorate_core_tests::laws::{assert_detects, assert_plain, edited};
use quorate_core_tests::strategies::{check, one_of};
use quorate_machine::{Replicated, Weigh};
use serde_json::json;

/// Commands that leave something in every table, each with its weight. All names are `text`, except those that are deleted.
fn commands(text: &str) -> Vec<(Command, usize)> {
    let (n, name, gone) = (text.len(), || Name::new(text, text), || Name::new("old", "old"));
    let register = |name| registry::Command::Register {
        instance: Instance::new(name, "", 80).check(text).check("tcp").into(),
        seen: 0,
    };
    let acquire = |key: &str, session| keys::Command::Acquire {
        key: key.to_owned(),
        value: [0; 5].into(),
        session: SessionId(session),
        at_ms: 0,
    };
    let open = || keys::Command::Open { delay_ms: 9, deletes: true };
    let report = registry::Command::Report {
        name: name(),
        incarnation: Incarnation(0),
        check: "tcp".into(),
        status: Status::Passing,
        number: 1,
    };
    vec![
        (open().into(), 16),
        (open().into(), 16),
        (acquire(text, 2).into(), 32 + n + 5),
        (acquire("old", 3).into(), 32 + 3 + 5),
        (keys::Command::End { session: SessionId(3), at_ms: 0 }.into(), 16),
        (keys::Command::Delete { key: "old".to_owned(), seen: None }.into(), 16 + 3),
        (register(name()).into(), 64 + 3 * n + 3),
        (register(gone()).into(), 64 + 6 + n + 3),
        (registry::Command::Deregister { name: gone(), incarnation: None }.into(), 16 + 6),
        (report.into(), 32 + 2 * n + 3),
        (Command::Sync, 1),
    ]
}

fn store(text: &str) -> Store {
    let mut store = Store::default();
    (0..).zip(commands(text)).for_each(|(index, (command, _))| _ = store.apply(index, &command));
    store
}

/// Weights decide page boundaries and limits, so all replicas must agree on them.
#[test]
fn weights_count_every_text_and_all_data() {
    check(10, &[], "[a-c]{3,9}", |text| {
        commands(&text)
            .iter()
            .for_each(|(command, weight)| assert_eq!(command.weight() as usize, *weight, "{command:?}"));
        let (Store { registry, keys }, n) = (store(&text), text.len() as u64);
        let record = registry.instance(&Name::new(&text, &text)).expect("a record");
        assert_eq!(record.weight(), 64 + (64 + 3 * n + 3) + 2 * 16);
        assert_eq!(
            [keys.entry(&text).map(Weigh::weight), keys.session(SessionId(2)).map(Weigh::weight)],
            [Some(48 + 5), Some(48 + n)]
        );
        assert_eq!(
            Set { service: text.as_str().into(), tag: Some("tag".into()), is_passing: true }.weight(),
            16 + n + 3
        );
        assert_eq!(
            [
                keys.is_resting("old"),
                keys.is_resting(&text),
                Registry::default().is_empty(),
                registry.is_empty()
            ],
            [true, false, true, false]
        );
        assert_eq!(
            (registry.len(), Vec::from_iter(keys.sessions().map(|(id, _)| id))),
            (1, vec![SessionId(2)])
        );
        assert!(registry.view() == registry && keys.view() == keys);
        assert_eq!(
            [registry.query(&registry::Query::Services).index, keys.query(&keys::Query::Key(text)).index],
            [10, 4]
        );
        assert_plain(&record.instance, &Instance::clone(&record.instance).tag("new").into(), false);
    });
}

/// The buckets are stored in snapshots.
#[test]
fn a_tombstone_lies_in_the_bucket_of_its_folded_fnv_hash() {
    check(20, &[], "[a-z]{1,9}", |id| {
        let mut registry = Registry::default();
        registry.apply(0, &registry::Command::Deregister { name: Name::new("web", &id), incarnation: None });
        let bytes = [b"web\xff", id.as_bytes(), b"\xff"].concat().into_iter();
        let hash = bytes.fold(14_695_981_039_346_656_037_u64, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(1_099_511_628_211)
        });
        assert_eq!(
            json!(Registry::chunk(&registry, 1)),
            json!({ "Removed": [[(hash ^ (hash >> 32)) & 0xfff, 2]] })
        );
    });
}

#[test]
fn a_damaged_state_or_snapshot_is_detected() {
    let store = store("web");
    let chunks: Vec<Chunk> = (0..Store::chunks(&store)).map(|at| Store::chunk(&store, at)).collect();
    for at in 1..chunks.len() {
        let mut swapped = chunks.clone();
        swapped.swap(at - 1, at);
        assert_eq!(Store::restore(&swapped), None, "RB-L3-state: chunk {at} comes too early");
    }
    for bucket in [4_095, 4_096] {
        let moved =
            edited(&chunks, |json| json[3]["Registry"]["Removed"][0][0] = json!(bucket)).expect("chunks");
        assert_eq!(Store::restore(&moved).is_some(), bucket < 4_096);
    }
    let list = |tag: Option<&str>, members| json!([{ "service": "web", "tag": tag, "is_passing": false }, { "index": 2, "members": members }]);
    for (pointer, damage) in [
        ("/instances/0/0/0/id", json!("other")),
        ("/instances/0/0/1/instance/address", json!("a".repeat(513))),
        ("/instances/0/0/1/instance/checks", json!([])),
        ("/lists/0", json!([list(None, 2)])),
        ("/lists/0", json!([list(None, 1), list(Some("tag"), 0)])),
        ("/lists", json!([])),
    ] {
        assert_detects(&store.registry, Registry::check_invariants, pointer, damage);
    }
    assert_detects(&store.keys, Keys::check_invariants, "/entries/0/0/1/holder", json!(null));
    assert_detects(&store.keys, Keys::check_invariants, "/sessions/0/0/1/keys", json!([]));
}

/// Each selector's name, with its operators: `=` equals, `c` contains, `m` matches and `e` is empty.
const SELECTORS: [(&str, &str); 11] = [
    ("Service.Service", "=cm"),
    ("Service.ID", "=cm"),
    ("Service.Address", "=cm"),
    ("Service.Meta.a_1", "=cm"),
    ("Service.Port", "="),
    ("Service.Weights.Passing", "="),
    ("Service.Tags", "ce"),
    ("Service.Meta", "ce"),
    ("Checks", "e"),
    ("Checks.CheckID", "=cm"),
    ("Checks.Status", "=cm"),
];

#[test]
fn a_comparison_is_valid_and_prints_as_documented() {
    let values = ["7".to_owned(), "a\\\n\"".to_owned(), "0".repeat(512), "0".repeat(513)];
    check(
        400,
        &[],
        (one_of(&SELECTORS), one_of(&['=', 'c', 'm', 'e']), one_of(&values), any::<bool>()),
        |((name, supported), kind, value, is_negated)| {
            let named = |name: &str| Selector::named(&Vec::from_iter(name.split('.')));
            let (selector, alias) =
                (named(name).expect(name), name.replace(".Service", ".Name").replace("Service.", "Service"));
            assert_eq!((named(&alias), named(&format!("X{name}"))), (Some(selector.clone()), None));
            let (quoted, (not, sign)) = (
                format!("{value:?}").replace(r#"\""#, r"\x22"),
                if is_negated { ("not ", '!') } else { ("", '=') },
            );
            assert_eq!(Selector::Fact(value.clone()).to_string(), format!("Service.Meta[{quoted}]"));
            let (operator, text) = match kind {
                '=' => (Operator::Equals(value.clone()), format!("{name} {sign}= {quoted}")),
                'c' => (Operator::Contains(value.clone()), format!("{quoted} {not}in {name}")),
                'm' => (
                    Operator::Matches(Pattern::new(value.clone(), vec![], vec![])),
                    format!("{name} {not}matches {quoted}"),
                ),
                _ => (Operator::IsEmpty, format!("{name} is {not}empty")),
            };
            let comparison = Comparison { selector, operator, is_negated };
            assert_eq!(comparison.to_string(), text);
            match comparison.validate() {
                found if !supported.contains(kind) => assert!(matches!(found, Err(Invalid::Operator(..)))),
                found if kind != 'e' && value.len() > 512 => assert_eq!(found, Err(Invalid::Long)),
                found if supported == "=" && value.starts_with('a') => {
                    assert!(matches!(found, Err(Invalid::Number(..))))
                }
                found => assert_eq!(found, Ok(())),
            }
        },
    );
}

/// Takes one expression from the end of the parts, and writes it for a place that needs this precedence.
fn text(parts: &mut Vec<Part>, needed: u8) -> Option<String> {
    let (own, text) = match parts.pop()? {
        Part::Test(comparison) => (3, comparison.to_string()),
        Part::Not => (2, format!("not {}", text(parts, 2)?)),
        Part::And => (1, format!("{1} and {0}", text(parts, 2)?, text(parts, 1)?)),
        Part::Or => (0, format!("{1} or {0}", text(parts, 1)?, text(parts, 0)?)),
    };
    Some(if own < needed { format!("({text})") } else { text })
}

#[test]
fn a_filter_is_one_expression_and_prints_with_the_fewest_parentheses() {
    check(
        150,
        &[],
        (vec(filter(), 1..3), vec(one_of(&[Part::And, Part::Or, Part::Not]), 0..3)),
        |(filters, operators)| {
            assert_eq!(filters[0].to_string(), text(&mut filters[0].parts().to_vec(), 0).unwrap_or_default());
            let mut parts = Vec::from_iter(filters.iter().flat_map(Filter::parts).cloned().chain(operators));
            let (found, count) = (
                Filter::try_from(parts.clone()),
                parts.iter().filter(|it| matches!(it, Part::Test(_))).count(),
            );
            let is_one = parts.is_empty() || (text(&mut parts, 0).is_some() && parts.is_empty());
            assert_eq!(
                found.err(),
                if count > 64 { Some(Invalid::Many) } else { (!is_one).then_some(Invalid::Operands) }
            );
        },
    );
}
