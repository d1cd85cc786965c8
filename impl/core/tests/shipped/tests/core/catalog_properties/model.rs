//! The reference model: plain maps without secondary indexes. An operation writes its own record, and `settle` then restores every
//! rule by looking at all records.

use quorate_core::catalog::{
    Check, Condition, Entry, Indexes, Member, Name, Node, Operation, Query, Record, Refusal, Requirement,
    SERVER_CHECK, Service, Session, Status, Target, Timer,
};
use quorate_machine::NodeId;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Default)]
pub(crate) struct Model {
    pub(crate) now: u64,
    /// By target in lower case.
    records: BTreeMap<Target, Record>,
    /// The start and the duration of each running timer.
    pub(crate) timers: BTreeMap<Timer, (u64, u64)>,
    servers: BTreeMap<NodeId, Name>,
    pub(crate) limit: Option<u32>,
}

/// A copy of the record of this kind with these names.
macro_rules! find {
    ($model:expr, $kind:ident, $($name:expr),+) => {
        match $model.get(Target::$kind($($name.clone()),+)) {
            Ok(Record::$kind(record)) => Ok(Arc::unwrap_or_clone(record)),
            other => Err(other.unwrap_err()),
        }
    };
}

fn lower(name: &str) -> Name {
    name.to_ascii_lowercase().into()
}

fn alike(one: &str, other: &str) -> bool {
    one.eq_ignore_ascii_case(other)
}

fn folded(target: &Target) -> Target {
    match target {
        Target::Node(name) => Target::Node(lower(name)),
        Target::Service(node, id) => Target::Service(lower(node), lower(id)),
        Target::Check(node, id) => Target::Check(lower(node), lower(id)),
        Target::Session(id) => Target::Session(lower(id)),
        key => key.clone(),
    }
}

fn indexes(record: &mut Record) -> &mut Indexes {
    match record {
        Record::Node(it) => &mut Arc::make_mut(it).indexes,
        Record::Service(it) => &mut Arc::make_mut(it).indexes,
        Record::Check(it) => &mut Arc::make_mut(it).indexes,
        Record::Entry(it) => &mut Arc::make_mut(it).indexes,
        Record::Session(it) => &mut Arc::make_mut(it).indexes,
        other => panic!("the model does not know {other:?}"),
    }
}

fn require(holds: bool, refusal: Refusal) -> Result<(), Refusal> {
    holds.then_some(()).ok_or(refusal)
}

fn named(name: &str) -> Result<(), Refusal> {
    require(!name.is_empty(), Refusal::Unnamed)
}

impl Model {
    pub(crate) fn perform(&mut self, operation: &Operation) -> Result<Vec<Record>, Refusal> {
        let mut found = Vec::new();
        match operation {
            Operation::Put(record, condition) => found.push(self.put(record, *condition)?),
            Operation::Get(target) => found.push(self.get(target.clone())?),
            Operation::GetTree(prefix) => found = self.query(&Query::Prefix(prefix.clone())),
            Operation::Require(key, requirement) => found.extend(self.test(key, requirement)?),
            Operation::Delete(target, expected) => {
                let index = self.modified(target);
                let passes = |expected| {
                    if index == 0 { matches!(target, Target::Entry(_)) } else { expected == index }
                };
                require(expected.is_none_or(passes), Refusal::Index(index))?;
                self.remove(target);
            }
            Operation::DeleteTree(prefix) => {
                self.records
                    .retain(|target, _| !matches!(target, Target::Entry(key) if key.starts_with(&**prefix)));
            }
            Operation::Acquire(entry, id) => {
                require(!self.timers.contains_key(&Timer::LockDelay(entry.key.clone())), Refusal::Delayed)?;
                let (id, old) =
                    (find!(self, Session, id)?.id, find!(self, Entry, entry.key).unwrap_or_default());
                let is_free = old.session.is_empty();
                require(is_free || old.session == id, Refusal::Holder(old.session))?;
                found.push(self.write_entry(entry, &id, old.lock_index + u64::from(is_free))?);
            }
            Operation::Release(entry, id) => {
                let old = find!(self, Entry, entry.key).unwrap_or_default();
                require(!id.is_empty() && alike(&old.session, id), Refusal::Holder(old.session))?;
                found.push(self.write_entry(entry, "", old.lock_index)?);
            }
            Operation::Renew(id) => found.push(self.renew(find!(self, Session, id)?)),
            Operation::Define(check) => self.define(Check::clone(check))?,
            Operation::RetainChecks { node, service, checks } => self.records.retain(|_, record| {
                let Record::Check(it) = record else { return true };
                !alike(&it.node, node)
                    || !alike(&it.service, service)
                    || checks.iter().any(|id| alike(id, &it.id))
            }),
            Operation::Report { node, check, defined, status, output } => {
                let mut it = find!(self, Check, node, check).or(Err(Refusal::Unexpected))?;
                let since = it.defined.ok_or(Refusal::Unexpected)?;
                require(
                    defined.map_or(it.definition.ttl_ms > 0, |index| index == since),
                    Refusal::Unexpected,
                )?;
                self.start(Timer::Ttl(lower(node), lower(check)), it.definition.ttl_ms);
                (it.status, it.output) = (*status, output.clone());
                self.write(it);
            }
            Operation::Join(server, member) => self.join(*server, member)?,
            Operation::Elapse(timer, since) => self.elapse(timer, *since),
            Operation::LimitTopics(limit) => self.limit = Some(*limit),
            other => panic!("the model does not know {other:?}"),
        }
        self.settle();
        Ok(found)
    }

    /// The matching records. An instance or a check comes after its node, and an instance before its checks.
    pub(crate) fn query(&self, query: &Query) -> Vec<Record> {
        let matches = |record: &&Record| match (query, record) {
            (Query::Nodes, Record::Node(_))
            | (Query::Services, Record::Service(_))
            | (Query::Checks, Record::Check(_))
            | (Query::Sessions, Record::Session(_)) => true,
            (Query::Node(name), Record::Node(it)) => alike(name, &it.name),
            (Query::Node(name), Record::Service(it)) => alike(name, &it.node),
            (Query::Service(name) | Query::Health(name), Record::Service(it)) => alike(name, &it.name),
            (Query::Instance(node, id), Record::Service(it)) => alike(node, &it.node) && alike(id, &it.id),
            (Query::NodeChecks(node), Record::Check(it)) => alike(node, &it.node),
            (Query::Entry(key), Record::Entry(it)) => *key == it.key,
            (Query::Prefix(prefix), Record::Entry(it)) => it.key.starts_with(&**prefix),
            (Query::Session(id), Record::Session(it)) => alike(id, &it.id),
            _ => false,
        };
        let mut found = Vec::new();
        for record in self.records.values().filter(matches) {
            if let Target::Service(node, _) | Target::Check(node, _) = record.target() {
                found.push(self.get(Target::Node(node)).unwrap());
            }
            found.push(record.clone());
            if let (Query::Health(_) | Query::Instance(..), Record::Service(service)) = (query, record) {
                for owner in ["", &service.id] {
                    let is_own = |it: &Check| alike(&it.node, &service.node) && alike(&it.service, owner);
                    found.extend(
                        self.records
                            .values()
                            .filter(|it| matches!(it, Record::Check(it) if is_own(it)))
                            .cloned(),
                    );
                }
            }
        }
        found
    }

    fn get(&self, target: Target) -> Result<Record, Refusal> {
        self.records.get(&folded(&target)).cloned().ok_or(Refusal::Missing(target))
    }

    fn modified(&self, target: &Target) -> u64 {
        self.get(target.clone()).map_or(0, |record| record.indexes().modified)
    }

    fn write(&mut self, record: impl Into<Record>) -> Record {
        let mut record = record.into();
        let old = self.get(record.target()).ok();
        *indexes(&mut record) = old.as_ref().map(Record::indexes).unwrap_or_default();
        if old.as_ref() != Some(&record) {
            indexes(&mut record).modified = self.now;
        }
        if old.is_none() {
            indexes(&mut record).created = self.now;
        }
        self.records.insert(folded(&record.target()), record.clone());
        record
    }

    fn start(&mut self, timer: Timer, ms: u64) {
        self.timers.insert(timer, (self.now, ms));
        self.timers.retain(|_, (_, ms)| *ms > 0);
    }

    fn remove(&mut self, target: &Target) {
        let Some(Record::Session(session)) = self.records.remove(&folded(target)) else { return };
        for record in self.records.clone().values() {
            if let Record::Entry(entry) = record
                && entry.session == session.id
            {
                self.start(
                    Timer::LockDelay(entry.key.clone()),
                    session.lock_delay_ns.min(60_000_000_000).div_ceil(1_000_000),
                );
                self.write_entry(entry, "", entry.lock_index).unwrap();
                if session.deletes {
                    self.remove(&record.target());
                }
            }
        }
    }

    /// Each kind of record depends only on kinds that sort before it, so one pass is enough.
    fn settle(&mut self) {
        for (target, record) in self.records.clone() {
            let is_valid = match record {
                Record::Service(service) => find!(self, Node, service.node).is_ok(),
                Record::Check(check) => self.write_check(Check::clone(&check)).is_ok(),
                Record::Session(session) => self.admit(&session).is_ok(),
                _ => true,
            };
            if !is_valid {
                self.remove(&target);
            }
        }
        let mut timers = self.timers.clone();
        timers.retain(|timer, _| match timer {
            Timer::Session(id) => find!(self, Session, id).is_ok(),
            Timer::Ttl(node, id) | Timer::Critical(node, id) => {
                find!(self, Check, node, id).is_ok_and(|it| it.defined.is_some())
            }
            _ => true,
        });
        self.timers = timers;
    }

    fn put(&mut self, record: &Record, condition: Condition) -> Result<Record, Refusal> {
        let index = self.modified(&record.target());
        match condition {
            Condition::Index(expected) => require(expected == index, Refusal::Index(index))?,
            Condition::Missing if index > 0 => return self.get(record.target()),
            _ => {}
        }
        match record {
            Record::Node(node) => {
                named(&node.name)?;
                let old = find!(self, Node, node.name).unwrap_or_default();
                let health = find!(self, Check, node.name, Name::from(SERVER_CHECK));
                let clashes = !old.id.is_empty() && !node.id.is_empty() && !alike(&old.id, &node.id);
                require(
                    !(clashes && health.is_ok_and(|it| it.status != Status::Critical)),
                    Refusal::Reserved(old.into()),
                )?;
                Ok(self.write_node(node))
            }
            Record::Service(it) => {
                find!(self, Node, it.node).and(named(&it.id)).map(|()| self.write(record.clone()))
            }
            Record::Check(check) => {
                let mut check = Check::clone(check);
                check.defined = None;
                self.write_check(check)
            }
            Record::Entry(it) => {
                self.write_entry(it, &find!(self, Entry, it.key).unwrap_or_default().session, 0)
            }
            Record::Session(it) => {
                named(&it.id).and(require(index == 0, Refusal::Exists)).and(self.admit(it))?;
                Ok(self.renew(Session::clone(it)))
            }
            other => panic!("the model does not know {other:?}"),
        }
    }

    fn write_node(&mut self, node: &Node) -> Record {
        let is_renamed =
            |old: &Node| !node.id.is_empty() && alike(&old.id, &node.id) && !alike(&old.name, &node.name);
        self.records.retain(|_, record| !matches!(record, Record::Node(old) if is_renamed(old)));
        self.write(node.clone())
    }

    fn write_check(&mut self, mut check: Check) -> Result<Record, Refusal> {
        find!(self, Node, check.node)?;
        let service = if check.service.is_empty() {
            Service::default()
        } else {
            find!(self, Service, check.node, check.service)?
        };
        named(&check.id)?;
        (check.service_name, check.service_tags) = (service.name, service.tags);
        let timer = Timer::Critical(lower(&check.node), lower(&check.id));
        if check.status != Status::Critical || check.service.is_empty() {
            self.timers.remove(&timer);
        } else if !self.timers.contains_key(&timer) {
            self.start(timer, check.definition.deregister_ms);
        }
        Ok(self.write(check))
    }

    fn write_entry(&mut self, entry: &Entry, holder: &str, lock_index: u64) -> Result<Record, Refusal> {
        let mut entry = entry.clone();
        (entry.session, entry.lock_index) = (holder.into(), lock_index);
        named(&entry.key).map(|()| self.write(entry))
    }

    fn test(&self, key: &Name, requirement: &Requirement) -> Result<Option<Record>, Refusal> {
        let entry = find!(self, Entry, key);
        match requirement {
            Requirement::Index(expected) => {
                let index = entry.clone()?.indexes.modified;
                require(index == *expected, Refusal::Index(index))?;
            }
            Requirement::Holder(id) => {
                let holder = entry.clone()?.session;
                require(alike(&holder, id), Refusal::Holder(holder))?;
            }
            _ => require(entry.is_err(), Refusal::Exists)?,
        }
        Ok(entry.ok().map(Record::from))
    }

    fn admit(&self, session: &Session) -> Result<(), Refusal> {
        find!(self, Node, session.node)?;
        for id in [&session.checks, &session.node_checks, &session.service_checks].into_iter().flatten() {
            require(
                find!(self, Check, session.node, id)?.status != Status::Critical,
                Refusal::Critical(id.clone()),
            )?;
        }
        Ok(())
    }

    fn renew(&mut self, session: Session) -> Record {
        let ms = session.ttl_ms.saturating_mul(2).saturating_sub(250).max(session.ttl_ms);
        self.start(Timer::Session(lower(&session.id)), ms);
        self.write(session)
    }

    fn define(&mut self, mut check: Check) -> Result<(), Refusal> {
        check.defined = Some(self.now);
        if let Ok(old) = find!(self, Check, check.node, check.id) {
            (check.status, check.output) = (old.status, old.output);
            if old.defined.is_some() && old.definition == check.definition {
                check.defined = old.defined;
            }
        }
        self.write_check(check.clone())?;
        self.timers.remove(&Timer::Critical(lower(&check.node), lower(&check.id)));
        self.start(Timer::Ttl(lower(&check.node), lower(&check.id)), check.definition.ttl_ms);
        Ok(())
    }

    fn join(&mut self, server: NodeId, member: &Member) -> Result<(), Refusal> {
        let (name, mut service) = (&member.node.name, Service::clone(&member.service));
        named(name).and(named(&service.id))?;
        if let Some(old) = self.servers.insert(server, name.clone()).filter(|old| !alike(old, name)) {
            self.report_server(&old, Status::Critical);
        }
        self.write_node(&member.node);
        service.node = name.clone();
        self.write(service);
        self.report_server(name, Status::Passing);
        self.start(Timer::Server(server), member.timeout_ms);
        Ok(())
    }

    fn report_server(&mut self, name: &Name, status: Status) {
        let Ok(node) = find!(self, Node, name) else { return };
        let mut check = Check::new(&node.name, SERVER_CHECK, "", status);
        let output = if status == Status::Passing {
            "Agent alive and reachable"
        } else {
            "Agent not live or unreachable"
        };
        (check.name, check.output) = ("Serf Health Status".into(), output.into());
        self.write(check);
    }

    fn elapse(&mut self, timer: &Timer, since: u64) {
        if self.timers.get(timer).is_none_or(|(started, _)| *started != since) {
            return;
        }
        self.timers.remove(timer);
        match timer {
            Timer::Session(id) => self.remove(&Target::Session(id.clone())),
            Timer::Ttl(node, id) => {
                let mut check = find!(self, Check, node, id).unwrap();
                if !check.output.starts_with("TTL expired") {
                    let joint =
                        if check.output.is_empty() { "" } else { " (last output before timeout follows): " };
                    check.output = format!("TTL expired{joint}{}", check.output).into();
                }
                check.status = Status::Critical;
                self.write(check);
            }
            Timer::Critical(node, id) => {
                self.remove(&Target::Service(node.clone(), find!(self, Check, node, id).unwrap().service))
            }
            Timer::Server(server) => self.report_server(&self.servers[server].clone(), Status::Critical),
            _ => {}
        }
    }
}
