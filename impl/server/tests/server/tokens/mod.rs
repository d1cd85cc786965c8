//! Tokens with scopes.

mod agents;
mod cases;
mod consul_hcl;
pub(crate) mod routes;

use crate::hosts::{addresses, agent_of};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::rest::{self, Rest};
use std::net::SocketAddr;

const REGISTER: &str = "agent/service/register";

/// The beginning of every secret.
const SECRET: &str = "s3cr3t-0123456789";

/// The rules of the token `web`.
pub(crate) const WEB: &str = "
key_prefix = { 'web/' = 'write', 'web/private/' = 'deny', 'shared/' = 'read' }
service = { web = 'write' }
node = { server-1 = 'read', host-1 = 'read' }
session = { server-1 = 'write', host-1 = 'write' }";

pub(crate) fn secret(name: &str) -> String {
    format!("{SECRET}-{name}")
}

pub(crate) fn token(name: &str, rules: &str) -> String {
    format!("[tokens.{name}]\nsecret = '{}'\n{rules}\n", secret(name))
}

/// A server with this file, and with the unrestricted token `root`. It logs everything.
fn start(file: &str, settings: &str) -> Cluster {
    let settings =
        format!("acl_file = 'acl.toml'\nhttp_token_file = 'root'\ndns_addr = '127.0.0.1:0'\n{settings}");
    let mut cluster = Cluster::configure(1, 0, &settings);
    cluster[0].write("acl.toml", file);
    cluster[0].write("root", secret("root"));
    cluster[0].write("admin", secret("admin"));
    cluster[0].add_args(&["--log-level", "trace"]);

    cluster.start_all();
    cluster[0].wait_for_log("loaded the tokens");
    cluster
}

/// The agent `host-1`, with the token of this name.
fn start_agent(cluster: &Cluster, name: &str) -> Server {
    let mut agent = agent_of(&addresses(cluster), 1, "--http-token-file token --log-level trace");
    agent.write("token", secret(name));
    agent.start();
    agent
}

fn client(address: SocketAddr, name: &str) -> Rest {
    let mut client = Rest::new(address);
    client.headers = format!("X-Consul-Token: {}\r\n", secret(name));
    client
}

/// Replaces the file, and waits until the server logs this text once more.
fn replace_file(server: &Server, file: &str, logged: &str) {
    let count = || server.log().matches(logged).count();
    let before = count();

    server.write("acl.new", file);
    std::fs::rename(server.dir().join("acl.new"), server.dir().join("acl.toml")).unwrap();
    wait_until(logged, || count() > before);
}

fn reload(server: &Server, file: &str) {
    replace_file(server, file, "loaded the tokens");
}

fn begin_get(client: &mut Rest, path: &str) {
    client.send(&rest::request("GET", path, &client.headers, "")).unwrap();
}

#[track_caller]
fn assert_denied(client: &mut Rest, method: &str, path: &str, body: impl ToString, reason: &str) {
    let response = client.call(method, path, &body.to_string());
    assert!(response.status == 403 && response.body.contains(reason), "{method} {path}: {response:?}");
}
