//! `quorated proxy` in front of a service that is registered in `quorated`.

use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::cluster::{Cluster, Port, program};
use quorate_skip::require;
use std::process::Command;

#[test]
fn the_guides_walk_through_kills_an_instance_without_a_failed_request() {
    if !["curl", "python3"].iter().all(|program| require(succeeds(program, &["--version"]), program)) {
        return;
    }
    let guide = include_str!("../../../../../docs/server/proxy.md");
    let (_, section) = guide.split_once("## Try a failover").expect("the proxy's guide has this section");
    let (_, script) = section.split("```").nth(1).unwrap().split_once('\n').unwrap();
    let (cluster, ports) = (Cluster::start(1), [(); 4].map(|()| Port::reserve()));
    let (server, [first, second, listen, admin]) = (&cluster.servers[0], ports.each_ref().map(Port::addr));
    let (registry, mut script) = (server.http_addr(), script.to_owned());
    for (default, actual) in [
        ("9001 9002", format!("{} {}", first.port(), second.port())),
        ("127.0.0.1:8500", registry.to_string()),
        ("127.0.0.1:8080", listen.to_string()),
        ("127.0.0.1:8404", admin.to_string()),
        (
            "quorated proxy",
            format!("'{}' proxy --registry {registry} --listen {listen} --admin {admin}", program()),
        ),
    ] {
        assert!(script.contains(default), "expected {default} in {script}");
        script = script.replace(default, &actual);
    }
    let output = Command::new("bash")
        .args(["-e", "-c", &format!("trap 'kill $(jobs -p) || true' EXIT\n{script}")])
        .env("TMPDIR", server.dir())
        .env("no_proxy", "*")
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    let counts = text.lines().filter_map(|line| line.trim().split_once(" hello from "));
    let counts: Vec<[u16; 2]> =
        counts.map(|(count, port)| [count, port].map(|it| it.parse().unwrap())).collect();
    let [[one, _], [other, _], after] = counts[..] else { panic!("expected three counts, got {output:?}") };
    assert_eq!((one + other, after), (100, [100, first.port()]), "{output:?}");
}
