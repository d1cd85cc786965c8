//! The production catalog refines the model `catalog`. It is offered the model's own transactions.
//!
//! Everything is named by its number, except that both instances have the same id, and so have their checks.

use crate::PROTOCOL;
use quorate::{
    check::Search,
    engine::fingerprint,
    refine::{Mapping, Refinement, Walk},
    registry::Registry,
    replicated::{Applied, Sequences},
    trace::Form,
};
use quorate_core::catalog::{
    self as code, Catalog, Check, Condition, Definition, Entry, Name, Node, Record, Requirement, Service,
    Session, Status, Target, Transaction,
};
use quorate_machine::Replicated;
use quorate_model::balance::catalog::{
    self as model,
    action::{self, Action, Operation},
    state::{Id, Query, State, Timer, Value},
};
use quorate_spec::Spec;

const INSTANCE: &str = "db";
const NODE_CHECK: &str = "disk";
const INSTANCE_CHECK: &str = "ping";

/// The mapping from the catalog to its model.
#[derive(Clone, Debug)]
pub(crate) struct RefinesCatalog(model::Catalog);

/// Registers the refinement in each scope of the model.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    for (tier, scope) in model::scopes::tiered() {
        let model::Catalog { longest, has_pairs, .. } = scope.model;
        let refinement = refining(scope.model);
        let search = Search::new(PROTOCOL, "records", refinement, Form::serde().beside_specification())
            .scope(scope.name, scope.says)
            .bound("transactions", longest)
            .bound("operations in each", 1 + u8::from(has_pairs));
        registry.add(search.kind("refinement").in_tier(tier));
    }
}

/// The catalog, with the claim that it refines `model` in that model's transactions.
pub(crate) fn refining(model: model::Catalog) -> Refinement<RefinesCatalog> {
    let offer = if model.has_pairs { offer::<true> } else { offer::<false> };
    refining_in(model, offer)
}

/// Like [`refining`], with single operations and the conditional writes that the model has no operation for.
pub(crate) fn with_conditions(model: model::Catalog) -> Refinement<RefinesCatalog> {
    refining_in(model, |applied| [offer::<false>(applied), conditional_writes(applied)].concat())
}

fn refining_in(
    model: model::Catalog,
    offer: fn(&Applied<Catalog>) -> Vec<Transaction>,
) -> Refinement<RefinesCatalog> {
    let sequences = Sequences {
        begin: vec![transaction(action::setup())],
        offer,
        longest: model.longest,
        kinds: model.kinds(),
        kind: |transaction| abstract_operation(&transaction.operations[0]).kind(),
        claims: |_| {},
        apply: None,
    };
    Refinement::new(sequences, RefinesCatalog(model))
}

fn offer<const HAS_PAIRS: bool>(applied: &Applied<Catalog>) -> Vec<Transaction> {
    action::offered(&abstract_state(applied), HAS_PAIRS).into_iter().map(transaction).collect()
}

/// Deletions of a key under each condition. The model states a condition as a write that is refused in the same cases, and
/// whose effect the deletion hides.
fn conditional_writes(applied: &Applied<Catalog>) -> Vec<Transaction> {
    let mut transactions = Vec::new();
    for key in 0..2 {
        let delete = |index| code::Operation::Delete(target(Id::Key(key)), index);
        let index = applied.machine.index(&query(Query::Key(key)));
        transactions.extend([0, index - 1, index, index + 1].map(|index| vec![delete(Some(index))]));

        let mut requirements = vec![Requirement::Holder(name(0)), Requirement::Holder(name(1))];
        requirements.extend([index, index + 1].map(Requirement::Index));
        let guarded = |requirement| vec![code::Operation::Require(name(key), requirement), delete(None)];
        transactions.extend(requirements.into_iter().map(guarded));

        let create = code::Operation::put(Entry::new(&name(key), &[1]));
        transactions.push(vec![code::Operation::Require(name(key), Requirement::Missing), create]);
    }
    transactions.into_iter().map(Transaction::from).collect()
}

impl Mapping for RefinesCatalog {
    type Concrete = Sequences<Catalog>;
    type Abstract = model::Catalog;

    fn specification(&self) -> &model::Catalog {
        &self.0
    }

    fn abstraction(&self, _: &Sequences<Catalog>, applied: &Applied<Catalog>) -> State {
        abstract_state(applied)
    }

    fn view(&self, _: &Sequences<Catalog>, applied: &Applied<Catalog>) -> u128 {
        fingerprint(applied)
    }

    fn witness(
        &self,
        _: &Sequences<Catalog>,
        _: &Applied<Catalog>,
        transaction: &Transaction,
        _: &Applied<Catalog>,
        walk: &mut Walk<'_, model::Catalog>,
    ) {
        let mut action: Action = transaction.operations.iter().map(abstract_operation).collect();

        // A missing key passes the test of its index.
        if let [code::Operation::Delete(Target::Entry(key), Some(index))] = &transaction.operations[..]
            && walk.state().records.contains_key(&Id::Key(number(key)))
        {
            action.insert(0, Operation::Set(number(key), Some(*index)));
        }
        walk.take(action);
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}

fn name(number: u8) -> Name {
    ["0", "1"][usize::from(number)].into()
}

fn number(name: &str) -> u8 {
    name.parse().expect("a name is a number")
}

fn target(id: Id) -> Target {
    match id {
        Id::Node(node) => Target::Node(name(node)),
        Id::Instance(node) => Target::Service(name(node), INSTANCE.into()),
        Id::NodeCheck(node) => Target::Check(name(node), NODE_CHECK.into()),
        Id::InstanceCheck(node) => Target::Check(name(node), INSTANCE_CHECK.into()),
        Id::Session(session) => Target::Session(name(session)),
        Id::Key(key) => Target::Entry(name(key)),
        other => panic!("the mapping does not know {other:?}"),
    }
}

/// The output follows from the status, because the model has none.
fn check(id: Id, status: Value) -> Check {
    let Target::Check(node, id) = target(id) else { panic!("expected a check, got {id:?}") };
    let mut check = Check::new(&node, &id, if id == NODE_CHECK { "" } else { INSTANCE }, Status::Passing);
    if status == Value::Critical {
        (check.status, check.output) = (Status::Critical, "TTL expired".into());
    }
    let mut definition = Definition::default();
    (definition.ttl_ms, definition.deregister_ms) = (1, 1);
    check.definition = definition.into();
    check
}

fn session(id: u8, parent: Id) -> Session {
    let mut session = Session::new(&name(id), "");
    (session.ttl_ms, session.lock_delay_ns, session.deletes) = (1, 1, id == 1);
    (session.node, session.checks) = match target(parent) {
        Target::Node(node) => (node, Vec::new()),
        Target::Check(node, check) => (node, vec![check]),
        other => panic!("expected a node or a check, got {other:?}"),
    };
    session
}

fn timer(timer: Timer) -> code::Timer {
    match timer {
        Timer::Ttl(Id::Session(session)) => code::Timer::Session(name(session)),
        Timer::Ttl(Id::NodeCheck(node)) => code::Timer::Ttl(name(node), NODE_CHECK.into()),
        Timer::Ttl(Id::InstanceCheck(node)) => code::Timer::Ttl(name(node), INSTANCE_CHECK.into()),
        Timer::Deregister(node) => code::Timer::Critical(name(node), INSTANCE_CHECK.into()),
        Timer::LockDelay(key) => code::Timer::LockDelay(name(key)),
        other => panic!("the mapping does not know {other:?}"),
    }
}

fn query(query: Query) -> code::Query {
    match query {
        Query::Health(service) => code::Query::Health(name(service)),
        Query::Sessions => code::Query::Sessions,
        Query::Key(key) => code::Query::Entry(name(key)),
        Query::Keys => code::Query::Prefix("".into()),
        other => panic!("the mapping does not know {other:?}"),
    }
}

fn transaction(action: Action) -> Transaction {
    use code::Operation as Code;
    let entry = |key, value| Entry::new(&name(key), &[value]);
    let concrete = |operation| match operation {
        Operation::Register(Id::Node(node), Value::Address(it)) => {
            Code::put(Node::new(&name(node), &name(it)))
        }
        Operation::Register(Id::Instance(node), Value::Service(it)) => {
            Code::put(Service::new(&name(node), INSTANCE, &name(it)))
        }
        Operation::Register(Id::Session(id), Value::Bound(parent)) => Code::put(session(id, parent)),
        Operation::Register(id, status) => Code::Define(check(id, status).into()),
        Operation::Report(id, status) => {
            let Check { node, id, status, output, .. } = check(id, status);
            Code::Report { node, check: id, defined: None, status, output }
        }
        Operation::Renew(session) => Code::Renew(name(session)),
        Operation::Set(key, seen) => {
            Code::Put(entry(key, 1).into(), seen.map_or(Condition::Always, Condition::Index))
        }
        Operation::Acquire(key, session) => Code::Acquire(entry(key, 0).into(), name(session)),
        Operation::Release(key, session) => Code::Release(entry(key, 0).into(), name(session)),
        Operation::Delete(id) => Code::Delete(target(id), None),
        Operation::DeleteTree => Code::DeleteTree("".into()),
        Operation::Elapse(it, since) => Code::Elapse(timer(it), since),
        other => panic!("the mapping does not know {other:?}"),
    };
    Vec::from_iter(action.into_iter().map(concrete)).into()
}

/// Each record is looked up by itself, because queries omit one whose node is missing.
fn abstract_state(applied: &Applied<Catalog>) -> State {
    let (mut state, mut catalog) = (State::default(), applied.machine.clone());
    for id in Id::all() {
        let found = catalog.apply(applied.index, &vec![code::Operation::Get(target(id))].into());
        state.records.extend(found.iter().flatten().map(|(_, record)| (id, abstract_value(record))));
    }
    state.now = applied.index + 1;
    state.timers = catalog.countdowns().map(|it| (abstract_timer(&it.timer), it.since)).collect();
    state.indexes = Query::ALL.map(|it| (it, catalog.index(&query(it)))).into();
    if let Some(Err(refusals)) = &applied.output {
        state.refused = refusals.iter().map(|(at, _)| *at).collect();
    }
    state
}

fn abstract_id(wanted: &Target) -> Id {
    Id::all().find(|id| target(*id) == *wanted).expect("the model has every target")
}

fn abstract_check(node: &str, id: &str) -> Id {
    if id == NODE_CHECK { Id::NodeCheck(number(node)) } else { Id::InstanceCheck(number(node)) }
}

fn abstract_status(status: Status) -> Value {
    if status == Status::Critical { Value::Critical } else { Value::Passing }
}

fn abstract_value(record: &Record) -> Value {
    match record {
        Record::Node(it) => Value::Address(number(&it.address)),
        Record::Service(it) => Value::Service(number(&it.name)),
        Record::Check(it) => abstract_status(it.status),
        Record::Session(it) => Value::Bound(
            it.checks.first().map_or(Id::Node(number(&it.node)), |id| abstract_check(&it.node, id)),
        ),
        Record::Entry(it) => Value::Entry(it.value[0], it.session.parse().ok(), it.lock_index),
        other => panic!("the model does not have {other:?}"),
    }
}

fn abstract_timer(timer: &code::Timer) -> Timer {
    match timer {
        code::Timer::Session(id) => Timer::Ttl(Id::Session(number(id))),
        code::Timer::Ttl(node, id) => Timer::Ttl(abstract_check(node, id)),
        code::Timer::Critical(node, id) if id == INSTANCE_CHECK => Timer::Deregister(number(node)),
        code::Timer::LockDelay(key) => Timer::LockDelay(number(key)),
        other => panic!("the model does not have {other:?}"),
    }
}

fn abstract_operation(operation: &code::Operation) -> Operation {
    use code::Operation as Code;
    match operation {
        Code::Put(Record::Entry(it), Condition::Index(seen)) => Operation::Set(number(&it.key), Some(*seen)),
        Code::Put(Record::Entry(it), _) => Operation::Set(number(&it.key), None),
        Code::Put(record, _) => Operation::Register(abstract_id(&record.target()), abstract_value(record)),
        Code::Define(it) => Operation::Register(abstract_check(&it.node, &it.id), abstract_status(it.status)),
        Code::Report { node, check, status, .. } => {
            Operation::Report(abstract_check(node, check), abstract_status(*status))
        }
        Code::Renew(session) => Operation::Renew(number(session)),
        Code::Acquire(it, session) => Operation::Acquire(number(&it.key), number(session)),
        Code::Release(it, session) => Operation::Release(number(&it.key), number(session)),
        Code::Require(key, Requirement::Index(index)) => Operation::Set(number(key), Some(*index)),
        Code::Require(key, Requirement::Missing) => Operation::Set(number(key), Some(0)),
        Code::Require(key, Requirement::Holder(session)) => Operation::Release(number(key), number(session)),
        Code::Delete(target, _) => Operation::Delete(abstract_id(target)),
        Code::DeleteTree(_) => Operation::DeleteTree,
        Code::Elapse(timer, since) => Operation::Elapse(abstract_timer(timer), *since),
        other => panic!("the model does not have {other:?}"),
    }
}
