//! The timers of the lock client, which decide when it leaves a silent server.

use quorate::world::{Event, Member};
use quorate_checks_node::client::Action;
use quorate_checks_node::client::locker::{LockAction, Locker, Stage};
use quorate_checks_node::history::{History, Party};
use quorate_checks_node::start::{Model, State};
use quorate_core::lock::client::Timer;
use quorate_core::node::Request;
use quorate_machine::NodeId;
use quorate_spec::Claims;

type Step<'a> = quorate::world::Step<'a, Party, History>;

fn locker(world: &State, id: NodeId) -> Option<&Locker> {
    match world.machine(id)? {
        Member::Client(client) => client.locker.as_deref(),
        Member::Server(_) => None,
    }
}

/// Offers the armed timers of the first client, and the release of its lock.
pub(super) fn requests(world: &State, requests: &mut Vec<Member<Request, Action>>) {
    let Some(holder) = locker(world, NodeId(quorate_checks_node::start::servers(world))) else { return };
    let release = matches!(holder.stage, Stage::Holding(_)).then_some(LockAction::Release);
    let actions = holder.armed.iter().copied().map(LockAction::Fire).chain(release);
    requests.extend(actions.map(Action::Lock).map(Member::Client));
}

pub fn leaves_silent_server(claims: &mut Claims<Model>) {
    let text =
        "a lock client leaves its server exactly if a ping or a handshake times out, and tries the next";
    claims.every_step("ND-S92", text, obeys_timer).on(|step| fired(step).is_some());
}

/// The timer that fires in this step, with its client before and after.
fn fired<'a>(step: &Step<'a>) -> Option<(Timer, &'a Locker, &'a Locker)> {
    let Event::Request { node, request: Member::Client(Action::Lock(action)), .. } = step.event else {
        return None;
    };
    let LockAction::Fire(timer) = action else { return None };
    let before = locker(step.before, *node).filter(|before| before.allows(*action))?;
    Some((*timer, before, locker(step.after, *node)?))
}

fn obeys_timer(step: &Step) -> Result<(), String> {
    let Some((timer, before, after)) = fired(step) else { return Ok(()) };

    let (is_due_to_move, next_timer) = match timer {
        Timer::Ping if before.has_unanswered_ping => (true, Timer::Welcome),
        Timer::Ping => (false, Timer::Ping),
        // The next handshake follows a pause.
        Timer::Welcome => (false, Timer::Connect),
        Timer::Connect => (true, Timer::Welcome),
    };

    let has_moved = after.connection != before.connection;
    let fault = if has_moved && after.server() == before.server() {
        "returns to the same server"
    } else if has_moved != is_due_to_move {
        if has_moved { "leaves a server that answers" } else { "stays with a silent server" }
    } else if next_timer == Timer::Ping && !after.has_unanswered_ping {
        "sends no ping"
    } else if !after.armed.iter().eq([&next_timer]) {
        "arms the wrong timers"
    } else {
        return Ok(());
    };
    Err(format!("when its timer {timer:?} fires, the client {fault}"))
}
