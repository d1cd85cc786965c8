//! The servers, with the judgement of health.

use super::view::{View, page};
use super::visibility::Visibility;
use crate::consul::{Api, SERVER_SERVICE};
use crate::engine::{Health, Status};
use quorate_core::catalog::{Instance, Query};
use quorate_core::node::Server;
use serde_json::{Value, json};

pub(super) struct Members {
    servers: Vec<Server>,
    status: Status,
    health: Health,
}

impl Members {
    pub(super) fn observe(api: &Api) -> Members {
        // Consul's API would give the HTTP address for a server that has no port for peers.
        let membership = api.engine.links().membership();
        let servers = membership.members().iter().map(|member| member.server.clone()).collect();
        Members { servers, status: api.engine.status(), health: api.engine.health() }
    }

    /// The full reason may name other members.
    pub(super) fn not_ready_reason(&self, view: &View) -> Option<&str> {
        let reason = self.health.not_ready_reason()?;
        Some(if view.is_operator() { reason } else { "the server is not ready" })
    }

    /// Every token may learn this, since it explains why its writes are refused.
    pub(super) fn reached_quota(&self) -> Option<String> {
        self.status.explain_reached_quota()
    }

    pub(super) fn list(&self, view: &View) -> Value {
        if !view.is_operator() {
            return json!({ "total": 0, "rows": [], "visibility": Visibility::Hidden });
        }

        let instances = view.query(&Query::Service(SERVER_SERVICE.into())).instances;
        let mut list = page(&self.servers, 0, usize::MAX, |server| self.row(server, &instances));
        list["tolerance"] = json!(self.health.tolerance().describe());
        list["visibility"] = json!(Visibility::Full);
        list
    }

    /// A server's node in the catalog is found by the `server_id` in its instance's metadata.
    fn row(&self, server: &Server, instances: &[Instance]) -> Value {
        let id = server.id.to_string();
        let id_meta = ("server_id".into(), id.as_str().into());
        let instance = instances.iter().find(|instance| instance.service.meta.contains(&id_meta));

        let role = if self.status.leader == Some(server.id) {
            "leader"
        } else if server.is_voter {
            "follower"
        } else {
            "observer"
        };

        let health = self.health.member(server.id);
        let problem = health.and_then(|health| health.problem.as_ref());
        json!({
            "id": id,
            "address": server.peer_addr,
            "node": instance.map(|instance| &instance.node.name),
            "role": role,
            "own": server.id == self.health.own.id,
            "zxid": health.and_then(|health| health.zxid).map(|zxid| format!("{zxid:#x}")),
            "healthy": health.is_some_and(|health| health.is_healthy()),
            "problem": problem.map(|problem| &problem.text),
            "cause": problem.map(|problem| problem.cause.name()),
        })
    }
}
