//! Gives a scope its ghost. The functions and claims that it has by then go on reading a world without one.

use super::forwarded_claims::{Source, forward};
use crate::world::scope::settings::Readers;
use crate::world::{Checkable, Ghost, Scope, Shared, World};
use quorate_spec::Claim;
use std::borrow::Cow;
use std::sync::Arc;

impl<M: Checkable> Scope<M> {
    /// Sets the type of the ghost history. The claims and functions that are added after this call can read it.
    pub fn ghost<G: Ghost<M>>(self) -> Scope<M, G> {
        let mut scope = self.without_readers::<G>();
        if let Some((times, ask)) = self.clients.clone() {
            scope = scope.clients(times, move |world, requests| ask(&world.without_ghost(), requests));
        }
        if let Some((words, within)) = self.bound.clone() {
            scope = scope.bound(words, move |world| within(&world.without_ghost()));
        }
        if let Some(allows) = self.readers.filter.clone() {
            scope = scope.asking(move |world, id, request| allows(&world.without_ghost(), id, request));
        }

        if !self.readers.claims.is_empty() {
            let earlier = Arc::new(self);
            scope.readers.before_ghost = Some(Arc::clone(&earlier));
            scope.add_claims(move |claims| forward::<M, G, BeforeGhost>(earlier.own_claims(), claims));
        }
        scope
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// These bounds with another ghost, and without anything that reads a world.
    fn without_readers<H: Ghost<M>>(&self) -> Scope<M, H> {
        Scope {
            name: self.name,
            replicas: self.replicas,
            config: self.config.clone(),
            requests: self.requests.clone(),
            timers: self.timers.clone(),
            omits_timers: self.omits_timers,
            role_timers: self.role_timers.clone(),
            outlasts: self.outlasts.clone(),
            crashes: self.crashes,
            foretold: self.foretold,
            crash_within: self.crash_within,
            crash_takes: self.crash_takes,
            disk: self.disk,
            persist: self.persist,
            past: H::default,
            comeback: self.comeback,
            persistence: self.persistence,
            network: self.network,
            partitions: self.partitions,
            links: self.links,
            streams: self.streams,
            cuts: self.cuts,
            role: self.role.clone(),
            clients: None,
            codec: self.codec.clone(),
            call: self.call,
            ask: self.ask,
            bound: None,
            reduced: self.reduced,
            dead: self.dead,
            settings: self.settings.clone(),
            readers: Readers::default(),
            cache: self.cache.emptied(),
        }
    }
}

impl<M: Checkable, G> World<M, G> {
    fn without_ghost(&self) -> World<M> {
        World {
            nodes: self.nodes.clone(),
            network: self.network.clone(),
            outage: self.outage.clone(),
            connections: self.connections.clone(),
            clocks: self.clocks.clone(),
            left: self.left.clone(),
            ghost: Shared::new(()),
            follower: self.follower.clone(),
        }
    }
}

/// The claims that were added before the ghost.
struct BeforeGhost;

impl<M: Checkable, G: Ghost<M>> Source<M, G> for BeforeGhost {
    type Ghost = ();

    fn with_claim<T>(
        scope: &Scope<M, G>,
        index: usize,
        call: impl FnOnce(&Scope<M>, Claim<Scope<M>>) -> T,
    ) -> T {
        let earlier = scope.readers.before_ghost.as_ref().expect("expected the scope that had these claims");
        // A claim may ask its model for a step, so that model needs the final bounds.
        let model = scope.cache.ghostless(|| {
            let bounds = scope.without_readers::<()>().forgetting();
            let Scope { clients, bound, readers, .. } = Scope::clone(earlier);
            Scope { clients, bound, readers, ..bounds }
        });
        call(&model, earlier.own_claims()[index])
    }

    fn world(world: &World<M, G>) -> Cow<'_, World<M>> {
        Cow::Owned(world.without_ghost())
    }
}
