//! Follows the registry, with one watch for each service however many routes use it.

use crate::{config::Config, tls};
use quorate_tower::{
    HostSettings,
    consul::{TaggedHost, Watch},
};
use rustls::ClientConfig;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use tokio::{sync::watch, task::JoinSet};
use tracing::{info, warn};

/// What is known about a service.
#[derive(Clone, Default)]
pub(crate) struct Listing {
    /// The last list.
    hosts: Option<Vec<TaggedHost>>,
    /// The tag by which the registry has filtered that list.
    tag: Option<String>,
    /// Why the last query failed.
    pub(crate) error: Option<String>,
}

impl Listing {
    /// The instances that have `tag`, or all. `None` if no list covers them.
    pub(crate) fn select(&self, tag: Option<&str>) -> Option<Vec<(String, HostSettings)>> {
        let missing_filter = match self.tag.as_deref() {
            None => tag,
            applied if applied == tag => None,
            Some(_) => return None,
        };

        // Like Consul, this ignores case.
        let is_selected = |host: &&TaggedHost| {
            missing_filter.is_none_or(|wanted| host.tags.iter().any(|tag| tag.eq_ignore_ascii_case(wanted)))
        };
        let selected = self.hosts.as_ref()?.iter().filter(is_selected);
        Some(selected.map(|host| (host.address.clone(), host.settings)).collect())
    }
}

pub(crate) type Services = BTreeMap<String, watch::Receiver<Listing>>;

/// Starts the watches. A service begins with its list in `old`, since the registry may be down during a reload.
pub(crate) fn watch_services(
    config: &Config,
    tls: Option<&Arc<ClientConfig>>,
    old: Option<&Services>,
    tasks: &mut JoinSet<()>,
) -> Services {
    let mut tags_by_service: BTreeMap<&String, BTreeSet<Option<String>>> = BTreeMap::new();
    for route in &config.routes {
        if let Some(service) = &route.service {
            tags_by_service.entry(service).or_default().insert(route.tag.clone());
        }
    }

    let mut services = Services::new();
    for (service, mut tags) in tags_by_service {
        let common_tag = if tags.len() == 1 { tags.pop_first().flatten() } else { None };

        let mut client = Watch::new(&config.registry.addresses, service);
        if let Some(token) = &config.registry.token {
            client = client.with_token(token);
        }
        if let Some(tag) = &common_tag {
            client = client.with_tag(tag);
        }
        if let Some(tls) = tls.cloned() {
            client = client.with_connector(move |address| tls::connect(tls.clone(), address));
        }

        let known = old.and_then(|old| old.get(service)).map(|listing| listing.borrow().clone());
        let known = known.unwrap_or_default();
        if known.hosts.is_some() {
            client = client.without_stale_list();
        }

        let (sender, receiver) = watch::channel(known);
        tasks.spawn(follow(service.clone(), common_tag, client, sender));
        services.insert(service.clone(), receiver);
    }
    services
}

/// Publishes each answer of the registry. An outage is logged when it begins and when it ends.
async fn follow(service: String, tag: Option<String>, mut client: Watch, listing: watch::Sender<Listing>) {
    loop {
        match client.next_tagged().await {
            Ok(hosts) => {
                let was_empty = listing.borrow().hosts.as_ref().is_some_and(Vec::is_empty);
                if hosts.is_empty() && !was_empty {
                    warn!(service, "the registry lists no instance of the service");
                }

                let previous =
                    listing.send_replace(Listing { hosts: Some(hosts), tag: tag.clone(), error: None });
                if previous.error.is_some() {
                    info!(service, "the registry answers again");
                }
            }
            Err(error) => {
                let error = error.to_string();
                if listing.borrow().error.is_none() {
                    warn!(
                        service,
                        error, "the registry gives no list; keeping the last list of instances, if any"
                    );
                }

                // The list is the same, so the routes need not wake.
                listing.send_if_modified(|listing| {
                    listing.error = Some(error);
                    false
                });
            }
        }
    }
}
