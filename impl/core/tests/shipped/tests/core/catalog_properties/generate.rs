//! Operations and queries over a few names, which differ in case, begin each other, or contain the bytes that separate names in a key.

use quorate_core::catalog::{
    Catalog, Check, Condition, Definition, Entry, Member, Name, Node, Operation, Query, Record, Requirement,
    SERVER_CHECK, Service, Session, Status, Target,
};
use quorate_core_tests::runner::Draw;
use quorate_machine::{NodeId, Replicated};

pub(crate) const STATUSES: [Status; 3] = [Status::Passing, Status::Critical, Status::Warning];
const NODES: &[&str] = &["a", "a", "a", "a", "A", "A", "b", "b", "a\0i", "a\x01\x01i", ""];
const INSTANCES: &[&str] = &["i", "i", "I", "ii", ""];
const CHECKS: &[&str] = &["c", "c", "c", "C", "cc", "cc", SERVER_CHECK, ""];
const SESSIONS: &[&str] = &["s", "s", "S", "ss", "ss", "ss", ""];
pub(crate) const KEYS: &[&str] = &["k", "k", "k/é", "k/é", "k/è", "k/", "K", ""];

fn name(draw: &mut Draw, names: &[&str]) -> Name {
    draw.pick(names).into()
}

/// None or one of the names.
fn list(draw: &mut Draw, names: &[&str]) -> Vec<Name> {
    draw.one_in(4).then(|| name(draw, names)).into_iter().collect()
}

pub(crate) fn queries() -> Vec<Query> {
    let mut all = vec![Query::Nodes, Query::Services, Query::Checks, Query::Sessions];
    for node in ["A", "b"].map(Name::from) {
        all.extend([
            Query::Node(node.clone()),
            Query::NodeChecks(node.clone()),
            Query::Instance(node, "I".into()),
        ]);
    }
    all.extend(
        ["WEB", "webs"]
            .into_iter()
            .flat_map(|name| [Query::Service(name.into()), Query::Health(name.into())]),
    );
    all.extend(["k", "k/é"].map(|key| Query::Entry(key.into())));
    all.extend(["", "k", "k/", "k/è", "K"].map(|key| Query::Prefix(key.into())));
    all.extend(["S", "ss"].map(|id| Query::Session(id.into())));
    all
}

fn node(draw: &mut Draw) -> Node {
    let mut node = Node::new(draw.pick(NODES), draw.pick(&["10.0.0.1", "10.0.0.2"]));
    node.id = name(draw, &["", "u", "U", "v", "w"]);
    node.meta.extend(draw.one_in(4).then(|| ("rack".into(), "1".into())));
    node
}

fn service(draw: &mut Draw) -> Service {
    let mut it = Service::new(draw.pick(NODES), draw.pick(INSTANCES), draw.pick(&["web", "Web", "webs"]));
    if draw.one_in(2) {
        (it.tags, it.address) = (["Zeta", "alpha", "Zeta"].map(Name::from).into(), "10.0.0.3".into());
        (it.passing_weight, it.tagged_addresses) = (10, vec![("wan".into(), "192.0.2.1".into(), 80)]);
    }
    it
}

/// The fields that the catalog sets have wrong values here, as in [`entry`].
fn check(draw: &mut Draw) -> Check {
    let mut check =
        Check::new(draw.pick(NODES), draw.pick(CHECKS), draw.pick(INSTANCES), draw.pick(&STATUSES));
    let mut definition = Definition::default();
    (definition.ttl_ms, definition.deregister_ms) =
        draw.pick(&[(250, 300), (250, 300), (400, 0), (0, 1), (0, 0)]);
    (check.definition, check.defined, check.service_name) = (definition.into(), Some(1), "forged".into());
    check
}

fn entry(draw: &mut Draw) -> Entry {
    let mut entry = Entry::new(draw.pick(KEYS), &[draw.pick(&[0, 1])]);
    (entry.flags, entry.session, entry.lock_index, entry.indexes.created) =
        (draw.pick(&[0, 0, 7]), "s".into(), 9, 9);
    entry
}

fn session(draw: &mut Draw) -> Session {
    let mut it = Session::new(draw.pick(SESSIONS), draw.pick(NODES));
    [it.checks, it.node_checks, it.service_checks] = [(); 3].map(|()| list(draw, CHECKS));
    (it.ttl_ms, it.deletes) = (draw.pick(&[400, 200, 0, u64::MAX]), draw.one_in(2));
    it.lock_delay_ns = draw.pick(&[200_000_001, 1, 0, u64::MAX]);
    it
}

fn record(draw: &mut Draw) -> Record {
    match draw.below(6) {
        0 => node(draw).into(),
        1 => service(draw).into(),
        2 => check(draw).into(),
        3 => entry(draw).into(),
        _ => session(draw).into(),
    }
}

/// Mostly the record's modify index.
fn index(draw: &mut Draw, catalog: &Catalog, target: Target) -> u64 {
    let found = catalog.clone().apply(0, &vec![Operation::Get(target)].into());
    let index = found.map_or(0, |records| records[0].1.indexes().modified);
    draw.pick(&[index, index, 0, index + 1, index.saturating_sub(1)])
}

/// Operations that give the node `a` an instance with a check, and two sessions. One holds a key, and may depend on the check.
pub(crate) fn prelude(draw: &mut Draw) -> Vec<Operation> {
    let (mut check, mut session) = (check(draw), session(draw));
    (check.node, check.id, check.service, check.status) =
        ("a".into(), "c".into(), "i".into(), Status::Passing);
    (session.id, session.node) = ("s".into(), "a".into());
    (session.checks, session.node_checks, session.service_checks) = (vec![], vec![], list(draw, &["C"]));
    vec![
        Operation::put(Node::new("a", "10.0.0.1")),
        Operation::put(Service::new("a", "i", "web")),
        Operation::Define(check.into()),
        Operation::put(session),
        Operation::put(Session::new("ss", "a")),
        Operation::Acquire(Entry::new("k", b"").into(), "s".into()),
    ]
}

/// An operation of a client.
pub(crate) fn request(draw: &mut Draw, catalog: &Catalog) -> Operation {
    match draw.below(26) {
        0..=7 => {
            let record = record(draw);
            let index = Condition::Index(index(draw, catalog, record.target()));
            Operation::Put(
                record,
                draw.weighted(&[(4, Condition::Always), (1, Condition::Missing), (1, index)]),
            )
        }
        8..=10 => Operation::Define(check(draw).into()),
        11..=13 => Operation::Acquire(entry(draw).into(), name(draw, SESSIONS)),
        14 => Operation::Release(entry(draw).into(), name(draw, SESSIONS)),
        15 => Operation::Renew(name(draw, SESSIONS)),
        16..=17 => {
            let (node, check) = (name(draw, NODES), name(draw, CHECKS));
            let defined = draw.pick(&[None, catalog.check(&node, &check).and_then(|it| it.defined), Some(1)]);
            Operation::Report {
                node,
                check,
                defined,
                status: draw.pick(&STATUSES),
                output: name(draw, &["", "ok", "TTL expired"]),
            }
        }
        18..=19 => {
            let target = record(draw).target();
            Operation::Delete(target.clone(), draw.one_in(2).then(|| index(draw, catalog, target)))
        }
        20 => Operation::DeleteTree(name(draw, KEYS)),
        21 => Operation::RetainChecks {
            node: name(draw, NODES),
            service: name(draw, INSTANCES),
            checks: vec![name(draw, CHECKS)],
        },
        22 => Operation::Get(record(draw).target()),
        23 => Operation::GetTree(name(draw, KEYS)),
        _ => {
            let key = name(draw, KEYS);
            let index = Requirement::Index(index(draw, catalog, Target::Entry(key.clone())));
            let holder = Requirement::Holder(name(draw, SESSIONS));
            Operation::Require(key, draw.pick(&[index, holder, Requirement::Missing]))
        }
    }
}

/// An operation of a client or of a server.
pub(crate) fn operation(draw: &mut Draw, catalog: &Catalog) -> Operation {
    match (draw.below(32), draw.among(catalog.countdowns())) {
        (24..=28, Some(it)) => {
            Operation::Elapse(it.timer.clone(), draw.pick(&[it.since, it.since, it.since - 1, it.since + 1]))
        }
        (29..=30, _) => {
            let mut member = Member::new(node(draw), service(draw), draw.pick(&[500, 500, 0]));
            if draw.one_in(4) {
                member.service = service(draw).into();
            }
            Operation::Join(NodeId(draw.pick(&[1, 11])), member.into())
        }
        (31, _) if draw.one_in(2) => Operation::LimitTopics(draw.pick(&[0, 8])),
        _ => request(draw, catalog),
    }
}
