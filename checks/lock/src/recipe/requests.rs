//! A property test of every request of ZooKeeper's protocol, under drawn settings of access, limits and read-only mode.

use super::mapping::{self, Locks};
use super::property;
use super::reconfig::Configuration;
use super::rules::Rule;
use super::workload::{DATA_BYTES, Focus};
use quorate::check::ProptestCheck;
use quorate::proptest::option;
use quorate::proptest::prelude::Strategy;
use quorate::proptest::sample::{select, subsequence};
use quorate::registry::Registry;
use quorate::simulate::Steering;
use quorate::trace::Form;
use quorate::world::{Event, Member};
use quorate_checks_node::client::tree_action::TreeAction;
use quorate_checks_node::client::{Action, Client};
use quorate_checks_node::history::{History, Party};
use quorate_checks_node::property::Property;
use quorate_checks_node::refine::{Refining, refining};
use quorate_checks_node::start::{self, Model, Script, State};
use quorate_checks_node::{BALLOT, PROTOCOL, random};
use quorate_core::lock::Zxid;
use quorate_core::node::{self, Config, Request, Schemes, Timer, timed};
use quorate_machine::NodeId;
use quorate_spec::Claims;
use std::ops::Range;

/// The events among which a step is chosen.
const PROPOSALS: usize = 4;

/// The numbers of the requests that fall into an outage.
const OUTAGE: Range<u16> = 40..130;

/// The limit on the watches of a connection, where a case has one.
const MAX_WATCHES: usize = 2;

#[derive(Clone, Debug)]
struct Case {
    focus: Focus,
    switches: Vec<Switch>,
    /// The quota, as bytes beyond those of a new cluster.
    room_bytes: Option<u64>,
    /// The server that outlives the others in an outage, and then serves read-only connections.
    survivor: Option<NodeId>,
}

/// A setting that differs from its default, or an event that most cases lack.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Switch {
    SkipAcl,
    RequiresDigest,
    SuperUsers,
    NoReadOnly,
    /// The quota is the default of a new cluster, and not an operator's choice.
    DefaultQuota,
    FewNodes,
    FewEphemerals,
    FewSessions,
    FewWatches,
    SmallData,
    /// A leader begins to shut down.
    Shutdown,
}

impl Case {
    fn has(&self, switch: Switch) -> bool {
        self.switches.contains(&switch)
    }
}

fn cases() -> impl Strategy<Value = Case> {
    use Focus::{Access, Members, Space, Watches};
    select(vec![Access, Access, Space, Space, Watches, Members]).prop_flat_map(cases_with)
}

fn cases_with(focus: Focus) -> impl Strategy<Value = Case> {
    use Switch::*;

    let related = match focus {
        Focus::Access => subsequence(vec![SuperUsers, RequiresDigest], 0..=1),
        Focus::Space => subsequence(vec![DefaultQuota, FewNodes, FewEphemerals, SmallData], 1..=3),
        Focus::Watches => subsequence(vec![FewWatches, SuperUsers], 0..=2),
        Focus::Members => subsequence(vec![SuperUsers, SkipAcl], 1),
    };
    let others = subsequence(vec![SkipAcl, RequiresDigest, NoReadOnly, FewSessions, Shutdown], 0..=1);
    let rooms = option::weighted(if focus == Focus::Space { 0.5 } else { 0.15 }, 0..1_200_u64);
    let survivors = option::weighted(0.4, (0..random::FOUNDERS).prop_map(NodeId));

    (related, others, rooms, survivors).prop_map(move |(related, others, room_bytes, survivor)| Case {
        focus,
        switches: [related, others].concat(),
        room_bytes,
        survivor,
    })
}

fn config(case: &Case) -> Config {
    let mut config = random::cramped(timed::server_config(random::FOUNDERS));
    config.min_session_ms = 40;
    config.max_session_ms = 40;
    config.connect_ticks = 12;

    let empty = node::State::default();
    config.quota_bytes = case.room_bytes.map(|room| empty.stored_bytes() + room);
    if case.has(Switch::DefaultQuota) {
        config.is_new_cluster = true;
        config.default_quota_bytes = config.quota_bytes.take();
    }

    let limits = &mut config.limits.tree;
    for switch in &case.switches {
        match switch {
            Switch::SkipAcl => config.skip_acl = true,
            Switch::RequiresDigest => {
                config.required_schemes = Schemes::default().with("digest").expect("expected a known scheme");
            }
            Switch::NoReadOnly => config.read_only = false,
            Switch::FewNodes => limits.nodes = empty.tree().nodes().count() as u32 + 2,
            Switch::FewEphemerals => limits.ephemerals = 1,
            Switch::FewSessions => limits.sessions = 1,
            Switch::FewWatches => config.max_watches = MAX_WATCHES as u32,
            Switch::SmallData => limits.data_bytes = DATA_BYTES.into(),
            Switch::SuperUsers | Switch::DefaultQuota | Switch::Shutdown => {}
        }
    }
    config
}

fn history(max_watches: Option<usize>) -> History {
    let mut locks = Locks::default();
    locks.traffic.max_watches = max_watches;
    History::default().observing(locks)
}

fn model(case: Case) -> Refining {
    let nodes = vec![config(&case); random::FOUNDERS.into()];
    let scope = start::scope("lock-requests", nodes, &[Script::default(); 2]);
    let mut scope = random::with_faults(scope).clients(u16::MAX, case.focus.requests());
    scope.past = if case.has(Switch::FewWatches) { || history(Some(MAX_WATCHES)) } else { || history(None) };

    let properties: [Property; 7] = [
        quorate_checks_node::property::agreement,
        property::results,
        property::watches,
        property::ended_session,
        admission,
        reconfig,
        reached,
    ];
    let world = properties.into_iter().fold(scope.forgetting(), Model::claim);
    let layer = mapping::layer().only(&[]).waive_all_but(&[], "no client takes the lock");
    refining(world, vec![layer])
}

fn steering(case: &Case) -> Steering<Refining> {
    let (case, premises) = (case.clone(), case.clone());
    Steering::new(move |model: &Refining, world, random| {
        let weight = |event: &Event<Party>| weight(&case, world, event);
        random::draw_many(model.concrete(), world, random, &weight, PROPOSALS)
    })
    .allowing(move |_, world, event| weight(&premises, world, event) > 0)
}

fn locks(world: &State) -> &Locks {
    world.ghost().observer()
}

fn admission(claims: &mut Claims<Model>) {
    let text = "a request is refused for the quota, a limit, a missing login or a read-only connection exactly if it must be";
    claims
        .always("ND-S94", text, is_admitted_rightly)
        .when(|_, world| locks(world).findings.was_applied(Rule::Quota));
}

fn is_admitted_rightly(model: &Model, world: &State) -> Result<(), String> {
    let config = &model.config.server.nodes[0];
    let version = locks(world).versions.newest();
    let limits = config.limits.tree;
    let quota = config.quota_bytes.or(config.default_quota_bytes);
    if version.skips_acl != config.skip_acl || version.quota != quota || *version.tree.limits() != limits {
        return Err("the replicated state lacks the servers' quota, limits or `skip_acl`".to_owned());
    }
    if version.open_sessions.len() > limits.sessions as usize {
        return Err(format!("more than {} sessions are open", limits.sessions));
    }
    if !config.read_only && locks(world).traffic.has_read_only() {
        return Err("a connection is read-only, although that mode is off".to_owned());
    }

    let is_open = config.required_schemes == Schemes::default();
    let login = if is_open { Rule::NoLoginNeeded } else { Rule::LoginNeeded };
    [login, Rule::ReadOnly, Rule::Quota].into_iter().try_for_each(|rule| locks(world).findings.on(rule))
}

fn reconfig(claims: &mut Claims<Model>) {
    let text =
        "a reconfig that succeeds has made the requested change, and one is called invalid only if it is";
    claims
        .always("ND-S95", text, |_, world| locks(world).findings.on(Rule::Reconfig))
        .when(|_, world| locks(world).findings.was_applied(Rule::Reconfig));
}

fn reached(claims: &mut Claims<Model>) {
    claims.sometimes("ND-R93", "a client has changed the members", |_, world| {
        Configuration::of(locks(world).versions.newest()).version > Zxid(0)
    });
    claims.sometimes("ND-R92", "a read-only connection is open", |_, world| {
        locks(world).traffic.has_read_only()
    });
}

fn weight(case: &Case, world: &State, event: &Event<Party>) -> usize {
    let survivor = case.survivor.filter(|_| OUTAGE.contains(&world.left().next_request));
    match event {
        Event::Crash { node, .. } if survivor.is_some_and(|survivor| survivor != *node) => 3_000,
        Event::Restart { .. } if survivor.is_some() => 0,
        Event::Restart { .. } => 1_000,
        Event::Request { node, request: Member::Server(Request::Stop), .. } => {
            if case.has(Switch::Shutdown) && *node == NodeId(0) { 20 } else { 0 }
        }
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
        (Action::Tree(TreeAction::Authenticate(user)), _) if user.is_super() => {
            if case.has(Switch::SuperUsers) { 100 } else { 0 }
        }
        (Action::Tree(TreeAction::Authenticate(_)), _) if case.has(Switch::RequiresDigest) => 400,
        (Action::Tree(TreeAction::Authenticate(_)), _) => 60,
        _ => 600,
    }
}

#[inline]
pub(super) fn register(registry: &mut Registry) {
    let says =
        "every request of ZooKeeper's clients; each case draws access control, limits, a quota and an outage";
    let check = ProptestCheck::drawn(PROTOCOL, "cluster", cases(), model, Form::serde().dotted(BALLOT))
        .steering_by(steering);
    let check = check.scope("lock-requests", says).property("ND-S60").cases(80).steps(1_200).rare(&[]);
    registry.add(check.exercised(&["deliver", "request", "sync", "timer", "crash"]));
}
