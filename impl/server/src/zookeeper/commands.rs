//! The commands of ZooKeeper's admin server that only read. As there, an error has the status 200 and the field `error`.

use super::Port;
use super::listings::{Sessions, Watches};
use super::statistics::{self, VERSION};
use super::table::{Activity, Entry};
use super::words::{ENVIRONMENT, NOT_SERVING, SessionDetails};
use crate::access::Browsers;
use crate::engine::{Role, Status};
use axum::Router;
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use quorate_core::node::Server;
use quorate_net::address::Address;
use serde_json::{Map, Value, json};
use std::net::SocketAddr;
use std::sync::Arc;

const JSON: &str = "application/json";

/// Each command's name, and its short name.
const COMMANDS: [(&str, &str); 16] = [
    ("configuration", "conf"),
    ("connections", "cons"),
    ("dirs", "dirs"),
    ("dump", "dump"),
    ("environment", "envi"),
    ("is_read_only", "isro"),
    ("leader", "lead"),
    ("monitor", "mntr"),
    ("ruok", "ruok"),
    ("server_stats", "srvr"),
    ("stats", "stat"),
    ("voting_view", "voting_view"),
    ("watch_summary", "wchs"),
    ("watches", "wchc"),
    ("watches_by_path", "wchp"),
    ("zabstate", "zabstate"),
];

/// The further names that two commands have.
const ALIASES: [(&str, &str); 2] = [("configuration", "config"), ("environment", "env")];

/// The routes of the port that listens on `address`.
pub(crate) fn routes(port: Arc<Port>, address: SocketAddr) -> Router {
    let is_loopback = address.ip().is_loopback();
    let browsers = if is_loopback { Browsers::Loopback { has_public_https: false } } else { Browsers::Any };

    Router::new().fallback(get(move |uri: Uri, headers: HeaderMap| async move {
        match browsers.check(&headers) {
            Ok(()) => serve(&port, &uri).await,
            Err(_) => (StatusCode::FORBIDDEN, "this port refuses foreign web pages\n").into_response(),
        }
    }))
}

/// The routes of a server that has no cluster yet. They show only that it is alive.
pub(crate) fn waiting_routes() -> Router {
    Router::new().fallback(get(async |uri: Uri| {
        let answer = json!({"command": uri.path().rsplit('/').next(), "error": NOT_SERVING});
        ([(header::CONTENT_TYPE, JSON), (header::CONNECTION, "close")], pretty(&answer, ""))
    }))
}

async fn serve(port: &Port, uri: &Uri) -> Response {
    let prefix = &port.settings.commands_path;
    let name = match uri.path().strip_prefix(prefix.as_str()) {
        Some("" | "/") => return index(prefix).into_response(),
        Some(rest) if rest.starts_with('/') => &rest[1..],
        _ => return StatusCode::NOT_FOUND.into_response(),
    };

    let known = COMMANDS.iter().chain(&ALIASES).find(|(long, short)| name == *long || name == *short);
    let answer = match known {
        Some((command, _)) => answer(command, port).await,
        None => json!({"command": name, "error": format!("Unknown command: {name}")}),
    };

    // A listing may be long.
    let text = tokio::task::spawn_blocking(move || pretty(&answer, "")).await.unwrap_or_default();
    ([(header::CONTENT_TYPE, JSON)], text).into_response()
}

/// The configuration allows no character in `prefix` that would need escaping.
fn index(prefix: &str) -> Html<String> {
    Html(COMMANDS.map(|(name, _)| format!("<a href=\"{prefix}/{name}\">{name}</a>\n<br/>\n")).concat())
}

/// Writes JSON with ZooKeeper's spacing, because probes search for texts such as `"error" : null`.
fn pretty(value: &Value, indent: &str) -> String {
    match value {
        Value::Object(fields) if fields.is_empty() => "{ }".to_owned(),
        Value::Array(items) if items.is_empty() => "[ ]".to_owned(),
        Value::Object(fields) => {
            let inner = format!("{indent}  ");
            let mut lines = Vec::new();
            for (key, value) in fields {
                lines.push(format!("{inner}{} : {}", json!(key), pretty(value, &inner)));
            }
            format!("{{\n{}\n{indent}}}", lines.join(",\n"))
        }
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(|item| pretty(item, indent)).collect();
            format!("[ {} ]", items.join(", "))
        }
        scalar => scalar.to_string(),
    }
}

async fn answer(command: &str, port: &Port) -> Value {
    let mut answer = match run(command, port).await {
        Some(fields) => merge(fields, json!({"error": null})),
        None => json!({"error": NOT_SERVING}),
    };

    answer["command"] = command.into();
    if let Some(problem) = port.engine.health().problem {
        answer["problem"] = problem.text.into();
    }
    answer
}

fn merge(mut object: Value, mut more: Value) -> Value {
    if let (Value::Object(fields), Value::Object(more)) = (&mut object, &mut more) {
        fields.append(more);
    }
    object
}

/// The fields of a command's answer; `None` if it needs a server that is serving.
async fn run(command: &str, port: &Port) -> Option<Value> {
    let status = port.engine.status();

    Some(match command {
        "environment" => ENVIRONMENT.into_iter().collect(),
        "zabstate" => protocol_state(port, &status),
        "is_read_only" if status.is_read_only => json!({"read_only": true}),
        _ if !status.is_ready || status.lacks_vote() => return None,
        "is_read_only" => json!({"read_only": false}),
        "configuration" => configuration(port, &status),
        "connections" => connections(port, true),
        "dirs" => {
            let bytes = port.data_dir_bytes().await;
            json!({"datadir_size": bytes, "logdir_size": bytes})
        }
        "dump" => {
            let now_ms = port.uptime_ms();
            port.list(Sessions::of, move |sessions| dump(sessions, now_ms)).await?
        }
        "leader" => leader(port, &status),
        "monitor" => statistics::monitor(port, &status).into_iter().collect(),
        "server_stats" => server_stats(port, &status),
        "stats" => merge(server_stats(port, &status), connections(port, false)),
        "voting_view" => voting_view(port),
        "watch_summary" => port.list(Watches::of, watch_summary).await?,
        "watches" => {
            port.list(Watches::of, |all| json!({"session_id_to_watched_paths": all.by_session()})).await?
        }
        "watches_by_path" => {
            port.list(Watches::of, |all| json!({"path_to_session_ids": all.by_path()})).await?
        }
        // Only `ruok` remains.
        _ => json!({}),
    })
}

fn configuration(port: &Port, status: &Status) -> Value {
    let settings = &port.settings;
    let number = |key| settings.shown_value(key)?.parse::<u64>().ok();
    json!({
        "client_port": port.plain_number.map_or(-1, i32::from),
        "data_dir": settings.shown_value("dataDir"),
        "data_log_dir": settings.shown_value("dataLogDir"),
        "tick_time": number("tickTime"),
        "max_client_cnxns": settings.max_connections_per_ip,
        "min_session_timeout": number("minSessionTimeout"),
        "max_session_timeout": number("maxSessionTimeout"),
        "server_id": status.id,
    })
}

fn connections(port: &Port, is_detailed: bool) -> Value {
    let mut plain = Vec::new();
    let mut secure = Vec::new();
    for entry in port.table.entries() {
        let Activity { load, traffic, is_paused, .. } = entry.activity;
        let mut fields = json!({
            "remote_socket_address": entry.peer.to_string(),
            "interest_ops": u8::from(!is_paused),
            "outstanding_requests": load.requests,
            "packets_received": traffic.received,
            "packets_sent": traffic.sent,
        });
        if is_detailed && let Some(details) = session(&entry, port) {
            fields = merge(fields, details);
        }

        let list = if entry.is_secure { &mut secure } else { &mut plain };
        list.push(fields);
    }
    json!({"connections": plain, "secure_connections": secure})
}

fn session(entry: &Entry, port: &Port) -> Option<Value> {
    let details = SessionDetails::of(entry, port)?;
    let (min, mean, max) = entry.activity.traffic.latencies_ms();
    Some(json!({
        "session_id": details.id,
        "last_operation": details.operation,
        "established": details.established,
        "session_timeout": details.timeout_ms,
        "last_cxid": details.xid,
        "last_zxid": details.zxid,
        "last_response_time": details.sent_at,
        "last_latency": details.latency,
        "min_latency": min,
        "avg_latency": mean as u64,
        "max_latency": max,
    }))
}

fn dump(sessions: &Sessions, now_ms: u64) -> Value {
    json!({
        "expiry_time_to_session_ids": sessions.by_expiry(now_ms),
        "session_id_to_ephemeral_paths": sessions.ephemerals(),
    })
}

fn leader(port: &Port, status: &Status) -> Value {
    let membership = port.engine.links().membership();
    let member = status.leader.and_then(|id| membership.by_id(id));
    let address = member.and_then(|member| member.server.peer_addr.parse::<Address>().ok());
    json!({
        "is_leader": status.role == Role::Leader,
        "leader_id": status.leader,
        "leader_ip": address.map(|address| address.host),
    })
}

fn protocol_state(port: &Port, status: &Status) -> Value {
    json!({
        "myid": status.id,
        "is_leader": status.role == Role::Leader,
        "voting": status.is_admitted,
        "last_zxid": format!("{:#x}", status.zxid),
        "zabstate": statistics::phase(status, &port.engine.health()),
    })
}

fn server_stats(port: &Port, status: &Status) -> Value {
    let traffic = port.table.traffic();
    let (min, mean, max) = traffic.latencies_ms();
    json!({
        "version": VERSION,
        "read_only": status.is_read_only,
        "node_count": status.nodes,
        "server_stats": {
            "packets_sent": traffic.sent,
            "packets_received": traffic.received,
            "server_state": statistics::mode(status),
            "outstanding_requests": status.outstanding,
            "min_latency": min,
            "avg_latency": mean,
            "max_latency": max,
            "last_processed_zxid": status.zxid,
            "num_alive_client_connections": port.table.connections(),
            "uptime": port.uptime_ms(),
        },
    })
}

fn voting_view(port: &Port) -> Value {
    let mut voters = Map::new();
    for member in port.engine.links().membership().voters() {
        let Server { id, peer_addr, client_addr, .. } = &member.server;
        let fields = json!({
            "server_addresses": [peer_addr],
            "election_addresses": [peer_addr],
            "client_address": client_addr,
            "learner_type": "participant",
        });
        voters.insert(id.to_string(), fields);
    }
    json!({"current_config": voters})
}

fn watch_summary(watches: &Watches) -> Value {
    json!({
        "num_connections": watches.by_session().len(),
        "num_paths": watches.by_path().len(),
        "num_total_watches": watches.count(),
    })
}
