//! Implements `Spec` for a world: its kinds of events, its claims, and its diagrams.
//!
//! A search may drop *dead* messages, which can have no more effect, and *merge* many copies of a message into one entry.
//! It is *void* if either turns out to be unsound; `remarks.again` then asks for another search. The *monotone* network is
//! the default one, which keeps every message and need never deliver it. The *script* is the scope's list of requests.

use super::diagram;
use crate::judge::UNNAMED;
use crate::world::scope::{CrashLoss, RestartPolicy};
use crate::world::state::timer_pace::Pace;
use crate::world::{Checkable, Event, Ghost, NetworkKind, Persistence, Scope};
use crate::{engine::signals::atomic_writes::AtomicWrites, user_code::stated};
use quorate_spec::hooks::Hooks;
use quorate_spec::{Actor, Bound, Claims, Counterpart, Diagram, Fairness, Gap, Kind, Remarks, Spec, short};
use std::sync::atomic::Ordering::Relaxed;

/// Work in flight finishes before new work begins. Faults end before timers fire, or retries could pile up without end.
const DEFAULT_ORDER: &[Kind] = &[
    Kind("sync"),
    Kind("deliver"),
    Kind("close"),
    Kind("request"),
    Kind("restart"),
    Kind("heal"),
    Kind("timer"),
];

impl<M: Checkable, G: Ghost<M>> Spec for Scope<M, G> {
    fn hooks(&self) -> &dyn Hooks<Self::State, Self::Action> {
        self
    }

    fn runs_code(&self) -> bool {
        true
    }

    /// The kinds of event that the scope's budgets allow. A check fails if one of them never
    /// occurs, except for the sync of a disk that is slow by default.
    fn kinds(&self) -> Vec<Kind> {
        let (drops, duplicates) = match self.network {
            NetworkKind::Monotone => (0, 0),
            NetworkKind::Lossy { drops, duplicates } => (drops, duplicates),
        };

        // A message that a partition or a failed link blocks may be lost, even without a budget for losses.
        let can_disconnect = self.partitions.max(self.links) > 0 && self.network != NetworkKind::Monotone;
        let can_crash = self.crashes > 0 || self.disk_fault_budgets().has_rollbacks();
        // A crash breaks FIFO links, which then lose messages.
        let can_break = self.is_fifo() && can_crash && self.replicas > 1;
        let excludes_crashes = self.crashes == 0 && self.settings.names_crashes;
        let has_clients = self.clients.as_ref().is_some_and(|(times, _)| *times > 0);

        // `crash_loss` is what a crash may destroy, `crash_within` lets it interrupt a step, and `comeback` says when the
        // node restarts. A first start that is shown as a step is a restart too.
        let possible = [
            (self.replicas > 1, "deliver"),
            (duplicates > 0, "duplicate"),
            (drops > 0 || can_disconnect || can_break, "drop"),
            (self.partitions > 0, "partition"),
            (self.links > 0, "link-down"),
            (can_disconnect || self.partitions > 0, "heal"),
            (self.timer_budgets().iter().any(|budget| *budget > 0), "timer"),
            (!self.requests.is_empty() || has_clients, "request"),
            (self.persistence == Persistence::Asynchronous || self.has_default_slow_disk(), "sync"),
            (self.crashes > 0 && self.crash_loss() != CrashLoss::Disk, "crash"),
            (self.crashes > 0 && self.crash_loss() != CrashLoss::Memory, "wipe"),
            (self.crash_within && !excludes_crashes, "crash-during"),
            ((can_crash && self.comeback == RestartPolicy::Later) || self.shows_start(), "restart"),
            (self.has_connections() && self.cuts > 0, "cut"),
            (self.has_connections() && (self.cuts > 0 || can_crash), "close"),
            (self.settings.clock.is_some(), "tick"),
        ];

        let mut kinds = possible_kinds(&possible);
        self.disk_fault_budgets().push_kinds(&mut kinds);
        kinds
    }

    fn kind(&self, event: &Self::Action) -> Kind {
        Kind(match event {
            Event::Deliver(_) => "deliver",
            Event::Duplicate(_) => "duplicate",
            Event::Drop(_) => "drop",
            Event::Partition(_) => "partition",
            Event::LinkDown { .. } => "link-down",
            Event::Heal => "heal",
            Event::Timer { .. } => "timer",
            Event::Request { .. } => "request",
            Event::Sync { .. } => "sync",
            Event::Crash { .. } => "crash",
            Event::Wipe { .. } => "wipe",
            Event::CrashDuring { .. } => "crash-during",
            Event::Restart { .. } => "restart",
            Event::Cut { .. } => "cut",
            Event::Close { .. } => "close",
            Event::Plain { event, .. } => return self.kind(event),
            Event::Tick { .. } => "tick",
            Event::CopyDisk { .. } => "copy-disk",
            Event::Rollback { to, .. } => return to.kind(),
            Event::StartClone { .. } => "clone",
        })
    }

    fn again(&self, world: &Self::State, event: &Self::Action) -> Counterpart<Self::Action> {
        if self.is_extended() {
            self.extended_event_again(world, event)
        } else {
            self.event_again(world, event)
        }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        self.list_claims(claims);
    }

    fn bounds(&self) -> String {
        let filter = if self.readers.filter.is_some() { ", requests filtered by `asking`" } else { "" };
        let name = if self.name == UNNAMED { String::new() } else { format!("{}: ", self.name) };
        format!("{name}{self}{filter}{}", self.extensions())
    }

    fn before_search(&self) {
        self.refuse_endless_partitions();
        self.reset_coverage();
        self.begin_merging();
        self.begin_reduction();
    }

    /// Tests the machine for determinism by repeating steps. Ends the dead-message reduction and the merging, and reports
    /// them together with what the scope left unchecked.
    fn after_search(&self, complete: bool) -> Remarks {
        let advice = if self.is_void() { None } else { self.repeat_steps(complete) };
        let mut remarks = self.end_reduction();
        self.cache.merging.end(&mut remarks);
        remarks.advice.extend(advice);
        self.report_scope_limits(&mut remarks);

        if self.network == NetworkKind::Monotone && self.replicas > 1 && stated::has_liveness(self) {
            let advice =
                "the default network may never deliver a message: liveness needs `.lossy` or `.fifo`";
            remarks.advice.push(advice.to_owned());
        }

        // A longer search might still send the other requests, and read the clock.
        if complete && !remarks.again {
            self.report_idle_parts(&mut remarks);
        }
        remarks
    }

    fn before_runs(&self) {
        self.reset_coverage();
    }

    fn after_runs(&self) -> Remarks {
        let mut remarks = Remarks::default();
        self.report_scope_limits(&mut remarks);
        self.report_idle_parts(&mut remarks);
        remarks
    }

    /// Whether a run is never forced to take this event. That includes optional timers.
    fn is_fault(&self, event: &Self::Action) -> bool {
        match event {
            Event::Crash { .. }
            | Event::CrashDuring { .. }
            | Event::Wipe { .. }
            | Event::Cut { .. }
            | Event::LinkDown { .. }
            | Event::Partition(_)
            | Event::Duplicate(_)
            | Event::Drop(_)
            | Event::CopyDisk { .. }
            | Event::Rollback { .. }
            | Event::StartClone { .. } => true,
            Event::Plain { event, .. } => self.is_fault(event),
            Event::Timer { node, kind } => self.pace_at(*node, *kind) == Some(Pace::Optional),
            Event::Deliver(_)
            | Event::Heal
            | Event::Request { .. }
            | Event::Sync { .. }
            | Event::Restart { .. }
            | Event::Close { .. }
            | Event::Tick { .. } => false,
        }
    }

    fn default_order(&self) -> Vec<Kind> {
        DEFAULT_ORDER.to_vec()
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.assumptions()
    }

    fn owner(&self, event: &Self::Action) -> Option<u64> {
        self.owner_of(event)
    }

    fn withheld(&self, world: &Self::State) -> Vec<Self::Action> {
        if self.is_extended() { self.withheld_extended_events(world) } else { self.withheld_events(world) }
    }

    fn postponed(&self, world: &Self::State, event: &Self::Action) -> Vec<Self::Action> {
        if matches!(event, Event::Rollback { .. }) {
            return Vec::new();
        }
        let Some((world, event)) = self.machine_step(world, event) else { return Vec::new() };

        let mut events = self.reset_timers(&world, &event);
        self.push_postponed_deliveries(&world, &event, &mut events);
        self.as_offered(events)
    }

    fn waits(&self, world: &Self::State) -> Vec<String> {
        let mut waits = Vec::new();
        for id in self.ids() {
            waits.push(self.describe_wait(world, id));
        }
        waits.extend(self.describe_script(world));
        waits
    }

    /// Compares the shared parts by address, since a step keeps the allocation of each part that it
    /// does not touch.
    fn is_stutter(&self, before: &Self::State, after: &Self::State) -> bool {
        let same_connections = || match (&before.connections, &after.connections) {
            (Some(old), Some(new)) => old.same(new),
            (None, None) => true,
            _ => false,
        };

        before.left == after.left
            && before.outage == after.outage
            && before.network.same(&after.network)
            && before.ghost.same(&after.ghost)
            && before.follower.iter().zip(&after.follower).all(|(old, new)| old.same(new))
            && before.clocks == after.clocks
            && same_connections()
            && before.nodes.iter().zip(&after.nodes).all(|(old, new)| old.same(new))
    }

    fn is_same(&self, one: &Self::State, other: &Self::State) -> bool {
        one == other
    }

    fn actors(&self, init: &Self::State) -> Vec<Actor> {
        crate::logs::supply(&|| diagram::logs_of_starts(self, init));
        diagram::actors(self)
    }

    fn picture(&self, before: &Self::State, event: &Self::Action, after: &Self::State) -> Diagram {
        self.extended_diagram(before, event, after)
            .unwrap_or_else(|| diagram::diagram(self, before, event, after))
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Forgets what an earlier check has derived and counted.
    fn reset_coverage(&self) {
        // A search with atomic writes continues a check, whose runs name their initial states by index.
        if !AtomicWrites::are_assumed() {
            self.cache.forget_bounds();
        }
        self.cache.clock_effect.reset();
        self.cache.sent_requests.reset();
        self.cache.fired_timers.reset();
        self.cache.sent_variants.reset();
        self.cache.excluded.reset();
        self.cache.settling_rounds.store(0, Relaxed);
    }

    /// Adds what the scope demands and does not model, and what its custom bound excluded.
    fn report_scope_limits(&self, remarks: &mut Remarks) {
        self.cache.out_of_scope.report(self, remarks);
        self.demand_script(remarks);
        self.cache.fired_timers.demand(self, remarks);

        remarks.bounds.extend(self.unsearched_starts().map(|note| Bound::Note(note.to_owned())));
        remarks.bounds.extend(self.settling_note());
        if self.readers.filter.is_some() {
            remarks.bounds.push(Bound::Untried("the requests that the filter `asking` refuses".to_owned()));
        }
        if let Some((description, _)) = self.bound {
            remarks.bounds.extend(self.cache.excluded.line(description).map(Bound::Note));
        }
    }

    /// Adds the variants of requests that were never sent, and a clock that changed nothing.
    fn report_idle_parts(&self, remarks: &mut Remarks) {
        remarks.statistics.extend(self.cache.sent_variants.line::<M::Request>());
        remarks.bounds.extend(self.idle_clock());
    }

    /// Demands that some run sends the whole script, and a request of the clients after it.
    fn demand_script(&self, remarks: &mut Remarks) {
        let sent = self.cache.sent_requests.count();
        let Some(last) = self.requests.len().checked_sub(1) else { return };
        let index = sent.min(last);

        let mut obstacles =
            Vec::from_iter(self.bound.iter().map(|(words, _)| format!("within the bound `{words}`")));
        if self.readers.filter.is_some() {
            obstacles.push("under the filter `asking`".to_owned());
        }
        let gap =
            Gap::Unsent { index, request: short(&self.requests[index]), later: last - index, obstacles };
        remarks.demand(gap, u64::from(sent > last));

        // Without a script, the kind `request` demands this.
        if self.clients.as_ref().is_some_and(|(times, _)| *times > 0) {
            remarks.demand(Gap::Unasked, u64::from(sent > self.requests.len()));
        }
    }
}

/// The kinds of event whose flag in `kinds` is set.
fn possible_kinds(kinds: &[(bool, &'static str)]) -> Vec<Kind> {
    kinds.iter().filter(|(is_possible, _)| *is_possible).map(|(_, kind)| Kind(kind)).collect()
}
