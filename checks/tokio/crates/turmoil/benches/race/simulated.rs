//! The election under turmoil, with its default latencies of up to 100 ms. Both campaigns begin at once.

use crate::election::{CANDIDATES, Election, Host, NODES};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use turmoil::net::UdpSocket;

/// Long enough for two messages and three syncs.
const RUN: Duration = Duration::from_millis(250);

/// The simulated port of node 0.
const FIRST_PORT: u16 = 7000;

#[derive(Default)]
struct Record {
    /// Campaigns, deliveries and syncs, which are the steps of a search too.
    events: usize,
    leaders: BTreeSet<u16>,
}

struct Simulated {
    id: u16,
    socket: UdpSocket,
    sync_time: Duration,
    record: Arc<Mutex<Record>>,
}

impl Simulated {
    fn count_event(&self) {
        self.record.lock().unwrap().events += 1;
    }
}

impl Host for Simulated {
    fn id(&self) -> u16 {
        self.id
    }

    fn send(&self, to: u16, message: u8) {
        self.socket.try_send_to(&[message], (format!("node-{to}"), FIRST_PORT + to)).unwrap();
    }

    async fn receive(&self) -> (u16, u8) {
        let mut message = [0];
        let (_, from) = self.socket.recv_from(&mut message).await.unwrap();
        self.count_event();
        (from.port() - FIRST_PORT, message[0])
    }

    async fn store_vote(&self) {
        // This is virtual time, which turmoil advances.
        tokio::time::sleep_until(tokio::time::Instant::now() + self.sync_time).await;
        self.count_event();
    }

    async fn wait_for_campaign(&self) {
        if self.id >= CANDIDATES {
            std::future::pending::<()>().await;
        }
        self.count_event();
    }

    fn lead(&self) {
        self.record.lock().unwrap().leaders.insert(self.id);
    }
}

/// Makes one run. Returns its number of events if it elects two leaders.
pub(crate) fn run(variant: Election, sync_time: Duration, seed: u64) -> Option<usize> {
    let record = Arc::<Mutex<Record>>::default();
    let mut simulation = turmoil::Builder::new().rng_seed(seed).build();

    for id in 0..NODES {
        let record = Arc::clone(&record);
        simulation.client(format!("node-{id}"), async move {
            let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, FIRST_PORT + id)).await?;
            variant.run(Simulated { id, socket, sync_time, record }).await;
            Ok(())
        });
    }

    while simulation.elapsed() < RUN {
        simulation.step().unwrap();

        let record = record.lock().unwrap();
        if record.leaders.len() > 1 {
            return Some(record.events);
        }
    }

    assert_eq!(record.lock().unwrap().leaders.len(), 1, "seed {seed} elects no leader");
    None
}
