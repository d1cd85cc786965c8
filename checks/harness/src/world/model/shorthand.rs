//! A shorthand for building a world: `World::of::<Node>(3)`.

use crate::world::{Checkable, Ghost, Scope, World, WorldModel};
use quorate_machine::{Effects, Input, Machine, NodeId};
use quorate_spec::Claims;

/// The default name of a scope.
pub(crate) const UNNAMED: &str = "world";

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
    pub fn of<M: Machine<Config: Default>>(replicas: u16) -> Scope<M> {
        Scope::new(UNNAMED, replicas, M::Config::default())
    }
}

impl<M: Machine> Scope<M> {
    /// Sets the type of the ghost history, which claims and mappings read.
    ///
    /// # Panics
    /// If the scope already has a `bound` or `clients`. They read the history, so set them after this call.
    #[track_caller]
    pub fn ghost<G: Default>(self) -> Scope<M, G> {
        assert!(
            self.bound.is_none() && self.clients.is_none(),
            "{}: call `ghost` before `bound` and `clients`, which read the history",
            self.name
        );
        Scope {
            past: G::default,
            bound: None,
            clients: None,
            name: self.name,
            replicas: self.replicas,
            config: self.config,
            requests: self.requests,
            timers: self.timers,
            role_timers: self.role_timers,
            outlasts: self.outlasts,
            omits_timers: self.omits_timers,
            crashes: self.crashes,
            foretold: self.foretold,
            crash_within: self.crash_within,
            crash_takes: self.crash_takes,
            disk: self.disk,
            persist: self.persist,
            comeback: self.comeback,
            persistence: self.persistence,
            network: self.network,
            partitions: self.partitions,
            links: self.links,
            streams: self.streams,
            cuts: self.cuts,
            role: self.role,
            codec: self.codec,
            call: self.call,
            ask: self.ask,
            reduced: self.reduced,
            dead: self.dead,
        }
    }
}

impl<M: Machine, G> Scope<M, G> {
    /// Sets the machines' configuration.
    pub fn config(self, config: M::Config) -> Self {
        Scope { config, ..self }
    }

    /// Builds the world model with these claims: short for `.world().claim(claims)`.
    pub fn claim(self, claims: fn(&mut Claims<WorldModel<M, G>>)) -> WorldModel<M, G>
    where
        M: Checkable,
        G: Ghost<M>,
    {
        self.world().claim(claims)
    }

    /// Like [`Scope::claim`], for a closure that captures variables.
    pub fn claim_with(
        self,
        claims: impl Fn(&mut Claims<WorldModel<M, G>>) + Send + Sync + 'static,
    ) -> WorldModel<M, G>
    where
        M: Checkable,
        G: Ghost<M>,
    {
        self.world().claim_with(claims)
    }
}
