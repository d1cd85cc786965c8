//! Random runs of the whole node: both protocols, locks, probes, snapshots and changes of the members, under all faults. Each step is
//! checked against all models.
//!
//! A world with one-way links has at most eight parties. They are the servers, then the lock clients, then a client of the tree,
//! and last the operator, who also uses the catalog.

mod backups;
mod bare_quorum;
mod coverage;
mod mix;
pub(crate) mod proptest;
mod room;
mod stalls;

use mix::{Ingredient, Mix};
use quorate::check::Sampling;
use quorate::registry::Registry;
use quorate::simulate::{Random, SeededRuns};
use quorate::trace::Form;
use quorate::world::{CrashLoss, Event, Member};
use quorate_checks_lock::recipe as locks;
use quorate_checks_node::BALLOT;
use quorate_checks_node::client::{Action, Client};
use quorate_checks_node::history::{History, Party};
use quorate_checks_node::members::runs::{self as members, OPERATOR};
use quorate_checks_node::property::Property;
use quorate_checks_node::refine::{self, Refining};
use quorate_checks_node::start::{self, Bounds, Model, State};
use quorate_checks_node::{PROTOCOL, agent, forgetting, property, random, sessions};
use quorate_core::node::{Config, Request, Timer};
use quorate_core::paxos::TimerKind;
use quorate_machine::NodeId;
use quorate_spec::Tier;

const TREE_CLIENT: NodeId = NodeId(6);

const STEPS: usize = 3_000;

#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let three = "three servers and three lock clients; each run draws its features and faults";
    let four = "as whole, with two lock clients, and a fourth server that may join";
    let batches = [
        (Tier::Full, "whole", three, 3, 0..7),
        (Tier::Full, "whole-members", four, 4, 100..107),
        (Tier::Deep, "whole-long", three, 3, 1_000..1_400),
        (Tier::Deep, "whole-members-long", four, 4, 2_000..2_150),
    ];

    for (tier, name, says, servers, seeds) in batches {
        let scope = scope(name, settings(Config::new(random::FOUNDERS)), servers);
        let sampling = Sampling::new(
            PROTOCOL,
            "cluster",
            model(scope, &agent::runs::PROPERTIES, (tier != Tier::Deep).then_some(coverage::ACTIONS)),
            Form::serde().dotted(BALLOT).beside_specification(),
        )
        .scope(name, says)
        .plan(SeededRuns { seeds, steps: STEPS })
        .pick(pick);
        let sampling = if tier == Tier::Deep {
            sampling.tally(coverage::tally)
        } else {
            sampling.exercised(coverage::EVENTS).untested(coverage::RARE_CLAIMS)
        };
        registry.add(sampling.in_tier(tier));
    }
}

/// The world with all models, the properties of ZooKeeper's side and of the membership, and the `further` ones. The
/// runs must take the models' `actions`, or else all.
fn model(scope: Bounds, further: &[Property], actions: Option<&'static [&'static str]>) -> Refining {
    let properties = [&members::PROPERTIES[..], &sessions::PROPERTIES, &locks::runs::PROPERTIES, further];
    let model = random::model(scope).claim(property::lease).claim(forgetting::property::no_false_accusation);
    let model = properties.concat().into_iter().fold(model, Model::claim).claim(bare_quorum::grants_a_lock);

    let mut layers = sessions::layers();
    layers.extend(locks::runs::layers());
    layers.extend(agent::runs::layers());
    // The guards of this model imply its state claims, whose cost grows with the square of the log.
    layers.push(refine::members::layer(None).only(&[]));
    if let Some(actions) = actions {
        layers = layers.into_iter().map(|layer| layer.waive_all_but(actions, coverage::RARE)).collect();
    }
    refine::refining(model, layers)
}

fn history() -> History {
    let history = History::with_clocks().and_changes().observing(refine::members::Observed::new());
    agent::runs::observing(locks::runs::observing(sessions::observing(history)))
}

fn settings(base: Config) -> Config {
    let mut config = random::cramped(base);
    config.max_session_ms = 16;
    config.container_ms = 0;
    config.retry_ticks = 5;
    config
}

/// The servers beyond the founders may join.
fn nodes(config: Config, servers: u16) -> Vec<Config> {
    let mut nodes = vec![config; servers.into()];
    let founders = config.log.replicas + config.log.observers;
    for joiner in &mut nodes[founders.into()..] {
        joiner.has_joined = true;
    }
    nodes
}

fn scope(name: &'static str, config: Config, servers: u16) -> Bounds {
    let mut cluster = start::elected(nodes(config, servers));
    agent::runs::prepare(&mut cluster);

    // No two clients have the same timeout.
    let timeout_ms = |id: NodeId| 2 * u32::from(id.0 + 1);
    let mut tree_client = Client::new(TREE_CLIENT, timeout_ms(TREE_CLIENT));
    start::perform(&mut cluster, TREE_CLIENT, &mut tree_client, locks::runs::SET_UP);

    let lockers = (servers..TREE_CLIENT.0).map(NodeId);
    let mut clients: Vec<Client> =
        lockers.map(|id| locks::runs::locker(id, servers, timeout_ms(id))).collect();
    clients.extend([tree_client, Client::new(OPERATOR, 0)]);

    let scope = random::with_faults(start::scope_from(name, &cluster, clients));
    let mut scope = start::with_bounded_drift(scope).clients(u16::MAX, requests);
    scope.crash_takes = CrashLoss::Either;
    scope.past = history;
    scope
}

fn requests(world: &State, requests: &mut Vec<Member<Request, Action>>) {
    random::requests(world, requests);
    requests.extend(locks::runs::requests(world).into_iter().map(Member::Client));
    requests.extend(agent::runs::requests(world).into_iter().map(Member::Client));
    requests.extend(room::requests(world).into_iter().map(Member::Server));
}

fn pick(model: &Refining, world: &State, random: &mut Random) -> Option<Event<Party>> {
    let mix = Mix::of(random.seed());
    random::draw(model.concrete(), world, random, &|event| mix.weight(event, || weight(mix, world, event)))
}

fn weight(mix: Mix, world: &State, event: &Event<Party>) -> usize {
    if let Event::Request { node, request: Member::Client(action), .. } = event
        && let Some(Member::Client(client)) = world.machine(*node)
    {
        if let Action::Catalog(_, _, call) = action {
            return if *node == OPERATOR { agent::runs::weight(*call) } else { 0 };
        }
        if mix.has(Ingredient::StalledHolders)
            && let Some(weight) = locks::runs::weight_if_stalled(client, *action)
        {
            return weight;
        }
        if let Some(weight) = locks::runs::weight(client, *action) {
            return weight;
        }
    }

    // A stalled leader's trial needs two periods of its election timer.
    if mix.has(Ingredient::StalledDisk) && event.node() == stalls::stalled(world) {
        match event {
            Event::Sync { .. } => return 0,
            Event::Timer { node, kind: Member::Server(Timer::Log(TimerKind::Election)) }
                if stalls::leads_behind_its_disk(world, *node) =>
            {
                return 300;
            }
            _ => {}
        }
    }

    // Timeouts need many ticks, and the log's own timers would use up the steps with their messages.
    match event {
        Event::Timer { kind: Member::Server(Timer::Tick), .. } => 400,
        Event::Timer {
            kind: Member::Server(Timer::Log(TimerKind::Heartbeat | TimerKind::Resend)), ..
        } => 50,
        Event::Timer { node, .. } if random::hears_a_leader(world, *node) => 3,
        Event::Timer { .. } => 150,
        Event::Deliver(_) | Event::Sync { .. } => random::weight(world, event) * 2,
        Event::Crash { .. } => 3,
        Event::Heal | Event::Restart { .. } => 40,
        _ => random::weight(world, event),
    }
}
