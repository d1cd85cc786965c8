//! One probed check on a follower, which is redefined and removed while its server restarts and its leader changes.

use crate::catalog_properties::cluster::{Servers, TICK_MS};
use crate::catalog_properties::generate::STATUSES;
use quorate_core::catalog::{Check, Definition, Operation, Status, Target};
use quorate_core::node::{CatalogRequest, Notice, Probe};
use quorate_core_tests::runner::{Draw, Record, Verdict, check, ensure, same, words};

const OWNER: u16 = 1;

/// What a server knows of a check since it began to run it.
#[derive(Default)]
struct Memory {
    /// Whether each probe failed.
    failures: Vec<bool>,
    flaps: u8,
    /// The tick from which the check's flaps are forgiven.
    calm_at: u64,
    has_reported: bool,
}

struct Run<'r> {
    record: &'r Record,
    servers: Servers,
    memory: Memory,
    /// The probes whose results must be ignored.
    outdated: Vec<Probe>,
}

fn define(draw: &mut Draw, url: usize) -> Operation {
    let (mut check, mut it) = (Check::new("B", "Web", "", draw.pick(&STATUSES)), Definition::default());
    (it.http, it.interval_ms, it.backs_off) =
        (format!("/{url}").into(), draw.pick(&[100, 150]), draw.one_in(3));
    (it.successes, it.warnings, it.failures) =
        draw.pick(&[(0, 0, 0), (1, 0, 1), (2, 0, 2), (1, 1, 3), (3, 2, 3)]);
    (it.flaps, it.damping_ms) = (draw.pick(&[0, 1, 2]), draw.pick(&[300, u64::MAX]));
    check.definition = it.into();
    Operation::Define(check.into())
}

impl Memory {
    /// The number of consecutive failures, or successes.
    fn streak(&self, of_failures: bool) -> u8 {
        self.failures.iter().rev().take_while(|has_failed| **has_failed == of_failures).count() as u8
    }

    /// The status after one more result.
    fn count(&mut self, check: &Check, result: Status, now: u64, record: &Record) -> Status {
        let (rules, has_failed) = (&check.definition, result == Status::Critical);
        if now >= self.calm_at && self.streak(true) == 0 {
            record.reach("forgiven", rules.flaps > 0 && self.flaps >= rules.flaps);
            self.flaps = 0;
        }
        if has_failed || now >= self.calm_at {
            self.calm_at = now + rules.damping_ms / TICK_MS;
        }
        self.failures.push(has_failed);
        let is_damped = check.status == Status::Critical && (1..=self.flaps).contains(&rules.flaps);
        let streak = self.streak(has_failed);
        let (situation, status) = match has_failed {
            true if streak >= rules.failures => ("failed", Status::Critical),
            true if (1..=streak).contains(&rules.warnings) => ("warned", check.status.max(Status::Warning)),
            false if is_damped => ("damped", check.status),
            false if streak >= rules.successes => ("recovered", result),
            _ => ("below-threshold", check.status),
        };
        record.reach(situation, true);
        self.flaps += u8::from(status == Status::Critical && check.status != status);
        status
    }
}

impl Run<'_> {
    fn stored(&self) -> Check {
        Check::clone(self.servers.newest().check("b", "web").unwrap())
    }

    fn entries(&self) -> usize {
        self.servers.cluster.history.versions.len()
    }

    fn tick(&mut self) -> Vec<(u16, Probe)> {
        self.servers.tick(1);
        let probe =
            |(server, notice)| if let Notice::Probe(probe) = notice { Some((server, probe)) } else { None };
        self.servers.cluster.notices.drain(..).filter_map(probe).collect()
    }

    fn next_probe(&mut self) -> Verdict<Probe> {
        let rules = self.stored().definition;
        let longer =
            rules.interval_ms << self.memory.streak(true).saturating_sub(rules.failures.max(1)).min(2);
        let [least, most] = match (self.memory.failures.is_empty(), rules.backs_off) {
            // A restarted server must become ready first.
            (true, _) => [0, rules.interval_ms + 2 * TICK_MS],
            (false, true) => [longer - longer / 8, longer + longer.div_ceil(8)],
            (false, false) => [rules.interval_ms; 2],
        };
        self.record.reach("back-off", least > 2 * rules.interval_ms);
        for ticks in 1..=most.div_ceil(TICK_MS) {
            match &self.tick()[..] {
                [] => {}
                [(OWNER, probe)] if ticks * TICK_MS >= least && probe.check().definition == rules => {
                    return Ok(probe.clone());
                }
                others => {
                    return Err(format!(
                        "expected one probe after {least} ms, got at tick {ticks}: {others:?}"
                    ));
                }
            }
        }
        Err(format!("expected a probe within {most} ms, got none"))
    }

    fn report(&mut self, probe: Probe, result: Status, output: &str) {
        self.record.log(format_args!("{result:?}: {output}"));
        self.servers.call(OWNER, CatalogRequest::Probed(probe, result, output.into()));
        self.servers.settle();
    }

    fn answer(&mut self, probe: Probe, result: Status, output: &str) -> Verdict {
        let (before, entries) = (self.stored(), self.entries());
        let status = self.memory.count(&before, result, self.servers.cluster.history.now, self.record);
        let is_news = status != before.status
            || (status == result && output != before.output && !self.memory.has_reported);
        self.memory.has_reported |= is_news;
        self.report(probe, result, output);
        same("the status follows from the results", self.stored().status, status)?;
        let expected = if is_news { (entries + 1, output.into()) } else { (entries, before.output) };
        same(
            "only a new status or the first output is written",
            (self.entries(), self.stored().output),
            expected,
        )
    }

    fn answer_late(&mut self, draw: &mut Draw) -> Verdict {
        let (entries, result) = (self.entries(), draw.pick(&STATUSES));
        self.outdated.clone().into_iter().for_each(|probe| self.report(probe, result, "late"));
        same("a late result has no effect", self.entries(), entries)
    }

    fn step(&mut self, draw: &mut Draw) -> Verdict {
        let probe = self.next_probe()?;
        self.answer_late(draw)?;
        self.outdated.push(probe.clone());
        let kind = draw.weighted(&[
            (20, "answer"),
            (1, "repeat"),
            (1, "elect"),
            (2, "redefine"),
            (1, "remove"),
            (1, "restart"),
        ]);
        self.record.log(format_args!("{kind}: {:?}", probe.check().definition));
        self.record.reach(kind, true);
        match kind {
            "repeat" => self.servers.write(0, vec![Operation::Define(self.stored().into())]),
            "elect" => self.servers.elect(draw.pick(&[0, 2])),
            "remove" => {
                let delete = Operation::Delete(Target::Check("b".into(), "web".into()), None);
                self.servers.write(2, vec![draw.pick(&[delete, Operation::put(self.stored())])]);
                self.answer_late(draw)?;
                let probes = [self.tick(), self.tick()].concat();
                ensure(
                    "a check without a definition is not probed",
                    probes.is_empty(),
                    format_args!("{probes:?}"),
                )?;
            }
            _ => {}
        }
        match kind {
            "redefine" | "remove" => self.servers.write(2, vec![define(draw, self.entries())]),
            "restart" => {
                self.servers.restart(OWNER);
                self.outdated.clear();
            }
            _ => {
                let result =
                    draw.weighted(&[(3, Status::Passing), (4, Status::Critical), (1, Status::Warning)]);
                return self.answer(probe, result, draw.pick(&["", "text"]));
            }
        }
        self.memory = Memory::default();
        Ok(())
    }
}

#[test]
fn a_probed_check_follows_its_results() {
    let required = "failed warned recovered below-threshold damped forgiven back-off repeat elect redefine remove restart";
    check(25, 40, &[&words(required)], |record, draw, steps| {
        let mut run =
            Run { record, servers: Servers::joined(3, 0), memory: Memory::default(), outdated: Vec::new() };
        run.servers.write(0, vec![define(draw, 0)]);
        steps.iter().try_for_each(|step| run.step(&mut Draw::new(step)))
    });
}
