//! Nobody reads standard error.

use super::spawn_after;
use quorate_server_fixtures::client::{Client, set};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_until};
use quorate_server_fixtures::proxy::route;
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::wire::{get, named};
use serde_json::json;
use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::process::Command;

/// Linux's `O_NONBLOCK`.
const NONBLOCKING: i32 = 0o4000;

/// Starts a process whose standard error is a full pipe, and returns that pipe.
fn spawn_with_full_pipe(server: &mut Server) -> File {
    let path = server.dir().join("pipe");
    assert!(Command::new("mkfifo").arg(&path).status().unwrap().success());

    let mut pipe = File::options().read(true).write(true).custom_flags(NONBLOCKING).open(path).unwrap();
    while pipe.write(&[b'\n'; 4096]).is_ok() {}

    spawn_after(server, "exec 2>pipe");
    pipe
}

#[track_caller]
fn read_until(pipe: &mut File, text: &str) {
    let mut log = Vec::new();
    wait_until(text, || {
        // This fails once the pipe is empty.
        let _ = pipe.read_to_end(&mut log);
        String::from_utf8_lossy(&log).contains(text)
    });
}

#[test]
fn a_leader_serves_after_a_follower_dies_and_still_stops() {
    let mut cluster = Cluster::configure(3, 0, "");
    let mut pipes: Vec<File> = cluster.servers.iter_mut().map(spawn_with_full_pipe).collect();
    cluster.start_all();
    let leader = cluster.leader();

    let follower = &mut cluster[(leader + 1) % 3];
    follower.kill();
    let connected = format!("quorate_peer_connected{{peer=\"{}\"}}", follower.id);
    wait_until("the loss to be noticed", || cluster[leader].metric(&connected) == Some(0));
    Client::connect(cluster[leader].zk_addr()).ok(set("/", b"served"));

    cluster[(leader + 2) % 3].stop();

    // The queued lines arrive late, and the last one is written before the exit.
    read_until(&mut pipes[leader], "started");
    cluster[leader].stop();
    read_until(&mut pipes[leader], "INFO stopped");
}

#[test]
fn an_agent_serves() {
    let cluster = Cluster::start(1);
    let mut agent = Server::new(1);
    agent.add_args(&["agent", "--node-name", "host", "--dns-addr", "127.0.0.1:0"]);
    agent.add_args(&["--servers", &cluster[0].http_addr().to_string()]);
    agent.add_args(&["--http-addr", &agent.http_addr().to_string()]);

    let mut pipe = spawn_with_full_pipe(&mut agent);
    agent.wait_until_ready();
    Rest::new(agent.http_addr()).put("agent/service/register", json!({"Name": "web"}));

    read_until(&mut pipe, "started");
}

#[test]
fn a_proxy_serves_and_counts_the_dropped_lines() {
    let port = Port::reserve();
    let address = port.addr().to_string();
    let mut proxy = Server::new(1);
    proxy.write("config", route(&[&named("a")]));
    proxy.add_args(&["proxy", "--config", "config", "--listen", &address]);
    proxy.add_args(&["--admin", &proxy.http_addr().to_string()]);

    let mut pipe = spawn_with_full_pipe(&mut proxy);
    let dropped = || proxy.metric("quorated_proxy_stderr_dropped_lines_total");
    wait_until("the proxy to listen", || dropped() == Some(0));

    // Each failed reload logs the unknown key.
    proxy.write("config", format!("{} = 1", "x".repeat(200_000)));
    wait_until("a dropped line", || {
        proxy.signal("HUP");
        dropped() > Some(0)
    });

    assert_eq!(get(&address, "test", "/"), "a");
    read_until(&mut pipe, "log lines, because standard error did not take them");
}
