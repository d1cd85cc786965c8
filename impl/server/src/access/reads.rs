//! What a query shows. As in Consul, a list leaves out what its caller may not read, and a single key is refused.

use super::{Denial, Level, Resource, Scope};
use crate::engine::Handle;
use quorate_core::catalog::{Check, Found, Instance, Name, Query, Session};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency};
use std::sync::Arc;
use tokio::time::Instant;

/// The kind of endpoint that shows a result.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum View {
    Catalog,
    /// `/v1/agent` shows instances without their node, so they need no right to it.
    Agent,
    /// Only the names and the tags of services.
    Names,
}

impl Scope {
    pub(crate) fn reads_key(&self, key: &str) -> bool {
        self.allows(Resource::Key, key, Level::Read)
    }

    pub(crate) fn reads_node(&self, name: &str) -> bool {
        self.allows(Resource::Node, name, Level::Read)
    }

    pub(crate) fn reads_any_node(&self) -> bool {
        self.require_any_readable(Resource::Node, "").is_ok()
    }

    pub(crate) fn reads_service(&self, name: &str) -> bool {
        self.allows(Resource::Service, name, Level::Read)
    }

    pub(crate) fn reads_session(&self, session: &Session) -> bool {
        self.allows(Resource::Session, &session.node, Level::Read)
    }

    pub(crate) fn reads_instance(&self, instance: &Instance) -> bool {
        self.reads_node(&instance.node.name) && self.reads_service(&instance.service.name)
    }

    /// Whether the page may show the cluster itself, and the data of ZooKeeper's clients.
    pub(crate) fn reads_operator(&self) -> bool {
        self.allows(Resource::Operator, "", Level::Read)
    }

    fn reads_owner_of(&self, check: &Check) -> bool {
        if check.service.is_empty() {
            self.reads_node(&check.node)
        } else {
            self.reads_service(&check.service_name)
        }
    }

    /// Removes the rows that are not readable.
    pub(crate) fn filter(&self, found: &mut Found) {
        found.nodes.retain(|node| self.reads_node(&node.name));
        found.instances.retain(|instance| self.reads_instance(instance));
        found.checks.retain(|(node, check)| self.reads_node(&node.name) && self.reads_owner_of(check));
        found.entries.retain(|entry| self.reads_key(&entry.key));
        found.sessions.retain(|session| self.reads_session(session));
    }

    fn filter_for_agent(&self, found: &mut Found) {
        found.nodes.clear();
        found.instances.retain(|instance| self.reads_service(&instance.service.name));
        found.checks.retain(|(_, check)| self.reads_owner_of(check));

        // A check of the node counts for the health of its instances, so its status stays.
        for check in found.instances.iter_mut().flat_map(|instance| &mut instance.checks) {
            if !self.reads_owner_of(check) {
                let mut bare = Check::new(&check.node, &check.id, "", check.status);
                bare.kind = check.kind.clone();
                *check = bare.into();
            }
        }
    }

    /// The readable part of a result.
    pub(crate) fn visible(&self, mut found: Arc<Found>, view: View) -> Arc<Found> {
        match view {
            _ if self.is_unrestricted() => {}
            View::Catalog => self.filter(Arc::make_mut(&mut found)),
            View::Agent | View::Names => self.filter_for_agent(Arc::make_mut(&mut found)),
        }
        found
    }

    /// Replaces a query of which nothing can be readable by one that finds nothing, and returns why. The index of the
    /// original would tell which names exist.
    pub(crate) fn conceal(&self, query: &mut Query) -> Option<Denial> {
        let denial = match query {
            _ if self.is_unrestricted() => return None,
            Query::Entry(key) => self.require(Resource::Key, key, Level::Read),
            Query::Prefix(prefix) => self.require_any_readable(Resource::Key, prefix),
            Query::Service(name) | Query::Health(name) => self
                .require(Resource::Service, name, Level::Read)
                .and(self.require_any_readable(Resource::Node, "")),
            Query::Node(name) | Query::NodeChecks(name) | Query::Instance(name, _) => {
                self.require(Resource::Node, name, Level::Read)
            }
            _ => return None,
        }
        .err()?;

        // No key is empty.
        *query = Query::Entry(Name::default());
        Some(denial)
    }

    /// Refuses the queries that Consul does not answer with a shorter list.
    pub(crate) fn check_query(&self, query: &Query, view: View) -> Result<(), Denial> {
        match query {
            Query::Entry(key) => self.require(Resource::Key, key, Level::Read),
            Query::Health(name) if view == View::Agent => self.require(Resource::Service, name, Level::Read),
            _ => Ok(()),
        }
    }

    /// Refuses a hidden instance that was asked for by its id.
    pub(crate) fn check_instances(&self, found: &Found) -> Result<(), Denial> {
        for instance in &found.instances {
            self.require(Resource::Service, &instance.service.name, Level::Read)?;
        }
        Ok(())
    }

    /// Reads for a resolver, which has kept the result with the version `cached`. A version combines the index with
    /// the scope's digest, so a change of either makes that result outdated.
    pub(crate) async fn read_for_dns(
        &self,
        engine: &Handle,
        mut query: Query,
        cached: u64,
        deadline: Instant,
    ) -> Option<CatalogReply> {
        self.conceal(&mut query);
        let cached = cached ^ self.digest();
        let read = CatalogRequest::Read { query, consistency: Consistency::Stale, seen: 0, cached };

        Some(match engine.call(read, deadline).await? {
            CatalogReply::Found(index, found) => {
                CatalogReply::Found(index ^ self.digest(), self.visible(found, View::Catalog))
            }
            other => other,
        })
    }
}
