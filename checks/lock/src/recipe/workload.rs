//! The requests among which a step of `lock-requests` chooses. Listing all of them would make each step slow, so each
//! state offers a drawn sample.

use super::mapping::Locks;
use super::reconfig::Configuration;
use super::runs;
use super::versions::Version;
use quorate::simulate::Random;
use quorate::world::Member;
use quorate_checks_node::client::Action;
use quorate_checks_node::client::principal::Principal;
use quorate_checks_node::client::tree_action::{Target, TreeAction};
use quorate_checks_node::random::FOUNDERS;
use quorate_checks_node::start::State;
use quorate_core::lock::{Lifetime, Permissions, Zxid};
use quorate_core::node::{Read, Request, WatchKind};
use quorate_machine::NodeId;

/// The limit on the data of a node, where a case has one. Clients write this many bytes, and one more.
pub(super) const DATA_BYTES: u16 = 700;

/// The subject of most requests of a case. A defect often needs several related requests in a row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Focus {
    Access,
    Space,
    Watches,
    Members,
}

type Requests = Vec<Member<Request, Action>>;

impl Focus {
    pub(super) fn requests(self) -> fn(&State, &mut Requests) {
        match self {
            Focus::Access => |world, requests| offer(Focus::Access, world, requests),
            Focus::Space => |world, requests| offer(Focus::Space, world, requests),
            Focus::Watches => |world, requests| offer(Focus::Watches, world, requests),
            Focus::Members => |world, requests| offer(Focus::Members, world, requests),
        }
    }

    fn draw(self, locks: &Locks, random: &mut Random) -> TreeAction {
        let has_private = locks.versions.newest().tree.node(Target::Private.path()).is_some();
        match self {
            Focus::Access if !has_private && random.below(3) > 0 => {
                TreeAction::Create(Target::Private, Lifetime::Persistent)
            }
            Focus::Access => of_access(random),
            Focus::Space => of_space(locks.versions.newest(), random),
            Focus::Watches => one_of(random, &runs::tree_actions(locks)),
            Focus::Members => of_members(locks, random),
        }
    }
}

fn offer(focus: Focus, world: &State, requests: &mut Requests) {
    let locks: &Locks = world.ghost().observer();
    let now = locks.versions.end();
    let random = &mut Random::new(now.0 << 16 | u64::from(world.left().next_request));

    let server = NodeId(random.below(FOUNDERS.into()) as u16);
    let seen = one_of(random, &[Zxid(0), Zxid(now.0.saturating_sub(2))]);
    let mut actions = vec![Action::Open(server, seen, random.below(4) > 0)];

    let other = one_of(random, &[Focus::Access, Focus::Space, Focus::Watches]);
    actions.push(match random.below(60) {
        0 => Action::Close,
        1 => Action::Sync,
        2 if focus == Focus::Members => Action::ListMembers(server),
        2..7 => Action::Tree(rare(random)),
        7..20 => Action::Tree(other.draw(locks, random)),
        _ => Action::Tree(focus.draw(locks, random)),
    });

    for users in [&Principal::USERS[..], &Principal::SUPER_USERS] {
        actions.push(Action::Tree(TreeAction::Authenticate(one_of(random, users))));
    }
    requests.extend(actions.into_iter().map(Member::Client));
    requests.push(Member::Server(Request::Stop));
}

fn of_access(random: &mut Random) -> TreeAction {
    use Permissions as P;

    let target = one_of(random, &[Target::Private, Target::Private, Target::Private, Target::PrivateChild]);
    let reads = [Read::Exists, Read::Data, Read::Children, Read::Acl, Read::Acl, Read::Descendants];
    match random.below(12) {
        0..4 => {
            let permissions =
                one_of(random, &[P::ALL, P::ALL, P::READ, P::ADMIN, P::WRITE | P::CREATE | P::DELETE]);
            TreeAction::Grant(target, one_of(random, &Principal::GRANTEES), permissions, expected(random))
        }
        4..9 => TreeAction::Get(target, one_of(random, &reads)),
        9 => TreeAction::GetAll(target),
        // A new node is the only way out of an access list that admits nobody.
        _ => TreeAction::Recreate(Target::Private),
    }
}

fn of_space(version: &Version, random: &mut Random) -> TreeAction {
    let target = one_of(random, &[Target::Private, Target::PrivateChild, Target::Parent, Target::Child]);
    if version.tree.node(target.path()).is_none() || random.below(10) == 0 {
        return TreeAction::Create(
            target,
            one_of(random, &[Lifetime::Persistent, Lifetime::Ephemeral, Lifetime::Ephemeral]),
        );
    }

    // A write that nearly fills the quota leaves too little for any other command, even for a delete.
    let length = match version.quota {
        Some(quota) => quota.saturating_sub(version.stored_bytes + random.below(200) as u64) as u16,
        None => DATA_BYTES,
    };
    match random.below(8) {
        0..3 => TreeAction::Fill(target, length, None),
        3..5 => TreeAction::Fill(target, one_of(random, &[0, 10, DATA_BYTES + 1]), expected(random)),
        5 => TreeAction::DeleteAt(target, one_of(random, &[0, 1])),
        _ => TreeAction::Delete(target),
    }
}

/// Only the last server leaves, and no request adds it again: it would return as a node that this world lacks.
fn of_members(locks: &Locks, random: &mut Random) -> TreeAction {
    let last = FOUNDERS - 1;
    let current = Configuration::of(locks.versions.newest()).version;
    let expected = one_of(random, &[None, Some(current), Some(Zxid(1))]);
    match random.below(8) {
        0 => TreeAction::Leave(NodeId(one_of(random, &[last, FOUNDERS])), expected),
        1 => TreeAction::SetMembers(last),
        _ => TreeAction::SetRole(NodeId(random.below(last.into()) as u16), random.below(2) == 0, expected),
    }
}

fn rare(random: &mut Random) -> TreeAction {
    let actions = [
        TreeAction::WhoAmI,
        TreeAction::Reconfig,
        TreeAction::Get(Target::Parent, Read::Descendants),
        TreeAction::Get(Target::Private, Read::Ephemerals),
        TreeAction::Check(Target::Parent, one_of(random, &[WatchKind::Any, WatchKind::Data])),
    ];
    one_of(random, &actions)
}

/// The version that a conditional write expects.
fn expected(random: &mut Random) -> Option<i32> {
    one_of(random, &[None, None, None, Some(0), Some(1)])
}

fn one_of<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    choices[random.below(choices.len())]
}
