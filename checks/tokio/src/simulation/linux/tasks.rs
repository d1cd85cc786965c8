//! Preempts tasks and steers `select!`, from tokio's unstable hooks around each poll. Other hooks list the live tasks.
//!
//! A task yields when its cooperative budget is used up, so spending a part of that budget preempts it. `select!`
//! starts at a random branch: a twin runtime with the same seed reveals the coming draws, and a deviation skips some.

use super::current::{kernel, try_kernel};
use super::kernel::{Kernel, Place};
use crate::runtime::seeded_builder;
use crate::simulation::run::{Deviation, Failure, HostId, plural};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::task::{Context, Poll, Waker};
use tokio::runtime::{Builder, Handle, Runtime, TaskMeta};
use tokio::task::coop::{has_budget_remaining, poll_proceed};

/// The number of operations that tokio allows in one poll.
const BUDGET: usize = 128;

/// Only this many operations and draws of one poll are varied.
const MAX_VARIED: usize = 8;

thread_local! {
    /// The draws that the running host will get.
    static DRAWS: RefCell<VecDeque<u32>> = const { RefCell::new(VecDeque::new()) };
    /// The current poll, if its alternatives are wanted.
    static POLL: Cell<Option<Place>> = const { Cell::new(None) };
}

pub(super) struct Steering {
    twin: Option<Runtime>,
}

impl Steering {
    pub(super) fn install(builder: &mut Builder, host: HostId, seed: u64) -> Steering {
        if !kernel(|kernel| kernel.settings.steers_tasks) {
            return Steering { twin: None };
        }
        builder.on_before_task_poll(move |task| before_poll(host, task));
        builder.on_after_task_poll(move |task| after_poll(host, task));
        // Even a run that needs no twin keeps one, since building or dropping it changes the seeds of later hash maps.
        let twin = seeded_builder(seed).build().expect("expected a runtime without I/O to build");
        Steering { twin: Some(twin) }
    }

    /// Must precede each `block_on`, because that seeds the generator anew.
    pub(super) fn predict_draws(&self) {
        let Some(twin) = &self.twin else { return };
        let count = kernel(|kernel| {
            let branches = usize::from(kernel.settings.select_branches);
            if kernel.journal.may_offer_in_step() { 512 + 16 * branches * branches } else { 0 }
        });
        if count == 0 && !kernel(|kernel| kernel.journal.may_offer_later()) {
            return DRAWS.with_borrow_mut(VecDeque::clear);
        }
        DRAWS.set(twin.block_on(async { (0..count).map(|_| draw()).collect() }));
    }
}

/// Keeps the list of a host's live tasks, for the report of a deadlock.
pub(super) fn note_spawns(builder: &mut Builder, host: HostId) {
    if !kernel(|kernel| kernel.journal.logs.is_captured()) {
        return;
    }

    builder.on_task_spawn(move |task| {
        try_kernel(|kernel| {
            if kernel.alive().is_ok() {
                kernel.hosts[host].process.tasks.push((task.id(), task.spawned_at()));
            }
        });
    });
    builder.on_task_terminate(move |task| {
        try_kernel(|kernel| kernel.hosts[host].process.tasks.retain(|(id, _)| *id != task.id()));
    });
}

fn draw() -> u32 {
    tokio::macros::support::thread_rng_n(u32::MAX)
}

/// Spends up to `units` of the current task's budget, and returns how many it had.
fn spend(units: usize) -> usize {
    let mut spent = 0;
    while spent < units && has_budget_remaining() {
        if let Poll::Ready(unit) = poll_proceed(&mut Context::from_waker(Waker::noop())) {
            unit.made_progress();
        }
        spent += 1;
    }
    spent
}

fn before_poll(host: HostId, task: &TaskMeta<'_>) {
    kernel(|kernel| {
        if kernel.hosts[host].process.preempted.iter().any(|(id, _)| *id == task.id()) {
            // A task that another thread has woken waits in the global queue, which tokio seldom looks at.
            if Handle::current().metrics().global_queue_depth() == 0 {
                kernel.turns.futile_polls += 1;
            }
            spend(BUDGET);
            return;
        }

        kernel.turns.futile_polls = 0;
        match kernel.journal.next_point() {
            None => POLL.set(kernel.journal.place()),
            Some(Deviation::Preempt { after, across_events }) => {
                spend(BUDGET - after);
                kernel.hosts[host].process.preempted.push((task.id(), across_events));
            }
            Some(Deviation::SkipDraws(count)) => {
                for _ in 0..count {
                    draw();
                }
            }
            Some(_) => kernel.journal.fail(Failure::nondeterminism()),
        }
    });
}

/// Only after a poll is it known what else it could have done.
fn after_poll(host: HostId, task: &TaskMeta<'_>) {
    let marker = draw();
    DRAWS.with_borrow_mut(|draws| {
        let drawn = draws.iter().position(|draw| *draw == marker);
        if let Some(place) = POLL.take() {
            kernel(|kernel| {
                let name = name(kernel, host, task);
                offer_preemptions(kernel, place, host, &name);
                for index in 0..drawn.unwrap_or(0).min(MAX_VARIED) {
                    for (skipped, branch) in skips(draws, index, kernel.settings.select_branches.into()) {
                        kernel.journal.offer(place, Deviation::SkipDraws(skipped), Some(host), || {
                            format!("in {name}, `select!` {} will try order {}", index + 1, branch + 1)
                        });
                    }
                }
            });
        }
        draws.drain(..drawn.map_or(draws.len(), |drawn| drawn + 1));
    });
}

fn name(kernel: &Kernel, host: HostId, task: &TaskMeta<'_>) -> String {
    let host = &kernel.hosts[host];
    if host.process.main == Some(task.id()) {
        return format!("{}'s main task", host.name);
    }
    let spawned = task.spawned_at();
    let file = spawned.file().rsplit('/').next().unwrap_or_default();
    format!("{}'s task from {file}:{}", host.name, spawned.line())
}

fn offer_preemptions(kernel: &mut Kernel, place: Place, host: HostId, name: &str) {
    let metrics = Handle::current().metrics();
    let has_rival = metrics.worker_local_queue_depth(0) + metrics.global_queue_depth() > 0;
    let variants = [
        (has_rival, false, "the host's other tasks"),
        (has_rival || kernel.has_pending_events(), true, "all other events"),
    ];

    for after in 0..(BUDGET - spend(BUDGET)).min(MAX_VARIED) {
        for (_, across_events, rivals) in variants.into_iter().filter(|(matters, ..)| *matters) {
            kernel.journal.offer(place, Deviation::Preempt { after, across_events }, Some(host), || {
                format!("{name} will wait for {rivals} after {}", plural(after, "tokio operation"))
            });
        }
    }
}

/// How many draws to skip so that the draw at `index` picks each other branch.
///
/// The number of branches is unknown. But `max` evenly spaced draws reach each of up to `max` branches.
fn skips(draws: &VecDeque<u32>, index: usize, max: u64) -> impl Iterator<Item = (usize, u64)> {
    (0..max).filter_map(move |branch| {
        let acts_alike = |draw: &u32| (2..=max).all(|n| (u64::from(*draw) * n) >> 32 == branch * n / max);
        let skipped = draws.iter().skip(index).position(acts_alike)?;
        (skipped > 0).then_some((skipped, branch))
    })
}
