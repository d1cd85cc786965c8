use quorate::prelude::*;
use quorate_tokio::{Hosted, Io, Program, Tick};
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
struct Seats;

impl Ledger for Io<Seats> {
    async fn record(&self, seat: u8) {
        self.write(seat);
        self.sync().await;
    }
}

impl Program for Seats {
    type Message = ();          // from node to node
    type Answer = ();           // to a message that is a call
    type Write = u8;            // one write to the disk
    type Durable = Vec<u8>;     // the whole disk
    type Request = u8;          // from a client
    type Response = Option<u8>; // the seat, if the client gets it
    type Notice = ();           // a fact for ghosts

    fn persist(sold: &mut Vec<u8>, seat: &u8) { sold.push(*seat) }

    /// Runs at the first start, and after each crash.
    async fn main(self, io: Io<Self>, sold: Vec<u8>) {
        let office = Arc::new(BoxOffice { ledger: io.clone(), sold: sold.into() });
        loop {
            let (seat, client) = io.next_request().await;
            let office = Arc::clone(&office);
            tokio::spawn(async move { client.send(office.sell(seat).await.then_some(seat)) });
        }
    }
}

/// Ghost state, which the world keeps outside the nodes: the seats that clients got.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Confirmed(Vec<u8>);

impl Ghost<Hosted<Seats>> for Confirmed {
    fn observe(&mut self, _: NodeId, seen: &Observation<Hosted<Seats>>) {
        if let Observation::Replied { response: Some(seat), .. } = seen {
            self.0.push(*seat);
        }
    }
}

/// One node, three requests, no timeouts, and one crash that may lose unsynced writes.
fn scope() -> Scope<Hosted<Seats>, Confirmed> {
    World::of::<Hosted<Seats>>(1).ghost().requests([1, 1, 2]).timer(Tick, 0).slow_disk().crashes(1)
}
