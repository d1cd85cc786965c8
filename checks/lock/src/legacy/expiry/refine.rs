//! Servers with session expiry refine the model `clock`.

use super::{
    history::{Entry, History},
    machine::{Server, Shown},
    scopes,
};
use quorate::{
    refine::{OnWorld, Refinement, Refines, Walk},
    world::{Observation, Scope},
};
use quorate_core::lock::Notice;
use quorate_machine::{Machine, NodeId};
use quorate_model::lock::clock::{
    Sessions,
    action::Action,
    state::{self as model, State, Watch},
};

/// Servers in a world, with the claim that they refine the model.
pub type Refining = Refinement<OnWorld<RefinesClock>>;

/// The mapping from servers with session expiry to the model.
#[derive(Clone, Debug)]
pub struct RefinesClock(Sessions);

/// The claim that the servers of `scope` refine the model.
#[inline]
pub fn refining(scope: Scope<Server, History>) -> Refining {
    let (servers, timeout) = (scope.replicas as u8, scope.config.timeout as u8);
    let specification = Sessions { servers, timeout, ..Sessions::new() };
    Refinement::new(scopes::model(scope), OnWorld(RefinesClock(specification)))
}

impl Refines for RefinesClock {
    type Machine = Server;
    type Ghost = History;
    type Abstract = Sessions;

    #[inline]
    fn specification(&self) -> &Sessions {
        &self.0
    }

    /// Maps the history to the model's state. Commands without an effect are left out of the model's log.
    #[inline]
    fn abstraction(&self, _: &[&<Server as Machine>::Durable], past: &History) -> State {
        let watch = |id: u8| {
            let watch = past.servers.get(&NodeId(id.into())).copied().unwrap_or_default();
            let applied = past.log[..watch.applied].iter().flatten().count() as u8;
            Watch { applied, quiet: watch.quiet, silence: watch.quiet, closing: watch.closing }
        };
        State {
            log: past.log.iter().flatten().copied().map(entry).collect(),
            servers: (0..self.0.servers).map(watch).collect(),
            proposed: past.proposed.iter().copied().map(entry).collect(),
            ended_after: past.ended_after,
        }
    }

    #[inline]
    fn witness(&self, at: NodeId, seen: &Observation<Server>, past: &History, walk: &mut Walk<'_, Sessions>) {
        let server = model::Server(at.0 as u8);
        let action = match seen {
            Observation::Durable(written) => past.meaning(written).0.map(|next| Action::Order(entry(next))),
            Observation::Published(Shown::Applied) => past.next(at).map(|_| Action::Apply(server)),
            Observation::Published(Shown::Ticked) => Some(Action::Tick(server)),
            Observation::Published(Shown::Clock(Notice::Counted(_))) => {
                // A second heartbeat without a tick in between changes nothing in the model, so it is a
                // stuttering step.
                let is_new = past.servers.get(&at).is_some_and(|watch| watch.quiet > 0 || watch.closing);
                is_new.then_some(Action::Hear(server))
            }
            Observation::Published(Shown::Clock(Notice::Expire { .. })) => Some(Action::Propose(server)),
            Observation::Published(Shown::Clock(Notice::Drop(_)))
            | Observation::Requested { .. }
            | Observation::Sent { .. }
            | Observation::Replied { .. }
            | Observation::Crashed
            | Observation::DiskLost(_)
            | Observation::Restarted => None,
        };
        action.into_iter().for_each(|action| walk.take(action));
    }

    #[inline]
    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}

#[inline]
fn entry(entry: Entry) -> model::Entry {
    match entry {
        Entry::Open => model::Entry::Open,
        Entry::Write => model::Entry::Write,
        Entry::Lead(server) => model::Entry::Lead(model::Server(server.0 as u8)),
        Entry::Expire(reign, known) => model::Entry::Expire { reign: reign as u8, known: known as u8 },
    }
}
