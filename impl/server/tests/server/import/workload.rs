//! Random writes of every kind that ZooKeeper logs, and a dump of what they leave.

use crate::zookeeper::installed::SUPER;
use fastrand::Rng;
use quorate_server_fixtures::client::{
    Answer, Client, EPHEMERAL, PERSISTENT, acl, children, create, delete, get,
};
use quorate_wire::zookeeper::{Access, Operation, opcode};
use std::collections::BTreeMap;
use std::net::SocketAddr;

pub(super) fn super_user(addr: SocketAddr) -> Client {
    let mut client = Client::connect(addr);
    client.ok(Operation::Auth { scheme: "digest", credentials: Some(SUPER.0.as_bytes()) });
    client
}

fn random_acl(rng: &mut Rng) -> Vec<Access> {
    let digest = acl(rng.i32(1..32), "digest", &format!("user{}:digest", rng.u8(..)));
    match rng.u8(..5) {
        0 => digest,
        1 => [digest, acl(1, "ip", "10.0.0.0/8"), acl(31, "auth", "")].concat(),
        _ => acl(31, "world", "anyone"),
    }
}

fn random_write<'a>(rng: &mut Rng, path: &'a str, data: Option<&'a [u8]>) -> Operation<'a> {
    let (opcode, mode) = match rng.u8(..12) {
        0..=3 => return delete(path),
        4 | 5 => return Operation::SetData { path, data, version: -1 },
        6 => (opcode::CREATE_CONTAINER, 4),
        7 => (opcode::CREATE_TTL, 5),
        8 => (opcode::CREATE2, rng.i32(0..4)),
        _ => (opcode::CREATE, rng.i32(0..2)),
    };
    Operation::Create { opcode, path, data, acl: random_acl(rng), mode, ttl_ms: 1 << 39 }
}

/// Each round is a session that adds 101 nodes, and makes 100 random writes to a few paths. Many of those fail.
pub(super) fn write(addr: SocketAddr, rounds: usize, rng: &mut Rng) {
    for round in 0..rounds {
        let mut client = super_user(addr);
        client.ok(create(&format!("/round-{round}"), b"", PERSISTENT));
        client.ok(create(&format!("/round-{round}/own"), b"", EPHEMERAL));
        for at in 0..100 {
            let bytes: Vec<u8> = (0..rng.u8(..40)).map(|_| rng.u8(..)).collect();
            let (path, data) = (&format!("/round-{round}/ü {at}"), (rng.u8(..8) > 0).then_some(&*bytes));
            client.send(Operation::Create {
                opcode: opcode::CREATE,
                path,
                data,
                acl: random_acl(rng),
                mode: 0,
                ttl_ms: 0,
            });
            let paths: [String; 2] =
                [(); 2].map(|()| (0..rng.u8(1..4)).map(|_| format!("/{}", rng.u8(..3))).collect());
            client.send(match rng.u8(..6) {
                0 => Operation::SetAcl { path: &paths[0], acl: random_acl(rng), version: -1 },
                1 | 2 => Operation::Multi(paths.iter().map(|path| random_write(rng, path, data)).collect()),
                _ => random_write(rng, &paths[0], data),
            });
        }
        (0..200).for_each(|_| drop(client.receive().unwrap()));
        client.ok(Operation::CloseSession);
    }
}

/// The replies to `getData` and `getACL` for every node. Both include its stat.
pub(super) fn dump(addr: SocketAddr) -> BTreeMap<String, [Answer; 2]> {
    let (mut client, mut nodes, mut open) = (super_user(addr), BTreeMap::new(), vec!["/".to_owned()]);
    while !open.is_empty() {
        let batch = open.split_off(open.len().saturating_sub(200));
        batch.iter().flat_map(|path| [get(path), Operation::GetAcl(path)]).for_each(|read| client.send(read));
        let answers: Vec<_> = batch.iter().map(|_| [(); 2].map(|()| client.receive().unwrap())).collect();
        for (path, answers) in batch.into_iter().zip(answers) {
            if answers[0].stat().num_children > 0 {
                let prefix = path.trim_end_matches('/');
                open.extend(client.ok(children(&path)).names().iter().map(|name| format!("{prefix}/{name}")));
            }
            nodes.insert(path, answers);
        }
    }
    nodes
}
