//! Turns the inputs and outputs of a machine into steps of the model, by a [`Describes`] mapping.

use super::mapped::Mapped;
use super::witness::Witness;
use crate::guard::quietly;
use crate::refine::describes::{Sight, first_start};
use crate::refine::{Describes, Unanswered};
use crate::world::Observation;
use quorate_machine::{Input, Machine, NodeId, Output};
use std::any::type_name;
use std::collections::{BTreeMap, BTreeSet};

/// Why a run may lack the request of a reply.
const UNREPORTED: &str = "report it with `input` before its only reply";

/// What one run knows of its mappings.
#[derive(Default)]
pub(super) struct Observer {
    /// By the name of the machine, since one model may describe several.
    sights: BTreeMap<&'static str, Sight>,
    /// The nodes of which something was reported, so that a start is a restart.
    started: BTreeSet<(&'static str, NodeId)>,
    unanswered: Unanswered,
    pub(super) reported: Reported,
}

/// What a test has reported, and what its mapping would have read.
#[derive(Clone, Copy, Default)]
pub(super) struct Reported {
    uses_mapping: bool,
    maps_inputs: bool,
    has_input: bool,
    skips_mapped_write: bool,
    has_write: bool,
}

impl Reported {
    pub(super) fn add(&mut self, other: Reported) {
        self.uses_mapping |= other.uses_mapping;
        self.maps_inputs |= other.maps_inputs;
        self.has_input |= other.has_input;
        self.skips_mapped_write |= other.skips_mapped_write;
        self.has_write |= other.has_write;
    }

    /// The parts of the runs for which the mapping names actions, but which the test has not reported.
    pub(super) fn omissions(self) -> Vec<&'static str> {
        let mut omissions = Vec::new();
        if self.maps_inputs && !self.has_input {
            omissions.push("the actions of messages and timers (report those with `input`)");
        }
        if self.skips_mapped_write && !self.has_write {
            omissions.push("the actions of writes (`outputs` skips those: report them with `synced`)");
        }
        omissions
    }

    /// The caveats of a pass.
    pub(super) fn gaps(self) -> Vec<String> {
        let agrees =
            self.uses_mapping.then_some("the mapping's `agrees`, if any (an oracle sees no node's memory)");
        self.omissions().into_iter().chain(agrees).map(|gap| format!("not evaluated: {gap}")).collect()
    }
}

impl Observer {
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
        Some(Witness::mapped(Mapped::observation(at, seen, request)))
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
        let is_mapped = |write| sight.state || quietly(|| model.action(at, &write).is_some()).unwrap_or(true);
        self.reported.skips_mapped_write |= writes(outputs).any(is_mapped);
    }

    fn sight<M: Machine, S: Describes<M>>(&mut self, model: &S) -> Sight {
        let sight = *self.sights.entry(type_name::<M>()).or_insert_with(|| Sight::of(model));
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
