//! The words for a server in traces.

use super::sessions::Event;
use super::{Notice, Server};
use quorate_core::node::inspect::label;
use quorate_core::node::{Request, Timer};
use quorate_core::paxos::TimerKind;
use quorate_machine::{Labelled, NodeId};

pub(super) fn of(item: Labelled<'_, Server>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
    Some(match item {
        Labelled::Message(message) if message.connection().is_some() => {
            format!("“{}”", label::message(message))
        }
        Labelled::Message(message) => label::message(message),
        Labelled::Timer(Timer::Tick) => "its clock ticks".to_owned(),
        Labelled::Timer(Timer::Log(TimerKind::Election)) => "its election timer fires".to_owned(),
        Labelled::Timer(Timer::Log(TimerKind::Heartbeat)) => "its heartbeat timer fires".to_owned(),
        Labelled::Timer(Timer::Log(TimerKind::Resend)) => "its resend timer fires".to_owned(),
        Labelled::Request(Request::Clock(ms)) => format!("set its wall clock to {ms} ms"),
        Labelled::Request(Request::Transfer(to)) => format!("let {} lead", name_of(*to)),
        Labelled::Request(Request::CatalogSupport(peer, reads)) => {
            format!("note that {} {} read the catalog", name_of(*peer), if *reads { "can" } else { "cannot" })
        }
        Labelled::Notice(notice) => return of_notice(notice, name_of),
        _ => return None,
    })
}

fn of_notice(notice: &Notice, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
    Some(match notice {
        Notice::Answered(message) => {
            format!("tells {} “{}”", name_of(message.connection()?.client), label::message(message))
        }
        Notice::Chosen(first, values) => format!("executes {}", label::slots(*first, values)),
        Notice::Installed => "installs the snapshot".to_owned(),
        Notice::Expired(session) => format!("session {} has expired", session.0),
        Notice::Probe(probe) => format!("probes check {}", probe.check().id),
        Notice::Session(Event::TookOver(_)) => "begins to lead".to_owned(),
        Notice::Session(Event::SteppedDown) => "stops leading".to_owned(),
        Notice::Session(Event::Ticked { expiring, .. }) if !expiring.is_empty() => {
            let sessions = expiring.iter().map(|session| session.0);
            format!("proposes to expire {}", quorate_spec::words::named("session", sessions))
        }
        _ => return None,
    })
}
