//! Messages and requests in words, for the board.

use quorate::world::Member;
use quorate_core::lock::{
    Command, Entry, Operation, Operations, Query,
    frontend::{ClientRequest, ConnectResponse, Event, FrontendMessage, FrontendRequest},
};
use std::fmt::Debug;

/// A message: `1: create /lock-` for the first request of a client, `Reply 1` for the answer to it.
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
        FrontendMessage::Call(_, call) => format!("{}: {}", call.xid, wish(&call.wish)),
        FrontendMessage::Reply(_, reply) => format!("Reply {}", reply.xid),
        FrontendMessage::Event(_, Event::Changed(change)) => {
            format!("{} {}", first_word(change), change.path())
        }
        FrontendMessage::Event(_, event) => first_word(event),
        FrontendMessage::Closed(_) => "Closed".to_owned(),
        FrontendMessage::Born => "Born".to_owned(),
    }
}

/// A request of a client.
fn wish(wish: &ClientRequest) -> String {
    match wish {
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

/// A request of the process around a server.
pub fn ask(request: &Member<FrontendRequest, ()>) -> String {
    match request {
        Member::Server(FrontendRequest::Propose(Entry::Tree(Command::Expire { session, .. }))) => {
            format!("end session {}", session.0)
        }
        Member::Server(FrontendRequest::Propose(Entry::Tree(Command::Write { .. }))) => "write".to_owned(),
        Member::Server(other) => first_word(other).to_lowercase(),
        Member::Client(()) => "act".to_owned(),
    }
}

/// The name of a variant.
fn first_word(value: &impl Debug) -> String {
    let text = format!("{value:?}");
    text.split(|c: char| !c.is_alphanumeric()).next().unwrap_or_default().to_owned()
}
