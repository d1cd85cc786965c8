//! One process's share of distributed random runs.
//!
//! The processes exchange only counts and seeds. The coordinator repeats the runs that found something.

use super::sample::{Announce, Plan, Sample, Steering, runs_until};
use super::spread::Spread;
use crate::distributed::{Ending, Peers, RunShare, decode, encode, take_evidence};
use crate::engine::thread_nanoseconds;
use crate::guard::caught;
use quorate_flat::Map;
use quorate_spec::{Kind, Spec};
use serde::{Deserialize, Serialize};
use std::hash::Hash;
use std::ops::Range;

/// A [`Sample`] with seeds in place of runs.
#[derive(Default, Serialize, Deserialize)]
struct Counts {
    /// For each claim: its triggers, the runs that triggered it, and the first seed that decided it.
    claims: Vec<(u64, u64, Option<u64>)>,
    /// The fields `runs`, `steps`, `ended`, `cornered`, `slowed` and `until_last_request`.
    totals: [u64; 6],
    coverage: Vec<(String, u64)>,
    tally: Vec<(String, u64)>,
    cut: Option<String>,
    panicked: Option<u64>,
    is_over: bool,
    /// The seeds that every process must run.
    evidence: Vec<u64>,
}

impl Counts {
    fn named(coverage: &Map<Kind, u64>, tally: &[(&str, u64)]) -> Counts {
        Counts {
            coverage: coverage.iter().map(|(kind, count)| (kind.0.to_owned(), *count)).collect(),
            tally: tally.iter().map(|(name, count)| ((*name).to_owned(), *count)).collect(),
            ..Counts::default()
        }
    }

    /// The reverse of `named`. The names are leaked, once for each check.
    fn names(&self) -> (Map<Kind, u64>, Vec<(&'static str, u64)>) {
        let leak = |(name, count): &(String, u64)| (&*name.clone().leak(), *count);
        let coverage = self.coverage.iter().map(leak).map(|(name, count)| (Kind(name), count));
        (coverage.collect(), self.tally.iter().map(leak).collect())
    }

    fn add(&mut self, later: Counts) {
        self.claims.resize(self.claims.len().max(later.claims.len()), (0, 0, None));
        for (own, more) in self.claims.iter_mut().zip(later.claims) {
            *own = (own.0 + more.0, own.1 + more.1, own.2.or(more.2));
        }
        self.totals.iter_mut().zip(later.totals).for_each(|(own, more)| *own += more);
        for (own, more) in [(&mut self.coverage, later.coverage), (&mut self.tally, later.tally)] {
            for (name, count) in more {
                match own.iter_mut().find(|(known, _)| *known == name) {
                    Some((_, sum)) => *sum += count,
                    None => own.push((name, count)),
                }
            }
        }
        self.is_over = later.is_over || later.cut.is_some() || later.panicked.is_some();
        (self.cut, self.panicked) = (later.cut, later.panicked);
    }
}

struct Share<'a> {
    run: &'a dyn Fn(u64) -> Counts,
    after: &'a dyn Fn() -> Vec<String>,
    process: usize,
    began: Option<u64>,
    merged: Merged,
}

/// The sum over all processes.
#[derive(Default)]
struct Merged {
    counts: Counts,
    /// The failures that the model reported in a worker.
    failures: Vec<String>,
    cpu_seconds: Option<f64>,
}

impl RunShare for Share<'_> {
    fn run(&mut self, seeds: Range<u64>) -> Vec<u8> {
        let mut counts = Counts::default();
        take_evidence();
        for seed in seeds {
            counts.add((self.run)(seed));
            counts.evidence.extend(take_evidence().then_some(seed));
            if counts.is_over {
                break;
            }
        }
        encode(&counts)
    }

    fn merge(&mut self, summaries: &[Vec<u8>]) -> bool {
        for (process, bytes) in summaries.iter().enumerate() {
            let counts: Counts = decode(bytes);
            for seed in counts.evidence.iter().filter(|_| process != self.process) {
                (self.run)(*seed);
            }
            self.merged.counts.add(counts);
            if self.merged.counts.is_over {
                return true;
            }
        }
        false
    }

    fn flaws(&mut self) -> Vec<u8> {
        let panicked = |message| vec![format!("`after_runs` panicked: {message}")];
        let failures =
            if self.process > 0 { caught(self.after).unwrap_or_else(panicked) } else { Vec::new() };
        encode(&(failures, thread_nanoseconds().zip(self.began).map(|(now, began)| now - began)))
    }

    fn merge_flaws(&mut self, flaws: &[Vec<u8>]) {
        for bytes in flaws {
            let (failures, nanoseconds): (Vec<String>, Option<u64>) = decode(bytes);
            if self.merged.failures.is_empty() {
                self.merged.failures = failures;
            }
            let so_far = self.merged.cpu_seconds.unwrap_or(0.0);
            self.merged.cpu_seconds = nanoseconds.map(|more| so_far + more as f64 / 1e9);
        }
    }
}

/// The part of [`runs_together`] that is compiled once. A worker gets an empty result, because it reports nothing.
fn take_part(
    peers: &dyn Peers,
    plan: &Plan,
    run: &dyn Fn(u64) -> Counts,
    after: &dyn Fn() -> Vec<String>,
) -> Merged {
    let (process, began) = (peers.index(), thread_nanoseconds());
    let mut share = Share { run, after, process, began, merged: Merged::default() };
    if let Ending::Lost(limit) = peers.sample(plan.seeds.clone(), &mut share) {
        share.merged.counts.cut = Some(limit);
    }
    if process == 0 { share.merged } else { Merged::default() }
}

/// The failure if a run has another result in the coordinator than in a worker.
const UNREPEATABLE: &str =
    "the model is not a function of its state: a run had another result when it was repeated";

/// Like [`runs_until`], together with `peers`. Also returns the failures that the coordinator may not see itself.
pub(crate) fn runs_together<M: Spec<State: Clone + Hash, Action: Clone>>(
    peers: &dyn Peers,
    model: &M,
    plan: &Plan,
    steering: &Steering<M>,
    stop: &dyn Fn() -> Option<String>,
    announce: Announce<'_, M>,
) -> (Spread<M>, Vec<String>) {
    let runs = |seeds, stop| runs_until(model, &Plan { seeds, ..*plan }, steering, stop, announce);
    let run = |seed| {
        let (sample, panicked) = runs(seed..seed + 1, stop);
        let Sample { runs, steps, ended, cornered, slowed, until_last_request, .. } = sample;
        let mut counts = Counts::named(&sample.coverage, &sample.tally);
        for claim in &sample.claims {
            counts.claims.push((claim.triggers, claim.runs, claim.found.is_some().then_some(seed)));
        }
        counts.totals = [runs, steps, ended, cornered, slowed, until_last_request];
        (counts.is_over, counts.panicked) = (sample.is_over(steering), panicked.is_some().then_some(seed));
        counts.cut.clone_from(&sample.cut);
        counts
    };
    let Merged { counts, mut failures, cpu_seconds } =
        take_part(peers, plan, &run, &|| model.after_runs().failures);
    let never: &dyn Fn() -> Option<String> = &|| None;
    let (mut sample, panicked) = runs(counts.panicked.map_or(0..0, |seed| seed..seed + 1), never);
    let mut is_repeated = counts.panicked.is_none() || panicked.is_some();
    for (index, (own, (triggers, triggered, seed))) in
        sample.claims.iter_mut().zip(&counts.claims).enumerate()
    {
        (own.triggers, own.runs) = (*triggers, *triggered);
        if let Some(seed) = *seed {
            own.found = runs(seed..seed + 1, never).0.claims[index].found.take();
            is_repeated &= own.found.is_some();
        }
    }
    if !is_repeated {
        failures.push(UNREPEATABLE.to_owned());
    }
    [sample.runs, sample.steps, sample.ended, sample.cornered, sample.slowed, sample.until_last_request] =
        counts.totals;
    (sample.coverage, sample.tally) = counts.names();
    sample.cut = counts.cut;
    (Spread { sample, panicked, cpu_seconds }, failures)
}
