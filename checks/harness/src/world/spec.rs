//! Implements `Spec` for a world: its kinds of events, its claims, and its diagrams.

use super::{
    Checkable, Event, Ghost, NetworkKind, Persistence, WorldModel, diagram,
    pace::Pace,
    scope::{CrashLoss, RestartPolicy},
};
use crate::{plural::plural, stated};
use quorate_spec::{Actor, Claims, Counterpart, Diagram, Fairness, Kind, Remarks, Spec, short};

impl<M: Checkable, G: Ghost<M>> Spec for WorldModel<M, G> {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        let scope = self.scope();
        let lossy = |pick: fn(u8, u8) -> u8| match scope.network {
            NetworkKind::Monotone => false,
            NetworkKind::Lossy { drops, duplicates } => pick(drops, duplicates) > 0,
        };

        // A message that a partition or a failed link blocks may be lost, even without a budget for losses.
        let can_disconnect = scope.partitions.max(scope.links) > 0 && scope.network != NetworkKind::Monotone;
        // A crash breaks FIFO links, which then lose messages.
        let can_break = scope.is_fifo() && scope.crashes > 0 && scope.replicas > 1;
        let possible = [
            (scope.replicas > 1, "deliver"),
            (lossy(|_, duplicates| duplicates), "duplicate"),
            (lossy(|drops, _| drops) || can_disconnect || can_break, "drop"),
            (scope.partitions > 0 && scope.network != NetworkKind::Monotone, "partition"),
            (scope.links > 0, "link-down"),
            (can_disconnect, "heal"),
            (scope.timer_budgets().into_iter().max() > Some(0), "timer"),
            (!scope.requests.is_empty() || scope.clients.is_some(), "request"),
            (scope.persistence == Persistence::Asynchronous, "sync"),
            (scope.crashes > 0 && scope.crash_takes != CrashLoss::Disk, "crash"),
            (scope.crashes > 0 && scope.crash_takes != CrashLoss::Memory, "wipe"),
            (scope.crashes > 0 && scope.crash_within, "crash-during"),
            (scope.crashes > 0 && scope.comeback == RestartPolicy::Later, "restart"),
            (scope.has_connections() && scope.cuts > 0, "cut"),
            (scope.has_connections() && scope.cuts.max(scope.crashes) > 0, "close"),
        ];
        among(&possible)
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
        })
    }

    fn again(&self, world: &Self::State, event: &Self::Action) -> Counterpart<Self::Action> {
        self.event_again(world, event)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        for add in &self.claims {
            add(claims);
        }
    }

    fn bounds(&self) -> String {
        format!("{}: {}", self.scope().name, self.scope())
    }

    fn forget(&self) {
        WorldModel::forget(self);
    }

    fn before_search(&self) {
        self.sent_requests.reset();
        self.sent_variants.reset();
        self.excluded.reset();
        self.begin_reduction();
    }

    fn after_search(&self, complete: bool) -> Remarks {
        let mut remarks = self.end_reduction();
        remarks.lines.extend(self.out_of_scope.blind_spots(self.scope()));
        remarks.lines.extend(self.scope().bound.and_then(|(words, _)| self.excluded.line(words)));
        remarks.failures.extend(self.out_of_scope.failures(self.scope()));
        if self.scope().network == NetworkKind::Monotone
            && self.scope().replicas > 1
            && stated::has_liveness(self)
        {
            let advice =
                "the default network may never deliver a message: liveness needs `.lossy` or `.fifo`";
            remarks.lines.push(advice.to_owned());
        }

        // Report unsent requests only after a complete search: a longer search might still send them.
        if complete && !remarks.again {
            remarks.lines.extend(self.sent_variants.line::<M::Request>());
            remarks.failures.extend(self.unsent_request());
        }
        remarks
    }

    fn growth(&self) -> Option<String> {
        let endless = || {
            "the state space may be infinite: a timer fires without limit, so no counter in a machine, a message or \
             the ghost may grow with each retry, and retries must not pile up on a connection"
                .to_owned()
        };
        self.repeated_message().or_else(|| self.scope().has_endless_timers().then(endless))
    }

    fn before_runs(&self) {
        self.sent_requests.reset();
        self.sent_variants.reset();
        self.excluded.reset();
    }

    fn after_runs(&self) -> Remarks {
        let mut remarks =
            Remarks { failures: self.out_of_scope.failures(self.scope()), ..Remarks::default() };
        remarks.lines.extend(self.out_of_scope.blind_spots(self.scope()));
        remarks.lines.extend(self.scope().bound.and_then(|(words, _)| self.excluded.line(words)));
        remarks.lines.extend(self.sent_variants.line::<M::Request>());
        remarks.failures.extend(self.unsent_request());
        remarks
    }

    fn is_void(&self) -> bool {
        self.reducing.current().is_some_and(|reduction| reduction.is_void())
    }

    fn is_fault(&self, event: &Self::Action) -> bool {
        match event {
            Event::Crash { .. }
            | Event::CrashDuring { .. }
            | Event::Wipe { .. }
            | Event::Cut { .. }
            | Event::LinkDown { .. }
            | Event::Partition(_)
            | Event::Duplicate(_)
            | Event::Drop(_) => true,
            Event::Timer { node, kind } => self.scope().pace_at(*node, *kind) == Some(Pace::Optional),
            Event::Deliver(_)
            | Event::Heal
            | Event::Request { .. }
            | Event::Sync { .. }
            | Event::Restart { .. }
            | Event::Close { .. } => false,
        }
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.assumptions()
    }

    fn owner(&self, event: &Self::Action) -> Option<u64> {
        Self::owner_of(event)
    }

    fn withheld(&self, world: &Self::State) -> Vec<Self::Action> {
        self.withheld_events(world)
    }

    fn postponed(&self, world: &Self::State, event: &Self::Action) -> Vec<Self::Action> {
        self.reset_timers(world, event)
    }

    fn waits(&self, world: &Self::State) -> Vec<String> {
        let mut waits = Vec::new();
        for id in self.ids() {
            waits.push(self.wait_of(world, id));
        }
        waits
    }

    fn is_stutter(&self, before: &Self::State, after: &Self::State) -> bool {
        before.left == after.left
            && before.split == after.split
            && before.down == after.down
            && before.network.same(&after.network)
            && before.ghost.same(&after.ghost)
            && before.clocks == after.clocks
            && match (&before.connections, &after.connections) {
                (Some(before), Some(after)) => before.same(after),
                (before, after) => before.is_none() && after.is_none(),
            }
            && before.nodes.iter().zip(&after.nodes).all(|(before, after)| before.same(after))
    }

    fn actors(&self, _init: &Self::State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &Self::State, event: &Self::Action, after: &Self::State) -> Diagram {
        diagram::diagram(self, before, event, after)
    }
}

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// A failure message if a scripted request was never sent in this search or these random runs. It names the
    /// first such request, and counts the requests after it.
    fn unsent_request(&self) -> Option<String> {
        let scope = self.scope();
        let at = self.sent_requests.count();
        let request = short(scope.requests.get(at)?);
        let within =
            scope.bound.map_or_else(String::new, |(words, _)| format!(" within the bound `{words}`"));
        let others = match scope.requests.len() - at - 1 {
            0 => String::new(),
            others => format!(", nor the {} after it", plural(others, "request")),
        };
        Some(format!("request {at} of the script, {request}, is never sent{within}{others}"))
    }
}

/// The kinds of event whose flag in `kinds` is set.
fn among(kinds: &[(bool, &'static str)]) -> Vec<Kind> {
    kinds.iter().filter(|(is_possible, _)| *is_possible).map(|(_, kind)| Kind(kind)).collect()
}
