//! Random rules, queries and transactions, judged by a reference model that knows only names and effects.

use super::file::Tokens;
use super::{Level, Owners, Resource, Scope};
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{RngSeed, TestRunner};
use quorate_core::catalog::{
    Catalog, Check, Condition, Entry, Found, Inventory, Name, Node, Operation, Query, Record, Requirement,
    Service, Session, Status, Target,
};
use quorate_machine::Replicated;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const RESOURCES: &[Resource] = &[Resource::Key, Resource::Service, Resource::Node, Resource::Session];
const PATTERNS: &[&str] = &["", "a", "ab", "b"];
const NAMES: &[&str] = &["a", "A", "ab", "b"];

/// The reference: a level for each resource, pattern, and whether that pattern is exact.
#[derive(Debug)]
struct Model(BTreeMap<(Resource, &'static str, bool), Level>);

impl Model {
    fn level(&self, resource: Resource, name: &str) -> Level {
        let name = if resource == Resource::Key { name.to_owned() } else { name.to_lowercase() };
        let mut best = None;
        for (&(kind, pattern, is_exact), &level) in &self.0 {
            let matches = if is_exact { name == pattern } else { name.starts_with(pattern) };
            if kind == resource && matches {
                best = best.max(Some((is_exact, pattern.len(), level)));
            }
        }
        best.map_or(Level::Deny, |(_, _, level)| level)
    }

    fn level_of(&self, record: &Record) -> Level {
        match record {
            Record::Entry(entry) => self.level(Resource::Key, &entry.key),
            Record::Node(node) => self.level(Resource::Node, &node.name),
            Record::Service(service) => self.level(Resource::Service, &service.name),
            Record::Check(check) if check.service.is_empty() => self.level(Resource::Node, &check.node),
            Record::Check(check) => self.level(Resource::Service, &check.service_name),
            Record::Session(session) => self.level(Resource::Session, &session.node),
            other => panic!("the model lacks {other:?}"),
        }
    }

    fn lists(&self, record: &Record) -> bool {
        let is_node_readable = match record.target() {
            Target::Service(node, _) | Target::Check(node, _) => {
                self.level(Resource::Node, &node) >= Level::Read
            }
            _ => true,
        };
        is_node_readable && self.level_of(record) >= Level::Read
    }

    /// The right to a node includes removing it with all that it has.
    fn may_remove(&self, record: &Record) -> bool {
        let node = match record {
            Record::Service(service) => Some(&service.node),
            Record::Check(check) => Some(&check.node),
            Record::Session(session) => Some(&session.node),
            _ => None,
        };
        self.level_of(record) == Level::Write
            || node.is_some_and(|node| self.level(Resource::Node, node) == Level::Write)
    }

    /// The same rules, by way of the file and of the encoding for agents.
    fn scope(&self) -> Scope {
        let mut text = "[anonymous]\n".to_owned();
        for ((resource, pattern, is_exact), level) in &self.0 {
            let suffix = if *is_exact { "" } else { "_prefix" };
            text += &format!("{resource}{suffix}.'{pattern}' = '{level}'\n");
        }

        let scope = Tokens::parse(&text, None).unwrap().scope_of(None).unwrap();
        serde_json::from_slice(&serde_json::to_vec(&scope).unwrap()).unwrap()
    }
}

fn models() -> impl Strategy<Value = Model> {
    let levels = select(vec![Level::Deny, Level::Read, Level::Write, Level::Write]);
    btree_map((select(RESOURCES), select(PATTERNS), any::<bool>()), levels, 0..16).prop_map(Model)
}

fn node(name: &str, id: &str) -> Node {
    let mut node = Node::new(name, "192.0.2.1");
    node.id = id.into();
    node
}

fn ttl_check(node: &str, id: &str, service: &str) -> Operation {
    let mut check = Check::new(node, id, service, Status::Passing);
    Arc::make_mut(&mut check.definition).ttl_ms = 1;
    Operation::Define(check.into())
}

/// The operations that a client can cause with these names. There are no locks, since the end of a session
/// frees its keys whatever the scope.
fn operations_on([host, id, name]: [&str; 3]) -> Vec<Operation> {
    let records: [Record; 5] = [
        node(host, id).into(),
        Service::new(host, id, name).into(),
        Check::new(host, id, name, Status::Warning).into(),
        Entry::new(name, b"new").into(),
        Session::new(id, host).into(),
    ];
    let inventory = Inventory::new(node(host, id).into(), records[1..3].to_vec(), 1);

    let mut operations = vec![
        ttl_check(host, id, name),
        ttl_check(host, id, ""),
        Operation::GetTree(name.into()),
        Operation::DeleteTree(name.into()),
        Operation::Require(name.into(), Requirement::Holder(Name::default())),
        Operation::Renew(id.into()),
        Operation::RetainChecks { node: host.into(), service: id.into(), checks: Vec::new() },
        Operation::Report {
            node: host.into(),
            check: id.into(),
            defined: None,
            status: Status::Warning,
            output: name.into(),
        },
        Operation::SyncHost(inventory.into(), 0),
    ];
    for record in records {
        operations.push(Operation::Get(record.target()));
        operations.push(Operation::Delete(record.target(), None));
        operations.push(Operation::Delete(record.target(), Some(2)));
        operations.push(Operation::Put(record.clone(), Condition::Missing));
        operations.push(Operation::put(record));
    }
    operations
}

/// The operations of one transaction often name the same records, so that they depend on each other.
fn transactions() -> impl Strategy<Value = Vec<Operation>> {
    let names = vec(proptest::array::uniform3(select(NAMES)), 1..3);
    (names, vec(any::<Index>(), 1..4)).prop_map(|(names, choices)| {
        let candidates: Vec<Operation> = names.into_iter().flat_map(operations_on).collect();
        choices.iter().map(|choice| choice.get(&candidates).clone()).collect()
    })
}

/// No instance has the name of its service as its id.
fn catalog() -> Catalog {
    let mut operations = Vec::new();
    for (host, other) in [("a", "b"), ("b", "a")] {
        operations.extend([
            Operation::put(node(host, other)),
            Operation::put(Service::new(host, "a", "b")),
            Operation::put(Service::new(host, "b", "Ab")),
            ttl_check(host, "a", other),
            ttl_check(host, "b", ""),
            Operation::put(Session::new(other, host)),
        ]);
    }
    operations.extend(NAMES.iter().map(|key| Operation::put(Entry::new(key, b"old"))));

    let mut catalog = Catalog::default();
    catalog.apply(0, &operations.into()).unwrap();
    catalog
}

fn records_in(found: Found) -> BTreeSet<Record> {
    let mut records = BTreeSet::new();
    records.extend(found.nodes.into_iter().map(Record::Node));
    records.extend(found.checks.into_iter().map(|(_, check)| Record::Check(check)));
    records.extend(found.entries.into_iter().map(Record::Entry));
    records.extend(found.sessions.into_iter().map(Record::Session));
    records.extend(found.instances.into_iter().map(|instance| Record::Service(instance.service)));
    records
}

fn full_lists() -> Vec<Query> {
    vec![Query::Nodes, Query::Services, Query::Checks, Query::Sessions, Query::Prefix(Name::default())]
}

fn contents(catalog: &Catalog) -> BTreeSet<Record> {
    full_lists().iter().flat_map(|query| records_in(catalog.query(query))).collect()
}

/// The catalog after a transaction, and the records that its caller gets; `None` if it fails.
fn execute(
    scope: &Scope,
    before: &Catalog,
    mut operations: Vec<Operation>,
) -> Option<(Catalog, Vec<Record>)> {
    let mut owners = Owners::default();
    for query in Owners::queries(&operations) {
        owners.add(&before.query(&query));
    }
    scope.check_transaction(&mut operations, owners).ok()?;

    let mut after = before.clone();
    let records = after.apply(1, &operations.into()).ok()?.into_iter().map(|(_, record)| record);
    Some((after, records.filter(|record| scope.reads_record(record)).collect()))
}

fn for_all<S: Strategy>(strategy: S, test: impl Fn(S::Value)) {
    let seed = std::env::var("QUORATE_SEED").map_or_else(|_| fastrand::u64(..), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");

    let config =
        ProptestConfig { rng_seed: RngSeed::Fixed(seed), failure_persistence: None, ..Default::default() };
    let result = TestRunner::new(config).run(&strategy, |value| {
        test(value);
        Ok(())
    });
    result.unwrap();
}

#[test]
fn names_and_trees_have_the_levels_of_the_model() {
    for_all(models(), |model| {
        let scope = model.scope();
        for name in NAMES {
            for &resource in RESOURCES {
                for level in [Level::Read, Level::Write] {
                    assert_eq!(scope.allows(resource, name, level), model.level(resource, name) >= level);
                }
            }
        }

        for prefix in PATTERNS {
            let keys = ["", "x", "a", "ax", "ab", "abx", "b", "bx"].map(|rest| format!("{prefix}{rest}"));
            let is_writable = keys.iter().all(|key| model.level(Resource::Key, key) == Level::Write);
            assert_eq!(scope.require_writable_tree(prefix).is_ok(), is_writable, "{prefix:?}");
        }
    });
}

#[test]
fn a_query_shows_exactly_the_readable_records() {
    let catalog = catalog();
    let mut queries = full_lists();
    for &name in NAMES {
        let kinds = [
            Query::Node,
            Query::Service,
            Query::Health,
            Query::NodeChecks,
            Query::Entry,
            Query::Prefix,
            Query::Session,
        ];
        queries.extend(kinds.map(|kind| kind(name.into())));
        queries.push(Query::Instance("a".into(), name.into()));
    }

    for_all(models(), |model| {
        let scope = model.scope();
        for mut query in queries.clone() {
            let mut expected = records_in(catalog.query(&query));
            expected.retain(|record| model.lists(record));

            scope.conceal(&mut query);
            let mut found = catalog.query(&query);
            scope.filter(&mut found);
            assert_eq!(records_in(found), expected);
        }
    });
}

#[test]
fn a_transaction_returns_only_readable_records_and_changes_only_writable_ones() {
    let before = catalog();
    let old = contents(&before);

    for_all((models(), vec(transactions(), 1..40)), |(model, transactions)| {
        let scope = model.scope();
        for operations in transactions {
            let Some((after, returned)) = execute(&scope, &before, operations) else { continue };
            let new = contents(&after);

            for record in &returned {
                assert!(model.level_of(record) >= Level::Read, "returned {record:?}");
            }
            for record in new.difference(&old) {
                assert_eq!(model.level_of(record), Level::Write, "wrote {record:?}");
            }
            for record in old.difference(&new) {
                assert!(model.may_remove(record), "removed {record:?}");
            }
        }
    });
}

/// An inventory is sent alone, and two other operations only after one that needs their instance.
fn as_endpoints_send(operations: Vec<Operation>) -> Vec<Operation> {
    let get = |node: &Name, id: &Name| Operation::Get(Target::Service(node.clone(), id.clone()));

    let mut sent = Vec::new();
    for operation in operations {
        match &operation {
            Operation::SyncHost(..) => return vec![operation],
            Operation::RetainChecks { node, service, .. } => sent.push(get(node, service)),
            Operation::Put(Record::Check(check), Condition::Missing) => {
                sent.push(get(&check.node, &check.service))
            }
            _ => {}
        }
        sent.push(operation);
    }
    sent
}

#[test]
fn rules_that_allow_everything_change_no_outcome() {
    let before = catalog();
    let scope =
        Model(RESOURCES.iter().map(|&resource| ((resource, "", false), Level::Write)).collect()).scope();

    for_all(vec(transactions(), 1..20), |transactions| {
        for operations in transactions {
            let operations = as_endpoints_send(operations);
            let mut unchecked = before.clone();
            let expected = unchecked.apply(1, &operations.clone().into()).ok().map(|_| contents(&unchecked));
            assert_eq!(execute(&scope, &before, operations).map(|(after, _)| contents(&after)), expected);
        }
    });
}
