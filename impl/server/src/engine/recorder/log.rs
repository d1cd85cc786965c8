//! The events about Paxos: what is recovered, synced and sent.

use super::digest::Digests;
use crate::storage::Identity;
use quorate_core::node::{Durable, Entry, Message, Write, tree_step};
use quorate_core::paxos::{self, Ballot};
use serde_json::{Value, json};

pub(super) fn start(digests: Digests, identity: &Identity, durable: &Durable) -> Value {
    let log = durable.log();
    let unchosen = log.log.runs(log.chosen.0..log.end().0.max(log.chosen.0));
    let voted = unchosen.filter(|run| run.tag != Ballot::ZERO);
    let votes: Value = voted.map(|run| batch(digests, run.tag, run.first, &run.values)).collect();
    let paths: Value = tree_step::initial_paths().iter().map(|path| digests.path(path)).collect();

    json!({
        "action": "Start",
        "node": identity.node.0,
        "disk": log.epoch,
        "is_blank": durable.starts() == 0 && log.snapshot.is_none(),
        "initial_voters": identity.voters,
        "initial_paths": paths,
        "configuration": durable.membership().map_or(0, |membership| membership.number()),
        "promised": ballot(log.promised),
        "snapshot": log.snapshot_upto().0,
        "chosen": log.chosen.0,
        "votes": votes,
    })
}

pub(super) fn sync(digests: Digests, writes: &[Write]) -> Value {
    let mut records = Vec::new();
    for write in writes {
        records.push(match write {
            Write::Log(paxos::Write::Promise(promised)) => json!({ "Promise": ballot(*promised) }),
            Write::Log(paxos::Write::Accept { ballot, first, values }) => {
                json!({ "Votes": batch(digests, *ballot, first.0, values) })
            }
            Write::Checkpoint(checkpoint) => json!({ "Snapshot": checkpoint.upto().0 }),
            Write::Configured { membership, .. } => json!({ "Configuration": membership.number() }),
            _ => continue,
        });
    }
    json!({ "action": "Sync", "writes": writes.len(), "records": records })
}

/// The fields of a message that the model of the log knows.
pub(super) fn contents(digests: Digests, message: &Message) -> Value {
    let Some((configuration, message)) = message.paxos() else { return json!({}) };
    let mut contents = match message {
        paxos::Message::Prepare { ballot: promised, .. }
        | paxos::Message::Promise { ballot: promised, .. }
        | paxos::Message::Reject { promised } => json!({ "ballot": ballot(*promised) }),
        paxos::Message::Accepted { ballot: voted, upto } => {
            json!({ "ballot": ballot(*voted), "upto": upto.0 })
        }
        paxos::Message::Accept { ballot, floor, first, values, .. } => {
            let mut proposal = batch(digests, *ballot, first.0, values);
            proposal["floor"] = floor.0.into();
            proposal
        }
        _ => return json!({}),
    };

    contents["configuration"] = configuration.into();
    contents
}

/// The digest of a command, or `null` for the no-op.
pub(super) fn value(digests: Digests, value: &paxos::Value<Entry>) -> Value {
    match value {
        paxos::Value::Noop => Value::Null,
        paxos::Value::Command(entry) => digests.of(entry).into(),
    }
}

fn batch(digests: Digests, at: Ballot, first: u64, values: &[paxos::Value<Entry>]) -> Value {
    let values: Value = values.iter().map(|entry| value(digests, entry)).collect();
    json!({ "ballot": ballot(at), "first": first, "values": values })
}

fn ballot(ballot: Ballot) -> Value {
    json!([ballot.round, ballot.node.0, ballot.incarnation])
}
