//! The tree and the native locks agree with the model on every reply, event, query and state, across snapshots.

use quorate_core::{
    lock::{
        Answer, Caller, Chunk, Command, Create, Demand, Entry, Error, Grant, Lifetime, LockReply,
        LockRequest, Operation, Operations, Output, ReadRequest, Service, ServiceChunk, ServiceEvent,
        ServiceOutput, SessionId,
    },
    pages::Pages,
};
use quorate_core_tests::lock::generate::{Generator, Mix};
use quorate_core_tests::lock::judge::{ACCESS, LIMITS, Pair, chunks, error, operations};
use quorate_core_tests::lock::kinds;
use quorate_core_tests::lock::model::Model;
use quorate_core_tests::runner::{Draw, Record, Verdict, check, same};
use quorate_machine::Replicated;

const SNAPSHOTS: &str = "snapshots: a restored snapshot is the state at which it was taken";

const SITUATIONS: [&str; 11] = [
    "a session ends with several locks",
    "a session ends with several nodes",
    "a leader change during a lock-delay",
    "a snapshot during a lock-delay",
    "the end of a lock-delay grants the lock",
    "a wait times out",
    "one entry grants several waiters",
    "a delete is rolled back",
    "a holder writes with a wrong token",
    "a node expires",
    "a snapshot lacks the session of a lock",
];

const PAGES: [&str; 3] = ["several pages of sessions", "several pages of nodes", "several pages of locks"];

#[test]
fn the_service_agrees_with_the_model() {
    check(250, 150, &[kinds::SERVICE, &[&SITUATIONS]].concat(), |record, settings, steps| {
        Run::new(record, Pair::new()).play(Mix::draw(settings), steps)
    });
}

#[test]
fn a_service_of_several_pages_agrees_with_the_model() {
    check(4, 16, &[&PAGES], |record, settings, steps| {
        let mut run = Run::new(record, populate(record, settings));
        run.pair.compare("a large state holds every node")?;
        run.restart(settings)?;
        run.play(Mix::draw(settings), steps)
    });
}

/// A state whose sessions, nodes and locks each fill about one, two or three pages. A page holds 256 entries or 256 KiB.
fn populate(record: &Record, draw: &mut Draw<'_>) -> Pair {
    let mut count = || draw.pick(&[257, 256, 255, 513]);
    let (sessions, nodes, locks) = (count(), count(), count());
    record.log(format_args!("start with {sessions} sessions, {nodes} nodes and {locks} locks"));
    let caller =
        |at: u64| Caller { session: SessionId(1 + at % 5 * 61), connection: 0, identities: Vec::new() };
    let opens = (0..sessions)
        .map(|at| Entry::Tree(Command::Open { timeout_ms: 900 + at as u32, password: [at as u8; 16] }));
    let creates = (1..nodes).map(|at| {
        let create = Create {
            path: format!("/{}", at * 7_919 % 1_000),
            data: vec![1; if at % 100 == 0 { 150_000 } else { 1 }].into(),
            acl: Grant::open(),
            lifetime: [Lifetime::Persistent, Lifetime::Ephemeral, Lifetime::Container, Lifetime::Ttl(at)]
                [at as usize % 4],
            sequential: false,
        };
        let operations = Operations::One(Operation::Create(create));
        Entry::Tree(Command::Write { caller: caller(at), at_ms: at, operations })
    });
    // The last requests join the queues of the first locks.
    let acquires = (0..locks + 40).map(|at| {
        let demand = Demand { share: 2, capacity: 2, until_ms: None, delay_ms: at as u32 % 3, asked_ms: at };
        let name = (at % locks * 7_919 % 1_000).to_string();
        Entry::Lock { caller: caller(at + at / locks), name, request: LockRequest::Acquire(demand) }
    });
    let mut pair = Pair::new();
    for entry in opens.chain(creates).chain(acquires) {
        pair.service.apply(pair.model.zxid.0, &entry);
        pair.model.apply(&entry);
    }
    pair
}

struct Run<'r> {
    record: &'r Record,
    pair: Pair,
    /// A replica that applies the same entries without reporting events, and never restarts.
    twin: Service,
    /// An earlier view, with the model of that time.
    view: (Service, Model),
}

impl<'r> Run<'r> {
    fn new(record: &'r Record, pair: Pair) -> Self {
        Run { record, twin: pair.service.clone(), view: (pair.service.view(), pair.model.clone()), pair }
    }

    fn play(mut self, mix: Mix, steps: &[Vec<u8>]) -> Verdict {
        for step in steps {
            let draw = &mut Draw::new(step);
            match draw.below(64) {
                0..=59 => self.apply(draw, mix)?,
                60..=62 => self.restart(draw)?,
                _ => self.age(draw)?,
            }
            self.query(draw)?;
        }
        self.pair.service.tree.check_invariants();
        self.pair.service.locks.check_invariants();
        restore(&chunks(&self.view.0), self.view.1).map(drop)
    }

    fn apply(&mut self, draw: &mut Draw<'_>, mix: Mix) -> Verdict {
        let entry = Generator { draw, model: &self.pair.model }.entry(mix);
        let index = self.pair.model.zxid.0;
        note_entry(self.record, &entry, &self.pair.model);
        let output = self.pair.apply(self.record, &entry)?;
        note_output(self.record, &entry, &output, &self.pair.model);
        if let Entry::Tree(command) = &entry {
            let mut changes = Vec::new();
            let alone = self.twin.tree.clone().apply_noting(index, command, &mut changes);
            let expected = self.pair.model.events.iter().filter_map(|event| match event {
                ServiceEvent::Node(change, _) => Some(change.clone()),
                _ => None,
            });
            let found = (&ServiceOutput::Tree(alone), changes);
            same("a tree on its own behaves as in the service", found, (&output, expected.collect()))?;
        }
        same("replicas agree, whether or not they restarted", self.twin.apply(index, &entry), output)
    }

    fn query(&self, draw: &mut Draw<'_>) -> Verdict {
        let Pair { service, model } = &self.pair;
        let mut generator = Generator { draw, model };
        let (session, identities, at_ms) = (generator.session(), generator.identities(), generator.time_ms());
        let request = ReadRequest { query: generator.query(session), identities };
        let (found, expected) = (service.query(&request), model.read(&request.query, &request.identities));
        self.record.saw(&request.query);
        self.record.saw(&found);
        if let Answer::Refused(error) = &found {
            self.record.saw(error);
        }
        let is = |error| found == Answer::Refused(error) || expected == Answer::Refused(error);
        let property =
            match (is(Error::NoAuth) || matches!(expected, Answer::Acl(..)), is(Error::MarshallingError)) {
                (true, _) => ACCESS,
                (_, true) => LIMITS,
                _ => "reads: an answer shows the current state",
            };
        same(property, (&found, &request), (&expected, &request))?;
        let mut due: Vec<&str> = service.tree.due(at_ms).map(|path| path.as_str()).collect();
        due.sort_unstable();
        let expired = model.nodes.keys().map(String::as_str).filter(|path| model.is_expired(path, at_ms));
        same("`Tree::due` lists the expired nodes", (at_ms, due), (at_ms, expired.collect()))?;
        let due = (at_ms, service.locks.due(at_ms).collect());
        same(
            "LK-S18 `Locks::due` lists the ended waits and lock-delays",
            due,
            (at_ms, model.due_locks(at_ms)),
        )
    }

    /// Continues from a snapshot. The view from the previous restart must not have changed meanwhile.
    fn restart(&mut self, draw: &mut Draw<'_>) -> Verdict {
        self.record.log(format_args!("restart from a snapshot"));
        let now = (self.pair.service.view(), self.pair.model.clone());
        let mut parts = chunks(&now.0);
        note_snapshot(self.record, &parts, &now.1);
        let (view, model) = std::mem::replace(&mut self.view, now);
        restore(&chunks(&view), model)?;
        same("snapshots: replicas produce the same chunks", &parts, &chunks(&self.twin))?;
        damage(self.record, draw, parts.clone(), &self.pair.model)?;
        if draw.one_in(4) && parts.len() <= 4 {
            let text = serde_json::to_string(&parts).expect("chunks serialise");
            parts = serde_json::from_str(&text).map_err(|error| format!("{SNAPSHOTS}\n  {error}"))?;
        }
        self.pair = restore(&parts, self.pair.model.clone())?;
        Ok(())
    }

    /// Continues from a snapshot in which one node's counters are next to their ends, which no run is long enough to reach.
    fn age(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let mut model = self.pair.model.clone();
        let (path, node) = draw.among(&mut model.nodes).expect("the root exists");
        let sequence = draw.pick(&[9_999_999_998, 9_999_999_999, i32::MAX as u64]).max(node.sequence);
        self.record.log(format_args!("{path} has had {sequence} children, and has the greatest versions"));
        // Each further child was created and deleted.
        node.stat.children_version =
            node.stat.children_version.wrapping_add((2 * (sequence - node.sequence)) as i32);
        (node.sequence, node.stat.version, node.stat.acl_version) = (sequence, i32::MAX, i32::MAX);
        let mut nodes = Pages::default();
        for (other, node) in self.pair.service.tree.nodes() {
            let mut node = node.clone();
            if other.as_str() == path {
                (node.births, node.version, node.acl_version) = (sequence, i32::MAX, i32::MAX);
            }
            nodes.insert(other.clone(), node);
        }
        let mut parts = chunks(&self.pair.service);
        parts.retain(|part| !matches!(part, ServiceChunk::Tree(Chunk::Nodes(_))));
        let at = parts.partition_point(|part| matches!(part, ServiceChunk::Tree(_)));
        let pages = (0..nodes.pages()).filter_map(|at| nodes.page(at));
        parts.splice(at..at, pages.map(|page| ServiceChunk::Tree(Chunk::Nodes(page))));
        self.pair = restore(&parts, model)?;
        self.twin = self.pair.service.clone();
        Ok(())
    }
}

fn restore(parts: &[ServiceChunk], model: Model) -> Verdict<Pair> {
    let service = Service::restore(parts).ok_or(format!("{SNAPSHOTS}\n  the snapshot was refused"))?;
    let pair = Pair { service, model };
    pair.compare("the nodes differ").map_err(|difference| format!("{SNAPSHOTS}\n  {difference}"))?;
    Ok(pair)
}

/// Repeats a chunk, swaps two, or drops a page of sessions. Only the loss of sessions that own nothing can go unnoticed.
fn damage(record: &Record, draw: &mut Draw<'_>, mut parts: Vec<ServiceChunk>, model: &Model) -> Verdict {
    let (at, mut is_consistent) = (1 + draw.below(parts.len() - 1), false);
    match (draw.below(3), parts[at].clone()) {
        (0 | 1, ServiceChunk::Tree(Chunk::Sessions(page))) => {
            let mut sessions = page.entries().iter().map(|(session, _)| *session);
            let has_nodes = model
                .nodes
                .values()
                .filter_map(|node| node.stat.owner)
                .any(|owner| sessions.clone().any(|lost| lost == owner));
            let has_locks =
                sessions.any(|lost| model.locks.keys().any(|name| model.share(lost, name).is_some()));
            record.reach("a snapshot lacks the session of a lock", has_locks && !has_nodes);
            is_consistent = !has_nodes && !has_locks;
            parts.remove(at);
        }
        (0, part) => parts.insert(at, part),
        _ => parts.swap(at - 1, at),
    }
    let property = "snapshots: one whose chunks are out of order or inconsistent is refused";
    same(property, (at, Service::restore(&parts).is_some()), (at, is_consistent))
}

fn has_delay(model: &Model) -> bool {
    model.locks.values().any(|lock| !lock.delays.is_empty() && !lock.queue.is_empty())
}

/// Notes the kinds in an entry, and the situation in which it arrives.
fn note_entry(record: &Record, entry: &Entry, model: &Model) {
    record.saw(entry);
    match entry {
        Entry::Tree(command) => record.saw(command),
        Entry::Lock { request, .. } => record.saw(request),
        Entry::Guarded { .. } | Entry::Elapsed { .. } => {}
    }
    match entry {
        Entry::Tree(Command::Write { operations, .. }) => record.saw(operations),
        Entry::Tree(Command::Close { session }) => {
            let held = model.locks.keys().filter(|name| model.token(*session, name).is_some());
            record.reach("a session ends with several locks", held.count() > 1);
            record.reach("a session ends with several nodes", model.ephemerals(*session).len() > 1);
        }
        Entry::Tree(Command::Lead { term, .. }) => {
            record.reach("a leader change during a lock-delay", *term > model.term && has_delay(model));
        }
        Entry::Elapsed { name, at_ms } => {
            let frees = model.locks.get(name).is_some_and(|lock| {
                let is_blocked =
                    lock.holders.is_empty() && lock.delays.iter().all(|delay| delay.until_ms == *at_ms);
                is_blocked && lock.queue.first().is_some_and(|head| head.demand.until_ms.is_none())
            });
            record.reach("the end of a lock-delay grants the lock", frees);
        }
        _ => {}
    }
    for operation in operations(entry) {
        record.saw(operation);
        if let Operation::Create(create) = operation {
            record.saw(&create.lifetime);
            create.acl.iter().for_each(|grant| record.saw(&grant.to));
        }
    }
}

/// Notes the kinds in a reply and its events. `model` is the state after the entry.
fn note_output(record: &Record, entry: &Entry, output: &ServiceOutput, model: &Model) {
    record.saw(output);
    error(output).inspect(|error| record.saw(error));
    match output {
        ServiceOutput::Tree(output) => record.saw(output),
        ServiceOutput::Lock(reply) => record.saw(reply),
        ServiceOutput::NotHeld => {}
    }
    match (entry, output) {
        (_, ServiceOutput::Tree(Output::One(outcome))) => record.saw(outcome),
        (_, ServiceOutput::Tree(Output::RefusedAt { at, .. })) => {
            let mut undone = operations(entry)[..*at as usize].iter();
            record.reach(
                "a delete is rolled back",
                undone.any(|done| matches!(done, Operation::Delete { .. })),
            );
        }
        (Entry::Guarded { caller, name, .. }, ServiceOutput::NotHeld) => {
            let holds = matches!(model.status(caller.session, name), LockReply::Holds(_));
            record.reach("a holder writes with a wrong token", holds);
        }
        (Entry::Tree(Command::Reap { .. }), _) => record.reach("a node expires", !model.events.is_empty()),
        _ => {}
    }
    let mut granted = Vec::new();
    for event in &model.events {
        record.saw(event);
        match event {
            ServiceEvent::Node(change, _) => record.saw(change),
            ServiceEvent::Settled(outcome) if outcome.token.is_none() => {
                record.reach("a wait times out", true)
            }
            ServiceEvent::Settled(outcome) => {
                record.reach("one entry grants several waiters", granted.contains(&&outcome.name));
                granted.push(&outcome.name);
            }
            ServiceEvent::Owned { .. } => {}
        }
    }
}

fn note_snapshot(record: &Record, parts: &[ServiceChunk], model: &Model) {
    record.reach("a snapshot during a lock-delay", has_delay(model));
    let mut pages = [0; 3];
    for part in parts {
        record.saw(part);
        match part {
            ServiceChunk::Tree(chunk) => {
                record.saw(chunk);
                pages[0] += usize::from(matches!(chunk, Chunk::Sessions(_)));
                pages[1] += usize::from(matches!(chunk, Chunk::Nodes(_)));
            }
            ServiceChunk::Locks(_) => pages[2] += 1,
        }
    }
    PAGES.into_iter().zip(pages).for_each(|(situation, pages)| record.reach(situation, pages > 1));
}
