//! The service that both tools run. Each of three nodes votes once, and two votes win.

use std::sync::Arc;
use tokio::sync::Mutex;

pub(crate) const NODES: u16 = 3;

/// The nodes with lower ids campaign.
pub(crate) const CANDIDATES: u16 = 2;

const REQUEST: u8 = 0;
const GRANT: u8 = 1;

/// A node's network, disk and application.
pub(crate) trait Host: Send + Sync + 'static {
    fn id(&self) -> u16;
    fn send(&self, to: u16, message: u8);
    fn receive(&self) -> impl Future<Output = (u16, u8)> + Send;
    fn store_vote(&self) -> impl Future<Output = ()> + Send;
    fn wait_for_campaign(&self) -> impl Future<Output = ()> + Send;
    fn lead(&self);
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Election {
    Correct,
    /// The planted race: a voter drops its lock while it waits for the disk.
    DropsLock,
}

impl Election {
    pub(crate) async fn run(self, host: impl Host) {
        let voter = Arc::new(Voter { variant: self, host, has_voted: Mutex::new(false) });
        tokio::spawn(Arc::clone(&voter).campaign());

        loop {
            let (from, message) = voter.host.receive().await;
            tokio::spawn(Arc::clone(&voter).handle(from, message));
        }
    }
}

struct Voter<H> {
    variant: Election,
    host: H,
    has_voted: Mutex<bool>,
}

impl<H: Host> Voter<H> {
    async fn campaign(self: Arc<Self>) {
        self.host.wait_for_campaign().await;
        if self.vote().await {
            for peer in (0..NODES).filter(|peer| *peer != self.host.id()) {
                self.host.send(peer, REQUEST);
            }
        }
    }

    async fn handle(self: Arc<Self>, from: u16, message: u8) {
        if message == GRANT {
            self.host.lead();
        } else if self.vote().await {
            self.host.send(from, GRANT);
        }
    }

    async fn vote(&self) -> bool {
        let mut has_voted = self.has_voted.lock().await;
        if *has_voted {
            return false;
        }

        if self.variant == Election::DropsLock {
            drop(has_voted);
            self.host.store_vote().await;
            has_voted = self.has_voted.lock().await;
        } else {
            self.host.store_vote().await;
        }

        *has_voted = true;
        true
    }
}
