//! Lets bounds and claims come after `.following`. Each method changes the scope, and lets that follow the model again.

use super::{Describes, Followed};
use crate::world::{Checkable, Clock, DiskFaults, Ghost, Role, Scope, World};
use quorate_machine::{Connected, NodeId};
use quorate_spec::Claims;
use std::sync::Arc;

macro_rules! forward {
    ($($method:ident($($argument:ident: $type:ty),*);)*) => {$(
        #[doc = concat!("See [`Scope::", stringify!($method), "`](Scope#method.", stringify!($method), ").")]
        #[must_use]
        pub fn $method(self, $($argument: $type),*) -> Self {
            self.with_scope(|scope| scope.$method($($argument),*))
        }
    )*};
}

impl<M: Checkable, S: Describes<M>, G: Ghost<M>> Followed<M, S, G> {
    forward! {
        config(config: M::Config);
        requests(script: impl IntoIterator<Item = M::Request>);
        clients(times: u16, ask: impl Fn(&World<M, G>, &mut Vec<M::Request>) + Send + Sync + 'static);
        asking(allows: impl Fn(&World<M, G>, NodeId, &M::Request) -> bool + Send + Sync + 'static);
        roles(role: impl Fn(&M::Config, NodeId) -> Role + Send + Sync + 'static);
        after_start();

        timer(kind: M::TimerKind, times: u8);
        timer_of(role: Role, kind: M::TimerKind, times: u8);
        no_other_timers();
        retry_timer(kind: M::TimerKind);
        idle_timer(kind: M::TimerKind);
        optional_timer(kind: M::TimerKind, times: u8);
        outlasts(longer: M::TimerKind, shorter: M::TimerKind);
        choices();
        clock(clock: Clock);

        crashes(times: u8);
        crashes_between_outputs();
        restarts_later();
        atomic_writes();
        slow_disk();
        disk_faults(faults: DiskFaults);
        marking(mark: impl Fn(&mut M::Durable, u8) + Send + Sync + 'static);
        through_bytes();

        lossy(lost: u8, repeated: u8);
        fifo(cuts: u8);
        partitions(times: u8);
        links(times: u8);

        bound(words: &'static str, within: impl Fn(&World<M, G>) -> bool + Send + Sync + 'static);
        claim(claims: impl Fn(&mut Claims<Scope<M, G>>) + Send + Sync + 'static);
        not_assuming(kind: &'static str);
        forgetting();
        repeats(total: usize);
    }

    /// See [`Scope::connections`].
    #[must_use]
    pub fn connections(self, cuts: u8) -> Self
    where
        M: Connected,
    {
        self.with_scope(|scope| scope.connections(cuts))
    }

    fn with_scope<H: Ghost<M>>(self, change: impl FnOnce(Scope<M, G>) -> Scope<M, H>) -> Followed<M, S, H> {
        let model = Arc::clone(&self.mapping().actions.model);
        let mut changed = change(self.mapping().scope.clone()).following_shared(model);
        changed.place = self.place;
        changed
    }
}

impl<M: Checkable, S: Describes<M>> Followed<M, S> {
    /// See [`Scope::ghost`].
    #[must_use]
    pub fn ghost<G: Ghost<M>>(self) -> Followed<M, S, G> {
        self.with_scope(Scope::ghost)
    }
}
