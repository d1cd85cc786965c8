//! Short labels of a node's messages and entries, for traces. A variant for which this module defines no
//! label is shown as its `Debug` text.

use crate::catalog::{self, Found, Record, Target};
use crate::lock::{self, Change, Lifetime, Outcome};
use crate::node::entry::{Command, EntryKind};
use crate::node::message::{LogMessage, Peer, PeerMessage};
use crate::node::statement::Statement;
use crate::node::{
    Body, CatalogReply, CatalogRequest, ClientRequest, ConnectResponse, Entry, MembershipReply, Message, Read,
};
use crate::paxos::{self, Slot, Value};

/// A label shows at most this many items of a list, followed by the number of omitted items.
const MAX_ITEMS: usize = 3;

/// A label shows data of up to this many bytes. For longer data, it shows only the length.
const MAX_DATA_BYTES: usize = 16;

/// The label of a message.
pub fn message(message: &Message) -> String {
    match message {
        Message::Paxos(message) => of_log(message),
        Message::Peer(PeerMessage(message)) => of_peer(message),
        Message::Connect(_, request) => match request.session {
            Some(session) => format!("resume session {}", session.0),
            None => "open a session".to_owned(),
        },
        Message::Connected(_, ConnectResponse::Open { session, .. }) => {
            format!("session {} is open", session.0)
        }
        Message::Connected(_, ConnectResponse::ReadOnly { .. }) => "a read-only session is open".to_owned(),
        Message::Connected(_, ConnectResponse::Expired) => "the session has expired".to_owned(),
        Message::Call { request, .. } => of_request(request),
        Message::Reply { zxid, body, .. } => format!("{} (zxid {})", of_body(body), zxid.0),
        Message::Event(_, change) => {
            let what = match change {
                Change::Created(_) => "is created",
                Change::Deleted(_) => "is deleted",
                Change::Data(_) => "has new data",
                Change::Children(_) => "has other children",
            };
            format!("event: {} {what}", path(change.path()))
        }
        Message::EventZxid(_, zxid) => format!("the next events have zxid {}", zxid.0),
        Message::Closed(_) => "the end of the connection".to_owned(),
        Message::CatalogCall(_, request) => catalog_request(request),
        Message::CatalogReply(_, reply) => catalog_reply(reply),
        Message::MembershipCall(_, request) => format!("membership: {request:?}"),
        Message::MembershipReply(_, reply) => match &**reply {
            MembershipReply::Listed(it, _) | MembershipReply::Changed(it) => {
                format!("configuration {}", it.number())
            }
            refused => format!("{refused:?}"),
        },
    }
}

fn of_log(message: &LogMessage) -> String {
    use paxos::Message::*;

    match message {
        Prepare { ballot, from } => format!("Prepare {ballot} from slot {from}"),
        Promise { ballot, accepted, first, .. } if accepted.iter().any(Option::is_some) => {
            let votes = (first.0..).zip(accepted).filter_map(|(slot, vote)| Some((slot, vote.as_ref()?)));
            format!(
                "Promise {ballot} with votes in {}",
                list(votes, |(slot, vote)| in_slot(slot, &vote.value))
            )
        }
        Promise { ballot, .. } => format!("Promise {ballot} without votes"),
        Reject { promised } => format!("Reject, promised {promised}"),
        Accept { ballot, first, values, .. } => format!("Accept {ballot} {}", slots(*first, values)),
        Accepted { ballot, upto } => format!("Accepted {ballot} below slot {upto}"),
        Commit { ballot, chosen } => format!("Commit {ballot} below slot {chosen}"),
        CatchUp { from } => format!("CatchUp from slot {from}"),
        Learn { first, entries, .. } => {
            format!("Learn {}", list((first.0..).zip(entries), |(slot, entry)| in_slot(slot, &entry.value)))
        }
        Snapshot { upto, at, of, .. } => format!("Snapshot below slot {upto}, chunk {at} of {of}"),
        Fetch { upto, at, .. } => format!("Fetch chunk {at} of the snapshot below slot {upto}"),
        Probe { ballot, round } => format!("Probe {round} of {ballot}"),
        Alive { ballot, round } => format!("Alive {round} of {ballot}"),
        PreVote { ballot, .. } => format!("PreVote {ballot}"),
        PreGrant { ballot } => format!("PreGrant {ballot}"),
        TimeoutNow { ballot } => format!("TimeoutNow {ballot}"),
        other => format!("{other:?}"),
    }
}

fn of_peer(message: &Peer) -> String {
    match message {
        Peer::Paxos(configuration, message) => {
            format!("{} in configuration {configuration}", of_log(message))
        }
        Peer::Forward(proposal) => {
            format!("Forward {}: {}", proposal.sequence, of_command(&proposal.command))
        }
        Peer::Heartbeat { round, sessions } | Peer::QueryHeartbeat { round, sessions, .. } => {
            format!(
                "Heartbeat {} for sessions [{}]",
                round.number,
                list(sessions, |session| session.0.to_string())
            )
        }
        Peer::Confirmed { round, index, .. } | Peer::QueryConfirmed { round, index, .. } => {
            format!("Confirmed heartbeat {} at slot {index}", round.number)
        }
        Peer::Statement(statement) => of_statement(statement),
        Peer::Report(_) => "Report".to_owned(),
        Peer::Vitals(_) => "Vitals".to_owned(),
        other => format!("{other:?}"),
    }
}

fn of_statement(Statement { synced, position, fault, review, has_vote, .. }: &Statement) -> String {
    let mut text = format!("Statement of start {}: promised {}", synced.run.start, synced.promised);
    text += &format!(
        ", log below slot {}, history {:x} below slot {}",
        synced.end, position.hash, position.applied
    );
    if !has_vote {
        text += ", no vote";
    }
    if review.is_some_and(|review| review.differs) {
        text += ", our histories differ";
    }
    text.extend(fault.map(|fault| format!(", quarantined: {fault:?}")));
    text
}

/// The label of consecutive entries of the log.
pub fn slots(first: Slot, values: &[Value<Entry>]) -> String {
    if values.is_empty() {
        return format!("at slot {first}, without entries");
    }
    list((first.0..).zip(values), |(slot, value)| in_slot(slot, value))
}

fn in_slot(slot: u64, value: &Value<Entry>) -> String {
    let Value::Command(Entry(entry)) = value else { return format!("slot {slot}: no-op") };
    let what = match entry {
        EntryKind::Client { proposal, .. } => of_command(&proposal.command),
        EntryKind::Lead { ballot, .. } => format!("term {ballot} begins"),
        EntryKind::Expire { session, .. } => format!("expire session {}", session.0),
        EntryKind::Sweep { session } => format!("delete nodes of session {}", session.0),
        EntryKind::Reap { path: node, .. } => format!("reap {}", path(node)),
        EntryKind::Upgrade { format, .. } => format!("upgrade to format {format}"),
        EntryKind::ListMembers { .. } => "list the members".to_owned(),
        other => format!("{other:?}"),
    };
    format!("slot {slot}: {what}")
}

fn of_command(command: &Command) -> String {
    match command {
        Command::Open { .. } => "open a session".to_owned(),
        Command::Attach { session, .. } => format!("resume session {}", session.0),
        Command::Close { session, .. } => format!("close session {}", session.0),
        Command::Write { operation, .. } => of_operation(operation.on_tree()),
        Command::Multi { operations, .. } => list(operations, |operation| of_operation(operation.on_tree())),
        Command::Catalog(transaction) => list(&transaction.operations, of_catalog_operation),
        Command::Stop(next) => format!("enter configuration {}", next.number()),
    }
}

fn of_request(request: &ClientRequest) -> String {
    match request {
        ClientRequest::Write(operation) => of_operation(operation.on_tree()),
        ClientRequest::Multi(operations) => list(operations, |operation| of_operation(operation.on_tree())),
        ClientRequest::Read { read, path: node, watch } => {
            let verb = match read {
                Read::Data => "read".to_owned(),
                Read::Children => "list".to_owned(),
                other => format!("{other:?}").to_lowercase(),
            };
            format!("{verb} {}{}", path(node), if *watch { " with a watch" } else { "" })
        }
        ClientRequest::Close => "close the session".to_owned(),
        other => format!("{other:?}"),
    }
}

fn of_operation(operation: &lock::Operation) -> String {
    match operation {
        lock::Operation::Create(create) => {
            let lifetime = if create.lifetime == Lifetime::Ephemeral { "ephemeral " } else { "" };
            let node =
                if create.sequential { format!("{}…", folder(&create.path)) } else { path(&create.path) };
            format!("create {lifetime}{node}")
        }
        lock::Operation::Delete { path: node, .. } => format!("delete {}", path(node)),
        lock::Operation::Set { path: node, data: bytes, .. } => {
            format!("set {} to {}", path(node), data(bytes))
        }
        lock::Operation::SetAcl { path: node, .. } => format!("set the ACL of {}", path(node)),
        lock::Operation::Check { path: node, .. } => format!("check {}", path(node)),
    }
}

fn of_body(body: &Body) -> String {
    let of_outcome = |outcome: &Outcome| match outcome {
        Outcome::Created { path: node, .. } => format!("created {}", path(node)),
        Outcome::Set(stat) => format!("set, version {}", stat.version),
        Outcome::Deleted => "deleted".to_owned(),
        Outcome::Checked => "checked".to_owned(),
    };

    match body {
        Body::Done => "done".to_owned(),
        Body::Refused(error) | Body::MultiFailed(_, error) => format!("refused: {error}"),
        Body::Written(outcome) => of_outcome(outcome),
        Body::Multi(outcomes) => list(outcomes, of_outcome),
        Body::Stat(stat) => format!("exists, version {}", stat.version),
        Body::Data(bytes, stat) => {
            format!("data {}, version {}", data(bytes.as_deref().unwrap_or_default()), stat.version)
        }
        Body::Children(names, _) => format!("children [{}]", list(names, |name| path(name))),
        Body::Listing(names, _) => format!("children [{}]", list(names.iter(), path)),
        other => format!("{other:?}"),
    }
}

/// The label of a request for the catalog.
pub fn catalog_request(request: &CatalogRequest) -> String {
    match request {
        CatalogRequest::Start(member) => format!("start the agent of node {}", member.node.name),
        CatalogRequest::Execute(transaction, _) => list(&transaction.operations, of_catalog_operation),
        CatalogRequest::Read { query, consistency, seen, .. } => {
            format!("read {query:?} (consistency {consistency:?}, index {seen} seen)")
        }
        CatalogRequest::Watch(query, _, seen) => format!("watch {query:?} above index {seen}"),
        CatalogRequest::Probed(probe, status, _) => {
            format!("probe of check {}: {status:?}", probe.check().id)
        }
        CatalogRequest::Report { check, status, .. } => format!("report check {check} as {status:?}"),
        CatalogRequest::HostHeartbeat { node, .. } | CatalogRequest::HostHeartbeatAt { node, .. } => {
            format!("heartbeat of host {node}")
        }
        CatalogRequest::HostUpdate { node, version, .. } => {
            format!("update host {node} from version {version}")
        }
    }
}

/// The label of a reply of the catalog.
pub fn catalog_reply(reply: &CatalogReply) -> String {
    match reply {
        CatalogReply::Executed(Ok(records)) if records.is_empty() => "done".to_owned(),
        CatalogReply::Executed(Ok(records)) => format!("done: {}", list(records, |(_, it)| of_record(it))),
        CatalogReply::Executed(Err(refusals)) => {
            format!("refused: {}", list(refusals, |(_, it)| format!("{it:?}")))
        }
        CatalogReply::Found(index, found) => format!("[{}] as of index {index}", of_found(found)),
        other => format!("{other:?}"),
    }
}

fn of_found(found: &Found) -> String {
    let nodes = found.nodes.iter().cloned().map(Record::Node);
    let services = found.instances.iter().map(|instance| Record::Service(instance.service.clone()));
    let checks = found.checks.iter().map(|(_, check)| Record::Check(check.clone()));
    let entries = found.entries.iter().cloned().map(Record::Entry);
    let sessions = found.sessions.iter().cloned().map(Record::Session);
    list(nodes.chain(services).chain(checks).chain(entries).chain(sessions), |record| of_record(&record))
}

fn of_catalog_operation(operation: &catalog::Operation) -> String {
    use catalog::Operation::*;

    match operation {
        Put(record, _) => format!("put {}", of_record(record)),
        Get(target) => format!("get {}", of_target(target)),
        Delete(target, _) => format!("delete {}", of_target(target)),
        Acquire(entry, session) => format!("acquire {} for session {session}", entry.key),
        Release(entry, session) => format!("release {} for session {session}", entry.key),
        Renew(session) => format!("renew session {session}"),
        Define(check) => format!("define check {} of node {}", check.id, check.node),
        Report { node, check, status, .. } => format!("report check {check} of node {node} as {status:?}"),
        Join(server, _) => format!("server {server} joins the catalog"),
        Elapse(timer, _) => format!("the timer {timer:?} elapses"),
        SyncHost(inventory, stamp) => {
            format!("inventory of host {} under stamp {stamp}", inventory.node.name)
        }
        other => format!("{other:?}"),
    }
}

fn of_record(record: &Record) -> String {
    match record {
        Record::Node(node) => format!("node {}", node.name),
        Record::Service(service) => format!("instance {}", service.id),
        Record::Check(check) => format!("check {} ({:?})", check.id, check.status),
        Record::Entry(entry) => format!("{:?} = {}", entry.key, data(&entry.value)),
        Record::Session(session) => format!("session {}", session.id),
    }
}

fn of_target(target: &Target) -> String {
    match target {
        Target::Node(node) => format!("node {node}"),
        Target::Service(_, instance) => format!("instance {instance}"),
        Target::Check(_, check) => format!("check {check}"),
        Target::Entry(key) => format!("key {key}"),
        Target::Session(session) => format!("session {session}"),
    }
}

/// The label of a path. The name of a sequential znode is shortened to its last four digits.
fn path(path: &str) -> String {
    let digits = path.bytes().rev().take_while(u8::is_ascii_digit).count();
    if digits < 10 { path.to_owned() } else { format!("{}…{}", folder(path), &path[path.len() - 4..]) }
}

/// A path up to and including its last slash.
fn folder(path: &str) -> &str {
    path.trim_end_matches(|c| c != '/')
}

fn data(bytes: &[u8]) -> String {
    if bytes.len() > MAX_DATA_BYTES {
        format!("{} bytes", bytes.len())
    } else if bytes.iter().any(u8::is_ascii_control) {
        bytes.iter().fold(0, |number, byte| number << 8 | u128::from(*byte)).to_string()
    } else {
        format!("\"{}\"", bytes.escape_ascii())
    }
}

fn list<T>(items: impl IntoIterator<Item = T>, label: impl Fn(T) -> String) -> String {
    let mut items = items.into_iter();
    let mut labels: Vec<String> = items.by_ref().take(MAX_ITEMS).map(label).collect();
    match items.count() {
        0 => {}
        more => labels.push(format!("{more} more")),
    }
    labels.join(", ")
}
