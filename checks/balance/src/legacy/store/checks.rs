//! An instance with two health checks.

use super::{Applied, Sequences, Step, kind};
use crate::health::diagram::label;
use crate::legacy::registry::scopes::{SERVICE, name};
use quorate_core::balance::{
    Reporter,
    health::{Incarnation, Notice, Status},
    reaping::Entry,
    registry::{Checked, Command, Instance, Output, Record, Set},
    store,
};
use quorate_spec::words::{named, plural};
use quorate_spec::{Claims, Kind, Violation};

const CHECKS: [&str; 2] = ["disk", "http"];
/// The incarnation that the first entry registers.
const FIRST: Incarnation = Incarnation(2);

#[inline]
fn register(checks: &[&str], seen: u64) -> Entry {
    let instance =
        checks.iter().fold(Instance::new(name(0), "host", 80), |instance, check| instance.check(check));
    Entry::Registry(Command::Register { instance: instance.into(), seen })
}

#[inline]
fn record(applied: &Applied) -> Option<&Record> {
    applied.machine.store.registry.instance(&name(0))
}

/// The stored result of a check, if the instance has that check.
#[inline]
fn result(applied: &Applied, check: &str) -> Option<Checked> {
    let record = record(applied)?;
    record.checks.get(record.instance.checks.iter().position(|other| other == check)?).copied()
}

/// The instance is registered again with any subset of its checks, and each check reports any status.
#[inline]
pub(super) fn two_checks() -> Sequences {
    let (begin, kinds) = (vec![register(&CHECKS, 0)], vec![Kind("Register"), Kind("Report")]);
    Sequences { begin, offer: updates, longest: 4, kinds, kind, claims: of_updates, apply: None }
}

#[inline]
fn updates(applied: &Applied) -> Vec<Entry> {
    let mut entries =
        Vec::from([0..0, 0..1, 1..2, 0..2].map(|some| register(&CHECKS[some], applied.index + 1)));
    let incarnation = record(applied).map_or(FIRST, |record| record.incarnation);
    for check in CHECKS {
        let Some(number) = result(applied, check).map(|last| last.number + 1) else { continue };
        let report =
            |status| Command::Report { name: name(0), incarnation, check: check.into(), status, number };
        entries.extend([Status::Passing, Status::Warning, Status::Critical].map(report).map(Entry::Registry));
    }
    entries
}

#[inline]
fn of_updates(claims: &mut Claims<Sequences>) {
    claims
        .always(
            "RB-S2-checks",
            "an instance is listed as passing exactly if all its checks pass",
            |_, applied| {
                let passing = Set { service: SERVICE.into(), tag: None, is_passing: true };
                let passes =
                    |check| result(applied, check).is_some_and(|last| last.status == Status::Passing);
                applied.machine.store.registry.members(&passing).count()
                    == usize::from(CHECKS.into_iter().all(passes))
            },
        )
        .because(why_mislisted)
        .when(|_, applied| CHECKS.iter().all(|check| result(applied, check).is_some()))
        .every_step(
            "RB-S14-checks",
            "a report sets the result of its check, and of no other",
            has_expected_results,
        )
        .because(why_other_results)
        .on(|step| kind(step.event) == Kind("Report"))
        .every_step(
            "RB-S13-checks",
            "a registration keeps the results of the checks that stay, and a new check is critical",
            has_expected_results,
        )
        .because(why_other_results)
        .on(|step| kind(step.event) == Kind("Register"));
}

#[inline]
fn has_expected_results(step: &Step) -> bool {
    let expected = |own: &str| match step.event {
        Entry::Registry(Command::Report { check, status, number, .. }) if check == own => {
            Some(Checked { status: *status, number: *number })
        }
        Entry::Registry(Command::Register { instance, .. }) => {
            let kept = result(step.before, own).unwrap_or(Checked { status: Status::Critical, number: 0 });
            instance.checks.iter().any(|check| check == own).then_some(kept)
        }
        _ => result(step.before, own),
    };
    CHECKS.into_iter().all(|check| result(step.after, check) == expected(check))
}

/// Each check fails for long enough to be reaped, recovers, and does both again. The entries of the production [`Reporter`]
/// arrive in any order, any number of times. The owner may register the instance again, and an operator may maintain it.
#[inline]
pub(super) fn late_removal() -> Sequences {
    let (begin, kinds) =
        (vec![register(&CHECKS, 0)], ["Register", "Maintain", "Report", "Reap"].map(Kind).into());
    let offer = |applied: &Applied| {
        let maintain = Entry::Registry(Command::Maintain { name: name(0), is_on: true });
        CHECKS.into_iter().flat_map(sent).chain([register(&CHECKS, applied.index + 1), maintain]).collect()
    };
    Sequences { begin, offer, longest: 4, kinds, kind, claims: of_removals, apply: None }
}

/// The entries that the reporter of a check sends, in order.
#[inline]
fn sent(check: &str) -> Vec<Entry> {
    let (mut reporter, became) =
        (Reporter::new(name(0), check), |status| Notice::Became { incarnation: FIRST, status });
    let notices = [
        Notice::Reap(FIRST),
        became(Status::Passing),
        became(Status::Critical),
        Notice::Reap(FIRST),
        became(Status::Warning),
    ];
    notices.iter().filter_map(|notice| reporter.entry(notice)).collect()
}

/// For a removal, whether its check is critical in the first incarnation, by a result that was sent before the removal.
#[inline]
fn is_due(step: &Step) -> Option<bool> {
    let is_due = |check| {
        let sent = sent(check);
        let earlier = &sent[..sent.iter().position(|entry| entry == step.event)?];
        let reports = earlier.iter().filter(|entry| kind(entry) == Kind("Report")).count() as u64;
        let last =
            record(step.before).filter(|record| record.incarnation == FIRST).and(result(step.before, check));
        Some(last.is_some_and(|last| last.status == Status::Critical && last.number <= reports))
    };
    (kind(step.event) != Kind("Report")).then(|| CHECKS.into_iter().find_map(is_due))?
}

#[inline]
fn of_removals(claims: &mut Claims<Sequences>) {
    const DONE: Option<store::Output> = Some(store::Output::Registry(Output::Done));
    claims
        .every_step(
            "RB-S15-late",
            "a removal has no effect if its check is not critical, has reported since, or has a new \
             registration",
            |step| step.before.machine == step.after.machine && step.after.output != DONE,
        )
        .because(why_misreaped)
        .on(|step| is_due(step) == Some(false))
        .every_step(
            "RB-L4-due",
            "a removal deregisters an instance whose check has stayed critical",
            |step| record(step.after).is_none() && step.after.output == DONE,
        )
        .because(why_misreaped)
        .on(|step| is_due(step) == Some(true));
}

/// The results of the instance's checks, in words.
#[inline]
fn results(applied: &Applied) -> String {
    let describe = |check| {
        result(applied, check).map(|it| format!("{check} ({} by result {})", label(it.status), it.number))
    };
    named("check", CHECKS.into_iter().filter_map(describe))
}

#[inline]
fn why_mislisted(run: &Violation<Sequences>) -> Option<String> {
    let state = run.last;
    let passing = Set { service: SERVICE.into(), tag: None, is_passing: true };
    let listed = plural(state.machine.store.registry.members(&passing).count(), "instance");
    Some(format!("the only instance has {}, but the passing list has {listed}", results(state)))
}

#[inline]
fn why_other_results(run: &Violation<Sequences>) -> Option<String> {
    let (before, after) = (run.step()?.before, run.last);
    Some(format!("the instance had {}, and this entry leaves it with {}", results(before), results(after)))
}

#[inline]
fn why_misreaped(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let outcome =
        if is_due(step)? { "is due, but is not carried out" } else { "is outdated, but is accepted" };
    Some(format!("the removal of an instance with {} {outcome}", results(step.before)))
}
