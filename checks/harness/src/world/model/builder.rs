//! The builder methods of a scope: each sets one bound.

use crate::world::{
    Checkable, Ghost, NetworkKind, Persistence, Postcard, RestartPolicy, Role, Scope, Streams, World,
};
use quorate_machine::{Connected, NodeId};
use std::sync::Arc;

/// Builder methods.
impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Sets the machines' configuration.
    pub fn config(self, config: M::Config) -> Self {
        Scope { config, ..self }
    }

    /// Sets the script: clients send these requests in this order, each once, to any replica. Replaces an
    /// earlier script. A run has at most 65,535 requests.
    pub fn requests(mut self, script: impl IntoIterator<Item = M::Request>) -> Self {
        self.requests = script.into_iter().collect();
        self
    }

    /// After the scripted requests, clients send up to `times` more requests in total. `ask` lists the requests
    /// that may come next.
    pub fn clients(
        mut self,
        times: u16,
        ask: impl Fn(&World<M, G>, &mut Vec<M::Request>) + Send + Sync + 'static,
    ) -> Self {
        self.clients = Some((times, Arc::new(ask)));
        self
    }

    /// Timers of this kind fire up to `times` times, summed over all replicas. A check fails if a replica
    /// sets a kind of timer that has no budget. Use a budget of 0 to exclude a kind on purpose.
    pub fn timer(mut self, kind: M::TimerKind, times: u8) -> Self {
        self.timers.insert(kind, times);
        self.settings.paces.remove(&kind);
        self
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
    /// let world = |scope: Scope<Party>| scope.claim(|claims| {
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
    /// A sync is then a separate event, and a node has at most [`MAX_UNSYNCED_STEPS`](crate::world::MAX_UNSYNCED_STEPS)
    /// unsynced steps that write or repeat an input. [`Scope::slow_disk`] lifts that bound, and [`Scope::atomic_writes`]
    /// loses no write.
    pub fn crashes(mut self, times: u8) -> Self {
        self.crashes = times;
        self.settings.names_crashes = true;
        self
    }

    /// Also lets a replica crash while it handles an input, between two of the resulting outputs. These crashes use the
    /// budget of [`Scope::crashes`], and a check fails if the scope names none.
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
    /// step claim or mapping sees it. Use this if the first start only replays a prepared past.
    pub fn after_start(mut self) -> Self {
        self.settings.is_after_start = true;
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
    ///
    /// With [`Scope::fifo`], before or after this call, the links keep their order, and the larger budget of losses applies.
    pub fn lossy(mut self, lost: u8, repeated: u8) -> Self {
        self.settings.lost = lost;
        let drops = lost.max(self.settings.fifo_cuts.unwrap_or(0));
        self.network = NetworkKind::Lossy { drops, duplicates: repeated };
        self
    }

    /// Messages from one node to another arrive in order, as on a TCP connection. Connections break up to `cuts` times
    /// in total. Each cut loses any number of consecutive messages in one direction, and then the sender reconnects.
    /// Neither node is notified. A crash also breaks the connections of its node, without using this budget.
    ///
    /// This assumes that a receiver stops reading an old connection before it reads a new one. Otherwise use
    /// [`Scope::lossy`], which reorders. A cut is an event of the kind `drop`, and `cuts` is the budget of losses in
    /// [`Scope::network`].
    pub fn fifo(mut self, cuts: u8) -> Self {
        self.settings.fifo_cuts = Some(cuts);
        let duplicates = match self.network {
            NetworkKind::Monotone => 0,
            NetworkKind::Lossy { duplicates, .. } => duplicates,
        };
        self.network = NetworkKind::Lossy { drops: cuts.max(self.settings.lost), duplicates };
        self
    }

    /// The network partitions into two sides up to `times` times, and may heal.
    ///
    /// The default network may already withhold any message for any time, so partitions only add states there. They
    /// matter with [`Scope::lossy`] or [`Scope::fifo`].
    pub fn partitions(mut self, times: u8) -> Self {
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
        self.streams = Some(Streams::of());
        self.cuts = cuts;
        self
    }

    /// Sets the role of each node, which determines whether it gets requests, crashes and restarts.
    pub fn roles(mut self, role: impl Fn(&M::Config, NodeId) -> Role + Send + Sync + 'static) -> Self {
        self.role = Arc::new(role);
        self
    }

    /// Adds a custom bound: a description and a predicate. No step of any kind (timer, message, crash) may
    /// lead to a world where the predicate is false. A bound can therefore hide the bug that you are looking
    /// for, so the result lists the kinds of steps that it excluded. To order timers, use
    /// [`Scope::outlasts`](Scope#method.outlasts), which excludes no message.
    pub fn bound(
        mut self,
        words: &'static str,
        within: impl Fn(&World<M, G>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.bound = Some((words, Arc::new(within)));
        self
    }

    /// Round-trips every message and every write through the [`Postcard`] codec. After a crash, recovery reads
    /// a log with a torn tail.
    pub fn through_bytes(mut self) -> Self {
        self.codec = Some(Arc::new(Postcard));
        self
    }

    /// Disables the step cache. Use this for random runs: they rarely repeat a pair of state and input, so
    /// the cache would only fill the memory.
    pub fn forgetting(mut self) -> Self {
        self.cache.disable();
        self
    }

    /// Searches as if the local graph were too large to build. Benchmarks use this.
    #[doc(hidden)]
    pub fn without_local_graph(mut self) -> Self {
        self.settings.max_local_steps = 0;
        self
    }

    /// Makes a search skip covered states once it has taken this many steps. Tests and benchmarks use this.
    #[doc(hidden)]
    pub fn covering_after(mut self, steps: u64) -> Self {
        self.settings.covers_after_steps = steps;
        self
    }
}
