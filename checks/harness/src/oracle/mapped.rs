//! An observation whose actions depend on the model's state, so that the mapping must see it once for each order of calls.

use crate::refine::describes::observe;
use crate::refine::{Consulted, Describes, Specification, Walk};
use crate::world::Observation;
use quorate_machine::{Machine, NodeId, Plain};
use std::borrow::Cow;
use std::sync::Arc;

type Take<S> = Box<dyn Fn(&mut Walk<'_, S>) + Send + Sync>;

/// Takes the actions that the mapping names.
pub(super) struct Mapped<S: Specification>(Take<S>);

impl<S: Specification> Mapped<S> {
    /// `request` is the request of a reply, if the mapping reads that.
    pub(super) fn observation<M: Machine>(
        at: NodeId,
        seen: &Observation<M>,
        request: Option<M::Request>,
    ) -> Self
    where
        S: Describes<M>,
    {
        use Observation::{Crashed, DiskLost, Durable, Published, Replied, Requested, Restarted, Sent};

        // A machine need not be `'static`, and so its observations are not either. Their fields are.
        match seen {
            Requested { id, request } => Mapped::of(at, (*id, request.clone()), |at, (id, request), walk| {
                observe::<M, S>(at, &Requested { id, request }, None, walk);
            }),
            Sent { to, message } => Mapped::of(at, (*to, message.clone()), |at, (to, message), walk| {
                observe::<M, S>(at, &Sent { to, message }, None, walk);
            }),
            Replied { id, response } => {
                Mapped::of(at, (*id, response.clone(), request), |at, (id, response, request), walk| {
                    observe::<M, S>(at, &Replied { id, response }, request.as_ref(), walk);
                })
            }
            Durable(write) => Mapped::of(at, write.clone(), |at, write, walk| {
                observe::<M, S>(at, &Durable(write), None, walk);
            }),
            Published(notice) => Mapped::of(at, notice.clone(), |at, notice, walk| {
                observe::<M, S>(at, &Published(notice), None, walk);
            }),
            DiskLost(disk) => Mapped::of(at, disk.clone(), |at, disk, walk| {
                observe::<M, S>(at, &DiskLost(disk), None, walk);
            }),
            Crashed => Mapped::of(at, (), |at, (), walk| observe::<M, S>(at, &Crashed, None, walk)),
            Restarted => Mapped::of(at, (), |at, (), walk| observe::<M, S>(at, &Restarted, None, walk)),
        }
    }

    /// A step that `take` takes from a copy of `fields`.
    pub(super) fn of<T: Plain>(at: NodeId, fields: T, take: fn(NodeId, T, &mut Walk<'_, S>)) -> Self {
        Mapped(Box::new(move |walk| take(at, fields.clone(), walk)))
    }

    /// This step, which tells `consulted` what becomes of the results of the mapping's `action`.
    pub(super) fn reporting_to(self, consulted: Arc<Consulted>) -> Self {
        Mapped(Box::new(move |walk| {
            (self.0)(walk);
            consulted.add(&walk.treatments);
        }))
    }

    /// The actions in `state`. If the model refuses one, that is the last.
    pub(super) fn actions(&self, model: &S, state: &S::State) -> Vec<S::Action> {
        let mut walk = Walk::new(model, &[], Cow::Borrowed(state));
        (self.0)(&mut walk);

        let refused = walk.refused().map(|(action, _)| action);
        walk.taken().iter().chain(refused).cloned().collect()
    }
}
