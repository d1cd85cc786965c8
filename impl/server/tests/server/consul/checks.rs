//! Health checks against real HTTP, HTTPS and gRPC servers.

use super::{REGISTER, column, start};
use crate::reference::{self, Consul};
use crate::tls::authority::{Authority, LOOPBACK};
use crate::zookeeper::installed::{Process, succeeds};
use axum::body::Body;
use http_body_util::BodyExt;
use hyper::server::conn::{http1, http2};
use hyper::{HeaderMap, Request, Response, body::Incoming, service::service_fn};
use hyper_util::rt::{TokioExecutor, TokioIo};
use quorate_server_fixtures::cluster::{Cluster, Port, program, wait_for, wait_until};
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::wire::scripted;
use quorate_skip::require;
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering::SeqCst};

/// A service. It answers `/NNN` with that status, and `/` with `status`.
struct Backend {
    addr: SocketAddr,
    status: AtomicU16,
    /// The requests for `/`.
    probes: AtomicU16,
}

impl Backend {
    fn start(is_grpc: bool) -> Arc<Backend> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap();
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let backend =
            Arc::new(Backend { addr: listener.local_addr().unwrap(), status: 200.into(), probes: 0.into() });
        let shared = Arc::clone(&backend);
        let service = service_fn(move |request| Arc::clone(&shared).answer(request));
        std::thread::spawn(move || {
            while let Ok((stream, _)) = runtime.block_on(listener.accept()) {
                let (io, service) = (TokioIo::new(stream), service.clone());
                if is_grpc {
                    runtime.spawn(http2::Builder::new(TokioExecutor::new()).serve_connection(io, service));
                } else {
                    runtime.spawn(http1::Builder::new().serve_connection(io, service));
                }
            }
        });
        backend
    }

    async fn answer(self: Arc<Self>, request: Request<Incoming>) -> hyper::http::Result<Response<Body>> {
        let ((head, body), response) = (request.into_parts(), Response::builder());
        let body = body.collect().await.unwrap_or_default().to_bytes();
        match &head.uri.path()[1..] {
            "" => response
                .status(self.status.load(SeqCst))
                .body(format!("probe {}", self.probes.fetch_add(1, SeqCst) + 1).into()),
            "strict" if head.headers.contains_key("content-length") => response.body(Body::empty()),
            "strict" => response.status(411).body(Body::empty()),
            "hang" => std::future::pending().await,
            "moved" => response.status(302).header("location", "429").body(Body::empty()),
            "a/b" => response.status(302).header("location", "../200#part").body(Body::empty()),
            "loop" => response.status(307).header("location", "/loop").body(Body::empty()),
            "long" => response.body("x".repeat(1 << 20).into()),
            "echo" => response.body(
                format!(
                    "{} {:?} {:?} {body:?}",
                    head.method, head.headers["x-a"], head.headers["authorization"]
                )
                .into(),
            ),
            "grpc.health.v1.Health/Check" => {
                let response = response.header("content-type", "application/grpc");
                let status = match &body[..] {
                    b"\0\0\0\0\x04\x0a\x02up" => 1,
                    b"\0\0\0\0\x06\x0a\x04down" => 2,
                    _ => return response.header("grpc-status", 5).body(Body::empty()),
                };
                let trailers = HeaderMap::from_iter([("grpc-status".parse().unwrap(), 0.into())]);
                response.body(Body::new(
                    Body::from(vec![0, 0, 0, 0, 2, 8, status]).with_trailers(async { Some(Ok(trailers)) }),
                ))
            }
            status => response.status(status).body("text".into()),
        }
    }
}

/// Registers the checks, and returns the status and the output of each after its first result.
fn results(client: &mut Rest, definitions: impl Iterator<Item = Value>) -> Vec<(String, String)> {
    let register = |(at, mut check): (usize, Value)| {
        (check["Name"], check["Interval"]) = (at.to_string().into(), "1s".into());
        client.put("agent/check/register", check);
        at.to_string()
    };
    let ids: Vec<String> = definitions.enumerate().map(register).collect();
    wait_for("a result of every check", || {
        let checks = client.get("agent/checks");
        let text = |id: &str, field: &str| {
            checks[id][field].as_str().filter(|text| !text.is_empty()).map(str::to_owned)
        };
        ids.iter().map(|id| text(id, "Status").zip(text(id, "Output"))).collect()
    })
}

#[test]
fn probes_give_the_statuses_that_consuls_do() {
    let (http, grpc, closed) = (Backend::start(false).addr, Backend::start(true).addr, Port::reserve());
    let get = |path: &str| json!({"HTTP": format!("http://{http}/{path}")});
    let echo = json!({"HTTP": format!("http://u:p@{http}/echo"), "Method": "POST", "Header": {"X-A": ["b"]}, "Body": "c"});
    let cases = [
        (get("200"), "passing", "200 OK Output: text"),
        (json!({"HTTP": format!("http://{http}/strict"), "Method": "POST"}), "passing", "200 OK"),
        (json!({"HTTP": format!("http://{http}/strict"), "Method": "PUT"}), "passing", "200 OK"),
        (get("strict"), "critical", "411"),
        (get("429"), "warning", "429"),
        (get("503"), "critical", "503"),
        (get("moved"), "warning", "429"),
        (get("a/b"), "passing", "200 OK"),
        (get("loop"), "critical", "10 redirects"),
        (get("long"), "passing", "xxx"),
        (echo, "passing", r#"POST "b" "Basic dTpw" b"c""#),
        (
            json!({"HTTP": format!("http://{http}/hang"), "Timeout": "100ms", "Status": "passing"}),
            "critical",
            "within 100ms",
        ),
        (json!({"TCP": http}), "passing", "Success"),
        (json!({"TCP": closed.addr(), "Status": "passing"}), "critical", "refused"),
        (json!({"GRPC": format!("{grpc}/up")}), "passing", "success"),
        (json!({"GRPC": format!("{grpc}/down")}), "critical", "NOT_SERVING"),
        (json!({"GRPC": format!("{grpc}/other")}), "critical", "status 5"),
    ];
    let (definitions, (_cluster, mut client)) = (|| cases.iter().map(|case| case.0.clone()), start(1, ""));
    for ((status, output), case) in results(&mut client, definitions()).iter().zip(&cases) {
        assert!(
            status == case.1 && output.contains(case.2) && output.len() < 4200 && !output.contains("u:p"),
            "{case:?}: {status}, {output}"
        );
    }
    if require(reference::version().is_some(), "consul") {
        let (_consul, mut client) = Consul::start();
        let theirs = results(&mut client, definitions());
        theirs
            .iter()
            .zip(&cases)
            .for_each(|((status, output), case)| assert_eq!(status, case.1, "{case:?}: {output}"));
    }
}

#[test]
fn a_probe_that_times_out_closes_its_connection() {
    let (_cluster, mut client) = start(1, "");

    for partial_response in ["", "HTTP/1.1 200 OK\ncontent-length: 9\n\npart"] {
        let (service, accept) = scripted();
        let url = format!("http://{service}/");
        client.put(
            "agent/check/register",
            json!({"Name": service, "HTTP": url, "Interval": "1s", "Timeout": "500ms"}),
        );

        let mut probe = accept();
        probe.message();
        probe.send(partial_response);
        assert!(probe.is_closed(), "after {partial_response:?}");
    }
}

#[test]
fn https_probes_verify_certificates() {
    if !require(succeeds("openssl", &["version"]), "openssl") {
        return;
    }
    let (mut cluster, port) = (Cluster::configure(1, 0, ""), Port::reserve());
    let openssl = |args: &str| {
        Command::new("openssl")
            .args(args.split(' '))
            .current_dir(cluster[0].dir())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap()
    };
    let create = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=web \
                  -addext subjectAltName=DNS:web.example -addext basicConstraints=CA:FALSE";
    assert!(openssl(create).wait().unwrap().success());
    let _server = Process(openssl(&format!("s_server -www -key key -cert cert -accept {}", port.addr())));
    wait_until("openssl to listen", || std::net::TcpStream::connect(port.addr()).is_ok());
    let (mut command, url) = (Command::new(program()), format!("https://{}/", port.addr()));
    command.env("SSL_CERT_FILE", "cert");
    cluster[0].spawn_with(command);
    cluster[0].wait_until_ready();
    let checks = [
        json!({"HTTP": url}),
        json!({"HTTP": url, "TLSServerName": "web.example"}),
        json!({"HTTP": url, "tls_skip_verify": true}),
    ];
    let found = results(&mut Rest::new(cluster[0].http_addr()), checks.into_iter());
    assert!(
        found.iter().map(|it| &it.0).eq(["critical", "passing", "passing"])
            && found[0].1.contains("certificate"),
        "{found:?}"
    );
}

#[test]
fn tls_probes_need_a_handshake_and_show_the_configured_certificate() {
    let Some(authority) = Authority::new("ours") else { return };
    let port = Port::reserve();
    let secure = port.addr();
    let settings = format!(
        "https_addr = '{secure}'
         tls_cert_file = 'own.pem'
         tls_key_file = 'own.pem'
         https_client_ca_file = 'ca.pem'
         check_cert_file = 'own.pem'
         check_key_file = 'own.pem'
         check_ca_file = 'ca.pem'"
    );
    let mut cluster = Cluster::configure(1, 0, &settings);
    authority.equip(&cluster[0], LOOPBACK);
    cluster.start_all();

    let plain = cluster[0].http_addr();
    let url = format!("https://{secure}/healthz");
    let checks = [
        json!({"HTTP": url}),
        json!({"TCP": secure, "TCPUseTLS": true}),
        json!({"TCP": secure, "TCPUseTLS": true, "TLSServerName": "other.example"}),
        json!({"TCP": plain, "TCPUseTLS": true}),
    ];
    let found = results(&mut Rest::new(plain), checks.into_iter());
    let statuses = found.iter().map(|(status, _)| status);
    assert!(statuses.eq(["passing", "passing", "critical", "critical"]), "{found:?}");

    let (_without_certificate, mut client) = start(1, "");
    let found = results(&mut client, [json!({"HTTP": url, "TLSSkipVerify": true})].into_iter());
    assert_eq!(found[0].0, "critical");
}

#[test]
fn checks_keep_their_thresholds_across_a_restart_and_a_leader_change() {
    let ((mut cluster, _), backend) = (start(3, ""), Backend::start(false));
    let own = cluster.leader();
    let mut client = Rest::new(cluster[own].http_addr());
    let check = json!({"HTTP": format!("http://{}", backend.addr), "Interval": "1s", "SuccessBeforePassing": 2, "FailuresBeforeCritical": 3});
    client.put(REGISTER, json!({"Name": "web", "Check": check}));
    let mut becomes = |status: &str| {
        let check = wait_for(status, || {
            Some(client.get("health/checks/web")[0].take()).filter(|it| it["Status"] == status)
        });
        check["Output"].as_str().unwrap().rsplit(' ').next().unwrap().parse::<u16>().unwrap()
    };
    assert_eq!(becomes("passing"), 2);
    cluster[own].kill();
    let leader = cluster.leader();
    backend.status.store(500, SeqCst);
    let before = backend.probes.load(SeqCst);
    cluster.start_all();
    assert_eq!(becomes("critical"), before + 3);
    cluster[leader].kill();
    backend.status.store(200, SeqCst);
    becomes("passing");
}

#[test]
fn a_ttl_check_follows_every_report_and_its_instance_is_removed_after_silence() {
    let (mut cluster, mut client) = start(1, "min_deregister_ms = 100");
    client.put(
        REGISTER,
        json!({"Name": "web", "Check": {"TTL": "1h", "DeregisterCriticalServiceAfter": "1h"}}),
    );
    for (verb, status) in [("fail", "critical"), ("pass", "passing")].repeat(4) {
        client.put(&format!("agent/check/{verb}/service:web?note=n"), "");
        assert_eq!(column(&client.get("health/checks/web"), "/Status"), [status]);
    }
    client.put(REGISTER, json!({"Name": "web", "Check": {"TTL": "500ms"}}));
    client.put(REGISTER, json!({"Name": "gone", "Check": {"TTL": "1s", "Status": "passing", "DeregisterCriticalServiceAfter": "200ms"}}));
    cluster[0].kill();
    cluster.start_all();
    wait_until("the removal", || client.get("catalog/service/gone") == json!([]));
    assert_eq!(
        column(&client.get("health/state/critical"), "/Output"),
        ["TTL expired (last output before timeout follows): n"]
    );
}
