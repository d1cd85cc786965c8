//! Disks that run short of space: the measurements that servers get, and the properties of their limits.
//!
//! A simulated disk never overflows. The checks cover what the node decides from its measurements.

use quorate::world::{Event, Member};
use quorate_checks_node::client::Action;
use quorate_checks_node::client::tree_action::{Target, TreeAction};
use quorate_checks_node::history::{Mechanism, Party, is_out_of_room};
use quorate_checks_node::members::recovery::{ELECTION_TICKS, TICKS, copy, reply_to, tick};
use quorate_checks_node::server::Server;
use quorate_checks_node::start::{Model, State, servers};
use quorate_core::lock::Error;
use quorate_core::node::{Body, DiskSpace, Request};
use quorate_machine::{NodeId, cluster::Cluster};
use quorate_spec::Claims;

pub(super) use quorate_checks_node::disk::ample;

/// Free space, in multiples of the stored data. At 1 a disk cannot hold the data, at 4 the data may not grow, and at 5 it
/// may grow by a sixth.
const MULTIPLES: [u64; 3] = [1, NO_GROWTH, 5];
const NO_GROWTH: u64 = 4;

/// The measurements that a server may get next, if the servers measure their disks.
pub(super) fn requests(world: &State) -> Vec<Request> {
    if !nodes(world).any(|node| node.disk_space(node.id()).is_some()) {
        return Vec::new();
    }

    let stored = world.ghost().log.state.stored_bytes();
    let short = MULTIPLES.map(|multiple| DiskSpace::new(0, multiple * stored));
    short.into_iter().chain([ample()]).map(Request::DiskSpace).collect()
}

/// Whether the event leads towards the run's first refused write. That needs a majority whose data may not grow, and a
/// write before the next measurement.
pub(super) fn leads_to_a_refusal(world: &State, event: &Event<Party>) -> bool {
    let Event::Request { node, request, .. } = event else { return false };
    if world.ghost().verdicts.has_exercised(Mechanism::Refusal) {
        return false;
    }

    match request {
        Member::Server(Request::DiskSpace(space)) => {
            let no_growth = DiskSpace::new(0, NO_GROWTH * world.ghost().log.state.stored_bytes());
            let is_measured =
                nodes(world).any(|own| own.id() == *node && own.disk_space(*node) == Some(*space));
            *space == no_growth && !is_measured
        }
        Member::Client(Action::Create) => is_short(world),
        _ => false,
    }
}

/// Whether some server knows that a majority of the disks is short of space.
fn is_short(world: &State) -> bool {
    nodes(world).any(|node| {
        let spaces = (0..servers(world)).filter_map(|server| node.disk_space(NodeId(server)));
        2 * spaces.filter(|space| *space != ample()).count() > servers(world).into()
    })
}

fn nodes(world: &State) -> impl Iterator<Item = &quorate_core::node::Node> {
    (0..servers(world)).filter_map(|id| match world.machine(NodeId(id)) {
        Some(Member::Server(server)) => Some(server.node()),
        _ => None,
    })
}

pub(super) fn reaches_limits(claims: &mut Claims<Model>) {
    claims
        .sometimes("ND-R90", "a write is refused for lack of disk space", |_, world| {
            world.ghost().verdicts.has_exercised(Mechanism::Refusal)
        })
        .sometimes("ND-R91", "a server with a small disk stops taking entries", |_, world| {
            nodes(world).any(|node| node.is_disk_full(node.id()))
        });
}

pub(super) fn refuses_growth(claims: &mut Claims<Model>) {
    let text = "on one continuation: a new znode is refused exactly if no majority of the voters has room for it, and deletes go on";
    claims.always_step("ND-L90", text, |model, _, _, after| fill_disks(model, after)).when_step(is_due);
}

/// A continuation costs as much as 100 steps, so only one measurement in eight gets one.
fn is_due(_: &Model, _: &State, event: &Event<Party>, after: &State) -> bool {
    matches!(event, Event::Request { request: Member::Server(Request::DiskSpace(_)), .. })
        && after.left().next_request.is_multiple_of(8)
}

/// One disk runs short, then all do, and then all have room again.
fn fill_disks(model: &Model, world: &State) -> Result<(), String> {
    let mut filling = Filling { cluster: copy(model, world), attempts: 0 };
    let all = Vec::from_iter(filling.cluster.nodes());
    let mut others = all.clone();
    let first = others.remove(usize::from(world.left().next_request / 8) % all.len());

    let is_written = |body: &Body| matches!(body, Body::Multi(_));
    let is_executed = |body: &Body| *body == Error::NoNode.into() || matches!(body, Body::Written(_));
    let delete = Action::Tree(TreeAction::Delete(Target::Grandchild));

    filling.expect(&[], &all, Action::Create, is_written)?;
    filling.expect(&[first], &others, Action::Create, is_written)?;
    filling.expect(&all, &all, Action::Create, is_out_of_room)?;
    filling.expect(&all, &all, delete, is_executed)?;
    filling.expect(&[], &all, Action::Create, is_written)
}

struct Filling {
    cluster: Cluster<Server>,
    attempts: u16,
}

impl Filling {
    /// While the disks of the servers `short` have no room, each of the servers `asked` must soon give an expected reply.
    fn expect(
        &mut self,
        short: &[u16],
        asked: &[u16],
        action: Action,
        is_expected: fn(&Body) -> bool,
    ) -> Result<(), String> {
        let mut verdict = Ok(());
        for _ in 0..TICKS / ELECTION_TICKS {
            // Two rounds outlast the period of the servers' reports.
            for phase in 0..2 * ELECTION_TICKS {
                self.measure(short);
                tick(&mut self.cluster, phase % ELECTION_TICKS);
            }

            self.attempts += 1;
            verdict = asked.iter().try_for_each(|&server| {
                match reply_to(&mut self.cluster, NodeId(server), self.attempts, action) {
                    Some(body) if is_expected(&body) => Ok(()),
                    reply => Err(format!(
                        "while the servers {short:?} lack room, server {server} answers {action:?} with {reply:?}"
                    )),
                }
            });
            if verdict.is_ok() {
                break;
            }
        }
        verdict
    }

    fn measure(&mut self, short: &[u16]) {
        for server in self.cluster.nodes() {
            let stored = self.cluster.machine(server).node().state().stored_bytes();
            let space = if short.contains(&server) { DiskSpace::new(0, 2 * stored) } else { ample() };
            self.cluster.ask(server, Request::DiskSpace(space));
        }
    }
}
