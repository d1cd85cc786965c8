//! Messages of peers that decode and are nonsense: none makes a node panic or the replicas differ.

use crate::node::cluster::{Cluster, TIMEOUT_TICKS, create, data, set_version};
use quorate_core::lock::Lifetime;
use quorate_core::node::{ClientRequest, Fault, Message, Operation, Timer};
use quorate_machine::{NodeId, cluster::Envelope};
use serde_json::{Value, json};

/// Copies of the value in each of which one number, text, flag or list is replaced by an extreme.
fn variants(value: &Value) -> Vec<Value> {
    let replaced = |key: Value, variant| {
        let mut copy = value.clone();
        match key {
            Value::String(name) => copy[name] = variant,
            index => copy[index.as_u64().expect("an index") as usize] = variant,
        }
        copy
    };
    let within = |key: Value, part| variants(part).into_iter().map(move |part| replaced(key.clone(), part));
    match value {
        Value::Null => vec![json!(-1)],
        Value::Bool(flag) => vec![json!(!flag)],
        Value::Number(_) => vec![json!(0), json!(u16::MAX), json!(u32::MAX), json!(u64::MAX)],
        Value::String(_) => ["", "/", "//", "é", "/a/", "/zookeeper/quota"].map(Value::from).into(),
        Value::Array(items) => {
            let first = items.iter().take(2).enumerate().flat_map(|(at, item)| within(json!(at), item));
            first.chain([json!([])]).collect()
        }
        Value::Object(fields) => fields.iter().flat_map(|(name, field)| within(json!(name), field)).collect(),
    }
}

/// A cluster in which node 1 has sent the message of this kind, which is taken out of the network.
fn intercepted(kind: usize) -> (Cluster, Envelope<crate::node::cluster::Server>) {
    let mut cluster = Cluster::new();
    let (client, session) = cluster.connect(1);
    let multi = [Operation::set("/".to_owned(), data(b"a"), None), Operation::delete("/a".to_owned(), None)];
    match kind {
        0 => drop(cluster.dial(1, None)),
        1 => drop(cluster.dial(1, Some(session))),
        2 => cluster.send(client, create("/a", Lifetime::Ttl(5))),
        3 => cluster.send(client, ClientRequest::Multi(multi.into())),
        4 => cluster.send(client, ClientRequest::Close),
        _ => cluster.inner.timer(1, Timer::Tick),
    }
    if kind == 6 {
        cluster
            .inner
            .deliver_where(|(_, to, message)| *to != NodeId(1) || matches!(message, Message::Paxos(_)));
    }
    let message = cluster.inner.network.pop_back().expect("a message is in flight");
    assert!(matches!(message.2, Message::Peer(_)), "{message:?}");
    (cluster, message)
}

#[test]
fn a_forward_heartbeat_or_confirmation_with_an_extreme_field_harms_no_other_node() {
    let mut delivered = 0;
    for kind in 0..7 {
        let original = serde_json::to_value(intercepted(kind).1.2).expect("the message has a JSON form");
        for message in variants(&original).into_iter().filter_map(|value| serde_json::from_value(value).ok())
        {
            let (mut cluster, (from, to, _)) = intercepted(kind);
            cluster.inner.deliver((from, to, message));
            cluster.tick(2);
            let (client, _) = cluster.connect(2);
            cluster.write_all(client, [create("/sound", Lifetime::Persistent)]);
            assert!(cluster.node(2).state() == cluster.node(0).state());

            // An altered forward puts a command into the log that its sender has not proposed.
            let is_forward = kind < 5;
            match cluster.node(1).fault() {
                Some(fault) => assert!(is_forward && fault == Fault::RepeatedStart, "{kind}: {fault:?}"),
                None => assert!(cluster.node(1).state() == cluster.node(0).state()),
            }
            delivered += 1;
        }
    }
    assert!(delivered > 100, "only {delivered} variants decode");
}

#[test]
fn a_command_that_another_node_forwards_is_ignored() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    cluster.send(client, set_version(0));
    let (_, to, forward) = cluster.inner.network.pop_back().expect("the write is forwarded");
    cluster.inner.deliver((NodeId(2), to, forward));
    assert!(cluster.inner.network.is_empty());
}

#[test]
fn a_heartbeat_from_outside_the_cluster_keeps_no_session_alive() {
    let mut cluster = Cluster::new();
    let (_, session) = cluster.connect(1);
    cluster.inner.timer(1, Timer::Tick);
    let (_, to, heartbeat) = cluster.inner.network.pop_back().expect("a heartbeat");
    cluster.isolated = Some(1);
    cluster.tick(TIMEOUT_TICKS);
    cluster.inner.deliver((NodeId(9), to, heartbeat));
    cluster.tick(1);
    assert!(cluster.node(0).state().session(session).is_none());
}
