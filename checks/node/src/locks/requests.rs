//! A property test of every request of ZooKeeper's protocol, under drawn settings of access, quota and read-only mode.

use super::refine::{self, Locks};
use super::rules::Rule;
use super::{property, runs};
use crate::client::principal::Principal;
use crate::client::tree_action::{Target, TreeAction};
use crate::client::{Action, Client};
use crate::history::{History, Party};
use crate::property::Property;
use crate::refine::{Refining, refining};
use crate::start::{self, Model, Script, State};
use crate::{BALLOT, PROTOCOL, random};
use quorate::proptest::bool::weighted;
use quorate::proptest::option;
use quorate::proptest::prelude::Strategy;
use quorate::proptest::sample::select;
use quorate::registry::{ProptestCheck, Registry};
use quorate::simulate::Random;
use quorate::simulate::steer::any;
use quorate::trace::Form;
use quorate::world::{Event, Member};
use quorate_checks_faults::steered::Steered;
use quorate_core::lock::{Lifetime, Permissions, Zxid};
use quorate_core::node::{Config, Read, Request, Schemes, Timer, WatchKind, timed};
use quorate_machine::NodeId;
use quorate_spec::Claims;
use std::ops::Range;

/// The events among which a step is chosen.
const PROPOSALS: usize = 4;

/// The numbers of the requests that fall into an outage.
const OUTAGE: Range<u16> = 40..130;

#[derive(Clone, Debug)]
struct Case {
    skip_acl: bool,
    requires_digest: bool,
    quota_bytes: Option<u64>,
    /// The server that outlives the others in an outage, and then serves read-only connections.
    survivor: Option<NodeId>,
}

fn cases() -> impl Strategy<Value = Case> {
    let quotas = select(vec![None, Some(2_500), Some(4_000)]);
    let survivors = option::of((0..random::FOUNDERS).prop_map(NodeId));

    (weighted(0.15), weighted(0.25), quotas, survivors).prop_map(
        |(skip_acl, requires_digest, quota_bytes, survivor)| Case {
            skip_acl,
            requires_digest,
            quota_bytes,
            survivor,
        },
    )
}

fn config(case: &Case) -> Config {
    let mut config = random::cramped(timed::server_config(random::FOUNDERS));
    config.min_session_ms = 40;
    config.max_session_ms = 40;
    config.connect_ticks = 12;
    config.skip_acl = case.skip_acl;
    config.quota_bytes = case.quota_bytes;
    if case.requires_digest {
        config.required_schemes = Schemes::default().with("digest").expect("expected a known scheme");
    }
    config
}

fn model(case: Case) -> Steered<Refining> {
    let nodes = vec![config(&case); random::FOUNDERS.into()];
    let scope = start::scope("lock-requests", nodes, &[Script::default(); 2]);
    let mut scope = random::with_faults(scope).clients(u16::MAX, requests);
    scope.past = || runs::observing(History::default());

    let properties: [Property; 6] = [
        crate::property::agreement,
        property::results,
        property::watches,
        property::ended_session,
        admission,
        reached,
    ];
    let world = properties.into_iter().fold(scope.world().forgetting(), Model::claim);
    let layer = refine::layer().only(&[]).waive_all_but(&[], "no client takes the lock");
    Steered::new(refining(world, vec![layer]), move |model, world, random| {
        let weight = |event: &Event<Party>| weight(&case, world, event);
        random::draw_many(model.concrete(), world, random, &weight, PROPOSALS)
    })
}

fn locks(world: &State) -> &Locks {
    world.ghost().observer()
}

fn admission(claims: &mut Claims<Model>) {
    let text =
        "a request is refused for the quota, a missing login or a read-only connection exactly if it must be";
    claims
        .always("ND-S94", text, is_admitted_rightly)
        .when(|_, world| locks(world).findings.was_applied(Rule::Quota));
}

fn is_admitted_rightly(model: &Model, world: &State) -> Result<(), String> {
    let config = &model.scope().config.server.nodes[0];
    let version = locks(world).versions.newest();
    if version.skips_acl != config.skip_acl || version.quota != config.quota_bytes {
        return Err(
            "the replicated state lacks the servers' setting of the quota or of `skip_acl`".to_owned()
        );
    }

    let is_open = config.required_schemes == Schemes::default();
    let login = if is_open { Rule::NoLoginNeeded } else { Rule::LoginNeeded };
    [login, Rule::ReadOnly, Rule::Quota].into_iter().try_for_each(|rule| locks(world).findings.on(rule))
}

fn reached(claims: &mut Claims<Model>) {
    claims.sometimes("ND-R92", "a read-only connection is open", |_, world| {
        locks(world).traffic.has_read_only()
    });
}

/// A drawn sample of the requests, since all of them would make each step slow.
fn requests(world: &State, requests: &mut Vec<Member<Request, Action>>) {
    let now = locks(world).versions.end();
    let random = &mut Random::new(now.0 << 16 | u64::from(world.left().next_request));

    let server = NodeId(random.below(random::FOUNDERS.into()) as u16);
    let seen = one_of(random, &[Zxid(0), Zxid(now.0.saturating_sub(2))]);
    let mut actions = vec![Action::Open(server, seen, random.below(4) > 0)];

    actions.push(match random.below(30) {
        0 => Action::Close,
        1 => Action::Sync,
        2..12 => Action::Tree(
            any(runs::tree_actions(locks(world)).into_iter(), random).unwrap_or(TreeAction::WhoAmI),
        ),
        _ => Action::Tree(on_private_node(locks(world), random)),
    });
    actions.push(Action::Tree(TreeAction::Authenticate(one_of(random, &Principal::USERS))));
    requests.extend(actions.into_iter().map(Member::Client));
}

fn on_private_node(locks: &Locks, random: &mut Random) -> TreeAction {
    use Permissions as P;
    let exists = |target: Target| locks.versions.newest().tree.node(target.path()).is_some();
    if !exists(Target::Private) && random.below(3) > 0 {
        return TreeAction::Create(Target::Private, Lifetime::Persistent);
    }

    let target = one_of(random, &[Target::Private, Target::PrivateChild]);
    let expected = one_of(random, &[None, None, Some(0), Some(1)]);
    let reads =
        [Read::Exists, Read::Data, Read::Children, Read::Acl, Read::Acl, Read::Descendants, Read::Ephemerals];
    match random.below(20) {
        0..3 => TreeAction::Create(target, one_of(random, &[Lifetime::Persistent, Lifetime::Ephemeral])),
        3..6 => TreeAction::Fill(target, one_of(random, &[0, 10, 700, 1_500]), expected),
        6 => TreeAction::DeleteAt(target, expected.unwrap_or(0)),
        7 => TreeAction::Delete(target),
        8..11 => {
            let permissions =
                one_of(random, &[P::ALL, P::ALL, P::READ, P::ADMIN, P::WRITE | P::CREATE | P::DELETE]);
            TreeAction::Grant(target, one_of(random, &Principal::ALL), permissions, expected)
        }
        11..17 => TreeAction::Get(target, one_of(random, &reads)),
        17 => TreeAction::GetAll(target),
        18 => TreeAction::Check(Target::Parent, one_of(random, &[WatchKind::Any, WatchKind::Data])),
        _ => one_of(
            random,
            &[TreeAction::WhoAmI, TreeAction::Reconfig, TreeAction::Get(Target::Parent, Read::Descendants)],
        ),
    }
}

fn one_of<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    choices[random.below(choices.len())]
}

fn weight(case: &Case, world: &State, event: &Event<Party>) -> usize {
    let survivor = case.survivor.filter(|_| OUTAGE.contains(&world.left().next_request));
    match event {
        Event::Crash { node, .. } if survivor.is_some_and(|survivor| survivor != *node) => 3_000,
        Event::Restart { .. } if survivor.is_some() => 0,
        Event::Restart { .. } => 1_000,
        Event::Request { node, request: Member::Client(action), .. } => match world.machine(*node) {
            Some(Member::Client(client)) => weight_of_action(case, client, *action),
            _ => 0,
        },
        Event::Timer { kind: Member::Server(Timer::Tick), .. } if survivor.is_some() => 1_500,
        Event::Timer { node, .. } if random::hears_a_leader(world, *node) => random::weight(world, event) / 4,
        Event::Partition(_) | Event::LinkDown { .. } | Event::Duplicate(_) | Event::Drop(_) => 0,
        Event::Crash { .. } | Event::Cut { .. } => 1,
        _ => random::weight(world, event),
    }
}

fn weight_of_action(case: &Case, client: &Client, action: Action) -> usize {
    match (action, client.server) {
        (Action::Open(..), None) => 600,
        (_, None) => 0,
        (Action::Open(..), _) => 10,
        (Action::Tree(TreeAction::Authenticate(_)), _) if case.requires_digest => 400,
        (Action::Tree(TreeAction::Authenticate(_)), _) => 60,
        _ => 600,
    }
}

#[inline]
pub(super) fn register(registry: &mut Registry) {
    let says = "every request of ZooKeeper's clients; each case draws access control, a quota and an outage";
    let check = ProptestCheck::drawn(PROTOCOL, "cluster", cases(), model, Form::serde().dotted(BALLOT));
    let check = check.scope("lock-requests", says).property("ND-S60").cases(40).steps(1_200).rare(&[]);
    registry.add(check.exercised(&["deliver", "request", "sync", "timer", "crash"]));
}
