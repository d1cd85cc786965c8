//! A balancer that follows the registry: what registry, client and choice promise together.
//!
//! The balancer of a client is a function of the answers that the client has had. So it is built anew from them when there is
//! another one, and each of its choices is looked at.

use super::{
    history::{History, all},
    machine::{Of, Serving},
};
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
use quorate_spec::Claims;
use std::sync::Arc;

type Model<S> = WorldModel<Of<S>, History>;
type Here<S> = World<Of<S>, History>;

/// More random numbers than hosts. Their lower halves, which decide on the first host, are spread over the whole range.
const RANDOM: [u64; 5] = [0, 1 << 30, 1 << 31, 3 << 30, u32::MAX as u64];

/// Adds the claims.
pub fn claims<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always_step(
            "RB-S1-registry",
            "a balancer that follows the registry uses an answer from the moment at which it has it",
            |_, _, event, after| balanced(event, after).is_none_or(|balanced| balanced.old == balanced.new),
        )
        .when_step(|_, _, event, after| balanced(event, after).is_some_and(|balanced| !balanced.new.is_empty()))
        .always_step(
            "RB-S13-registry",
            "a balancer that follows the registry sends requests only to instances that are registered and well",
            |_, _, event, after| balanced(event, after).is_none_or(|balanced| balanced.uses_only_the_well()),
        )
        .when_step(|_, _, event, after| balanced(event, after).is_some_and(|balanced| !balanced.new.is_empty()))
        .always_step(
            "RB-S2-registry",
            "a balancer that follows the registry stops using an instance that has failed or was removed",
            |_, _, event, after| balanced(event, after).is_none_or(|balanced| balanced.avoids_the_fallen()),
        )
        .when_step(|_, _, event, after| balanced(event, after).is_some_and(|balanced| !balanced.fallen.is_empty()))
        .always_step(
            "RB-S18-registry",
            "a balancer that follows the registry has the members, health and weights of one answer",
            |_, _, event, after| balanced(event, after).is_none_or(|balanced| balanced.shown == balanced.listed),
        )
        .when_step(|_, _, event, after| balanced(event, after).is_some())
        .at_end(
            "RB-L2-registry",
            "in the end a balancer that follows the registry uses every instance that is well",
            |_, world| {
                let well = well(&records(&world.ghost().store));
                clients(world).all(|client| used(world, client).is_some_and(|used| used.new == well))
            },
        );
}

/// The hosts that a balancer uses.
struct Balanced {
    /// Those that are well in the last answer.
    well: Set<u64>,
    /// The choices of a picker that had chosen before this answer.
    old: Set<u64>,
    /// The choices of a new picker.
    new: Set<u64>,
    /// The hosts that were well in an earlier answer, and are down or gone in the last.
    fallen: Set<u64>,
    /// The members in the last answer, each with its weight if it is well.
    listed: Set<(u64, Option<u64>)>,
    /// The same, by the snapshot of the older picker.
    shown: Set<(u64, Option<u64>)>,
}

impl Balanced {
    /// RB-S2. grpc-go#5274.
    fn avoids_the_fallen(&self) -> bool {
        !self.fallen.iter().any(|host| self.old.contains(host) || self.new.contains(host))
    }

    /// RB-S13.
    fn uses_only_the_well(&self) -> bool {
        self.new.iter().all(|host| self.well.contains(host))
    }
}

fn clients<S: Serving>(world: &Here<S>) -> impl Iterator<Item = NodeId> {
    let nodes = (0..).map(NodeId).zip(world.nodes());
    let is_client = |node: &quorate::world::Node<Of<S>>| {
        matches!(node.driver().map(|driver| driver.machine()), Some(Member::Client(_)))
    };
    nodes.filter(move |(_, node)| is_client(node)).map(|(id, _)| id)
}

/// The hosts that the balancer of a client uses after this event has told it of a change.
fn balanced<S: Serving>(event: &Event<Of<S>>, after: &Here<S>) -> Option<Balanced> {
    let Event::Deliver(envelope) = event else { return None };
    used(after, envelope.to).filter(|_| envelope.message.connection().is_some())
}

fn used<S: Serving>(world: &Here<S>, client: NodeId) -> Option<Balanced> {
    let answers = world.ghost().heard.as_ref()?.get(&client)?;
    let lists: Vec<&[Record]> = answers.iter().map(|answer| instances(answer)).collect();
    let last = lists.last()?;
    // A panic would send requests to all instances.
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
    let now = well(last);
    let fallen = lists.iter().flat_map(|list| well(list)).filter(|host| !now.contains(host)).collect();
    let (old, new) = (choices(&mut old), choices(&mut publisher.picker()));
    Some(Balanced { well: now, old, new, fallen, listed, shown })
}

fn choices(picker: &mut Picker) -> Set<u64> {
    RANDOM.iter().filter_map(|random| picker.peek(*random).ok()).map(|host| host.0).collect()
}

fn well(records: &[Record]) -> Set<u64> {
    let well = records.iter().filter(|record| record.status() != Status::Critical);
    well.map(|record| record.incarnation.0).collect()
}

fn records(store: &Store) -> Vec<Record> {
    instances(&Arc::new(store.query(&all()))).to_vec()
}

fn instances(answer: &store::Answer) -> &[Record] {
    match answer {
        store::Answer::Registry(registry::Answer { found: Found::Instances(instances), .. }) => instances,
        _ => &[],
    }
}
