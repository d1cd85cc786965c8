//! The writes of nodes, services and checks.

use super::operation::{Member, Refusal, Timer};
use super::record::{Check, Name, Node, Record, Service, Target};
use super::row::{Key, Row, Table};
use super::writer::Writer;
use crate::balance::health::Status;
use quorate_machine::NodeId;
use smol_str::StrExt;
use std::sync::Arc;

/// The id of the check that says whether a server is alive. Consul's clients know it by this name.
pub const SERVER_CHECK: &str = "serfHealth";

const TTL_EXPIRED: &str = "TTL expired";

/// The timer of this kind for a check.
fn timer(kind: fn(Name, Name) -> Timer, check: &Check) -> Timer {
    kind(check.node.to_ascii_lowercase_smolstr(), check.id.to_ascii_lowercase_smolstr())
}

fn server_key(server: NodeId) -> Key {
    Table::NodeByServer.key(&[&server.to_string()])
}

/// The node-level check that says whether a server is alive, with Consul's title.
fn server_check(node: &str, status: Status, output: &str) -> Check {
    Check {
        name: "Serf Health Status".into(),
        output: output.into(),
        ..Check::new(node, SERVER_CHECK, "", status)
    }
}

/// The [`SERVER_CHECK`] of a node that is alive.
pub(super) fn alive_check(node: &str) -> Check {
    server_check(node, Status::Passing, "Agent alive and reachable")
}

impl Writer<'_> {
    /// Creates or replaces a node. Refused if it has no name, or would displace a live server.
    pub(super) fn put_node(&mut self, node: &Arc<Node>) -> Result<Record, Refusal> {
        if node.name.is_empty() {
            return Err(Refusal::Unnamed);
        }

        // The name of a live server cannot be taken over by a node with another id.
        if let Some(old) = self.catalog.node(&node.name) {
            let ids_differ =
                !node.id.is_empty() && !old.id.is_empty() && !old.id.eq_ignore_ascii_case(&node.id);
            if ids_differ && self.is_live_server(&node.name) {
                return Err(Refusal::Reserved(Arc::clone(old)));
            }
        }
        Ok(self.store_node(node))
    }

    fn is_live_server(&self, node: &str) -> bool {
        self.catalog.check(node, SERVER_CHECK).is_some_and(|check| check.status != Status::Critical)
    }

    /// Stores a node. If its id belongs to a node of another name, that node is removed.
    pub(super) fn store_node(&mut self, node: &Arc<Node>) -> Record {
        let by_id = Table::NodeById.key(&[&node.id]);
        let old = self.catalog.record(&by_id).and_then(Record::as_node);
        if old.is_some_and(|old| !old.name.eq_ignore_ascii_case(&node.name)) {
            self.remove_with_dependents(by_id);
        }
        self.store(Record::Node(Arc::clone(node)))
    }

    /// Creates or replaces an instance. It needs an id, and its node must exist.
    pub(super) fn put_service(&mut self, service: &Arc<Service>) -> Result<Record, Refusal> {
        self.get(Target::Node(service.node.clone()))?;
        if service.id.is_empty() {
            return Err(Refusal::Unnamed);
        }
        Ok(self.store_service(service))
    }

    /// Stores an instance, and stores its checks again to bring them up to date.
    fn store_service(&mut self, service: &Arc<Service>) -> Record {
        let stored = self.store(Record::Service(Arc::clone(service)));
        // The checks repeat the name and the tags of their instance.
        let checks = self.list(Table::CheckByService.key(&[&service.node, &service.id]));
        for check in checks.iter().filter_map(Record::as_check) {
            self.store_check(Check::clone(check));
        }
        stored
    }

    /// Stores a check that no server runs.
    pub(super) fn put_check(&mut self, check: &Check) -> Result<Record, Refusal> {
        self.validate_check(check)?;
        self.stop_timers(check);
        Ok(self.store_check(Check { defined: None, ..check.clone() }))
    }

    /// Stores a check that a server runs. An existing check keeps its status and output.
    pub(super) fn define(&mut self, check: &Check) -> Result<(), Refusal> {
        self.validate_check(check)?;

        // `defined` is the version of the `definition`: the index at which that last changed.
        let mut new = Check { defined: Some(self.now), ..check.clone() };
        if let Some(old) = self.catalog.check(&check.node, &check.id) {
            new.status = old.status;
            new.output = old.output.clone();
            // Probes in flight stay valid while the definition is the same.
            if old.defined.is_some() && old.definition == check.definition {
                new.defined = old.defined;
            }
        }

        self.stop_timers(check);
        self.set_timer(timer(Timer::Ttl, check), check.definition.ttl_ms);
        self.store_check(new);
        Ok(())
    }

    /// Requires that the check has an id, and that its node and instance exist.
    fn validate_check(&self, check: &Check) -> Result<(), Refusal> {
        self.get(Target::Node(check.node.clone()))?;
        if !check.service.is_empty() {
            self.get(Target::Service(check.node.clone(), check.service.clone()))?;
        }
        if check.id.is_empty() { Err(Refusal::Unnamed) } else { Ok(()) }
    }

    /// Stores a check whose node and instance exist, with a copy of that instance's name and tags.
    ///
    /// A critical check ends the sessions that depend on it, and starts the timer that deregisters its instance.
    /// Any other status stops that timer.
    fn store_check(&mut self, mut check: Check) -> Record {
        let service = self.catalog.service(&check.node, &check.service);
        let is_run_by_server = check.defined.is_some();
        let may_deregister = service.is_some() && is_run_by_server;
        check.service_name = service.map(|service| service.name.clone()).unwrap_or_default();
        check.service_tags = service.map(|service| service.tags.clone()).unwrap_or_default();

        let deregistration = timer(Timer::Critical, &check);
        if check.status == Status::Critical {
            self.remove_with_dependents(Table::SessionByCheck.key(&[&check.node, &check.id]));
            // The time counts from the first critical result, so a running timer is left alone.
            if may_deregister && self.catalog.countdown(&deregistration).is_none() {
                self.set_timer(deregistration, check.definition.deregister_ms);
            }
        } else {
            self.stop_timer(deregistration);
        }
        self.store(check.into())
    }

    pub(super) fn stop_timers(&mut self, check: &Check) {
        self.stop_timer(timer(Timer::Ttl, check));
        self.stop_timer(timer(Timer::Critical, check));
    }

    /// Removes the checks of an instance whose ids are not in `kept`.
    pub(super) fn retain_checks(&mut self, node: &str, service: &str, kept: &[Name]) {
        let is_kept = |check: &Arc<Check>| kept.iter().any(|id| id.eq_ignore_ascii_case(&check.id));
        for record in self.list(Table::CheckByService.key(&[node, service])) {
            if !record.as_check().is_some_and(is_kept) {
                self.remove(&record);
            }
        }
    }

    /// Sets the status and output of a check that a server runs, and restarts its TTL if it has one.
    ///
    /// For a probe's result, `defined` is the version of the definition that was probed, and an outdated one is refused.
    /// For a client's report to a TTL check, it is `None`.
    pub(super) fn report(
        &mut self,
        node: &str,
        id: &str,
        defined: Option<u64>,
        status: Status,
        output: &Name,
    ) -> Result<(), Refusal> {
        let check = self.catalog.check(node, id).ok_or(Refusal::Unexpected)?;
        let is_expected = match defined {
            Some(_) => check.defined == defined,
            None => check.defined.is_some() && check.definition.ttl_ms > 0,
        };
        if !is_expected {
            return Err(Refusal::Unexpected);
        }

        let check = Check::clone(check);
        self.set_timer(timer(Timer::Ttl, &check), check.definition.ttl_ms);
        self.store_check(Check { status, output: output.clone(), ..check });
        Ok(())
    }

    /// Makes a check critical because its TTL has expired.
    pub(super) fn miss_report(&mut self, node: &str, id: &str) {
        let Some(check) = self.catalog.check(node, id) else { return };
        let output = match check.output.as_str() {
            "" => TTL_EXPIRED.into(),
            last if last.starts_with(TTL_EXPIRED) => last.into(),
            last => format!("{TTL_EXPIRED} (last output before timeout follows): {last}").into(),
        };
        self.store_check(Check { status: Status::Critical, output, ..Check::clone(check) });
    }

    /// Removes the instance of a check.
    pub(super) fn deregister(&mut self, node: &str, id: &str) {
        let Some(check) = self.catalog.check(node, id) else { return };
        self.remove_with_dependents(Table::Service.key(&[node, &check.service]));
    }

    /// Registers a server's node, instance and passing check, and restarts its failure timer.
    pub(super) fn join(&mut self, server: NodeId, member: &Member) -> Result<(), Refusal> {
        let name = &member.node.name;
        if name.is_empty() || member.service.id.is_empty() {
            return Err(Refusal::Unnamed);
        }

        let link = Row::Link(Table::Node.key(&[name]));
        self.store_node(&member.node);
        // If the server has joined under another name before, fail that old node: nobody runs its checks any more.
        if self.catalog.rows.get(&server_key(server)) != Some(&link) {
            self.fail_server(server);
        }

        self.catalog.rows.insert(server_key(server), link);
        self.store_service(&Service { node: name.clone(), ..Service::clone(&member.service) }.into());
        self.revive_node(name);
        self.set_timer(Timer::Server(server), member.timeout_ms);
        Ok(())
    }

    /// Removes the node of a server that is no longer a member, with all that depends on it.
    pub(super) fn leave(&mut self, server: NodeId) {
        let key = server_key(server);
        if let Some(node) = self.catalog.record(&key).cloned() {
            self.remove(&node);
        }
        self.catalog.rows.remove(&key);
        self.stop_timer(Timer::Server(server));
    }

    /// Makes the [`SERVER_CHECK`] of a server's node critical.
    pub(super) fn fail_server(&mut self, server: NodeId) {
        let Some(node) = self.catalog.record(&server_key(server)).and_then(Record::as_node) else { return };
        self.fail_node(&node.name.clone());
    }

    pub(super) fn fail_node(&mut self, node: &str) {
        self.store_server_check(server_check(node, Status::Critical, "Agent not live or unreachable"));
    }

    pub(super) fn revive_node(&mut self, node: &str) {
        self.store_server_check(alive_check(node));
    }

    fn store_server_check(&mut self, check: Check) {
        self.stop_timers(&check);
        self.store_check(check);
    }
}
