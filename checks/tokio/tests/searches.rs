//! Worlds of scripts.

use crate::script::Script;
use quorate::prelude::*;
use quorate_tokio::{Hosted, Tick};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
pub(crate) struct Notices(pub Vec<String>);

impl Ghost<Hosted<Script>> for Notices {
    fn observe(&mut self, _: NodeId, seen: &Observation<Hosted<Script>>) {
        match seen {
            Observation::Published(notice) => self.0.push(notice.clone()),
            Observation::Durable(write) => self.0.push(format!("disk {write}")),
            _ => {}
        }
    }
}

/// A scope without ticks, whose requests go to node 0.
pub(crate) fn scope(nodes: u16, script: Script) -> Scope<Hosted<Script>, Notices> {
    let roles = |_: &Script, id| Role { is_asked: id == NodeId(0), ..Role::REPLICA };
    Scope::new("script", nodes, script).timer(Tick, 0).roles(roles)
}

/// Searches `scope` completely, and returns the distinct histories with which its runs end.
pub(crate) fn endings(scope: Scope<Hosted<Script>, Notices>) -> Vec<String> {
    let endings = Arc::new(Mutex::new(BTreeSet::new()));
    let shared = Arc::clone(&endings);
    quorate::test::complete(scope.claim(move |claims| {
        let endings = Arc::clone(&shared);
        claims.named("ends", "the run ends").at_end(move |_, world| {
            endings.lock().unwrap().insert(world.ghost().0.join(", "));
            true
        });
    }));
    endings.lock().unwrap().iter().cloned().collect()
}
