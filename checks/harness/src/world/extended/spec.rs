//! Implements `Spec` for an extended world. The plain world answers, except about ticks, choices and disk faults.
//!
//! The *plain* world is the wrapped model. A *tick* advances one node's clock, or all clocks. An event's `choices` are
//! the answers to what the machine asks in it; `answering` puts them into the node, where the plain world reads them.

use super::{ExtendedEvent, ExtendedWorld, Rollback, clock::TICK, clones::CLONE, disks::COPY_DISK};
use crate::plural::plural;
use crate::world::scope::labels::{actor_id, diagram_message};
use crate::world::{Checkable, Ghost, Observation, World};
use quorate_machine::NodeId;
use quorate_spec::{
    Actor, Claims, Counterpart, Diagram, DiagramMessage, Fairness, Kind, Observable, Remarks, Spec,
};

impl<M: Checkable, G: Ghost<M>> Spec for ExtendedWorld<M, G> {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = self.plain.kinds();
        if self.clock.is_some() {
            kinds.push(TICK);
        }
        self.disk_faults.push_kinds(&mut kinds);
        kinds
    }

    fn kind(&self, event: &Self::Action) -> Kind {
        match event {
            ExtendedEvent::Plain { event, .. } => self.plain.kind(event),
            ExtendedEvent::Tick { .. } => TICK,
            ExtendedEvent::CopyDisk { .. } => COPY_DISK,
            ExtendedEvent::StartClone { .. } => CLONE,
            ExtendedEvent::Rollback { to, .. } => to.kind(),
        }
    }

    fn again(&self, world: &Self::State, event: &Self::Action) -> Counterpart<Self::Action> {
        match event {
            ExtendedEvent::Plain { event, choices } if !self.has_choices && choices.is_empty() => {
                match self.plain.again(world, event) {
                    Counterpart::Here(event) => Counterpart::Here(event.into()),
                    Counterpart::Gone => Counterpart::Gone,
                    Counterpart::Look => Counterpart::Look,
                }
            }
            _ => Counterpart::Look,
        }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        self.inherit_claims(claims);
        for add in &self.claims {
            add(claims);
        }
    }

    fn bounds(&self) -> String {
        let mut bounds = self.plain.bounds();
        if self.has_choices {
            bounds += ", any choice";
        }
        if let Some(clock) = self.clock {
            bounds += &format!(", {clock}");
        }
        if !self.disk_faults.is_none() {
            bounds += &format!(", {}", self.disk_faults);
        }
        bounds
    }

    fn forget(&self) {
        self.plain.forget();
    }

    fn before_search(&self) {
        self.clock_effect.reset();
        self.plain.before_search();
    }

    fn after_search(&self, complete: bool) -> Remarks {
        let mut remarks = self.plain.after_search(complete);
        if complete {
            remarks.lines.extend(self.idle_clock());
        }
        remarks
    }

    fn growth(&self) -> Option<String> {
        self.plain.growth()
    }

    fn before_runs(&self) {
        self.clock_effect.reset();
        self.plain.before_runs();
    }

    fn after_runs(&self) -> Remarks {
        let mut remarks = self.plain.after_runs();
        remarks.lines.extend(self.idle_clock());
        remarks
    }

    fn has_default_slow_disk(&self) -> bool {
        self.plain.has_default_slow_disk()
    }

    fn is_void(&self) -> bool {
        self.plain.is_void()
    }

    fn sharpen(&self) -> bool {
        self.plain.sharpen()
    }

    fn is_fault(&self, event: &Self::Action) -> bool {
        match event {
            ExtendedEvent::Plain { event, .. } => self.plain.is_fault(event),
            ExtendedEvent::Tick { .. } => false,
            ExtendedEvent::CopyDisk { .. }
            | ExtendedEvent::Rollback { .. }
            | ExtendedEvent::StartClone { .. } => true,
        }
    }

    fn default_order(&self) -> Vec<Kind> {
        self.plain.default_order()
    }

    fn fairness(&self) -> Vec<Fairness> {
        let mut assumed = self.plain.fairness();
        if self.clock.is_some() {
            assumed.retain(|fairness| *fairness != Fairness::none());
            assumed.push(Fairness::weak(TICK.0).per("clock"));
        }
        assumed
    }

    fn owner(&self, event: &Self::Action) -> Option<u64> {
        match event {
            ExtendedEvent::Plain { event, .. } => self.plain.owner(event),
            ExtendedEvent::Tick { node } => Some(node.unwrap_or_default().0.into()),
            ExtendedEvent::CopyDisk { node }
            | ExtendedEvent::Rollback { node, .. }
            | ExtendedEvent::StartClone { node, .. } => Some(node.0.into()),
        }
    }

    /// The events that only a limit of the scope disables: the custom bound, or a used-up budget of timers or ticks.
    fn withheld(&self, world: &Self::State) -> Vec<Self::Action> {
        let mut events = Vec::new();
        if let Some((_, within)) = self.scope().bound
            && !world.is_starting()
        {
            // The plain world tries only the answer 0, so events with choices are tested against the bound here.
            self.push_outcomes(world, &mut events);
            events.retain(|event| {
                let ExtendedEvent::Plain { event, choices } = event else { return false };
                let outcome = self.plain.outcome(&self.answering(world, event, choices), event);
                !choices.is_empty() && outcome.is_some_and(|next| !within(&next))
            });
        }
        events.extend(self.plain.withheld(world).into_iter().map(ExtendedEvent::from));

        // Real time does not stop where the scope's ticks do.
        for node in self.tick_targets() {
            if !world.is_starting()
                && self.is_within_drift(world, node)
                && self.after_tick(world, node).is_none()
            {
                events.push(ExtendedEvent::Tick { node });
            }
        }
        events
    }

    fn deferred(&self, world: &Self::State) -> Vec<Self::Action> {
        self.plain.deferred(world).into_iter().map(ExtendedEvent::from).collect()
    }

    fn postponed(&self, world: &Self::State, event: &Self::Action) -> Vec<Self::Action> {
        let ExtendedEvent::Plain { event, choices } = event else { return Vec::new() };
        let events = self.plain.postponed(&self.answering(world, event, choices), event);
        events.into_iter().map(ExtendedEvent::from).collect()
    }

    fn waits(&self, world: &Self::State) -> Vec<String> {
        self.plain.waits(world)
    }

    fn is_stutter(&self, before: &Self::State, after: &Self::State) -> bool {
        self.plain.is_stutter(before, after)
    }

    fn is_same(&self, one: &Self::State, other: &Self::State) -> bool {
        one == other
    }

    fn actors(&self, init: &Self::State) -> Vec<Actor> {
        self.plain.actors(init)
    }

    fn initial_messages(&self, init: &Self::State) -> Vec<DiagramMessage> {
        self.plain.initial_messages(init)
    }

    fn picture(&self, before: &Self::State, event: &Self::Action, after: &Self::State) -> Diagram {
        match event {
            ExtendedEvent::Plain { event, choices } => {
                let before = self.answering(before, event, choices);
                let mut diagram = self.plain.picture(&before, event, after);
                diagram.label += &choice_label(choices, &self.asked(&before, event));
                diagram
            }
            ExtendedEvent::Tick { node } => self.tick_diagram(*node, after),
            ExtendedEvent::StartClone { node, choices } => self.clone_diagram(before, *node, choices),
            ExtendedEvent::CopyDisk { node } => {
                let copy = before.node(*node).past.copies().len();
                let label = format!("{}: the disk is saved as copy {copy}", self.scope().name_of(*node));
                Diagram {
                    kind: COPY_DISK.to_string(),
                    label,
                    actor: Some(actor_id(self.scope(), *node)),
                    ..Diagram::default()
                }
            }
            ExtendedEvent::Rollback { to, choices, .. } => {
                let Some((before, crash)) = self.plain_step(before, event) else { return Diagram::default() };
                let mut diagram = rollback_diagram(self.plain.picture(&before, &crash, after), *to);
                diagram.label += &choice_label(choices, &self.asked(&before, &crash));
                diagram
            }
        }
    }
}

impl<M: Checkable, G: Ghost<M>> ExtendedWorld<M, G> {
    fn clone_diagram(&self, before: &World<M, G>, id: NodeId, choices: &[usize]) -> Diagram {
        let start = self.start_clone(before, id, choices);
        let name = self.scope().name_of(id);
        Diagram {
            kind: CLONE.to_string(),
            label: format!("a clone of {name} starts{}", choice_label(choices, &start.asked)),
            actor: Some(actor_id(self.scope(), id)),
            fault: Some("cloned".to_owned()),
            sends: start.sends.iter().map(|sent| diagram_message(self.scope(), sent)).collect(),
            ..Diagram::default()
        }
    }

    fn tick_diagram(&self, node: Option<NodeId>, after: &World<M, G>) -> Diagram {
        let label = match node {
            Some(id) => format!("{}: the clock advances to {:?}", self.scope().name_of(id), after.now(id)),
            None => {
                format!("all clocks advance by {:?}", self.clock.map(|clock| clock.tick).unwrap_or_default())
            }
        };
        let actor = node.map(|id| actor_id(self.scope(), id));
        Diagram { kind: TICK.to_string(), label, actor, ..Diagram::default() }
    }
}

/// Adds what becomes of the disk to the diagram of a crash.
fn rollback_diagram(crash: Diagram, to: Rollback) -> Diagram {
    let (fault, effect) = match to {
        Rollback::Truncate { writes } => {
            ("disk truncated", format!("loses {}", plural(writes, "synced write")))
        }
        Rollback::Revert { copy } => ("disk reverted", format!("is replaced by copy {copy}")),
    };
    Diagram {
        kind: to.kind().to_string(),
        label: format!("{}; its disk {effect}", crash.label),
        fault: crash.fault.map(|crash| format!("{crash}, {fault}")),
        ..crash
    }
}

/// The end of a step's label, such as `; it chooses 1 of 0..3`.
fn choice_label(choices: &[usize], asked: &[usize]) -> String {
    let parts: Vec<_> =
        choices.iter().zip(asked).map(|(choice, options)| format!("{choice} of 0..{options}")).collect();
    if parts.is_empty() { String::new() } else { format!("; it chooses {}", parts.join(", then ")) }
}

impl<M: Checkable, G: Ghost<M>> Observable for ExtendedWorld<M, G> {
    type Observation = Observation<M>;

    fn seen(&self, before: &World<M, G>, event: &ExtendedEvent<M>) -> Vec<Observation<M>> {
        let Some((before, event)) = self.plain_step(before, event) else { return Vec::new() };
        self.plain.observations(&before, &event)
    }
}
