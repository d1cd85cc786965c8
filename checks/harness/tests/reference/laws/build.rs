//! Makes the calls of a drawn scope, in their order.

use super::Drawn;
use super::calls::{Call, Claimed, Roles};
use crate::case::{MAX_TRUNCATED, PHASES};
use crate::subject::{History, Setup, Subject, Tabled};
use quorate::prelude::*;
use quorate::refine::Followed;
use quorate::world::{Clock, DiskFaults};
use std::time::Duration;

/// The calls `.ghost()` and `.following(..)` change the type of a scope.
pub(super) enum Built {
    Bare(Scope<Tabled>),
    WithGhost(Subject),
    WithModel(Followed<Tabled, Notices>),
    WithBoth(Followed<Tabled, Notices, History>),
}

/// Makes a call that keeps the type. Each type has its own methods, so this compiles only if each has them all.
macro_rules! call {
    ($scope:ident, $call:ident, $drawn:ident) => {
        match $call {
            Call::Ghost | Call::Following => unreachable!("a scope has one ghost and one model"),
            Call::Config => $scope.config(Setup::of(&$drawn.machine())),
            Call::Claim(claimed) => {
                let forbidden = $drawn.forbidden;
                $scope.claim(move |claims| add_claim(claims, claimed, forbidden))
            }
            Call::NotAssuming(kind) => $scope.not_assuming(kind),

            Call::Requests(count) => $scope.requests(vec![(); count.into()]),
            Call::Clients { times, offers_any } => {
                $scope.clients(times.into(), move |_, requests| requests.extend(offers_any.then_some(())))
            }
            Call::Asking => {
                $scope.asking(|world, id, ()| phase(world, id).is_some_and(|phase| phase % 2 == 0))
            }
            Call::Roles(roles) => $scope.roles(move |_, id| role(roles, id)),
            Call::AfterStart => $scope.after_start(),
            Call::Bound => $scope.bound("early phases", |world| phase(world, NodeId(0)) != Some(PHASES - 1)),

            Call::Timer { kind, times } => $scope.timer(kind, times),
            Call::TimerOfClient { kind, times } => $scope.timer_of(Role::CLIENT, kind, times),
            Call::NoOtherTimers => $scope.no_other_timers(),
            Call::RetryTimer { kind } => $scope.retry_timer(kind),
            Call::IdleTimer { kind } => $scope.idle_timer(kind),
            Call::OptionalTimer { kind, times } => $scope.optional_timer(kind, times),
            Call::Outlasts => $scope.outlasts(0, 1),
            Call::Choices => $scope.choices(),
            Call::Clock { drift } => $scope.clock(Clock::new(1, Duration::from_secs(1)).drift(drift)),

            Call::Crashes(times) => $scope.crashes(times),
            Call::CrashesBetweenOutputs => $scope.crashes_between_outputs(),
            Call::RestartsLater => $scope.restarts_later(),
            Call::AtomicWrites => $scope.atomic_writes(),
            Call::SlowDisk => $scope.slow_disk(),
            Call::DiskFaults { truncations, reverts, clones } => $scope.disk_faults(
                DiskFaults::new().truncations(truncations, MAX_TRUNCATED).reverts(reverts).clones(clones),
            ),
            Call::Marking => $scope.marking(|disk, mark| *disk = (*disk + mark) % 3),
            Call::ThroughBytes => $scope.through_bytes(),

            Call::Lossy { lost, repeated } => $scope.lossy(lost, repeated),
            Call::Fifo(cuts) => $scope.fifo(cuts),
            Call::Partitions(times) => $scope.partitions(times),
            Call::Links(times) => $scope.links(times),
            Call::Connections(cuts) => $scope.connections(cuts),

            Call::Forgetting => $scope.forgetting(),
            Call::Repeats(total) => $scope.repeats(total.into()),
        }
    };
}
pub(super) use call;

impl Drawn {
    pub(super) fn build(&self) -> Built {
        // Until `.config`, the scope has a machine whose rows are in another order.
        let mut other = self.machine();
        for table in &mut other.tables {
            table.reverse();
        }

        // Repeated steps take long, and test only the machine.
        let scope = Scope::new("drawn", self.tables.len() as u16, Setup::of(&other)).repeats(0);
        self.calls.iter().fold(Built::Bare(scope), |built, call| built.after(*call, self))
    }

    /// The scope, which must have its ghost and no model.
    pub(super) fn scope(&self) -> Subject {
        let Built::WithGhost(scope) = self.build() else { unreachable!("expected only a ghost: {self:?}") };
        scope
    }
}

impl Built {
    fn after(self, call: Call, drawn: &Drawn) -> Built {
        match (self, call) {
            (Built::Bare(scope), Call::Ghost) => Built::WithGhost(scope.ghost()),
            (Built::WithModel(scope), Call::Ghost) => Built::WithBoth(scope.ghost()),
            (Built::Bare(scope), Call::Following) => Built::WithModel(scope.following(Notices)),
            (Built::WithGhost(scope), Call::Following) => Built::WithBoth(scope.following(Notices)),

            (Built::Bare(scope), _) => Built::Bare(call!(scope, call, drawn)),
            (Built::WithGhost(scope), _) => Built::WithGhost(call!(scope, call, drawn)),
            (Built::WithModel(scope), _) => Built::WithModel(call!(scope, call, drawn)),
            (Built::WithBoth(scope), _) => Built::WithBoth(call!(scope, call, drawn)),
        }
    }
}

fn phase<G>(world: &World<Tabled, G>, id: NodeId) -> Option<u8> {
    world.machine(id).map(|machine| machine.phase)
}

pub(super) fn role(roles: Roles, id: NodeId) -> Role {
    match roles {
        Roles::OneClient if id == NodeId(1) => Role::CLIENT,
        Roles::OneClient => Role::REPLICA,
        Roles::NobodyCrashes => Role { crashes: false, ..Role::REPLICA },
        Roles::NobodyIsAsked => Role { is_asked: false, ..Role::REPLICA },
    }
}

fn add_claim<G: Ghost<Tabled>>(claims: &mut Claims<Scope<Tabled, G>>, claimed: Claimed, forbidden: u8) {
    let is_reached = move |scope: &Scope<Tabled, G>, world: &World<Tabled, G>| {
        phase(world, NodeId(scope.replicas - 1)) == Some(forbidden)
    };

    match claimed {
        Claimed::Invariant => claims
            .named("state", "the forbidden phase is not reached")
            .always(move |scope, world| !is_reached(scope, world)),
        Claimed::Step => claims
            .named("step", "notice 1 is never published")
            .every_step(|step| !step.seen().contains(&Observation::Published(1))),
        Claimed::End => claims.named("end", "runs end in the forbidden phase").at_end(is_reached),
        Claimed::Liveness => claims.named("live", "the forbidden phase is reached").eventually(is_reached),
    };
}

/// A model in which no notice is lower than an earlier one. Its state is the latest notice.
pub(super) struct Notices;

impl Model for Notices {
    type State = Option<u8>;
    type Action = u8;

    fn init_states(&self) -> Vec<Option<u8>> {
        vec![None]
    }

    fn actions(&self, latest: &Option<u8>, notices: &mut Vec<u8>) {
        notices.extend(latest.unwrap_or(0)..2);
    }

    fn next_state(&self, _: &Option<u8>, notice: u8) -> Option<Option<u8>> {
        Some(Some(notice))
    }
}

impl Spec for Notices {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("publish")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("publish")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Describes<Tabled> for Notices {
    fn action(&self, _: NodeId, seen: &Observation<Tabled>) -> Option<u8> {
        let Observation::Published(notice) = seen else { return None };
        Some(*notice)
    }
}
