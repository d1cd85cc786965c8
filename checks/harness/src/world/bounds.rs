//! A scope in one expression: each method sets one bound, and [`Scope::world`] makes a world of it.

use super::{
    BoundFn, Checkable, Ghost, NetworkKind, Persistence, Postcard, RequestsFn, RestartPolicy, Role, Scope,
    Streams, WorldModel,
};
use quorate_machine::{Connected, Machine, NodeId};
use std::sync::Arc;

/// The bounds, one after the other.
impl<M: Machine, G> Scope<M, G> {
    /// Clients ask this, in this order, each request once, of any replica. It replaces an earlier script.
    pub fn requests(mut self, script: impl IntoIterator<Item = M::Request>) -> Self {
        self.requests = script.into_iter().collect();
        self
    }

    /// Once the script is over, clients ask `times` requests in all. `ask` adds those that may come next.
    pub fn clients(mut self, times: u16, ask: RequestsFn<M, G>) -> Self {
        self.clients = Some((times, ask));
        self
    }

    /// Timers of this kind fire `times` times, over all replicas together. A check fails if a replica sets a kind that no
    /// call names. A budget of 0 leaves a kind out on purpose.
    pub fn timer(mut self, kind: M::TimerKind, times: u8) -> Self {
        self.timers.insert(kind, times);
        self
    }

    /// Leaves out every kind of timer that has no budget. The result names those that replicas set.
    pub fn no_other_timers(mut self) -> Self {
        self.omits_timers = true;
        self
    }

    /// Gives the nodes of `role` a budget of their own: their timers of this kind fire `times` times in all. The budget of
    /// [`Scope::timer`] then counts for the other nodes alone.
    ///
    /// With `.timer_of(Role::SERVER, Tick, 1).timer_of(Role::CLIENT, Tick, 3)`, clients cannot use up the tick of the servers.
    pub fn timer_of(mut self, role: Role, kind: M::TimerKind, times: u8) -> Self {
        self.role_timers.insert((kind, role.name), times);
        self
    }

    /// A timer of the kind `longer` takes at least as long as one of the kind `shorter`, on whatever replicas they run: if it is set
    /// while the shorter one runs, it fires after it. Without this, timers fire in any order. A protocol with leases relies on
    /// clocks that run about alike, and this says so.
    ///
    /// ```
    /// use quorate::engine::{Options, search};
    /// use quorate::prelude::*;
    ///
    #[doc = include_str!("../../snippets/lease.rs")]
    ///
    /// let scope = Scope::<Party>::new("lend", 2, ()).timer(Clock::Lease, 1).timer(Clock::Patience, 1);
    /// let world = |scope: Scope<Party>| scope.world().claim(|claims| {
    ///     claims.always("one", "one of them has it at most", |_, world: &World<Party>| {
    ///         ![OWNER, GUEST].iter().all(|id| world.machine(*id).is_some_and(|party| party.has_it))
    ///     });
    /// });
    /// quorate::test::complete(world(scope.clone().outlasts(Clock::Patience, Clock::Lease)));
    ///
    /// // Without clocks nobody can lend anything.
    /// let report = search(&world(scope), &Options::single());
    /// assert!(report.finding("one").is_some_and(|finding| finding.verdict.run().is_some()));
    /// ```
    ///
    /// A check fails unless both kinds have a budget above 0 ([`Scope::timer`](Scope#method.timer)).
    /// The shorter kind needs one firing for each replica that sets it: where it may fire
    /// no more, the longer one never does, and the result has a line that says so. All replicas start together, so the first timers of different replicas fire in any order.
    /// A replica that has crashed stays down for a while, as with
    /// [`Scope::restarts_later`](Scope#method.restarts_later), because the clocks of the others run on.
    pub fn outlasts(mut self, longer: M::TimerKind, shorter: M::TimerKind) -> Self {
        self.outlasts.push((longer, shorter));
        self.comeback = RestartPolicy::Later;
        self
    }

    /// Replicas crash `times` times in all. Each loses its memory and comes back at once.
    pub fn crashes(mut self, times: u8) -> Self {
        self.crashes = times;
        self
    }

    /// A crash may also fall between two outputs of one input.
    pub fn crashes_between_outputs(mut self) -> Self {
        self.crash_within = true;
        self
    }

    /// A replica that has crashed stays down for a while: its restart is an event of its own.
    pub fn restarts_later(mut self) -> Self {
        self.comeback = RestartPolicy::Later;
        self
    }

    /// Writes wait for a sync, which is an event of its own. A crash loses any suffix of those that were not synced.
    pub fn slow_disk(mut self) -> Self {
        self.persistence = Persistence::Asynchronous;
        self
    }

    /// The network delivers each message once, except that it may lose `drops` messages and repeat `duplicates`. Without
    /// this, any message may come late, again and again, or never, which is more, and often a smaller search.
    pub fn lossy(mut self, lost: u8, repeated: u8) -> Self {
        self.network = NetworkKind::Lossy { drops: lost, duplicates: repeated };
        self
    }

    /// The network splits in two up to `times` times, and may become whole again. Only a lossy network can, so one that is not
    /// becomes [`Scope::lossy`], without other losses.
    pub fn partitions(mut self, times: u8) -> Self {
        if self.network == NetworkKind::Monotone {
            self = self.lossy(0, 0);
        }
        self.partitions = times;
        self
    }

    /// Up to `times` links fail, each in one direction.
    pub fn links(mut self, times: u8) -> Self {
        self.links = times;
        self
    }

    /// Messages that name a [`Connection`](quorate_machine::Connection) travel over it, in order, until it is cut, which
    /// happens up to `cuts` times.
    pub fn connections(mut self, cuts: u8) -> Self
    where
        M: Connected,
    {
        (self.streams, self.cuts) = (Some(Streams::of()), cuts);
        self
    }

    /// The role of each node: who is asked, who crashes, who comes back.
    pub fn roles(mut self, role: fn(&M::Config, NodeId) -> Role) -> Self {
        self.role = role;
        self
    }

    /// A further bound, in words and as a predicate. No step leads to a world for which it does not hold: be it a timer, a message
    /// or a crash. So a bound can hide the very mistake that you look for, and the result names the kinds of steps that it keeps
    /// out. For the order of timers there is [`Scope::outlasts`](Scope#method.outlasts), which keeps out no message.
    pub fn bound(mut self, words: &'static str, within: BoundFn<M, G>) -> Self {
        self.bound = Some((words, within));
        self
    }

    /// Every message and every write passes through the bytes of [`Postcard`], and recovery reads a torn log.
    pub fn through_bytes(mut self) -> Self {
        self.codec = Some(Arc::new(Postcard));
        self
    }

    /// The world within these bounds. It claims nothing yet: see [`WorldModel::claim`].
    pub fn world(self) -> WorldModel<M, G>
    where
        M: Checkable,
        G: Ghost<M>,
    {
        WorldModel::new(self)
    }
}
