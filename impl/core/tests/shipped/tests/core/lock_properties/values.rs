//! Weights, error codes, the laws of plain values, and the invariants.

use quorate_core::lock::{
    Caller, Command, Create, Delay, Demand, Entry, Error, Grant, Holder, Lifetime, Lock, LockRequest, Locks,
    Operation, Operations, Permissions, Service, SessionId, Tree, Zxid,
    watches::{Interest, Watches},
};
use quorate_core_tests::laws::{assert_detects, assert_plain};
use quorate_core_tests::runner::{check, words};
use quorate_machine::{Connection, NodeId, Replicated, Weigh};
use serde_json::json;

fn caller(session: u64) -> Caller {
    Caller { session: SessionId(session), connection: 0, identities: vec!["ann:1".to_owned()] }
}

fn write(operations: Operations) -> Entry {
    Entry::Tree(Command::Write { caller: caller(1), at_ms: 0, operations })
}

/// A service in which so many sessions ask for one of three permits, and the first has an ephemeral node.
fn service(sessions: u64, path: &str, asked_ms: u64) -> Service {
    let request =
        LockRequest::Acquire(Demand { share: 1, capacity: 3, until_ms: None, delay_ms: 0, asked_ms });
    let create = Create {
        path: path.to_owned(),
        data: vec![0; 5].into(),
        acl: Grant::open(),
        lifetime: Lifetime::Ephemeral,
        sequential: false,
    };
    let opens = (0..sessions).map(|_| Entry::Tree(Command::Open { timeout_ms: 9, password: [0; 16] }));
    let acquires = (1..=sessions).map(|session| Entry::Lock {
        caller: caller(session),
        name: "pool".to_owned(),
        request,
    });
    let (mut service, entries) = (
        Service::default(),
        opens.chain(acquires).chain([write(Operations::One(Operation::Create(create)))]),
    );
    (0..).zip(entries).for_each(|(index, entry)| _ = service.apply(index, &entry));
    service
}

/// Weights decide page boundaries and limits, so all replicas must agree on them.
#[test]
fn weights_count_every_text_and_all_data() {
    check(20, 0, &[], |_, draw, _| {
        let [a, b, c] = [(); 3].map(|()| 3 + draw.below(6));
        let (name, data) = (|| "n".repeat(a), || vec![0; b].into());
        let acl = || {
            [Holder::Anyone, Holder::Digest("d".repeat(c))]
                .into_iter()
                .map(|to| Grant { to, permissions: Permissions::ALL })
                .collect()
        };
        for (operation, weight) in [
            (
                Operation::Create(Create {
                    path: name(),
                    data: data(),
                    acl: acl(),
                    lifetime: Lifetime::Persistent,
                    sequential: false,
                }),
                a + b + 16 + c,
            ),
            (Operation::Set { path: name(), data: data(), expected: None }, a + b),
            (Operation::SetAcl { path: name(), acl: acl(), expected: None }, a + 16 + c),
            (Operation::Delete { path: name(), expected: None }, a),
        ] {
            let operations = Operations::Many(vec![operation.clone(); 3]);
            let entries = [
                write(Operations::One(operation)),
                Entry::Guarded { caller: caller(1), name: name(), token: Zxid(0), at_ms: 0, operations },
                Entry::Lock { caller: caller(1), name: name(), request: LockRequest::Cancel },
                Entry::Elapsed { name: name(), at_ms: 0 },
                Entry::Tree(Command::Reap { path: name(), at_ms: 0 }),
            ];
            assert_eq!(
                entries.map(|entry| entry.weight() as usize - 64),
                [5 + weight, 5 + a + 3 * weight, 5 + a, a, a]
            );
        }
        let Service { tree, locks } = service(3 + a as u64, "/a", 0);
        let lock = Lock {
            delays: vec![Delay { share: 1, until_ms: 0 }; b],
            ..locks.get("pool").expect("a lock").clone()
        };
        assert_eq!(lock.weight() as usize, 16 + 24 * 3 + 32 * a + 16 * b);
        assert_eq!(tree.node("/a").map(Weigh::weight), Some(144 + 5 + 8));
        assert_eq!(Permissions(a as u8) | Permissions(b as u8), Permissions((a | b) as u8));
        Ok(())
    });
}

#[test]
fn a_service_is_a_plain_value() {
    check(40, 0, &[], |_, draw, _| {
        let inputs = [(); 2].map(|()| (draw.pick(&["/a", "/b"]), draw.pick(&[0, 1])));
        let [one, other] = inputs.map(|(path, asked_ms)| service(4, path, asked_ms));
        assert!(one.locks.get("pool").is_some(), "a read fills a cache, which is no part of the value");
        assert_plain(&one, &other, inputs[0] == inputs[1]);
        assert_eq!(one.tree.view(), one.tree);
        Ok(())
    });
}

#[test]
fn errors_have_the_codes_of_zookeeper() {
    let names = "MarshallingError BadArguments NoNode NoAuth BadVersion NoChildrenForEphemerals NodeExists NotEmpty SessionExpired \
        InvalidAcl AuthFailed SessionMoved QuotaExceeded";
    let codes = words(names)
        .into_iter()
        .map(|name| -serde_json::from_value::<Error>(json!(name)).expect(name).code());
    assert_eq!(Vec::from_iter(codes), [5, 8, 101, 102, 103, 108, 110, 111, 112, 114, 115, 118, 125]);
}

#[test]
fn the_invariants_detect_a_damaged_state() {
    let Service { tree, locks } = service(4, "/a", 0);
    for (pointer, damage) in [
        ("/nodes/0/0/1/children", json!(2)),
        ("/nodes/0/0/1/kind", json!("Container")),
        ("/nodes/0/0/1/births", json!(1_u64 << 62)),
        ("/nodes/0/1/0", json!("/b")),
        ("/nodes/0/1/1/children", json!(1)),
        ("/nodes/0/1/1/kind", json!("Persistent")),
        ("/sessions/0/0/1/ephemerals", json!(0)),
        ("/sessions/0/0/1/touches", json!(1_u64 << 62)),
        (
            "/ephemerals/0",
            json!([[{ "session": 1, "path": "/a" }, null], [{ "session": 9, "path": "/a" }, null]]),
        ),
        ("/passing", json!([[["/a", null]]])),
    ] {
        assert_detects(&tree, Tree::check_invariants, pointer, damage);
    }
    for (pointer, damage) in
        [("/locks/0/0/1/capacity", json!(2)), ("/locks/0/0/1/capacity", json!(4)), ("/uses", json!([]))]
    {
        assert_detects(&locks, Locks::check_invariants, pointer, damage);
    }
    assert_detects(
        &Locks::default(),
        Locks::check_invariants,
        "/locks",
        json!([[["unused", Lock::default()]]]),
    );
    let (mut watches, on) = (Watches::default(), Connection { client: NodeId(1), number: 0 });
    assert_detects(&watches, Watches::check_invariants, "/paths", json!({ "/a": [["Data", on]] }));
    assert!(watches.is_empty());
    watches.arm(on, "/a", Interest::Data);
    assert!(!watches.is_empty() && watches.watchers().eq([on]));
}

#[test]
fn holders_and_waiters_count_towards_the_size_of_a_page() {
    check(12, 0, &[], |_, draw, _| {
        let (mut service, waiters, bytes) =
            (Service::default(), draw.below(4) as u64, draw.around(256 << 10));
        let request =
            LockRequest::Acquire(Demand { share: 1, capacity: 3, until_ms: None, delay_ms: 0, asked_ms: 0 });
        let (names, before) = (bytes - 2 * (16 + 3 * 24 + 32 * waiters), Service::chunks(&service));
        for name in ["a".to_owned(), "b".repeat(names as usize - 1)] {
            (0..3 + waiters).for_each(|id| {
                _ = service.locks.ask(Zxid(1), SessionId(id), &name, &request, &mut Vec::new())
            });
        }
        assert_eq!(Service::chunks(&service) - before, 1 + u32::from(bytes > 256 << 10));
        Ok(())
    });
}
