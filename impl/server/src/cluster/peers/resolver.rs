//! Resolves the names of peers, and falls back on their last known addresses while DNS fails.

use quorate_net::address::Address;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The longest wait for a name that has been resolved before.
const REFRESH_TIMEOUT: Duration = Duration::from_millis(500);

/// Clones share what they know.
#[derive(Clone, Debug, Default)]
pub(crate) struct Resolver(Arc<Mutex<BTreeMap<String, Known>>>);

#[derive(Debug)]
struct Known {
    addresses: Vec<SocketAddr>,
    /// A lookup that hangs holds a thread, so there is one at a time.
    is_refreshing: bool,
}

impl Resolver {
    fn known(&self) -> MutexGuard<'_, BTreeMap<String, Known>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) async fn resolve(&self, address: &Address) -> io::Result<Vec<SocketAddr>> {
        let name = address.to_string();
        let was_refreshing =
            self.known().get_mut(&name).map(|known| std::mem::replace(&mut known.is_refreshing, true));

        match was_refreshing {
            None => {
                let addresses = address.resolve().await?;
                self.known().insert(name.clone(), Known { addresses, is_refreshing: false });
            }
            Some(false) => {
                // A late answer serves the next attempt.
                let refresh = tokio::spawn(self.clone().refresh(address.clone()));
                let _ = tokio::time::timeout(REFRESH_TIMEOUT, refresh).await;
            }
            Some(true) => {}
        }
        Ok(self.known()[&name].addresses.clone())
    }

    async fn refresh(self, address: Address) {
        let answer = address.resolve().await;
        if let Some(known) = self.known().get_mut(&address.to_string()) {
            known.is_refreshing = false;
            if let Ok(addresses) = answer {
                known.addresses = addresses;
            }
        }
    }
}
