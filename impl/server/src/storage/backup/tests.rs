use super::*;
use quorate_core::catalog::{Member, Node, Operation, SERVER_CHECK, Service, Status, Timer};
use quorate_core::node::Seed;
use quorate_machine::NodeId;

/// A released backup, which never changes. The pinned data directories cover every variant of a chunk.
const PINNED: &[u8] = include_bytes!("v1.backup");

#[test]
fn the_pinned_backup_decodes_and_encodes_to_the_same_bytes() {
    let backup = Backup::decode(PINNED).unwrap();
    assert_eq!(
        backup.to_string(),
        "taken: 2026-12-27T09:25:01Z\nserver: 1\nstale: false\nzxid: 0xb\nnodes: 7\nephemeral nodes: 1\nsessions: 1\n\
         Consul keys: 1\nConsul instances: 2\nConsul sessions: 1\n"
    );
    assert_eq!(backup.encode().flatten().collect::<Vec<u8>>(), PINNED);
}

#[test]
fn every_truncation_extension_and_flipped_bit_is_refused() {
    for at in 0..PINNED.len() {
        assert!(
            matches!(Backup::decode(&PINNED[..at]), Err(Problem::Truncated(length)) if length == at as u64)
        );
        for bit in 0..8 {
            let mut bytes = PINNED.to_vec();
            bytes[at] ^= 1 << bit;
            assert!(!matches!(Backup::decode(&*bytes), Ok(_) | Err(Problem::Unknown)), "byte {at}");
        }
    }
    assert!(matches!(Backup::decode(PINNED.chain(&[0][..])), Err(Problem::Checksum)));
}

#[test]
fn an_unknown_chunk_is_told_from_damage() {
    let mut bytes = PINNED[..PINNED.len() - 32].to_vec();
    bytes[64] = 100;
    bytes.extend(blake3::hash(&bytes).as_bytes());
    assert!(matches!(Backup::decode(&*bytes), Err(Problem::Unknown)));
}

#[test]
fn a_restore_keeps_the_data_and_forgets_sessions_and_servers() {
    let old = Backup::decode(PINNED).unwrap().state;
    let new = Seed::restored(&old, 1000).unwrap().state().clone();
    assert_eq!((new.zxid().0, new.leader(), new.tree().session_count()), (old.zxid().0 + 1000, None, 0));
    assert_eq!(new.tree().node("/secret"), old.tree().node("/secret"));
    assert_eq!(new.tree().node("/null/lock"), None);

    let mut catalog = new.catalog().clone();
    let timers: Vec<_> = catalog.countdowns().map(|it| it.timer.clone()).collect();
    assert_eq!(timers, [Timer::LockDelay("held".into())]);
    assert_eq!(catalog.entries("").next().unwrap().session, "");
    assert_eq!(catalog.index(&Query::Service("unknown".into())), new.zxid().0);
    assert_eq!(catalog.query(&Query::Service("consul".into())).instances, []);
    assert_eq!(catalog.query(&Query::Health("db".into())).instances[0].status(), Status::Critical);

    // The old name returns under another node id, and the old node id under another name.
    let join = |node, name| {
        let member = Member::new(Node::new(name, "127.0.0.1"), Service::new(name, "consul", "consul"), 0);
        Operation::Join(NodeId(node), member.into())
    };
    catalog.apply(new.zxid().0, &vec![join(1, "server-1"), join(0, "other")].into()).unwrap();
    assert_eq!(catalog.check("server-1", SERVER_CHECK).unwrap().status, Status::Passing);
}

#[test]
fn an_offline_backup_executes_votes_up_to_the_first_gap_and_counts_them() {
    use quorate_core::node::{self, Durable, Write};
    use quorate_core::paxos::{self, Ballot, Value};
    use quorate_machine::Machine;

    let accept = |first, count| paxos::Write::Accept {
        ballot: Ballot::ZERO,
        first: Slot(first),
        values: vec![Value::Noop; count].into(),
    };
    let mut durable = Durable::default();
    for write in [accept(0, 5), paxos::Write::Chosen(Slot(2)), accept(7, 4)] {
        node::Node::persist(&mut durable, &Write::Log(write));
    }

    let replayed = offline::replay(&durable).unwrap();
    assert_eq!((replayed.state.applied(), replayed.unconfirmed, replayed.left_out), (Slot(5), 3, 4));
}
