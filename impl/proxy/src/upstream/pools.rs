//! The pools of connections to an instance: those that all clients share, and those of a single client.

use super::{endpoint::Endpoint, http1, http2};
use crate::UNPOISONED;
use std::{
    sync::{Arc, Mutex, Weak},
    time::Duration,
};
use tokio::time::sleep;

pub(super) struct Pools {
    pub(super) endpoint: Endpoint,
    pub(super) http1: http1::Pool,
    pub(super) http2: http2::Pool,
}

impl Pools {
    pub(super) fn shared(endpoint: Endpoint) -> Arc<Pools> {
        Pools::start(endpoint, http1::Pool::default())
    }

    fn start(endpoint: Endpoint, http1: http1::Pool) -> Arc<Pools> {
        let pools = Arc::new(Pools { endpoint, http1, http2: http2::Pool::default() });
        tokio::spawn(sweep_each_second(Arc::downgrade(&pools)));
        pools
    }
}

/// Closes idle connections, until the pools are dropped.
async fn sweep_each_second(pools: Weak<Pools>) {
    loop {
        sleep(Duration::from_secs(1)).await;

        let Some(pools) = pools.upgrade() else { return };
        pools.http1.sweep();
        pools.http2.sweep(pools.endpoint.idle_timeout);
    }
}

/// The pools of one client's connection. A request with this extension uses no shared connection.
#[derive(Clone, Default)]
pub(crate) struct PrivatePools(Arc<Mutex<Vec<Substitute>>>);

struct Substitute {
    shared: Weak<Pools>,
    private: Arc<Pools>,
}

impl PrivatePools {
    /// The client's own pools for the instance of `shared`.
    pub(super) fn instead_of(&self, shared: &Arc<Pools>) -> Arc<Pools> {
        let mut substitutes = self.0.lock().expect(UNPOISONED);
        substitutes.retain(|known| known.shared.strong_count() > 0);
        if let Some(known) = substitutes.iter().find(|known| known.shared.as_ptr() == Arc::as_ptr(shared)) {
            return Arc::clone(&known.private);
        }

        let private = Pools::start(shared.endpoint.clone(), http1::Pool::private());
        substitutes.push(Substitute { shared: Arc::downgrade(shared), private: Arc::clone(&private) });
        private
    }
}
