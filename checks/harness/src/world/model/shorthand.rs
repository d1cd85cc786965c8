//! A shorthand for building a world: `World::of::<Node>(3)`.

use crate::judge::UNNAMED;
use crate::world::{Checkable, Scope, World};
use quorate_machine::{Effects, Input, Machine, NodeId};

/// A placeholder for the type parameter of `World`, so that `World::of::<M>` can take the real machine type
/// instead.
pub struct Unnamed;

impl Machine for Unnamed {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Unnamed
    }

    fn handle(&mut self, _: Input<Self>, _: &mut Effects<Self>) {}

    fn persist((): &mut (), (): &()) {}
}

impl World<Unnamed> {
    /// A scope of `replicas` machines in their default configuration, without requests, timers or faults. The
    /// methods of [`Scope`] add them; [the module](crate::world) has an example. For a configuration without a
    /// default see [`Scope::new`].
    pub fn of<M: Checkable<Config: Default>>(replicas: u16) -> Scope<M> {
        Scope::new(UNNAMED, replicas, M::Config::default())
    }
}
