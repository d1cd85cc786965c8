//! A real Consul server on loopback, with the name that ours has.

use quorate_server_fixtures::cluster::{Port, Server, wait_until};
use quorate_server_fixtures::rest::Rest;
use serde_json::json;
use std::net::SocketAddr;
use std::process::Command;

pub(crate) struct Consul {
    /// Its definition files are in `conf`.
    pub(crate) server: Server,
    _gossip: Port,
}

/// The program `consul`, without update checks, and without variables that could point it at another cluster.
pub(crate) fn program() -> Command {
    let mut command = Command::new("consul");
    command
        .env_clear()
        .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
        .env("CHECKPOINT_DISABLE", "1");
    command
}

/// The installed version, such as `1.7.3`.
pub(crate) fn version() -> Option<String> {
    let output = String::from_utf8(program().arg("version").output().ok()?.stdout).ok()?;
    Some(output.lines().next()?.strip_prefix("Consul v")?.to_owned())
}

impl Consul {
    /// Returns the server, once it has registered its node, and a client of it.
    pub(crate) fn start() -> (Consul, Rest) {
        Consul::start_with_token(None)
    }

    pub(crate) fn http_addr(&self) -> SocketAddr {
        self.server.http_addr()
    }

    /// With a token, access is denied by default, and that token has all rights.
    pub(crate) fn start_with_token(token: Option<&str>) -> (Consul, Rest) {
        let (mut server, gossip) = (Server::new(1), Port::reserve());
        let mut config = json!({
            "server": true, "bootstrap": true, "node_name": "server-1", "data_dir": "data", "log_level": "err",
            "bind_addr": "127.0.0.1", "client_addr": "127.0.0.1", "disable_update_check": true, "disable_coordinates": true,
            "check_update_interval": "0s", "performance": {"raft_multiplier": 1},
            "ports": {
                "http": server.http_addr().port(), "server": server.peer_addr().port(), "serf_lan": gossip.addr().port(),
                "dns": -1, "serf_wan": -1,
            },
        });
        let mut client = Rest::new(server.http_addr());
        if let Some(token) = token {
            let tokens = json!({"master": token, "agent": token});
            config["acl"] = json!({"enabled": true, "default_policy": "deny", "tokens": tokens});
            client.headers = format!("X-Consul-Token: {token}\r\n");
        }

        server.write("consul.json", config.to_string());
        server.write("conf/a.json", "{}");
        server.add_args(&["agent", "-config-file", "consul.json", "-config-dir", "conf"]);
        server.spawn_with(program());
        wait_until("Consul to register its node", || {
            client
                .try_call("GET", "health/service/consul?passing", "")
                .is_ok_and(|it| it.body.contains("lan_ipv4"))
        });
        (Consul { server, _gossip: gossip }, client)
    }
}
