//! The words for a client in traces.

use super::locker::LockEvent;
use super::{Action, Client};
use quorate_core::lock::client;
use quorate_core::node::inspect::label;
use quorate_machine::{Labelled, NodeId};

pub(super) fn of(item: Labelled<'_, Client>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
    Some(match item {
        Labelled::Request(Action::Connect(server) | Action::Open(server, ..)) => {
            format!("connect to {}", name_of(*server))
        }
        Labelled::Request(Action::Lock(action)) => format!("use the lock: {action:?}"),
        Labelled::Request(Action::Tree(action)) => format!("send {action:?}"),
        Labelled::Request(Action::Change(server, change)) => {
            format!("ask {} for {change:?}", name_of(*server))
        }
        Labelled::Request(Action::Catalog(server, _, call)) => {
            format!("ask {} to {}", name_of(*server), label::catalog_request(&call.request(*server)))
        }
        Labelled::Notice(LockEvent::Watches(path)) => {
            // The labels of messages shorten a node's name in the same way.
            format!("waits for its predecessor …{}", path.get(path.len().saturating_sub(4)..)?)
        }
        Labelled::Notice(LockEvent::Releases) => "asks to leave the queue".to_owned(),
        Labelled::Notice(LockEvent::Told(notice)) => match notice {
            client::Notice::Holds(token) => format!("holds the lock with token {}", token.0),
            client::Notice::Free => "is out of the queue".to_owned(),
            client::Notice::Lost => "has lost its session".to_owned(),
            client::Notice::Suspended => "has lost its connection".to_owned(),
            client::Notice::Failed => "cannot get the lock".to_owned(),
            client::Notice::Connected => return None,
        },
        _ => return None,
    })
}
