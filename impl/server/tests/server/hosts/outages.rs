//! Three servers and three agents. Each server is killed in turn, under proxies and `consul lock`.
//!
//! With `QUORATE_TRAEFIK` set, as in the deep gate, each outage lasts 30 s, and Traefik runs too.

use super::{REGISTER, holder, passing, start_agent};
use crate::reference;
use crate::zookeeper::installed::Process;
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::instances::Instance;
use quorate_server_fixtures::proxy::{self, wait_past};
use quorate_server_fixtures::wire::{Wire, outcome};
use quorate_skip::require;
use serde_json::json;
use std::collections::BTreeSet;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const NAMES: [&str; 3] = ["a", "b", "c"];

fn start_traefik(agent: &Server) -> Server {
    let mut traefik = Server::new(9);
    let config = json!({
        "global": {"checkNewVersion": false, "sendAnonymousUsage": false},
        "entryPoints": {"web": {"address": traefik.http_addr()}},
        "providers": {"consulCatalog": {
            "endpoint": {"address": agent.http_addr()},
            "exposedByDefault": false,
            "defaultRule": "PathPrefix(`/`)",
            "refreshInterval": "1s",
        }},
    });
    traefik.write("traefik.yml", config.to_string());
    traefik.add_args(&["--configFile=traefik.yml"]);

    let mut command = Command::new("traefik");
    command.env_clear().env("PATH", std::env::var_os("PATH").unwrap());
    traefik.spawn_with(command);
    wait_until("Traefik to listen", || traefik.get("/").is_some());
    traefik
}

/// The distinct outcomes of six requests.
fn outcomes(proxy: &str) -> Vec<String> {
    let get = || Wire::open(proxy, "GET / HTTP/1.1\nhost: test\nconnection: close\n\n").until("the end");
    let distinct: BTreeSet<String> = (0..6).map(|_| outcome(&get()).to_owned()).collect();
    distinct.into_iter().collect()
}

#[test]
fn proxies_and_a_lock_outlast_the_death_of_each_server() {
    let has_traefik = std::env::var_os("QUORATE_TRAEFIK").is_some();
    let outage = Duration::from_secs(if has_traefik { 30 } else { 2 });
    if !require(reference::version().is_some(), "consul") {
        return;
    }

    let mut cluster = Cluster::start(3);
    let instances = NAMES.map(Instance::start);
    let mut hosts = [1, 2, 3].map(|id| start_agent(&cluster, id, ""));
    for ((_, client), instance) in hosts.iter_mut().zip(&instances) {
        let port: u16 = instance.address.rsplit(':').next().unwrap().parse().unwrap();
        let check = json!({"HTTP": format!("http://{}/", instance.address), "Interval": "1s"});
        client.put(
            REGISTER,
            json!({"Name": "web", "Port": port, "Tags": ["traefik.enable=true"], "Check": check}),
        );
    }
    let [(first, mut client), (second, _), (mut third, _)] = hosts;

    let route = "[[route]]\nservice = 'web'\npolicy = 'round-robin'\n";
    let own = proxy::Process::proxy(&format!("[registry]\naddresses = ['{}']\n{route}", first.http_addr()));
    let traefik = has_traefik.then(|| start_traefik(&second));
    let mut proxies = vec![own.address.clone()];
    proxies.extend(traefik.as_ref().map(|traefik| traefik.http_addr().to_string()));
    wait_until("the proxies to find all instances", || proxies.iter().all(|proxy| outcomes(proxy) == NAMES));

    let mut command = reference::program();
    command.env("CONSUL_HTTP_ADDR", third.http_addr().to_string()).args([
        "lock",
        "-pass-stdin",
        "job",
        "cat",
    ]);
    let mut locker = Process(command.stdin(Stdio::piped()).spawn().unwrap());
    wait_until("the lock", || client.call("GET", "kv/job/.lock?stale", "").body.contains("Session"));
    let session = holder(&mut client, "job/.lock");

    let mut requests = 0;
    for victim in 0..3 {
        cluster[victim].kill();
        let start = Instant::now();
        while start.elapsed() < outage {
            for proxy in &proxies {
                assert_eq!(outcomes(proxy), NAMES, "{proxy}, without server {}", victim + 1);
                requests += 6;
            }
            assert_eq!(holder(&mut client, "job/.lock"), session);
            wait_past(200);
        }
        cluster.start_all();
    }
    assert_eq!(locker.0.try_wait().unwrap(), None, "`consul lock` has ended");
    println!("{requests} requests, and none failed");

    third.kill();
    locker.0.kill().unwrap();
    wait_until("the dead host's instance to fail", || passing(&mut client, "web") == 2);
    assert!(holder(&mut client, "job/.lock").is_null());
}
