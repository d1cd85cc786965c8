//! The properties that the model `agreed` leaves open: it lets any request end without a result.

use super::incidents::{has_moved, is_between_clusters};
use super::machine::{Replica, TWINNED};
use super::mapping::{Ghost, World};
use quorate::spec::Claims;
use quorate::world::{Event, LivenessTimers, Observation, Scope};
use quorate_core::paxos::member::Timer;
use quorate_core::paxos::service::Response;
use quorate_core::paxos::{ReplicaRole, TimerKind};

pub(super) type Model = Scope<Replica, Ghost>;
pub(super) type Step<'a> = quorate::world::Step<'a, Replica, Ghost>;

/// Enough for a new disk to wait for its peers, catch up and get a vote.
const ROUNDS: usize = 120;

pub(super) fn refusals(claims: &mut Claims<Model>) {
    let text = "a request is refused only after a drain or an eviction, and a drain leaves nothing pending";
    claims.every_step("refusals", text, has_reasons).on(|step| !responses(step).is_empty());
}

pub(super) fn forwards(claims: &mut Claims<Model>) {
    claims.sometimes("forwarded", "a query is answered at another replica than the first", |_, world| {
        world.ghost().reader.has_forwarded
    });
}

fn responses(step: &Step) -> Vec<<Replica as quorate_machine::Machine>::Response> {
    let response = |seen: &Observation<Replica>| match seen {
        Observation::Replied { response, .. } => Some(response.clone()),
        _ => None,
    };
    step.seen().iter().filter_map(response).collect()
}

fn has_reasons(step: &Step) -> Result<(), String> {
    let Some(node) = step.event.node() else { return Ok(()) };
    // A crash between two outputs has erased what the replica knew.
    let Some(replica) = step.after.machine(node) else { return Ok(()) };
    let ghost = step.after.ghost();

    for response in responses(step) {
        let fault = match response {
            Response::Full => "is full, with only a few requests",
            Response::NoRoom => "refuses a command, although no disk is full",
            Response::Stopping if !ghost.reader.draining.contains(&node) => "stops without a drain",
            Response::Evicted if !ghost.reader.has_evicted => "reports an eviction that has not happened",
            Response::Drained if ghost.past.waiting_at(node).next().is_some() => {
                "drains with a request pending"
            }
            Response::Drained if replica.member().server().replica().standing() == ReplicaRole::Leader => {
                "drains while it leads"
            }
            _ => continue,
        };
        return Err(format!("replica {node} {fault}"));
    }
    Ok(())
}

pub(super) fn answers(claims: &mut Claims<Model>) {
    let text = "on one continuation from every eighth request, the replicas answer all requests, become equal, and have \
                a vote for each voter and the quorums of a new cluster; a member of an earlier cluster stops instead, and \
                of two processes with one id, only the one that votes and hears its peers must answer and be equal; \
                not checked while a replica drains, or between a lost majority and the first stop entry of the next cluster";
    claims.every_step("answers-all", text, settles).on(is_sampled);
}

/// A continuation is long, so only every eighth request begins one. A draining replica cannot lead.
fn is_sampled(step: &Step) -> bool {
    matches!(step.event, Event::Request { id, .. } if id.0 % 8 == 7)
        && step.after.ghost().reader.draining.is_empty()
        && !is_between_clusters(&step.model.config, step.after)
}

fn settles(step: &Step) -> bool {
    let seldom = Timer::Log(TimerKind::Election);
    let links_stay_down = has_moved(&step.model.config, step.after);
    let timers = LivenessTimers { rounds: ROUNDS, seldom, links_stay_down, is_settled };
    !is_sampled(step) || step.model.settles(step.after, &timers)
}

fn is_settled(model: &Model, world: &World) -> bool {
    let config = &model.config;
    let members = config.settings.server.log.members();
    let ghost = world.ghost();

    let mut servers = Vec::new();
    for node in model.ids() {
        let Some(replica) = world.machine(node) else { return false };
        let is_deaf = node == TWINNED && has_moved(config, world);
        // Nobody sends the log to the id of the leader, so of two processes only the voter is sure to get it.
        let log = replica.member().server().replica();
        let is_spare = config.twin.is_some() && log.id() == TWINNED && !log.is_admitted();
        if ghost.reader.has_lost_majority && !members.votes(node) {
            if !ghost.reader.stopped.contains(&node) {
                return false;
            }
        } else if !is_deaf && !is_spare {
            if ghost.past.waiting_at(node).next().is_some() {
                return false;
            }
            servers.push(replica.member().server());
        }
    }

    let has_vote =
        |id| servers.iter().any(|server| server.replica().id() == id && server.replica().is_admitted());
    servers.iter().all(|server| server.state() == servers[0].state())
        && servers.iter().all(|server| server.replica().config().quorums == config.settings.new_quorums)
        && members.voters().all(has_vote)
}
