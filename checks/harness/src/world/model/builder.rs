//! The builder methods of a scope: each sets one bound, and [`Scope::world`] builds the model.

use crate::world::{
    BoundFn, Checkable, Ghost, NetworkKind, Persistence, Postcard, RequestsFn, RestartPolicy, Role, Scope,
    Streams, WorldModel,
};
use quorate_machine::{Connected, Machine, NodeId};
use std::sync::Arc;

/// Builder methods.
impl<M: Machine, G> Scope<M, G> {
    /// Sets the script: clients send these requests in this order, each once, to any replica. Replaces an
    /// earlier script. A run has at most 65,535 requests.
    pub fn requests(mut self, script: impl IntoIterator<Item = M::Request>) -> Self {
        self.requests = script.into_iter().collect();
        self
    }

    /// After the scripted requests, clients send up to `times` more requests in total. `ask` lists the requests
    /// that may come next.
    pub fn clients(mut self, times: u16, ask: RequestsFn<M, G>) -> Self {
        self.clients = Some((times, ask));
        self
    }

    /// Timers of this kind fire up to `times` times, summed over all replicas. A check fails if a replica
    /// sets a kind of timer that has no budget. Use a budget of 0 to exclude a kind on purpose.
    pub fn timer(mut self, kind: M::TimerKind, times: u8) -> Self {
        self.timers.insert(kind, times);
        self.paced(kind, None)
    }

    /// Disables every kind of timer that has no budget. By default, setting such a timer fails the check. The
    /// result lists the disabled kinds that replicas did set.
    pub fn no_other_timers(mut self) -> Self {
        self.omits_timers = true;
        self
    }

    /// Gives the nodes of `role` their own budget: their timers of this kind fire up to `times` times in
    /// total. The budget of [`Scope::timer`] then applies only to the other nodes.
    ///
    /// With `.timer_of(Role::SERVER, Tick, 1).timer_of(Role::CLIENT, Tick, 3)`, clients cannot use up the tick of the servers.
    pub fn timer_of(mut self, role: Role, kind: M::TimerKind, times: u8) -> Self {
        self.role_timers.insert((kind, role.name), times);
        self
    }

    /// Declares that a `longer` timer lasts at least as long as a `shorter` timer, even on different replicas.
    /// If the longer timer is set while the shorter one is running, it fires after the shorter one. By default,
    /// timers fire in any order. Use this to state the bounded clock drift that a lease protocol relies on.
    ///
    /// ```
    /// use quorate::engine::{Options, search};
    /// use quorate::prelude::*;
    ///
    #[doc = include_str!("../../../snippets/lease.rs")]
    ///
    /// let scope = Scope::<Party>::new("lend", 2, ()).timer(Clock::Lease, 1).timer(Clock::Patience, 1);
    /// let world = |scope: Scope<Party>| scope.world().claim(|claims| {
    ///     claims.always("one", "at most one party holds the item", |_, world: &World<Party>| {
    ///         ![OWNER, GUEST].iter().all(|id| world.machine(*id).is_some_and(|party| party.has_it))
    ///     });
    /// });
    /// quorate::test::complete(world(scope.clone().outlasts(Clock::Patience, Clock::Lease)));
    ///
    /// // Without the ordering, both parties can hold the item at once.
    /// let report = search(&world(scope), &Options::single());
    /// assert!(report.finding("one").is_some_and(|finding| finding.verdict.run().is_some()));
    /// ```
    ///
    /// A check fails unless both kinds have a budget above 0 ([`Scope::timer`](Scope#method.timer)). The
    /// shorter kind needs one firing for each replica that sets it. Once its budget is used up, a longer
    /// timer that waits for it never fires, and the result has a line that says so.
    ///
    /// All replicas start together, so the first timers of different replicas fire in any order. A crashed
    /// replica stays down for a while, as with [`Scope::restarts_later`](Scope#method.restarts_later),
    /// because the other replicas' clocks keep running.
    pub fn outlasts(mut self, longer: M::TimerKind, shorter: M::TimerKind) -> Self {
        self.outlasts.push((longer, shorter));
        self.comeback = RestartPolicy::Later;
        self
    }

    /// Replicas crash up to `times` times in total. A crashed replica loses its memory and any suffix of its unsynced
    /// writes, and restarts immediately.
    ///
    /// A sync is then a separate event, and a node is at most [`MAX_UNSYNCED_STEPS`](crate::world::MAX_UNSYNCED_STEPS)
    /// steps ahead of its disk. [`Scope::slow_disk`] lifts that bound, and [`Scope::atomic_writes`] loses no write.
    pub fn crashes(mut self, times: u8) -> Self {
        self.crashes = times;
        self
    }

    /// Also lets a replica crash while it handles an input, between two of the resulting outputs.
    pub fn crashes_between_outputs(mut self) -> Self {
        self.crash_within = true;
        self
    }

    /// A crashed replica stays down for a while: its restart is a separate event.
    pub fn restarts_later(mut self) -> Self {
        self.comeback = RestartPolicy::Later;
        self
    }

    /// Takes the first start for granted: the nodes start in the order of their ids, their first writes are synced, and no
    /// step claim or mapping sees it. Use this if the first start only replays a prepared past. The setting is stored in
    /// [`Scope::streams`], so do not assign that field afterwards.
    pub fn after_start(mut self) -> Self {
        self.streams.get_or_insert_with(Streams::none).is_after_start = true;
        self
    }

    /// Assumes that every write is durable before anything else happens, so that a crash loses none. A search has fewer
    /// states then, but cannot find a missing barrier. Its verdict names the assumption.
    pub fn atomic_writes(mut self) -> Self {
        self.persistence = Persistence::Atomic;
        self
    }

    /// Writes become durable only at a sync, which is a separate event, also in a scope without crashes. A node may take
    /// any number of steps before its sync, and a check fails if it never takes one.
    pub fn slow_disk(mut self) -> Self {
        self.persistence = Persistence::Asynchronous;
        self
    }

    /// The network delivers each message once, except that it may lose `lost` messages and duplicate
    /// `repeated` messages. By default, any message may arrive late, repeatedly, or never. The default covers
    /// more behaviour, and often has fewer states.
    pub fn lossy(mut self, lost: u8, repeated: u8) -> Self {
        self.network = NetworkKind::Lossy { drops: lost, duplicates: repeated };
        self
    }

    /// Messages from one node to another arrive in order, as on a TCP connection. Connections break up to `cuts` times
    /// in total. Each cut loses any number of consecutive messages in one direction, and then the sender reconnects.
    /// Neither node is notified. A crash also breaks the connections of its node, without using this budget.
    ///
    /// This assumes that a receiver stops reading an old connection before it reads a new one. Otherwise use
    /// [`Scope::lossy`], which reorders. A cut is an event of the kind `drop`, and `cuts` is the budget of losses in
    /// [`Scope::network`]. The order is stored in [`Scope::streams`], so do not assign that field afterwards.
    pub fn fifo(mut self, cuts: u8) -> Self {
        self.streams = Some(Streams { is_fifo: true, ..self.streams.unwrap_or_else(Streams::none) });
        self.lossy(cuts, 0)
    }

    /// The network partitions into two sides up to `times` times, and may heal. Only a lossy network can
    /// partition, so a monotone network becomes [`Scope::lossy`] with no other losses.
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

    /// Enables ordered connections, which may break up to `cuts` times in total. A message that names a
    /// [`Connection`](quorate_machine::Connection) travels over it in FIFO order until it breaks.
    pub fn connections(mut self, cuts: u8) -> Self
    where
        M: Connected,
    {
        let Streams { is_fifo, paces, is_after_start, .. } = self.streams.unwrap_or_else(Streams::none);
        self.streams = Some(Streams { is_fifo, paces, is_after_start, ..Streams::of() });
        self.cuts = cuts;
        self
    }

    /// Sets the role of each node, which determines whether it gets requests, crashes and restarts.
    pub fn roles(mut self, role: fn(&M::Config, NodeId) -> Role) -> Self {
        self.role = role;
        self
    }

    /// Adds a custom bound: a description and a predicate. No step of any kind (timer, message, crash) may
    /// lead to a world where the predicate is false. A bound can therefore hide the bug that you are looking
    /// for, so the result lists the kinds of steps that it excluded. To order timers, use
    /// [`Scope::outlasts`](Scope#method.outlasts), which excludes no message.
    pub fn bound(mut self, words: &'static str, within: BoundFn<M, G>) -> Self {
        self.bound = Some((words, within));
        self
    }

    /// Round-trips every message and every write through the [`Postcard`] codec. After a crash, recovery reads
    /// a log with a torn tail.
    pub fn through_bytes(mut self) -> Self {
        self.codec = Some(Arc::new(Postcard));
        self
    }

    /// Builds the world model for this scope. It has no claims yet: see [`WorldModel::claim`].
    pub fn world(self) -> WorldModel<M, G>
    where
        M: Checkable,
        G: Ghost<M>,
    {
        WorldModel::new(self)
    }
}
