//! A run on the board: where each request is, and the names of what clients ask.

use super::{
    history::{Client, History},
    machine::{Call, Number, Party},
};
use quorate::{
    trace::Mark,
    world::{Event, World, WorldModel},
};
use quorate_core::balance::requests::{ClientInput, Failure, Repeat};

/// The intervals that begin or end with a step.
pub fn marks(
    _: &WorldModel<Party, History>,
    _: &World<Party, History>,
    _: &Event<Party>,
    after: &World<Party, History>,
) -> Vec<Mark> {
    let waiting = after.ghost().requests.iter().filter(|(_, asked)| asked.client == Client::Waits);
    let places = waiting.filter_map(|(request, asked)| {
        let host = asked.tries.last()?.to.host;
        Some(format!("request {request} on host {}", host.0))
    });
    let places = places.collect::<Vec<_>>().join(", ");
    vec![Mark::Becomes { actor: "proxy0".to_owned(), what: (!places.is_empty()).then_some(places) }]
}

/// The name of a message.
pub fn called(call: &Call) -> String {
    let (request, to) = match call {
        Call::Request(request, to) | Call::End(request, to, _) => (request, to.host.0),
    };
    match call {
        Call::Request(..) => format!("request {request} to host {to}"),
        Call::End(_, _, None) => format!("answer of host {to} to request {request}"),
        Call::End(_, _, Some(Failure::Unreached)) => format!("request {request} not sent to host {to}"),
        Call::End(_, _, Some(_)) => format!("failure of host {to} of request {request}"),
    }
}

/// The name of what a client asks, after "is asked to".
pub fn asked((request, order): &(Number, ClientInput)) -> String {
    match order {
        ClientInput::Begin(Repeat::Safe) => format!("serve request {request}, which may be executed twice"),
        ClientInput::Begin(Repeat::Unsafe) => format!("serve request {request}, once at most"),
        ClientInput::Leave => format!("forget request {request}"),
    }
}
