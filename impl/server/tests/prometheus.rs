//! Prometheus discovers its targets from three servers, also after their leader is killed.
//!
//! This is a program of its own, which only `cargo test --workspace --test prometheus` builds. It needs `prometheus` on the path, such as
//! conda-forge's. Debian builds it without discovery through Consul.

use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::rest::Rest;
use serde_json::{Value, json};

fn main() {
    let (mut cluster, mut prometheus) = (Cluster::start(3), Server::new(0));
    let leader = cluster.leader();
    let [first, second] = [1, 2].map(|offset| cluster[(leader + offset) % 3].http_addr());
    let discovery = json!({"server": first, "refresh_interval": "1s", "tags": ["metrics"]});
    let job = json!({"job_name": "found", "scrape_interval": "1s", "consul_sd_configs": [discovery]});
    prometheus.write("prometheus.yml", json!({"scrape_configs": [job]}).to_string());
    let listen = format!("--web.listen-address={}", prometheus.http_addr());
    prometheus.add_args(&["--config.file=prometheus.yml", "--storage.tsdb.path=data", &listen]);
    prometheus.spawn_with(std::process::Command::new("prometheus"));
    let scrapes_only = |name: &str| {
        let body = prometheus.get("/api/v1/targets").unwrap_or_default().1;
        let targets = &serde_json::from_str::<Value>(&body).unwrap_or_default()["data"]["activeTargets"];
        targets[0]["discoveredLabels"]["__meta_consul_service"] == name
            && targets[0]["health"] == "up"
            && targets[1].is_null()
    };
    let mut client = Rest::new(second);
    client.put("agent/service/register", json!({"Name": "first", "Port": first.port(), "Tags": ["metrics"]}));
    wait_until("the first target to be scraped", || scrapes_only("first"));
    cluster[leader].kill();
    client
        .put("agent/service/register", json!({"Name": "second", "Port": second.port(), "Tags": ["metrics"]}));
    client.put("agent/service/deregister/first", "");
    wait_until("the second target to replace the first", || scrapes_only("second"));
    println!("Prometheus has followed its targets across a leader change");
}
