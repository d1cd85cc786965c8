//! Stock clients against three servers with a token, whose leader is killed in the middle.

use super::dns::{dig, has_dig};
use super::guards::{TOKEN, with_token};
use crate::reference;
use crate::zookeeper::installed::{Process, succeeds};
use quorate_server_fixtures::cluster::{Server, wait_for, wait_until};
use quorate_skip::require;
use std::fs;
use std::process::{Command, Stdio};

#[track_caller]
fn output(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn py_consul_works_across_a_leader_change() {
    if !require(succeeds("python3", &["-c", "import consul.check"]), "py-consul") {
        return;
    }
    let cluster = with_token(3);
    let leader = cluster.leader();
    let mut python = Command::new("python3");
    python.env_remove("CONSUL_HTTP_ADDR").env("no_proxy", "*");
    python.args(["-c", include_str!("client.py"), TOKEN, &cluster[leader].pid().to_string()]);
    output(python.args([1, 2].map(|offset| cluster[(leader + offset) % 3].http_addr().port().to_string())));
    assert_eq!(cluster[leader].get("/healthz"), None);
}

#[test]
fn consuls_commands_and_dig_work_across_a_leader_change() {
    if !require(reference::version().is_some(), "consul") || !has_dig() {
        return;
    }
    let mut cluster = with_token(3);
    let mut leader = cluster.servers.remove(cluster.leader());
    let (one, other) = (&cluster[0], &cluster[1]);
    let consul = |server: &Server, args: &str| {
        let mut command = reference::program();
        command.env("CONSUL_HTTP_ADDR", server.http_addr().to_string()).env("CONSUL_HTTP_TOKEN", TOKEN);
        command.current_dir(one.dir()).args(args.split(' '));
        command
    };
    let run = |server, args| output(&mut consul(server, args));
    let spawn = |server, args, script| {
        Process(consul(server, args).arg(script).stdin(Stdio::piped()).spawn().unwrap())
    };
    let file = |name| fs::read_to_string(one.dir().join(name)).unwrap_or_default();

    run(one, "kv put -flags=3 app/a first");
    run(one, "services register -name=web -port=80 -tag=v1 -address=127.0.0.7");
    assert_eq!(run(other, "kv get app/a"), "first\n");
    assert_eq!(run(other, "catalog services"), "consul\nweb\n");
    assert_eq!(dig(other, "+short v1.web.service.consul"), ["127.0.0.7"]);
    let _watches = ["watch -type=service -service=web", "watch -type=keyprefix -prefix=app/"]
        .map(|args| spawn(other, args, "cat >> watched"));
    let mut holder = spawn(one, "lock -pass-stdin job", "echo first >> held; cat; echo done >> held");
    wait_until("the lock and the watches", || {
        file("held") == "first\n" && file("watched").lines().count() == 2
    });
    let mut waiter = spawn(other, "lock job", "echo second >> held");
    wait_until("the second contender to wait", || other.metric("quorate_catalog_requests") == Some(3));

    leader.kill();
    run(one, "kv put app/b second");
    one.write("web.json", r#"{"service": {"name": "web", "id": "web-2", "address": "127.0.0.8", "check": {"ttl": "1h", "status": "passing"}}}"#);
    run(other, "services register web.json");
    run(one, "services deregister -id=web");
    wait_until("the watches to fire", || {
        ["app/b", "web-2"].iter().all(|text| file("watched").contains(text))
    });
    assert_eq!(dig(one, "+short web.service.consul"), ["127.0.0.8"]);
    drop(holder.0.stdin.take());
    for process in [&mut holder, &mut waiter] {
        assert!(wait_for("consul lock to end", || process.0.try_wait().unwrap()).success());
    }
    assert_eq!(file("held"), "first\ndone\nsecond\n");
    assert_eq!(run(other, "lock -n=2 pool echo shared"), "shared\n");

    one.write("export.json", run(one, "kv export app"));
    run(one, "kv delete -recurse app");
    run(other, "kv import @export.json");
    assert_eq!(run(one, "kv get -recurse app"), "app/a:first\napp/b:second\n");
    assert_eq!(run(one, "catalog datacenters"), "dc1\n");
    assert_eq!(
        ["catalog nodes", "catalog nodes -service=web", "members"]
            .map(|args| run(one, args).matches("server-").count()),
        [3, 1, 3]
    );
}

#[test]
fn the_readmes_example_registers_a_service_and_resolves_it() {
    if !require(succeeds("curl", &["--version"]), "curl") || !has_dig() {
        return;
    }
    let readme = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../README.md")).unwrap();
    let example = readme
        .split("```")
        .find(|block| block.contains("dig @127.0.0.1 -p 8600"))
        .unwrap()
        .split_once('\n')
        .unwrap()
        .1;
    let (cluster, _) = super::start(1, "");
    let script = example.replace(":8500", &format!(":{}", cluster[0].http_addr().port()));
    let script = script.replace("-p 8600", &format!("-p {}", cluster[0].dns_addr().port()));
    let printed = output(Command::new("sh").args(["-ec", &script]).env("no_proxy", "*"));
    assert_eq!(printed, example.rsplit_once("# ").unwrap().1);
}
