//! End-to-end claims about a balancer that gets its hosts from the registry. They cover the registry, its
//! watch client and the picker together.
//!
//! A client's balancer is a function of the answers that the client has received. So the claims rebuild it
//! from those answers whenever a new one arrives, and check each host that it can pick.

use super::{
    history::{History, all},
    machine::{Of, Serving},
};
use crate::legacy::recent::Recent;
use quorate::world::{Event, Member, World, WorldModel};
use quorate_core::balance::{
    Config, Picker,
    health::Status,
    open,
    registry::{self, Found, Record},
    store::{self, Store},
    watch,
};
use quorate_flat::Set;
use quorate_machine::{NodeId, Replicated};
use quorate_spec::words::{named, or_none};
use quorate_spec::{Claims, Violation};
use std::{rc::Rc, sync::Arc};

type Model<S> = WorldModel<Of<S>, History>;
type Here<S> = World<Of<S>, History>;

/// Random numbers that together make the picker select every host. The low 32 bits select the first host, so
/// the values are spread over that range, and there are more values than hosts.
const RANDOM: [u64; 5] = [0, 1 << 30, 1 << 31, 3 << 30, u32::MAX as u64];

/// Adds the claims about which hosts a client's balancer picks.
pub fn claims<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always_step(
            "RB-S1-registry",
            "a balancer that follows the registry uses each answer as soon as it arrives",
            |_, _, event, after| balanced(event, after).is_none_or(|balanced| balanced.old == balanced.new),
        )
        .because(why_misrouted)
        .when_step(|_, _, event, after| {
            balanced(event, after).is_some_and(|balanced| !balanced.new.is_empty())
        })
        .always_step(
            "RB-S13-registry",
            "a balancer that follows the registry sends requests only to registered, healthy instances",
            |_, _, event, after| {
                balanced(event, after).is_none_or(|balanced| balanced.uses_only_healthy_hosts())
            },
        )
        .because(why_misrouted)
        .when_step(|_, _, event, after| {
            balanced(event, after).is_some_and(|balanced| !balanced.new.is_empty())
        })
        .always_step(
            "RB-S2-registry",
            "a balancer that follows the registry stops using an instance that has failed or was removed",
            |_, _, event, after| balanced(event, after).is_none_or(|balanced| balanced.avoids_failed_hosts()),
        )
        .because(why_misrouted)
        .when_step(|_, _, event, after| {
            balanced(event, after).is_some_and(|balanced| !balanced.failed.is_empty())
        })
        .always_step(
            "RB-S18-registry",
            "a balancer that follows the registry has the members, health and weights of one answer",
            |_, _, event, after| {
                balanced(event, after).is_none_or(|balanced| balanced.shown == balanced.listed)
            },
        )
        .because(why_mixed)
        .when_step(|_, _, event, after| balanced(event, after).is_some())
        .at_end(
            "RB-L2-registry",
            "a balancer that follows the registry eventually uses every healthy instance",
            |_, world| {
                let healthy = healthy(&records(&world.ghost().store));
                clients(world).all(|client| used(world, client).is_some_and(|used| used.new == healthy))
            },
        )
        .because(why_unused);
}

/// The hosts that a client's balancer can pick, and the hosts that the registry's answers list.
struct Balanced {
    /// The hosts that are healthy in the last answer.
    healthy: Set<u64>,
    /// The hosts picked by a picker that was already in use before the last answer arrived.
    old: Set<u64>,
    /// The hosts picked by a picker that was created after the last answer arrived.
    new: Set<u64>,
    /// The hosts that were healthy in an earlier answer, and are down or removed in the last.
    failed: Set<u64>,
    /// The members in the last answer, each with its weight if it is healthy.
    listed: Set<(u64, Option<u64>)>,
    /// The members and weights in the snapshot of the picker that was already in use.
    shown: Set<(u64, Option<u64>)>,
}

impl Balanced {
    /// RB-S2: no picker uses a failed or removed host. Compare grpc-go#5274.
    #[inline]
    fn avoids_failed_hosts(&self) -> bool {
        !self.failed.iter().any(|host| self.old.contains(host) || self.new.contains(host))
    }

    /// RB-S13: a new picker uses only healthy hosts.
    #[inline]
    fn uses_only_healthy_hosts(&self) -> bool {
        self.new.iter().all(|host| self.healthy.contains(host))
    }
}

fn clients<S: Serving>(world: &Here<S>) -> impl Iterator<Item = NodeId> {
    let nodes = (0..).map(NodeId).zip(world.nodes());
    let is_client = |node: &quorate::world::Node<Of<S>>| {
        matches!(node.driver().map(|driver| driver.machine()), Some(Member::Client(_)))
    };
    nodes.filter(move |(_, node)| is_client(node)).map(|(id, _)| id)
}

/// If `event` delivers a message to a client, the hosts that the client's balancer uses afterwards.
fn balanced<S: Serving>(event: &Event<Of<S>>, after: &Here<S>) -> Option<Rc<Balanced>> {
    // Eight predicates ask on every step, and the result depends only on the history and the client.
    thread_local!(static BALANCERS: Recent<Option<Rc<Balanced>>> = Recent::new());
    let Event::Deliver(envelope) = event else { return None };
    envelope.message.connection()?;
    BALANCERS
        .with(|recent| recent.get((after.ghost(), envelope.to), || used(after, envelope.to).map(Rc::new)))
}

fn used<S: Serving>(world: &Here<S>, client: NodeId) -> Option<Balanced> {
    let answers = world.ghost().heard.as_ref()?.get(&client)?;
    let lists: Vec<&[Record]> = answers.iter().map(|answer| instances(answer)).collect();
    let last = lists.last()?;
    // Panic mode is off, because it would send requests to all instances.
    let (mut publisher, mut old) = open(Config { panic_threshold: 0, ..Config::default() }).ok()?;
    for list in &lists {
        choices(&mut old);
        publisher.publish(&watch::changes(publisher.members(), list));
    }
    let snapshot = old.snapshot();
    let taking = snapshot.hosts.iter().map(|host| (host.id.0, Some(host.weight)));
    let shown = taking.chain(snapshot.passed.iter().map(|(host, _)| (host.0, None))).collect();
    let weight =
        |record: &Record| (record.status() != Status::Critical).then_some(record.instance.weight.into());
    let listed = last.iter().map(|record| (record.incarnation.0, weight(record))).collect();
    let now = healthy(last);
    let failed = lists.iter().flat_map(|list| healthy(list)).filter(|host| !now.contains(host)).collect();
    let (old, new) = (choices(&mut old), choices(&mut publisher.picker()));
    Some(Balanced { healthy: now, old, new, failed, listed, shown })
}

#[inline]
fn choices(picker: &mut Picker) -> Set<u64> {
    RANDOM.iter().filter_map(|random| picker.peek(*random).ok()).map(|host| host.0).collect()
}

#[inline]
fn healthy(records: &[Record]) -> Set<u64> {
    let healthy = records.iter().filter(|record| record.status() != Status::Critical);
    healthy.map(|record| record.incarnation.0).collect()
}

#[inline]
fn records(store: &Store) -> Vec<Record> {
    instances(&Arc::new(store.query(&all()))).to_vec()
}

#[inline]
fn instances(answer: &store::Answer) -> &[Record] {
    match answer {
        store::Answer::Registry(registry::Answer { found: Found::Instances(instances), .. }) => instances,
        _ => &[],
    }
}

fn why_misrouted<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (event, after) = (run.step()?.event, run.last);
    let Balanced { healthy, old, new, .. } = &*balanced(event, after)?;
    let [healthy, old, new] = [healthy, old, new].map(|hosts| named("host", hosts.iter()));
    Some(format!(
        "the last answer has {healthy} as healthy, but a picker in use picks {old}, and a new picker \
         {new}"
    ))
}

fn why_mixed<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (event, after) = (run.step()?.event, run.last);
    let Balanced { listed, shown, .. } = &*balanced(event, after)?;
    let [listed, shown] = [listed, shown]
        .map(|hosts| named("host", hosts.iter().map(|it| format!("{} (weight {})", it.0, or_none(it.1)))));
    Some(format!("the last answer lists {listed}, but the balancer has {shown}"))
}

fn why_unused<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    let healthy = healthy(&records(&world.ghost().store));
    let picked = |client| used(world, client).map(|used| used.new);
    let client = clients(world).find(|client| picked(*client).as_ref() != Some(&healthy))?;
    Some(format!(
        "the registry has {}, but {} ends up using {}",
        named("healthy host", healthy),
        model.scope().name_of(client),
        named("host", picked(client).unwrap_or_default())
    ))
}
