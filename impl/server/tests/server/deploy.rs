//! The files in `impl/server/deploy`, as far as they can be tested without Kubernetes and a running systemd.

use crate::environment::seeded;
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::client::{Client, PERSISTENT, create, exists};
use quorate_server_fixtures::cluster::{Cluster, DEADLINE, Server, http_get, program, wait_until};
use quorate_server_fixtures::host::Host;
use quorate_server_fixtures::operator::run;
use quorate_server_fixtures::proxy::route;
use quorate_skip::require;
use serde_json::Value;
use std::fs;
use std::net::SocketAddr;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::Command;

const DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy");
const PYTHON: &str = "/usr/bin/python3";

fn read(name: &str) -> String {
    fs::read_to_string(Path::new(DIR).join(name)).unwrap()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().unwrap().iter()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// Moves absolute paths into a server's directory.
fn relocated(text: &str) -> String {
    text.replace("/etc/", "etc/").replace("/var/", "var/")
}

/// A process with the container's command, environment and files, on a loopback address of its own.
struct Pod<'m> {
    container: &'m Value,
    server: Server,
    ip: String,
}

impl<'m> Pod<'m> {
    fn new(container: &'m Value, config_map: &Value, index: u64, ip: String) -> Pod<'m> {
        let mut server = Server::new(index);
        let mount = |name: &str| {
            relocated(text(
                &items(&container["volumeMounts"]).find(|it| it["name"] == name).unwrap()["mountPath"],
            ))
        };
        for (name, contents) in config_map["data"].as_object().unwrap() {
            server.write(&format!("{}/{name}", mount("config")), relocated(text(contents)));
        }
        for key in ["peer-secret", "admin-token", "http-token"] {
            server.write(&format!("{}/{key}", mount("secrets")), format!("the-value-of-{key}"));
        }

        server.args = items(&container["command"]).skip(1).map(|word| relocated(text(word))).collect();
        for variable in items(&container["env"]) {
            let value = match variable["valueFrom"]["fieldRef"]["fieldPath"].as_str() {
                Some("metadata.labels['apps.kubernetes.io/pod-index']") => index.to_string(),
                _ => text(&variable["value"]).replace("0.0.0.0", &ip),
            };
            for word in &mut server.args {
                *word = word.replace(&format!("$({})", text(&variable["name"])), &value);
            }
        }
        Pod { container, server, ip }
    }

    fn address(&self, port: &str) -> SocketAddr {
        let port = items(&self.container["ports"]).find(|it| it["name"] == port).unwrap();
        format!("{}:{}", self.ip, port["containerPort"]).parse().unwrap()
    }

    fn passes(&self, probe: &str) -> bool {
        let request = &self.container[probe]["httpGet"];
        http_get(self.address(text(&request["port"])), text(&request["path"]))
            .is_some_and(|(status, _)| status == 200)
    }
}

#[test]
fn the_stateful_set_starts_and_survives_a_roll_that_empties_every_volume() {
    if !require(succeeds(PYTHON, &["-c", "import yaml"]), "python3-yaml") {
        return;
    }
    let to_json = "import json, yaml; print(json.dumps(list(yaml.safe_load_all(open('kubernetes.yaml')))))";
    let output = Command::new(PYTHON).args(["-c", to_json]).current_dir(DIR).output().unwrap();
    let objects: Value = serde_json::from_slice(&output.stdout).unwrap();
    let object = |kind: &str| items(&objects).find(|object| object["kind"] == kind).unwrap();
    let set = &object("StatefulSet")["spec"];
    assert_eq!(object("PodDisruptionBudget")["spec"]["selector"], set["selector"]);

    let host = Host::new();
    let mut random = seeded();
    let subnet = format!("127.{}.{}", random.u8(1..), random.u8(..));
    let first = set["ordinals"]["start"].as_u64().unwrap();
    let mut pods = Vec::new();
    for index in first..first + set["replicas"].as_u64().unwrap() {
        let container = &set["template"]["spec"]["containers"][0];
        let mut pod = Pod::new(container, object("ConfigMap"), index, format!("{subnet}.{index}"));
        host.spawn(&mut pod.server);
        pods.push(pod);
    }

    wait_until("a live pod", || pods[0].passes("livenessProbe"));
    assert!(!pods[0].passes("readinessProbe"));
    let publish = |pod: &Pod| {
        let name = text(&object("StatefulSet")["metadata"]["name"]);
        host.set_name(&format!("{name}-{}.{}", pod.server.id, text(&set["serviceName"])), Some(&pod.ip));
    };
    for pod in &pods {
        publish(pod);
    }
    wait_until("ready pods", || pods.iter().all(|pod| pod.passes("readinessProbe")));
    Client::connect(pods[0].address("zookeeper")).ok(create("/kept", b"", PERSISTENT));

    // A new pod has a new address.
    for pod in &mut pods {
        pod.server.stop();
        *pod = Pod::new(pod.container, object("ConfigMap"), pod.server.id, format!("{}0", pod.ip));
        host.spawn(&mut pod.server);
        publish(pod);
        wait_until("the new pod", || pod.passes("readinessProbe"));
    }
    Client::connect(pods[0].address("zookeeper")).ok(exists("/kept"));
}

/// Runs a unit's `ExecStart`, and returns the socket of its notifications.
fn start_unit(unit: &str, server: &mut Server, flags: &str) -> UnixDatagram {
    let unit = relocated(&read(unit)).replace("$FLAGS", flags);
    let line = unit.lines().find(|line| line.starts_with("ExecStart=")).unwrap();
    server.args = line.split(' ').skip(1).map(str::to_owned).collect();

    let path = server.dir().join("notify");
    let socket = UnixDatagram::bind(&path).unwrap();
    socket.set_read_timeout(Some(DEADLINE)).unwrap();
    let mut command = Command::new(program());
    command.env("NOTIFY_SOCKET", path);
    server.spawn_with(command);
    socket
}

fn expect_readiness_and_reload(socket: &UnixDatagram, server: &mut Server) {
    let mut state = [0; 64];
    let length = socket.recv(&mut state).unwrap();
    assert_eq!(&state[..length], b"READY=1");

    server.signal("HUP");
    server.stop();
}

#[test]
fn each_units_command_reports_readiness_and_survives_a_reload() {
    let mut cluster = Cluster::configure(2, 0, "");
    cluster[0].write("etc/quorated/quorated.toml", fs::read(cluster[0].dir().join("quorated.toml")).unwrap());
    let socket = start_unit("quorated.service", &mut cluster[0], "");
    cluster[0].wait_until_unready_with("the first start");
    socket.set_nonblocking(true).unwrap();
    assert!(socket.recv(&mut [0]).is_err());
    socket.set_nonblocking(false).unwrap();
    cluster.start_all();

    let registry = cluster[0].http_addr();
    let mut agent = Server::new(0);
    let flags =
        format!("--servers {registry} --node-name host --http-addr 127.0.0.1:0 --dns-addr 127.0.0.1:0");
    expect_readiness_and_reload(&start_unit("quorated-agent.service", &mut agent, &flags), &mut agent);

    let mut proxy = Server::new(0);
    proxy.write(
        "etc/quorated/proxy.toml",
        format!("listen = '127.0.0.1:0'\nadmin = '127.0.0.1:0'\n{}", route(&[&registry.to_string()])),
    );
    expect_readiness_and_reload(&start_unit("quorated-proxy.service", &mut proxy, ""), &mut proxy);

    expect_readiness_and_reload(&socket, &mut cluster[0]);
}

#[test]
fn systemd_accepts_the_units() {
    if !require(succeeds("systemd-analyze", &["--version"]), "systemd-analyze") {
        return;
    }

    let dir = tempfile::tempdir().unwrap();
    for name in ["quorated.service", "quorated-agent.service", "quorated-proxy.service"] {
        let path = dir.path().join(name);
        fs::write(&path, read(name).replace("/usr/local/bin/quorated", &program())).unwrap();

        // An unknown key is only a warning.
        let output = Command::new("systemd-analyze").arg("verify").arg(path).output().unwrap();
        assert!(
            output.status.success() && !String::from_utf8_lossy(&output.stderr).contains(name),
            "{output:?}"
        );
    }
}

#[test]
fn the_alerts_name_real_metrics_and_fire_only_on_their_problems() {
    let metrics = include_str!("metrics/server.txt");
    for word in read("alerts.yml").split(|it: char| !it.is_alphanumeric() && it != '_') {
        let is_known = metrics.lines().any(|line| line.split('{').next() == Some(word));
        assert!(is_known || !word.starts_with("quorate_"), "{word}");
    }

    if require(succeeds("promtool", &["--version"]), "promtool") {
        run("promtool", Path::new(DIR), "test rules alerts.test.yml").unwrap();
    }
}
