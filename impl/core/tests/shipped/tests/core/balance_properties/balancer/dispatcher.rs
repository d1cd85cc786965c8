//! A dispatcher under any configuration: which host each attempt gets, what it costs, and what its ending does.

use super::inputs;
use proptest::{collection::vec, prelude::*};
use quorate_core::balance::{Assignment, Change, Config, Dispatcher, Ending, Host, HostId, Member, Refused};
use quorate_core_tests::strategies::{check, mostly, one_of, reach_if};
use std::collections::BTreeSet;

const SITUATIONS: &[&str] = &[
    "a request waits",
    "a retry is free",
    "the budget is spent",
    "a host is tried again",
    "an ejected host answers",
    "all ejections end",
    "a host is passed over",
    "every host answers errors",
];

type Failed = Vec<(HostId, Ending)>;

#[derive(Clone, Debug)]
enum Step {
    Begin,
    /// Ends an attempt, and retries its request unless it was answered.
    End(usize, Ending),
    Health(u64, bool),
    Tick,
}

struct Running {
    assignment: Assignment,
    failed: Failed,
    is_last_resort: bool,
}

struct Run {
    config: Config,
    dispatcher: Dispatcher,
    running: Vec<Running>,
    budget: u64,
    /// The hosts whose latest attempt has failed.
    failing: BTreeSet<HostId>,
    /// The hosts for whose ejection there was no room in this tick.
    passed_over: BTreeSet<HostId>,
}

impl Run {
    fn host(&mut self, host: HostId) -> (Member, u64) {
        let publisher = self.dispatcher.publisher();
        let found = publisher.members().get(host).zip(publisher.load(host));
        found.map(|(member, load)| (*member, load.failures())).expect("the host is configured")
    }

    fn is_suspect(&mut self, host: HostId) -> bool {
        let (member, failures) = self.host(host);
        !member.is_up()
            || self.passed_over.contains(&host)
            || self.config.ejection.is_some_and(|it| failures >= it.failures.into())
    }

    fn hosts_where(&mut self, condition: fn(&Member) -> bool) -> BTreeSet<HostId> {
        let members = self.dispatcher.publisher().members().iter();
        members.filter(|(_, member)| condition(member)).map(|(host, _)| host).collect()
    }

    /// The hosts that a request may try, and whether they are its last resort.
    fn candidates(&mut self, failed: &Failed) -> Result<(Vec<HostId>, bool), Refused> {
        let mut picker = self.dispatcher.publisher().picker();
        let near = picker.snapshot();
        near.refusal().map_or(Ok(()), Err)?;
        let last = |host: HostId| failed.iter().rfind(|it| it.0 == host).map(|it| it.1);
        let eligible = near.hosts.iter().chain(near.far.iter().flat_map(|far| &far.hosts));
        let untried: Vec<_> = eligible.map(|host| host.id).filter(|host| last(*host).is_none()).collect();
        let Some(&(previous, ending)) = failed.last().filter(|_| untried.is_empty()) else {
            return Ok((untried, false));
        };
        let usable =
            self.dispatcher.publisher().members().iter().filter(|(_, it)| it.is_healthy && it.weight > 0);
        let rest: Vec<_> = usable
            .map(|it| it.0)
            .filter(|it| matches!(last(*it), None | Some(Ending::Disconnected)))
            .collect();
        let is_final = rest.is_empty() || (ending == Ending::ServerError && !self.is_suspect(previous));
        if is_final { Err(Refused::Tried) } else { Ok((rest, true)) }
    }

    fn assign(&mut self, failed: Failed, random: u64, unready: u8) {
        let is_ready = |host: HostId| unready >> host.0 & 1 == 0;
        let is_full = self.dispatcher.is_full(is_ready);
        let result = self.dispatcher.assign(random.into(), &failed, is_ready);
        let refusal = result.as_ref().err().copied();
        assert!(
            !failed.is_empty() || is_full == (refusal == Some(Refused::Full)),
            "`is_full` predicts a wait"
        );
        let (mut hosts, is_last_resort) = match self.candidates(&failed) {
            Ok(found) => found,
            Err(why) => return assert_eq!(refusal, Some(why), "a request without a host is told why"),
        };
        let load = |host| self.running.iter().filter(|it| it.assignment.host() == host).count() as u32;
        hosts.retain(|host| is_ready(*host) && (self.config.limit == 0 || load(*host) < self.config.limit));
        if hosts.is_empty() {
            reach_if(true, "a request waits");
            return assert_eq!(refusal, Some(Refused::Full), "RB-S25: a request waits for a host with room");
        }
        let Config { retries, .. } = self.config;
        if let Some(&(previous, ending)) = failed.last() {
            let has_sound = hosts.iter().any(|host| !self.is_suspect(*host));
            hosts.retain(|host| self.is_suspect(*host) != has_sound);
            if ending == Ending::Unreached || (has_sound && self.is_suspect(previous)) {
                reach_if(self.budget < 100, "a retry is free");
            } else if self.budget < 100 {
                reach_if(true, "the budget is spent");
                return assert_eq!(refusal, Some(Refused::Spent), "RB-S10: retries stay within the budget");
            } else {
                self.budget -= 100;
            }
        } else {
            // RB-S45: an earlier ejection does not keep a failing host in use.
            if hosts.iter().any(|host| !self.is_suspect(*host)) {
                hosts.retain(|host| !self.passed_over.contains(host));
            }
            self.budget =
                (self.budget + u64::from(retries.percent)).min(100 * u64::from(retries.burst.max(1)));
        }
        let assignment = result.expect("RB-S20: a request gets a host while one has room");
        assert!(hosts.contains(&assignment.host()), "expected one of {hosts:?}, got {:?}", assignment.host());
        reach_if(failed.iter().any(|it| it.0 == assignment.host()), "a host is tried again");
        self.running.push(Running { assignment, failed, is_last_resort });
    }

    fn end(&mut self, at: usize, ending: Ending) -> Option<Failed> {
        let at = at.checked_rem(self.running.len())?;
        let Running { assignment, mut failed, is_last_resort } = self.running.remove(at);
        let host = assignment.host();
        let (before, failures) = self.host(host);
        let ejected = self.hosts_where(|member| member.ejected > 0);
        let in_use = self.hosts_where(|member| member.is_up() && member.weight > 0);

        assignment.took(1_000, 0);
        self.dispatcher.report(&assignment, ending);
        let (after, counted) = self.host(host);
        if ending == Ending::Answered {
            reach_if(is_last_resort && before.ejected > 0, "an ejected host answers");
            let ejected = if is_last_resort { 0 } else { before.ejected };
            assert_eq!((counted, after.ejected), (0, ejected), "an answer readmits only a last resort");
            self.passed_over.remove(&host);
            self.failing.remove(&host);
            return None;
        }

        failed.push((host, ending));
        self.failing.insert(host);
        let is_any_answering = !in_use.is_subset(&self.failing);
        let is_excused = ending == Ending::ServerError && !is_any_answering && ejected.is_empty();
        if is_excused || ending == Ending::Abandoned {
            reach_if(is_excused, "every host answers errors");
            assert_eq!(
                (after, counted),
                (before, failures),
                "RB-S42: a host is blamed only for its own faults"
            );
            return Some(failed);
        }

        let is_due = in_use.contains(&host)
            && self.config.ejection.is_some_and(|it| failures + 1 >= it.failures.into());
        let members = self.dispatcher.publisher().members();
        members.check_invariants();

        let mut expected = ejected;
        if is_due && !is_any_answering {
            reach_if(!expected.is_empty(), "all ejections end");
            expected.clear();
        } else if is_due && expected.len() < members.most_ejected() {
            expected.insert(host);
        } else if is_due && !expected.is_empty() {
            reach_if(true, "a host is passed over");
            self.passed_over.insert(host);
        }
        assert_eq!(self.hosts_where(|it| it.ejected > 0), expected, "RB-S22: exactly the threshold ejects");
        assert!(!after.is_up() || counted == failures + 1, "a host counts its consecutive failures");
        Some(failed)
    }
}

#[test]
fn a_dispatcher_behaves_like_its_model() {
    use Ending::{Abandoned, Answered, Disconnected, ServerError, TimedOut, Unreached};
    let ending = one_of(&[Answered, ServerError, Unreached, Disconnected, TimedOut, Abandoned]);
    let step = prop_oneof![
        6 => Just(Step::Begin),
        12 => (0..9_usize, ending).prop_map(|(at, ending)| Step::End(at, ending)),
        1 => (0..5_u64, any::<bool>()).prop_map(|(host, is_healthy)| Step::Health(host, is_healthy)),
        1 => Just(Step::Tick),
    ];
    let steps = vec((step, inputs::random(), mostly(&[0], &[1, 3, 6, 31])), 0..60);
    let hosts = vec((mostly(&[1, 3], &[0]), one_of(&[0, 7])), 0..6);
    let adaptive =
        inputs::config().prop_map(|config| Config { policy: Config::without_panic().policy, ..config });
    let config = prop_oneof![2 => inputs::config(), 1 => adaptive, 1 => Just(Config::default())];
    check(500, &[SITUATIONS], (config, hosts, steps), |(config, hosts, steps)| {
        let mut dispatcher = Dispatcher::new(config).expect("a valid configuration is accepted");
        let hosts = (0..).zip(hosts).map(|(id, (weight, zone))| Host { id: HostId(id), weight, zone });
        dispatcher.publisher().publish(&[Change::Hosts(hosts.collect())]);
        let mut run = Run {
            config,
            dispatcher,
            running: Vec::new(),
            budget: 100 * u64::from(config.retries.burst),
            failing: BTreeSet::new(),
            passed_over: BTreeSet::new(),
        };
        for (step, random, unready) in steps {
            match step {
                Step::Begin => run.assign(Vec::new(), random, unready),
                Step::End(at, ending) => {
                    run.end(at, ending).into_iter().for_each(|it| run.assign(it, random, unready))
                }
                Step::Health(host, is_healthy) => {
                    run.dispatcher.publisher().publish(&[Change::Health { host: HostId(host), is_healthy }]);
                }
                Step::Tick => {
                    run.passed_over.clear();
                    run.dispatcher.publisher().tick();
                }
            }
        }
    });
}
