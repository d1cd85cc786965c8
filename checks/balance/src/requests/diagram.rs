//! The explorer's view of a run: which host has each request, and labels for messages and client inputs.

use super::{
    history::{Client, History},
    machine::{Call, Number, Party},
};
use quorate::{
    trace::Mark,
    world::{Event, Scope, World},
};
use quorate_core::balance::requests::{ClientInput, Failure, Repeat};

/// The intervals on the explorer's timeline that begin or end with this step.
pub fn marks(
    _: &Scope<Party, History>,
    _: &World<Party, History>,
    _: &Event<Party>,
    after: &World<Party, History>,
) -> Vec<Mark> {
    let waiting = after.ghost().requests.iter().filter(|(_, asked)| asked.client == Client::Waits);
    let locations = waiting.filter_map(|(request, asked)| {
        let host = asked.tries.last()?.to.host;
        Some(format!("request {request} on host {}", host.0))
    });
    let locations = locations.collect::<Vec<_>>().join(", ");
    vec![Mark::Becomes { actor: "proxy0".to_owned(), what: (!locations.is_empty()).then_some(locations) }]
}

/// The label of a message.
pub fn called(call: &Call) -> String {
    let (request, to) = match call {
        Call::Request(request, to) | Call::End(request, to, _) => (request, to.host.0),
    };
    match call {
        Call::Request(..) => format!("request {request} to host {to}"),
        Call::End(_, _, None) => format!("outcome of request {request} at host {to}: answered"),
        Call::End(_, _, Some(Failure::Unreached)) => {
            format!("outcome of request {request} at host {to}: connection failed")
        }
        Call::End(_, _, Some(_)) => {
            format!("outcome of request {request} at host {to}: failed after it was sent")
        }
    }
}

/// The label of a client input in the explorer. It is a verb phrase that completes "the proxy is asked to
/// ...".
pub fn asked((request, input): &(Number, ClientInput)) -> String {
    match input {
        ClientInput::Begin(Repeat::Safe) => format!("serve request {request}, which may be executed twice"),
        ClientInput::Begin(Repeat::Unsafe) => format!("serve request {request}, at most once"),
        ClientInput::Leave => format!("forget request {request}"),
    }
}
