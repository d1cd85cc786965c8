//! Turns the inputs and outputs of a machine into steps of the model, by a [`Describes`] mapping.

use super::mapped::Mapped;
use super::witness::Witness;
use crate::refine::describes::{Sight, first_start, starts_of};
use crate::refine::{Consulted, Describes, Unanswered};
use crate::user_code::guard::quietly;
use crate::world::Observation;
use quorate_machine::{Input, Machine, NodeId, Output};
use quorate_spec::{Bound, Gap, Remarks};
use std::any::type_name;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Why a run may lack the request of a reply.
const UNREPORTED: &str = "report it with `input` before its only reply";

/// The names by which a test waives the inputs and the writes that its mapping reads.
const INPUTS: &str = "inputs";
const WRITES: &str = "writes";

/// What one run knows of its mappings.
#[derive(Default)]
pub(super) struct Observer {
    /// By the name of the machine, since one model may describe several.
    sights: BTreeMap<&'static str, Sight>,
    /// The nodes of which something was reported, so that a start is a restart.
    started: BTreeSet<(&'static str, NodeId)>,
    unanswered: Unanswered,
    pub(super) reported: Reported,
    /// The claims that do not apply to the code.
    pub(super) excluded: Vec<(&'static str, &'static str)>,
    /// All runs of an oracle share this.
    consulted: Arc<Consulted>,
}

/// What a test has reported, and what its mapping would have read.
#[derive(Clone, Copy, Default)]
pub(super) struct Reported {
    uses_mapping: bool,
    maps_inputs: bool,
    /// A message or a timer.
    has_input: bool,
    /// A request or a start, which `map_input` sees too.
    has_other_input: bool,
    /// A write for which the mapping names an action in some state, or may do so.
    skips_mapped_write: bool,
    /// A write for which it is known to name one.
    skips_action: bool,
    has_write: bool,
}

impl Reported {
    pub(super) fn add(&mut self, other: Reported) {
        self.uses_mapping |= other.uses_mapping;
        self.maps_inputs |= other.maps_inputs;
        self.has_input |= other.has_input;
        self.has_other_input |= other.has_other_input;
        self.skips_mapped_write |= other.skips_mapped_write;
        self.skips_action |= other.skips_action;
        self.has_write |= other.has_write;
    }

    /// The parts of the runs for which the mapping names actions, but which the test has not reported, each with its remedy.
    pub(super) fn omissions(self) -> Vec<(&'static str, &'static str)> {
        let mut omissions = Vec::new();
        if self.maps_inputs && !self.has_input {
            omissions.push(("the actions of messages and timers", "report those with `input`"));
        }
        if self.skips_mapped_write && !self.has_write {
            omissions.push(("the actions of writes", "`outputs` skips those: report them with `synced`"));
        }
        omissions
    }

    /// Demands what the mapping reads, and names what a pass leaves open.
    pub(super) fn remarks(self) -> Remarks {
        let mut remarks = Remarks::default();
        if self.maps_inputs {
            let count = u64::from(self.has_input || self.has_other_input);
            remarks.demand(Gap::Unreported { what: INPUTS, method: "input" }, count);
        }
        if self.skips_action {
            remarks.demand(Gap::Unreported { what: WRITES, method: "synced" }, self.has_write.into());
        }

        let agrees = self
            .uses_mapping
            .then_some(("the mapping's `agrees`, if any", "an oracle sees no node's memory"));
        for (what, why) in self.omissions().into_iter().chain(agrees) {
            remarks.bounds.extend(Bound::unevaluated([what], why));
        }
        remarks
    }
}

impl Observer {
    pub(super) fn new(consulted: Arc<Consulted>) -> Observer {
        Observer { consulted, ..Observer::default() }
    }

    /// The step that `seen` stands for; `None` if it is known to be a stutter.
    pub(super) fn observation<M: Machine, S: Describes<M>>(
        &mut self,
        model: &S,
        at: NodeId,
        seen: &Observation<M>,
    ) -> Option<Witness<S>> {
        let sight = self.sight(model);
        self.started.insert((type_name::<M>(), at));
        self.reported.has_write |= matches!(seen, Observation::Durable(_));
        self.reported.has_other_input |=
            matches!(seen, Observation::Requested { .. } | Observation::Restarted);

        let mut request = None;
        if sight.requests {
            if let Observation::Replied { id, .. } = seen {
                request = Some(self.unanswered.request::<M::Request>(*id, UNREPORTED).clone());
            }
            self.unanswered.note(seen);
        }

        if sight.needs_only_action(seen) {
            return model.action(at, seen).map(Witness::new);
        }
        Some(Witness::mapped(
            Mapped::observation(at, seen, request).reporting_to(Arc::clone(&self.consulted)),
        ))
    }

    /// Like [`Observer::observation`], for an input.
    pub(super) fn input<M: Machine, S: Describes<M>>(
        &mut self,
        model: &S,
        at: NodeId,
        input: &Input<M>,
    ) -> Option<Witness<S>> {
        let is_new = self.started.insert((type_name::<M>(), at));
        let mapped = match input {
            Input::Start if is_new => {
                let start = Mapped::of(at, (), |at, (), walk| first_start::<M, S>(at, walk));
                return self
                    .observation(model, at, &Observation::<M>::Restarted)
                    .map(|_| Witness::mapped(start));
            }
            Input::Start => return self.observation(model, at, &Observation::<M>::Restarted),
            Input::Request { id, request } => {
                let seen = Observation::<M>::Requested { id: *id, request: request.clone() };
                return self.observation(model, at, &seen);
            }
            Input::Message { from, message } => {
                Mapped::<S>::of(at, (*from, message.clone()), |at, (from, message), walk| {
                    S::map_input(walk.model(), at, &Input::Message { from, message }, walk);
                })
            }
            Input::Timer(kind) => Mapped::<S>::of(at, *kind, |at, kind, walk| {
                S::map_input(walk.model(), at, &Input::Timer(kind), walk);
            }),
        };

        self.reported.has_input = true;
        self.sight(model).inputs.then(|| Witness::mapped(mapped))
    }

    /// Notes that writes among `outputs` go unobserved, if the mapping may name actions for them.
    pub(super) fn skip_writes<M: Machine, S: Describes<M>>(
        &mut self,
        model: &S,
        at: NodeId,
        outputs: &[Output<M>],
    ) {
        let sight = self.sight(model);
        for write in writes(outputs) {
            // The present state is unknown during a call, so an initial one stands in for it.
            let names_action = || {
                let mapped = Mapped::observation(at, &write, None);
                starts_of::<M, S>(model).iter().take(1).any(|state| !mapped.actions(model, state).is_empty())
            };
            let is_named = self.reported.skips_action
                || quietly(|| if sight.state { names_action() } else { model.action(at, &write).is_some() })
                    .unwrap_or(!sight.state);
            self.reported.skips_action = is_named;
            self.reported.skips_mapped_write |= sight.state || is_named;
        }
    }

    fn sight<M: Machine, S: Describes<M>>(&mut self, model: &S) -> Sight {
        let sight = *self.sights.entry(type_name::<M>()).or_insert_with(|| {
            self.excluded.extend(model.unevaluated());
            Sight::of(model)
        });
        self.reported.uses_mapping = true;
        self.reported.maps_inputs |= sight.inputs;
        sight
    }
}

/// The messages, replies and notices among `outputs`.
pub(super) fn visible<M: Machine>(outputs: &[Output<M>]) -> impl Iterator<Item = Observation<M>> {
    outputs.iter().filter_map(|output| match output {
        Output::Send { to, message } => Some(Observation::Sent { to: *to, message: message.clone() }),
        Output::Reply { id, response } => Some(Observation::Replied { id: *id, response: response.clone() }),
        Output::Publish(notice) => Some(Observation::Published(notice.clone())),
        Output::Write(_) | Output::SetTimer(_) | Output::CancelTimer(_) => None,
    })
}

/// The writes among `outputs`, as they are observed once they are durable.
pub(super) fn writes<M: Machine>(outputs: &[Output<M>]) -> impl Iterator<Item = Observation<M>> {
    outputs.iter().filter_map(|output| match output {
        Output::Write(write) => Some(Observation::Durable(write.clone())),
        _ => None,
    })
}
