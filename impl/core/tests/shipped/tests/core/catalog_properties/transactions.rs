//! Compares the catalog with its reference model after every transaction.

use crate::catalog_properties::generate::{operation, prelude, queries};
use crate::catalog_properties::model::Model;
use quorate_core::catalog::{
    Catalog, Chunk, Entry, Found, Instance, Member, Node, Operation, Outcome, Query, Record as Stored,
    Service, Status, Target, Transaction,
};
use quorate_core_tests::runner::{Draw, Record, Verdict, check, ensure, same, variant, words};
use quorate_machine::{NodeId, Replicated, Weigh};

const OPERATIONS: &str = "Put Get Delete GetTree DeleteTree Require Acquire Release Renew Define RetainChecks Report Join Elapse LimitTopics";
const REFUSALS: &str = "Missing Exists Index Holder Delayed Critical Reserved Unnamed Unexpected";
const SITUATIONS: &str =
    "Session-timer LockDelay-timer Ttl-timer Critical-timer Server-timer contention rollback dropped-topics";

struct Run<'r> {
    record: &'r Record,
    catalog: Catalog,
    model: Model,
    /// Each query, with its result in the model and its index.
    results: Vec<(Query, Vec<Stored>, u64)>,
}

fn chunks(catalog: &Catalog) -> Vec<Chunk> {
    (0..Catalog::chunks(catalog)).map(|at| Catalog::chunk(catalog, at)).collect()
}

/// A result in the form of [`Model::query`].
fn flatten(found: Found) -> Vec<Stored> {
    let mut all: Vec<_> = found.nodes.into_iter().map(Stored::Node).collect();
    for Instance { node, service, checks, .. } in found.instances {
        all.extend([Stored::Node(node), Stored::Service(service)]);
        all.extend(checks.into_iter().map(Stored::Check));
    }
    all.extend(found.checks.into_iter().flat_map(|(node, check)| [Stored::Node(node), Stored::Check(check)]));
    all.extend(
        found.entries.into_iter().map(Stored::Entry).chain(found.sessions.into_iter().map(Stored::Session)),
    );
    all
}

fn judge_instance(it: &Instance) -> Verdict {
    let has = |status| it.checks.iter().any(|check| check.status == status);
    let weight = if has(Status::Warning) { it.service.warning_weight } else { it.service.passing_weight };
    same(
        "an instance has the weight for its worst check",
        it.weight(),
        (!has(Status::Critical)).then_some(weight),
    )?;
    let address = [&it.service.address, &it.node.address].into_iter().find(|address| !address.is_empty());
    same("an instance's address overrides its node's", Some(it.address()), address)?;
    same(
        "tags match whole, in any case",
        [it.has_tag("ZETA"), it.has_tag("Zet")],
        [!it.service.tags.is_empty(), false],
    )
}

impl Run<'_> {
    /// Executes a transaction in the model. A query gets its index if any of the operations changes the result.
    fn expect(&mut self, operations: &[Operation]) -> Outcome {
        let (mut model, mut results) = (self.model.clone(), self.results.clone());
        let (mut records, mut refusals) = (Vec::new(), Vec::new());
        for (at, operation) in (0..).zip(operations) {
            match model.perform(operation) {
                Ok(found) => records.extend(found.into_iter().map(|record| (at, record))),
                Err(refusal) => refusals.push((at, refusal)),
            }
            for (query, result, index) in &mut results {
                if std::mem::replace(result, model.query(query)) != *result {
                    *index = model.now;
                }
            }
        }
        if let Some((_, refusal)) = refusals.first() {
            self.record.reach(&variant(refusal), true);
            self.record.reach(
                "contention",
                matches!(operations, [Operation::Acquire(..)]) && variant(refusal) == "Holder",
            );
            self.record.reach("rollback", results != self.results);
            return Err(refusals);
        }
        self.record.reach(&variant(&operations[0]), true);
        if let [Operation::Elapse(timer, _)] = operations {
            self.record.reach(&format!("{}-timer", variant(timer)), !model.timers.contains_key(timer));
        }
        (self.model, self.results) = (model, results);
        Ok(records)
    }

    fn execute(&mut self, transaction: &Transaction) -> Verdict {
        self.model.now += 2;
        let (now, before) = (self.model.now, self.catalog.view());
        transaction.operations.iter().for_each(|it| self.record.log(format_args!("{now}: {it:?}")));
        let outcome = self.catalog.apply(now - 2, transaction);
        same("the outcome is the model's", &outcome, &self.expect(&transaction.operations))?;
        same("every transaction has a weight", transaction.weight() > 0, true)?;
        if outcome.is_err() || transaction.is_read_only() {
            same("a refusal or a read changes nothing", &self.catalog, &before)?;
        }
        let timers = self.catalog.countdowns().map(|it| (it.timer.clone(), (it.since, it.ms))).collect();
        same("the timers are the model's", &timers, &self.model.timers)?;
        let has_dropped =
            self.model.limit.is_some() && self.catalog.index(&Query::Node("never".into())) == now;
        self.record.reach("dropped-topics", has_dropped);
        for (query, result, index) in &mut self.results {
            let found = self.catalog.query(query);
            found.instances.iter().try_for_each(judge_instance)?;
            same("a result is the model's", (&query, &flatten(found)), (&query, result))?;
            if has_dropped && (result.is_empty() || !matches!(query, Query::Entry(_))) {
                *index = now;
            }
            same(
                "an index rises exactly when the result changes",
                (&query, self.catalog.index(query)),
                (&query, *index),
            )?;
        }
        Ok(())
    }
}

#[test]
fn the_catalog_behaves_like_its_model() {
    check(80, 60, &[&words(OPERATIONS), &words(REFUSALS), &words(SITUATIONS)], |record, draw, steps| {
        let results = queries().into_iter().map(|query| (query, Vec::new(), 1)).collect();
        let mut run = Run { record, catalog: Catalog::default(), model: Model::default(), results };
        run.execute(&prelude(draw).into())?;
        for mut draw in steps.iter().map(|step| Draw::new(step)) {
            if draw.one_in(16) {
                let text = serde_json::to_string(&chunks(&run.catalog)).unwrap();
                let restored = Catalog::restore(&serde_json::from_str::<Vec<Chunk>>(&text).unwrap());
                same("a snapshot restores the state", restored.as_ref(), Some(&run.catalog))?;
                run.catalog = restored.unwrap();
            }
            let count = draw.weighted(&[(8, 1), (2, 2), (1, 3)]);
            run.execute(&Vec::from_iter((0..count).map(|_| operation(&mut draw, &run.catalog))).into())?;
        }
        Ok(())
    });
}

#[test]
fn a_catalog_of_many_pages_is_restored_and_gives_its_memory_back() {
    check(2, 0, &[], |_, draw, _| {
        let (mut catalog, count) = (Catalog::default(), 600 + draw.below(100));
        let put =
            |at| ["kept", "gone"].map(|tree| Operation::put(Entry::new(&format!("{tree}/{at}"), &[0; 100])));
        catalog.apply(0, &Vec::from_iter((0..count).flat_map(put)).into()).unwrap();
        catalog
            .apply(
                1,
                &vec![Operation::DeleteTree("gone/".into()), Operation::LimitTopics(count as u32)].into(),
            )
            .unwrap();
        same("topics are kept up to their limit", catalog.index(&Query::Prefix("kept".into())), 2)?;
        ensure(
            "the weight includes the values",
            catalog.weight() > 100 * count as u64,
            format_args!("{}", catalog.weight()),
        )?;
        let all = chunks(&catalog);
        let (head, pages) = all.split_last().unwrap();
        same("a snapshot restores the state", Catalog::restore(&all).as_ref(), Some(&catalog))?;
        for damaged in [&[], pages, &[head.clone(), head.clone()], &[&all[1..2], &all].concat()] {
            same("a damaged snapshot is refused", Catalog::restore(damaged), None)?;
        }
        catalog.apply(2, &vec![Operation::DeleteTree("".into())].into()).unwrap();
        same("tombstones beyond the limit are dropped", catalog.weight(), 0)
    });
}

#[test]
fn renaming_a_server_without_checks_leaves_the_index_of_those_checks() {
    let join = |name| {
        let mut node = Node::new(name, "");
        node.id = "u".into();
        Operation::Join(NodeId(0), Member::new(node, Service::new("", "i", "web"), 0).into())
    };
    let delete = Operation::Delete(Target::Check("old".into(), "serfHealth".into()), None);
    let mut catalog = Catalog::default();
    catalog.apply(0, &vec![join("old"), delete].into()).unwrap();
    catalog.apply(1, &vec![join("new")].into()).unwrap();
    assert_eq!(catalog.index(&Query::NodeChecks("old".into())), 2);
}
