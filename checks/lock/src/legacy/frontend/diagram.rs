//! The intervals that the explorer draws for a run: lock holders, suspended clients, and client requests.

use super::{clients::Application, history::History, labels, machine::Party};
use quorate::{
    trace::Mark,
    world::{Event, Member, Observation, World, WorldModel},
};
use quorate_core::lock::{client::SessionState, frontend::FrontendMessage};

/// The intervals on the explorer's timeline that begin or end with `event`.
#[inline]
pub fn marks(
    model: &WorldModel<Party, History>,
    before: &World<Party, History>,
    event: &Event<Party>,
    after: &World<Party, History>,
) -> Vec<Mark> {
    let Some(node) = event.node() else { return Vec::new() };
    let Some(Member::Client(application)) = after.node(node).driver().map(|driver| driver.machine()) else {
        return Vec::new();
    };
    let actor = format!("client{}", node.0 - model.scope().config.servers);
    let name = |number: i32| format!("{actor}: request {number}");
    let mut marks = Vec::new();
    if let Application::User(user) = application {
        let what = match (user.client().map(|client| client.standing()), user.token()) {
            (Some(SessionState::Connecting), Some(_)) => Some("suspended: may hold the lock".to_owned()),
            (Some(SessionState::Connecting), None) => Some("suspended".to_owned()),
            (_, Some(token)) => Some(format!("holds the lock, token {}", token.0)),
            (_, None) => None,
        };
        marks.push(Mark::Becomes { actor: actor.clone(), what });
    }
    if let Event::Deliver(envelope) = event
        && let FrontendMessage::Reply(_, reply) = &envelope.message
    {
        marks.push(Mark::Returned { id: name(reply.xid), result: "answered".to_owned() });
    }
    marks.extend(model.observations(before, event).into_iter().filter_map(|seen| match seen {
        Observation::Sent { message: FrontendMessage::Call(on, call), .. } => {
            let label = labels::call(&FrontendMessage::<()>::Call(on, call.clone()));
            Some(Mark::Called { id: name(call.xid), actor: actor.clone(), label })
        }
        _ => None,
    }));
    marks
}
