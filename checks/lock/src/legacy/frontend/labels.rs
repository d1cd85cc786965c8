//! Labels of messages and requests, for the explorer.

use quorate::world::Member;
use quorate_core::lock::{
    Command, Entry, Operation, Operations, Query,
    frontend::{ClientRequest, ConnectResponse, Event, FrontendMessage, FrontendRequest},
};
use std::fmt::Debug;

/// The label of a message, such as `1: create /lock-` for a client's first request and `Reply to request 1` for its
/// reply.
pub fn call<M: Debug>(line: &FrontendMessage<M>) -> String {
    match line {
        FrontendMessage::Log(message) => first_word(message),
        FrontendMessage::Hello(_, hello) => {
            if hello.session.is_some() { "Hello again" } else { "Hello" }.to_owned()
        }
        FrontendMessage::Welcome(_, ConnectResponse::Open { session, .. }) => {
            format!("Welcome, session {}", session.0)
        }
        FrontendMessage::Welcome(_, ConnectResponse::Over) => "Session over".to_owned(),
        FrontendMessage::Call(_, call) => format!("{}: {}", call.xid, client_request(&call.wish)),
        FrontendMessage::Reply(_, reply) => format!("Reply to request {}", reply.xid),
        FrontendMessage::Event(_, Event::Changed(change)) => {
            format!("Watch event ({}) for {}", first_word(change).to_lowercase(), change.path())
        }
        FrontendMessage::Event(_, event) => first_word(event),
        FrontendMessage::Closed(_) => "Closed".to_owned(),
        FrontendMessage::Born => "Born".to_owned(),
    }
}

/// The label of a client request.
#[inline]
fn client_request(request: &ClientRequest) -> String {
    match request {
        ClientRequest::Read { query, watch } => {
            let what = match query {
                Query::Exists(_) => "look for",
                Query::Children(_) => "list",
                Query::Data(_) | Query::Acl(_) | Query::Ephemerals(..) => "read",
            };
            format!("{what} {}{}", query.path(), if *watch { " and watch it" } else { "" })
        }
        ClientRequest::Write(Operations::One(operation)) => match operation {
            Operation::Create(create) => format!("create {}", create.path),
            Operation::Delete { path, .. } => format!("delete {path}"),
            Operation::Set { path, .. } => format!("write {path}"),
            Operation::SetAcl { path, .. } | Operation::Check { path, .. } => {
                format!("{} {path}", first_word(operation).to_lowercase())
            }
        },
        other => first_word(other).to_lowercase(),
    }
}

/// The label of a request that a server gets from its host process.
#[inline]
pub fn ask(request: &Member<FrontendRequest, ()>) -> String {
    match request {
        Member::Server(FrontendRequest::Propose(Entry::Tree(Command::Expire { session, .. }))) => {
            format!("end session {}", session.0)
        }
        Member::Server(FrontendRequest::Propose(Entry::Tree(Command::Write { .. }))) => "write".to_owned(),
        Member::Server(other) => first_word(other).to_lowercase(),
        Member::Client(()) => "write under its lock".to_owned(),
    }
}

/// The name of an enum variant: the first word of its `Debug` output.
#[inline]
fn first_word(value: &impl Debug) -> String {
    let text = format!("{value:?}");
    text.split(|c: char| !c.is_alphanumeric()).next().unwrap_or_default().to_owned()
}
