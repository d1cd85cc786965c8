//! The election under the harness.

use crate::election::{CANDIDATES, Election, Host, NODES};
use quorate::engine::{Options, Report, Stop};
use quorate::prelude::*;
use quorate_tokio::{Hosted, Io, Program, Tick};
use serde::Serialize;
use std::collections::BTreeSet;

impl Program for Election {
    type Message = u8;
    type Answer = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();

    // No node crashes, so nothing reads the disk.
    fn persist((): &mut (), (): &()) {}

    async fn main(self, io: Io<Self>, (): ()) {
        self.run(io).await;
    }
}

impl Host for Io<Election> {
    fn id(&self) -> u16 {
        Io::id(self).0
    }

    fn send(&self, to: u16, message: u8) {
        Io::send(self, NodeId(to), message);
    }

    async fn receive(&self) -> (u16, u8) {
        let (from, message) = self.next_message().await;
        (from.0, message)
    }

    async fn store_vote(&self) {
        self.write(());
        self.sync().await;
    }

    async fn wait_for_campaign(&self) {
        self.next_request().await;
    }

    fn lead(&self) {
        self.publish(());
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct Leaders(BTreeSet<NodeId>);

impl Ghost<Hosted<Election>> for Leaders {
    fn observe(&mut self, at: NodeId, seen: &Observation<Hosted<Election>>) {
        if let Observation::Published(()) = seen {
            self.0.insert(at);
        }
    }
}

pub(crate) fn search(variant: Election) -> Report<Scope<Hosted<Election>, Leaders>> {
    let scope = Scope::<Hosted<Election>, Leaders>::new("election", NODES, variant)
        .roles(|_, id| Role { is_asked: id.0 < CANDIDATES, ..Role::REPLICA })
        .requests([(); CANDIDATES as usize])
        .timer(Tick, 0)
        .lossy(0, 0)
        .slow_disk();
    let model = scope.claim(|claims| {
        claims.always("one-leader", "at most one node leads", |_, world| world.ghost().0.len() <= 1);
    });
    quorate::engine::search(&model, &Options { stop: Stop::FirstViolation, ..Options::single() })
}
