//! A property test of three servers and their lock clients against the model `recipe`.
//!
//! * **Drawn:** four to six clients, each with a server and a plan, and whether there are an election and
//!   crashes. Then a run of hundreds of steps: deliveries, ticks, cut connections, syncs and crashes.
//! * **Must hold:** each step is a step of the model (`refining`), and at most one client with an open session holds the
//!   lock. The `PROPERTIES` hold too: for example, tokens grow and waiters are served in order. A run that fails is shrunk.
//! * **Catches**, for example, a client that takes the lock when it is the last in the queue instead of the first (the
//!   mutant `last-in-the-queue-holds`), and a server that recovers wrongly (`restart-takes-votes-as-chosen`).

use super::prelude::{InFlight, Prelude};
use super::runs::{PROPERTIES, layers};
use quorate::check::ProptestCheck;
use quorate::proptest::collection::vec;
use quorate::proptest::prelude::{Strategy, any};
use quorate::proptest::sample::select;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate::world::Member;
use quorate_checks_node::client::locker::Plan;
use quorate_checks_node::refine::{Refining, refining};
use quorate_checks_node::scopes::{
    CANDIDATE, FOLLOWER, LEADER, settings, with_election, with_quiet_audit, with_ticks,
};
use quorate_checks_node::start::Bounds;
use quorate_checks_node::{BALLOT, PROTOCOL};
use quorate_core::node::Timer;
use quorate_core::paxos::TimerKind;
use quorate_machine::NodeId;

const VOTERS: u16 = 3;

#[inline]
pub(super) fn register(registry: &mut Registry) {
    registry.add(clients_refine_the_model());
}

#[inline]
fn clients_refine_the_model() -> ProptestCheck<Refining> {
    let says = "4 to 6 clients of three voters take, give up or keep the lock, with cut connections, expiries, crashes and an election";
    let cases = (contenders(), any::<bool>(), any::<bool>());
    // How a failing run is written: a ballot as `round.node.incarnation`, and the model's state beside the code's.
    let form = Form::serde().dotted(BALLOT).beside_specification();

    ProptestCheck::drawn(PROTOCOL, "locks", cases, cluster, form)
        .scope("lock-clients", says)
        .cases(60)
        .steps(500)
        // Frequent timeouts and faults would crowd out the messages.
        .rare(&["timer", "timer", "cut", "crash"])
}

/// A client that wants the lock.
#[derive(Clone, Debug)]
struct Contender {
    first_server: u16,
    plan: Plan,
}

fn contenders() -> impl Strategy<Value = Vec<Contender>> {
    // A client takes the lock and releases it, gives up if it must wait, takes it twice, or never releases it.
    let plans = select(vec![Plan::Release, Plan::Try, Plan::Repeat, Plan::Keep]);
    vec((0..VOTERS, plans).prop_map(|(first_server, plan)| Contender { first_server, plan }), 4..=6)
}

/// The production servers and clients of one case, with the claim that they refine the model.
fn cluster((contenders, has_election, has_crashes): (Vec<Contender>, bool, bool)) -> Refining {
    // Three voters and no observer. The leader needs room for a command of every client.
    let mut nodes = settings(VOTERS, 0);
    for config in &mut nodes {
        config.log.queue = 16;
        config.log.reads = 16;
    }

    // The prelude is a fixed run that comes before the drawn steps. It elects a leader, creates the lock's parent
    // znode, and opens each client's session.
    let mut prelude = Prelude::with_folder(nodes);
    for Contender { first_server, plan } in contenders {
        // A client that keeps the lock has a short session, so that the others can get it.
        if plan == Plan::Keep {
            prelude = prelude.short_lived();
        }
        let servers = Vec::from_iter((0..VOTERS).map(|turn| NodeId((first_server + turn) % VOTERS)));
        // The client tries the servers in this order. The prelude leaves its request to join the queue in flight.
        prelude = prelude.locker(&servers, plan, InFlight::Create);
    }

    // Servers audit each other to detect a disk that has lost writes. A quiet audit runs only after a start, so that
    // the steps go to the lock. Up to two client connections are cut.
    let scope = with_quiet_audit(prelude.scope("lock-clients")).connections(2);
    // Only the first leader's clock ticks, 24 times, so sessions expire mostly in the cases without an election.
    let scope = with_ticks(scope, &[(LEADER, 24)]);
    let scope = if has_election { with_election(scope) } else { scope };
    let scope = if has_crashes { with_crashes(scope, has_election) } else { scope };

    // `forgetting` turns off the checker's cache of steps, because random runs seldom meet a state twice.
    let mut world = scope.forgetting();
    for property in PROPERTIES {
        world = world.claim(property);
    }

    // The only layer is the mapping to `recipe`, with that model's claims, such as mutual exclusion.
    refining(world, layers())
}

/// Two crashes, in each of which a server loses its connections and its unsynced writes.
fn with_crashes(mut scope: Bounds, has_election: bool) -> Bounds {
    // Without an election, the leader's crash would end the run.
    let crashing: &[NodeId] =
        if has_election { &[LEADER, FOLLOWER, CANDIDATE] } else { &[FOLLOWER, CANDIDATE] };
    scope.config.server.crashing = crashing.to_vec();

    // A restarted server serves again once it has heard from the leader.
    scope.crashes(2).slow_disk().timer(Member::Server(Timer::Log(TimerKind::Heartbeat)), 6)
}
