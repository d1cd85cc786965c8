//! A publisher and its pickers: every change, outcome and reload, with requests in flight.
//!
//! | file | what it holds |
//! |---|---|
//! | `inputs.rs` | the generated settings and hosts |
//! | `model.rs` | the reference model of the hosts |
//! | `picks.rs` | the reference model of loads, limits and retries |
//! | `policies.rs` | what each policy must choose |
//! | `dispatcher.rs` | the host and the budget for each attempt, and prompt ejection |
//! | `shares.rs` | the hosts' shares at any concurrency |

mod dispatcher;
mod inputs;
mod model;
mod picks;
mod policies;
mod shares;

use inputs::{Fleet, id};
use model::{Eligible, Model, is_up};
use picks::{Counters, Running, Tried};
use proptest::{bool::weighted, collection::vec, option, prelude::*};
use quorate_core::balance::{
    self, Change, Config, HostId, Invalid, Outcome, Panic, PickReason, Picker, Policy, Publisher, Refused,
    SkipReason, Snapshot,
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{Kinds, check, mostly, one_of, reach};
use std::{collections::BTreeMap, ops::Range};

kinds!(Change: Change::Hosts(_), Change::Health { .. }, Change::Drain { .. }, Change::Tick { .. });
kinds!(Outcome: Outcome::Answered, Outcome::Failed, Outcome::Late, Outcome::Abandoned, Outcome::Cancelled);
kinds!(Refused: Refused::NoHosts, Refused::AllDown, Refused::Panic, Refused::Tried, Refused::Full, Refused::Spent);
kinds!(SkipReason:
    SkipReason::Weightless, SkipReason::Draining, SkipReason::Unhealthy, SkipReason::Ejected { .. },
    SkipReason::Panic, SkipReason::Far, SkipReason::Unknown,
);

/// A change to the hosts with these numbers, which need not exist.
#[derive(Clone, Debug)]
enum Edit {
    Hosts(Fleet),
    Health(Range<u64>, bool),
    Drain(Range<u64>, bool),
    Tick(Range<u64>),
}

impl Edit {
    fn changes(self) -> Vec<Change> {
        match self {
            Edit::Hosts(fleet) => vec![Change::Hosts(fleet.hosts())],
            Edit::Health(hosts, is_healthy) => {
                hosts.map(|at| Change::Health { host: id(at), is_healthy }).collect()
            }
            Edit::Drain(hosts, is_draining) => {
                hosts.map(|at| Change::Drain { host: id(at), is_draining }).collect()
            }
            Edit::Tick(hosts) => vec![Change::Tick { failing: hosts.map(id).collect() }],
        }
    }
}

#[derive(Clone, Debug)]
enum Step {
    Publish(Vec<Edit>),
    Tick,
    Reload(Config),
    ReloadInvalid(Config, Invalid),
    Pick {
        count: usize,
        random: u64,
    },
    Retry {
        tried: Tried,
        random: u64,
    },
    /// Picks for a whole cycle of a round robin.
    Cycle {
        random: u64,
    },
    /// Ends requests. Without an outcome they are dropped.
    End {
        first: usize,
        count: usize,
        outcome: Option<Outcome>,
        took_us: Option<u32>,
    },
    Wait {
        ms: u32,
    },
    /// Continues with the other picker, or with a new one.
    Switch {
        is_new: bool,
    },
}

fn step() -> impl Strategy<Value = Step> {
    let hosts =
        || (0..7_u64, mostly(&[1, 1, 2, 3], &[9, 33])).prop_map(|(first, count)| first..first + count);
    let edit = prop_oneof![
        2 => inputs::fleet().prop_map(Edit::Hosts),
        5 => (hosts(), any::<bool>()).prop_map(|(hosts, is_healthy)| Edit::Health(hosts, is_healthy)),
        2 => (hosts(), weighted(0.4)).prop_map(|(hosts, is_draining)| Edit::Drain(hosts, is_draining)),
        2 => hosts().prop_map(Edit::Tick),
    ];
    let outcomes =
        [Outcome::Answered, Outcome::Failed, Outcome::Late, Outcome::Abandoned, Outcome::Cancelled];
    let outcome = option::weighted(0.85, one_of(&outcomes));
    let took_us = option::of(one_of(&[0, 1, 750, 31_007, 17_000_000]));
    let tried =
        prop_oneof![3 => hosts().prop_map(Tried::Hosts), 1 => Just(Tried::Zone), 1 => Just(Tried::All)];
    prop_oneof![
        6 => vec(edit, 1..3).prop_map(Step::Publish),
        5 => Just(Step::Tick),
        2 => inputs::config().prop_map(Step::Reload),
        1 => inputs::invalid_config().prop_map(|(config, error)| Step::ReloadInvalid(config, error)),
        8 => (mostly(&[1, 2, 5], &[30]), inputs::random()).prop_map(|(count, random)| Step::Pick { count, random }),
        5 => (tried, inputs::random()).prop_map(|(tried, random)| Step::Retry { tried, random }),
        1 => inputs::random().prop_map(|random| Step::Cycle { random }),
        6 => (0..40_usize, 1..6_usize, outcome, took_us)
            .prop_map(|(first, count, outcome, took_us)| Step::End { first, count, outcome, took_us }),
        1 => one_of(&[1, 170, 9_001, 1 << 30]).prop_map(|ms| Step::Wait { ms }),
        1 => any::<bool>().prop_map(|is_new| Step::Switch { is_new }),
    ]
}

struct Run {
    publisher: Publisher,
    picker: Picker,
    /// A picker that is idle, and so has an old snapshot.
    other: Picker,
    now_ms: u32,
    model: Model,
    eligible: Eligible,
    counters: BTreeMap<HostId, Counters>,
    running: Vec<Running>,
    /// The retry budget, in hundredths of a retry.
    budget: u64,
}

impl Run {
    fn new(config: Config, now_ms: u32) -> Run {
        let (publisher, picker) = balance::open(config).expect("a valid configuration is accepted");
        let model = Model { config, hosts: BTreeMap::new(), ejections: BTreeMap::new() };
        let (other, eligible, budget) =
            (publisher.picker(), model.eligible(), 100 * u64::from(config.retries.burst));
        Run {
            publisher,
            picker,
            other,
            now_ms,
            model,
            eligible,
            counters: BTreeMap::new(),
            running: Vec::new(),
            budget,
        }
    }

    fn perform(&mut self, step: Step) {
        match step {
            Step::Publish(edits) => {
                let changes: Vec<_> = edits.into_iter().flat_map(Edit::changes).collect();
                let has_changed = self.publisher.publish(&changes);
                self.publish(&changes, has_changed);
            }
            Step::Tick => {
                let failing = self.counters.keys().copied().filter(|host| self.is_failing(*host)).collect();
                for counters in self.counters.values_mut() {
                    counters.ended_run = 0;
                }
                let has_changed = self.publisher.tick();
                self.publish(&[Change::Tick { failing }], has_changed);
            }
            Step::Reload(config) => {
                self.publisher.reload(config).expect("a valid configuration is accepted");
                self.forgive_down_hosts();
                if config.retries.burst < self.model.config.retries.burst {
                    self.budget = self.budget.min(100 * u64::from(config.retries.burst));
                }
                self.model.reload(config);
                self.compare();
            }
            Step::ReloadInvalid(config, expected) => {
                for error in [self.publisher.reload(config).err(), balance::open(config).err()] {
                    assert_eq!(
                        error.map(|error| error.kind()),
                        Some(expected.kind()),
                        "a bad setting is refused"
                    );
                }
                reach(&expected);
                assert_eq!(
                    *self.publisher.members().config(),
                    self.model.config,
                    "a refused reload has no effect"
                );
            }
            Step::Pick { count, random } => {
                inputs::randoms(random).take(count).for_each(|it| _ = self.pick(it))
            }
            Step::Retry { tried, random } => self.retry(tried, random),
            Step::Cycle { random } => self.cycle(random),
            Step::End { first, count, outcome, took_us } => {
                (0..count).for_each(|_| self.end(first, outcome, took_us))
            }
            Step::Wait { ms } => self.now_ms = self.now_ms.wrapping_add(ms),
            Step::Switch { is_new: true } => self.picker = self.other.clone(),
            Step::Switch { is_new: false } => std::mem::swap(&mut self.picker, &mut self.other),
        }
    }

    fn is_failing(&self, host: HostId) -> bool {
        let failures = self.counters[&host].failures.max(self.counters[&host].ended_run);
        is_up(&self.model.hosts[&host])
            && self.model.config.ejection.is_some_and(|it| failures >= it.failures.into())
    }

    fn forgive_down_hosts(&mut self) {
        for (host, counters) in self.model.hosts.values().zip(self.counters.values_mut()) {
            if !is_up(host) {
                counters.failures = 0;
                counters.ended_run = 0;
            }
        }
    }

    /// Applies to the model what was published.
    fn publish(&mut self, changes: &[Change], has_changed: bool) {
        let before = self.model.hosts.clone();
        self.forgive_down_hosts();
        for change in changes {
            reach(change);
            self.model.apply(change);
            if let Change::Hosts(hosts) = change {
                let old = std::mem::take(&mut self.counters);
                self.counters =
                    hosts.iter().map(|it| (it.id, old.get(&it.id).copied().unwrap_or_default())).collect();
                self.running
                    .iter_mut()
                    .for_each(|it| it.is_counted &= self.counters.contains_key(&it.pick.host()));
            }
            self.forgive_down_hosts();
        }
        self.model.readmit_early();
        assert!(has_changed || self.model.hosts == before, "a publish reports that it changed a host");
        self.compare();
    }

    /// Compares the hosts, their counters and the snapshot with the model.
    fn compare(&mut self) {
        reach(&self.model.config.policy);
        reach(&self.model.config.panic);
        let members = self.publisher.members();
        assert_eq!(
            members.iter().count(),
            self.model.hosts.len(),
            "RB-S18: the hosts are those last published"
        );
        for ((id, actual), (expected_id, expected)) in members.iter().zip(&self.model.hosts) {
            assert_eq!(
                actual.ejected, expected.ejected,
                "RB-S5, RB-L2: the ticks for which {id:?} is ejected"
            );
            assert_eq!(actual.warmth, expected.warmth, "RB-S11: the slow-start progress of {id:?}");
            assert_eq!((id, actual), (*expected_id, expected), "RB-S18: a host is as last published");
            self.compare_counters(id);
        }
        self.eligible = self.model.eligible();
        let Eligible { near, far, is_panic } = &self.eligible;
        let snapshot = self.picker.snapshot();
        let weights =
            |from: &Snapshot<_>| from.hosts.iter().map(|host| (host.id, host.weight)).collect::<Vec<_>>();
        assert!(
            snapshot.hosts.iter().all(|host| host.weight > 0),
            "RB-S6: a host with weight zero is never picked"
        );
        assert_eq!(snapshot.is_panic, *is_panic, "RB-S4: panic mode starts below its threshold");
        assert_eq!(weights(snapshot), *near, "RB-S2, RB-S18: the eligible hosts, by health, weight and zone");
        assert_eq!(
            snapshot.far.as_deref().map(weights).unwrap_or_default(),
            *far,
            "zones: the hosts to fall back on"
        );
        for host in (0..10).map(id).filter(|host| near.iter().all(|(id, _)| id != host)) {
            let (reason, allowed) = (snapshot.explain(host).err(), self.model.skip_reasons(host, *is_panic));
            assert!(
                reason.is_some_and(|it| allowed.contains(&it)),
                "{host:?} is skipped for {allowed:?}, got {reason:?}"
            );
            reason.iter().for_each(reach);
        }
    }
}

#[test]
fn the_balancer_behaves_like_its_model() {
    let kinds = [Change::ALL, Outcome::ALL, Refused::ALL, SkipReason::ALL, PickReason::ALL, Invalid::ALL];
    let required = [&kinds[..], &[Policy::ALL, Panic::ALL, model::SITUATIONS, picks::SITUATIONS]].concat();
    let inputs = (inputs::config(), inputs::fleet(), one_of(&[77, u32::MAX - 200]), vec(step(), 0..60));
    check(700, &required, inputs, |(config, fleet, now_ms, steps)| {
        let mut run = Run::new(config, now_ms);
        run.perform(Step::Publish(vec![Edit::Hosts(fleet)]));
        steps.into_iter().for_each(|step| run.perform(step));
        run.compare();
    });
}
