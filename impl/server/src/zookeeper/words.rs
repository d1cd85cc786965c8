//! The four-letter words, in the formats of ZooKeeper 3.8.

use super::listings::{Sessions, Watches};
use super::statistics::{self, VERSION, mode};
use super::table::{Activity, Entry};
use super::{Port, dumps, problems};
use crate::engine::Status;
use quorate_wire::zookeeper::opcode;
use serde_json::Value;
use std::time::UNIX_EPOCH;

const SUPPORTED: [&str; 13] =
    ["ruok", "srvr", "stat", "mntr", "conf", "envi", "isro", "cons", "wchs", "wchc", "wchp", "dump", "dirs"];

/// ZooKeeper's other words.
const UNSUPPORTED: [&str; 5] = ["crst", "gtmk", "hash", "srst", "stmk"];

pub(super) const NOT_SERVING: &str = "This ZooKeeper instance is not currently serving requests";

pub(super) const ENVIRONMENT: [(&str, &str); 4] = [
    ("zookeeper.version", VERSION),
    ("quorated.version", env!("CARGO_PKG_VERSION")),
    ("os.name", std::env::consts::OS),
    ("os.arch", std::env::consts::ARCH),
];

/// The word that these first bytes of a connection spell.
pub(super) fn known(prefix: [u8; 4]) -> Option<&'static str> {
    SUPPORTED.into_iter().chain(UNSUPPORTED).find(|word| word.as_bytes() == prefix)
}

/// The answer to a word that [`known`] has recognised, unless it needs the statistics of a ready server.
pub(super) fn basic_answer(word: &str, allowed: &[String], status: &Status) -> Option<String> {
    if !allowed.iter().any(|allowed| allowed == word || allowed == "*") {
        return Some(format!("{word} is not executed because it is not in the whitelist.\n"));
    }

    Some(match word {
        _ if UNSUPPORTED.contains(&word) => {
            format!("{word} is not executed because quorated does not support it.\n")
        }
        "ruok" if !status.is_ok() => format!("{NOT_SERVING}\n"),
        "ruok" => "imok".to_owned(),
        "isro" if status.is_read_only => "ro".to_owned(),
        "isro" if status.is_ready && !status.lacks_vote() => "rw".to_owned(),
        "isro" => "null".to_owned(),
        "envi" => environment(),
        _ if !status.is_ready || status.lacks_vote() => format!("{NOT_SERVING}\n"),
        _ => return None,
    })
}

/// The answer to a word that [`known`] has recognised.
pub(super) async fn answer(word: &str, port: &Port) -> String {
    let status = port.engine.status();
    if let Some(answer) = basic_answer(word, &port.settings.four_letter_words, &status) {
        return answer;
    }

    let answer = match word {
        "srvr" => format!("Zookeeper version: {VERSION}\n{}", summary(port, &status)),
        "stat" => format!(
            "Zookeeper version: {VERSION}\nClients:\n{}{}",
            clients(port, false),
            summary(port, &status)
        ),
        "cons" => clients(port, true),
        "conf" => configuration(port, &status),
        "mntr" => monitor(port, &status),
        _ => listing(word, port).await.unwrap_or_else(|| format!("{NOT_SERVING}\n")),
    };
    answer + &problems::lines(word, &port.engine.health())
}

/// The answer to a word that needs the node or the disk.
async fn listing(word: &str, port: &Port) -> Option<String> {
    match word {
        "wchs" => port.list(Watches::of, dumps::watch_summary).await,
        "wchc" => port.list(Watches::of, dumps::watches_by_session).await,
        "wchp" => port.list(Watches::of, dumps::watches_by_path).await,
        "dump" => {
            let table = port.table.clone();
            port.list(Sessions::of, move |sessions| dumps::dump(sessions, &table.entries())).await
        }
        // Only `dirs` remains.
        _ => {
            let bytes = port.data_dir_bytes().await?;
            Some(format!("datadir_size: {bytes}\nlogdir_size: {bytes}\n"))
        }
    }
}

/// The statistics in `srvr` and `stat`.
fn summary(port: &Port, status: &Status) -> String {
    let traffic = port.table.traffic();
    let connections = port.table.connections();
    let (min, mean, max) = traffic.latencies_ms();
    let Status { outstanding, zxid, nodes, .. } = status;
    let received = traffic.received;
    let sent = traffic.sent;
    let mode = mode(status);
    format!(
        "Latency min/avg/max: {min}/{mean:.4}/{max}\nReceived: {received}\nSent: {sent}\nConnections: {connections}\n\
         Outstanding: {outstanding}\nZxid: {zxid:#x}\nMode: {mode}\nNode count: {nodes}\n"
    )
}

/// The answer to `mntr`.
fn monitor(port: &Port, status: &Status) -> String {
    let line = |(name, value): (String, Value)| match value {
        Value::String(text) => format!("zk_{name}\t{text}\n"),
        number => format!("zk_{name}\t{number}\n"),
    };
    statistics::monitor(port, status).into_iter().map(line).collect()
}

/// The answer to `conf`.
fn configuration(port: &Port, status: &Status) -> String {
    // As in ZooKeeper, -1 stands for a port that is not open.
    let plain = port.plain_number.map_or(-1, i32::from);
    let secure = port.secure_number.map_or(-1, i32::from);
    let per_ip = port.settings.max_connections_per_ip;
    let id = status.id;
    let mut text =
        format!("clientPort={plain}\nsecureClientPort={secure}\nmaxClientCnxns={per_ip}\nserverId={id}\n");

    // After a change of the membership, the stored members replace the configured ones.
    let membership = port.engine.links().membership();
    let is_reconfigured = membership.number() > 0;
    for (key, value) in &port.settings.shown {
        let is_replaced = is_reconfigured && key.starts_with("server.");
        if !is_replaced {
            text += &line(key, value);
        }
    }
    if is_reconfigured {
        text += &membership.text();
        text.push('\n');
    }
    text
}

/// The answer to `envi`.
fn environment() -> String {
    let lines = ENVIRONMENT.map(|(key, value)| line(key, value));
    format!("Environment:\n{}", lines.concat())
}

fn line(key: &str, value: &str) -> String {
    format!("{key}={}\n", dumps::one_line(value))
}

/// One line for each connection, and an empty one.
fn clients(port: &Port, is_detailed: bool) -> String {
    let mut text = String::new();
    for entry in &port.table.entries() {
        let Activity { load, traffic, is_paused, .. } = entry.activity;
        let details = if is_detailed { session(entry, port).unwrap_or_default() } else { String::new() };
        let peer = entry.peer;
        let queued = load.requests;
        // The number in brackets is 1 while the server reads from the socket.
        let is_reading = u8::from(!is_paused);

        text += &format!(
            " /{peer}[{is_reading}](queued={queued},recved={},sent={}{details})\n",
            traffic.received, traffic.sent
        );
    }
    text + "\n"
}

/// A connection's session and its last operation. Times are in milliseconds.
pub(super) struct SessionDetails {
    pub(super) id: u64,
    pub(super) timeout_ms: u32,
    pub(super) established: u128,
    pub(super) operation: &'static str,
    pub(super) xid: i32,
    pub(super) zxid: i64,
    pub(super) sent_at: u128,
    pub(super) latency: u128,
}

impl SessionDetails {
    pub(super) fn of(entry: &Entry, port: &Port) -> Option<SessionDetails> {
        let (id, timeout_ms) = entry.activity.session?;
        let last = entry.activity.last;

        // Before the first reply, the last operation is the creation of the session.
        Some(SessionDetails {
            id,
            timeout_ms,
            established: entry.established.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis(),
            operation: last.map_or("SESS", |reply| abbreviation(reply.opcode)),
            xid: last.map_or(0, |reply| reply.xid),
            zxid: last.map_or(-1, |reply| reply.zxid as i64),
            sent_at: last.map_or(0, |reply| reply.sent_at.duration_since(port.started).as_millis()),
            latency: last.map_or(0, |reply| reply.latency.as_millis()),
        })
    }
}

/// The details that `cons` adds for a connection with a session.
fn session(entry: &Entry, port: &Port) -> Option<String> {
    let SessionDetails { id, timeout_ms, established, operation, xid, zxid, sent_at, latency } =
        SessionDetails::of(entry, port)?;
    let (min, mean, max) = entry.activity.traffic.latencies_ms();

    Some(format!(
        ",sid={id:#x},lop={operation},est={established},to={timeout_ms},lcxid={xid:#x},lzxid={zxid:#x},lresp={sent_at},llat={latency},\
         minlat={min},avglat={mean:.0},maxlat={max}"
    ))
}

/// ZooKeeper's short name for an opcode in the answer to `cons`.
fn abbreviation(code: i32) -> &'static str {
    match code {
        opcode::CREATE | opcode::CREATE2 | opcode::CREATE_CONTAINER | opcode::CREATE_TTL => "CREA",
        opcode::DELETE => "DELE",
        opcode::EXISTS => "EXIS",
        opcode::GET_DATA => "GETD",
        opcode::SET_DATA => "SETD",
        opcode::GET_ACL => "GETA",
        opcode::SET_ACL => "SETA",
        opcode::GET_CHILDREN | opcode::GET_CHILDREN2 => "GETC",
        opcode::GET_ALL_CHILDREN_NUMBER => "GETACN",
        opcode::GET_EPHEMERALS => "GETE",
        opcode::SYNC => "SYNC",
        opcode::MULTI => "MULT",
        opcode::MULTI_READ => "MLTR",
        opcode::ADD_WATCH => "ADDW",
        opcode::CHECK_WATCHES => "CHKW",
        opcode::REMOVE_WATCHES => "REMW",
        opcode::SET_WATCHES => "SETW",
        opcode::SET_WATCHES2 => "STW2",
        opcode::WHO_AM_I => "HOMI",
        opcode::CLOSE_SESSION => "CLOS",
        _ => "NA",
    }
}
