//! The tokens with which services are published, where the agent's own lacks the right.

use crate::consul::uplink::ServiceTokens;
use quorate_core::catalog::{Name, Record};
use quorate_core::node::Registrations;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// A token arrives before its registration, and waits this long for it.
const OFFER: Duration = Duration::from_secs(10);

pub(super) struct Tokens {
    /// Those of the definition files, which are not stored.
    pub(super) declared: ServiceTokens,
    registered: BTreeMap<Name, (Name, Instant)>,
}

impl Tokens {
    pub(super) fn new(stored: ServiceTokens) -> Tokens {
        let registered =
            stored.into_iter().map(|(service, token)| (service, (token, Instant::now()))).collect();
        Tokens { declared: ServiceTokens::new(), registered }
    }

    pub(super) fn offer(&mut self, service: Name, token: Name) {
        self.registered.insert(service, (token, Instant::now()));
    }

    /// Returns the tokens to store with these registrations, and forgets those of other services.
    pub(super) fn retain(&mut self, registrations: &Registrations) -> ServiceTokens {
        let mut needed = BTreeSet::new();
        for record in registrations.records() {
            if let Record::Service(service) = record
                && self.registered.contains_key(&service.name)
            {
                needed.insert(&service.name);
            }
        }

        let mut used = ServiceTokens::new();
        self.registered.retain(|name, (token, offered)| {
            let is_used = needed.contains(name);
            if is_used {
                used.push((name.clone(), token.clone()));
            }
            is_used || offered.elapsed() < OFFER
        });
        used
    }

    pub(super) fn is_empty(&self) -> bool {
        self.declared.is_empty() && self.registered.is_empty()
    }

    pub(super) fn all(&self) -> ServiceTokens {
        let registered = self.registered.iter().map(|(service, (token, _))| (service.clone(), token.clone()));
        registered.chain(self.declared.iter().cloned()).collect()
    }
}
