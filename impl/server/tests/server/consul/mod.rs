//! Consul's HTTP API, health checks, DNS and the page.

mod cases;
mod checks;
pub(crate) mod differential;
pub(crate) mod dns;
mod guards;
mod haproxy;
mod parameters;
mod recovery;
mod stock;
pub(crate) mod ui;

use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::rest::{self, Rest};
use serde_json::Value;

const REGISTER: &str = "agent/service/register";

/// Servers with DNS, and a client of the first.
fn start(voters: usize, settings: &str) -> (Cluster, Rest) {
    let cluster = Cluster::start_with(voters, &format!("dns_addr = '127.0.0.1:0'\n{settings}"));
    let client = Rest::new(cluster[0].http_addr());
    (cluster, client)
}

/// The text at this JSON pointer in each item of a list.
fn column<'v>(list: &'v Value, pointer: &str) -> Vec<&'v str> {
    list.as_array().unwrap().iter().map(|item| item.pointer(pointer).unwrap().as_str().unwrap()).collect()
}

fn session(client: &mut Rest, settings: Value) -> String {
    client.put("session/create", settings)["ID"].as_str().unwrap().to_owned()
}

/// Begins a blocking query, and returns once the server has it. `path` has a `?`.
fn block(server: &Server, path: &str, index: u64) -> Rest {
    let (mut client, waiting) = (Rest::new(server.http_addr()), || server.metric("quorate_catalog_requests"));
    let before = waiting();
    client.send(&rest::request("GET", &format!("{path}&index={index}"), "", "")).unwrap();
    wait_until("the query to block", || waiting() > before);
    client
}
