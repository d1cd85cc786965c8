//! The four-letter words, in the formats of ZooKeeper 3.8.

use super::Port;
use super::table::{Activity, Entry};
use crate::engine::{Role, Status};
use quorate_wire::zookeeper::opcode;
use rustix::process::{Resource, getrlimit};
use std::time::UNIX_EPOCH;

/// Clients choose features by the numbers, and some parsers insist on a date.
const VERSION: &str =
    concat!("3.8.0-quorated-", env!("CARGO_PKG_VERSION"), ", built on 1970-01-01 00:00 UTC");

const SUPPORTED: [&str; 8] = ["ruok", "srvr", "stat", "mntr", "conf", "envi", "isro", "cons"];

/// ZooKeeper's other words.
const UNSUPPORTED: [&str; 10] =
    ["crst", "dirs", "dump", "gtmk", "hash", "srst", "stmk", "wchc", "wchp", "wchs"];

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
        "ruok" => "imok".to_owned(),
        "isro" if status.is_read_only => "ro".to_owned(),
        "isro" if status.is_ready => "rw".to_owned(),
        "isro" => "null".to_owned(),
        "envi" => environment(),
        _ if !status.is_ready => "This ZooKeeper instance is not currently serving requests\n".to_owned(),
        _ => return None,
    })
}

/// The answer to a word that [`known`] has recognised.
pub(super) fn answer(word: &str, port: &Port) -> String {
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
        // Only `mntr` remains.
        _ => monitor(port, &status),
    };
    answer + &super::problems::lines(word, &port.engine.health())
}

fn mode(status: &Status) -> &'static str {
    match status.role {
        _ if status.is_standalone => "standalone",
        Role::Candidate => Role::Follower.name(),
        role => role.name(),
    }
}

/// The statistics in `srvr` and `stat`.
fn summary(port: &Port, status: &Status) -> String {
    let traffic = port.table.traffic();
    let connections = port.table.entries().len();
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
    let traffic = port.table.traffic();
    let (min, mean, max) = traffic.latencies_ms();
    let mut numbers = vec![
        ("min_latency", min as u64),
        ("max_latency", max as u64),
        ("packets_received", traffic.received),
        ("packets_sent", traffic.sent),
        ("num_alive_connections", port.table.entries().len() as u64),
        ("outstanding_requests", status.outstanding),
        ("znode_count", status.nodes),
        ("watch_count", status.watches),
        ("ephemerals_count", status.ephemerals),
        ("approximate_data_size", status.data_bytes),
        ("global_sessions", status.sessions),
        ("uptime", port.started.elapsed().as_millis() as u64),
    ];

    if let Ok(files) = std::fs::read_dir("/dev/fd") {
        numbers.push(("open_file_descriptor_count", files.count() as u64));
    }
    if let Some(limit) = getrlimit(Resource::Nofile).current {
        numbers.push(("max_file_descriptor_count", limit));
    }

    if mode(status) == Role::Leader.name() {
        let peers = port.engine.peers();
        let connected = peers.iter().filter(|peer| peer.problem.is_none());
        numbers.push(("learners", connected.count() as u64));
        numbers.push(("synced_followers", port.engine.health().voting_peers() as u64));
    }

    let lines: String = numbers.iter().map(|(name, value)| format!("zk_{name}\t{value}\n")).collect();
    format!("zk_version\t{VERSION}\nzk_server_state\t{}\nzk_avg_latency\t{mean:.4}\n{lines}", mode(status))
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
    let lines = [
        line("zookeeper.version", VERSION),
        line("quorated.version", env!("CARGO_PKG_VERSION")),
        line("os.name", std::env::consts::OS),
        line("os.arch", std::env::consts::ARCH),
    ];
    format!("Environment:\n{}", lines.concat())
}

/// A value such as a path may hold a line break, which must not begin another setting.
fn line(key: &str, value: &str) -> String {
    let escape = |c: char| if c.is_control() { c.escape_default().to_string() } else { c.to_string() };
    format!("{key}={}\n", value.chars().map(escape).collect::<String>())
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

/// The details that `cons` adds for a connection with a session.
fn session(entry: &Entry, port: &Port) -> Option<String> {
    let (id, timeout_ms) = entry.activity.session?;
    let established = entry.established.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let (min, mean, max) = entry.activity.traffic.latencies_ms();

    // Before the first reply, the last operation is the creation of the session.
    let last = entry.activity.last;
    let name = last.map_or("SESS", |reply| abbreviation(reply.opcode));
    let xid = last.map_or(0, |reply| reply.xid);
    let zxid = last.map_or(u64::MAX, |reply| reply.zxid);
    let sent_at = last.map_or(0, |reply| reply.sent_at.duration_since(port.started).as_millis());
    let latency = last.map_or(0, |reply| reply.latency.as_millis());

    Some(format!(
        ",sid={id:#x},lop={name},est={established},to={timeout_ms},lcxid={xid:#x},lzxid={zxid:#x},lresp={sent_at},llat={latency},\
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
