//! A workload with every command of the lock service: sessions, the tree and native locks.

use quorate_core::lock::{
    Acl, Ask, Caller, Command, Create, Data, Demand, Entry, Grant, Holder, Lifetime, Limits, Operation,
    Operations, Output, Permissions, Said, SessionId, Told, Zxid,
};
use quorate_machine::NodeId;

type Submit<'a> = &'a mut dyn FnMut(Entry) -> Said;

pub(crate) fn workload(submit: Submit<'_>) {
    submit(Entry::Tree(Command::Lead { reign: 5, leader: NodeId(2) }));
    let limits = Limits {
        path_bytes: 90,
        data_bytes: 400,
        nodes: 70,
        sessions: 4,
        ephemerals: 6,
        answer_bytes: 3_000,
    };
    submit(Entry::Tree(Command::Limit(limits)));
    let callers = [1, 2, 3, 4].map(|number| open(submit, number));
    submit(Entry::Tree(Command::Open { timeout_ms: 9, password: [9; 16] }));
    tree(submit, &callers[0], &callers[1]);
    locks(submit, &callers);
    sessions(submit, &callers);
}

fn open(submit: Submit<'_>, number: u8) -> Caller {
    let command = Command::Open { timeout_ms: 1_000 * u32::from(number), password: [number; 16] };
    let Said::Tree(Output::Opened(session)) = submit(Entry::Tree(command)) else { panic!("no session") };
    Caller { session, connection: 0, identities: vec![format!("user{number}:digest")] }
}

fn data(text: &str) -> Data {
    text.bytes().collect()
}

fn create(path: &str, lifetime: Lifetime, sequential: bool) -> Operation {
    Operation::Create(Create {
        path: path.into(),
        data: data(path),
        acl: Grant::open(),
        lifetime,
        sequential,
    })
}

fn tree(submit: Submit<'_>, owner: &Caller, other: &Caller) {
    let set = |path: &str, text, expected| Operation::Set { path: path.into(), data: data(text), expected };
    let delete = |path: &str, expected| Operation::Delete { path: path.into(), expected };
    let check = |expected| Operation::Check { path: "/a".into(), expected: Some(expected) };
    let grants = [(Holder::Caller, 31), (Holder::Anyone, 1), (Holder::Digest("user3:digest".into()), 6)];
    let acl: Acl =
        grants.into_iter().map(|(to, bits)| Grant { to, permissions: Permissions(bits) }).collect();
    let writes = [
        (owner, vec![create("/a", Lifetime::Persistent, false)]),
        (owner, vec![create("/a", Lifetime::Persistent, false)]),
        (owner, vec![create("/a/owner-", Lifetime::Ephemeral, true)]),
        (other, vec![create("/a/other-", Lifetime::Ephemeral, true)]),
        (
            other,
            vec![create("/e", Lifetime::Ephemeral, false), create("/e/child", Lifetime::Persistent, false)],
        ),
        (
            owner,
            vec![create("/box", Lifetime::Container, false), create("/box/x", Lifetime::Persistent, false)],
        ),
        (
            owner,
            vec![create("/kept", Lifetime::Container, false), create("/long", Lifetime::Ttl(90_000), false)],
        ),
        (owner, vec![create("/short", Lifetime::Ttl(500), false)]),
        (owner, vec![set("/a", "second", Some(0))]),
        (owner, vec![check(1), set("/a", "third", None), delete("/box/x", Some(0))]),
        (owner, vec![set("/a", "lost", None), check(1)]),
        (owner, vec![Operation::SetAcl { path: "/a".into(), acl, expected: Some(0) }]),
        (owner, vec![Operation::SetAcl { path: "/a".into(), acl: Acl::from_iter([]), expected: None }]),
        (other, vec![set("/a", "forbidden", None)]),
        (owner, vec![delete("/a", None)]),
        (owner, vec![delete("/none", None)]),
        (owner, vec![create("no/path", Lifetime::Persistent, false)]),
    ];
    for (at_ms, (caller, mut operations)) in (10_000..).step_by(11).zip(writes) {
        let operations = if operations.len() == 1 {
            Operations::One(operations.remove(0))
        } else {
            Operations::Many(operations)
        };
        submit(Entry::Tree(Command::Write { caller: caller.clone(), at_ms, operations }));
    }
    for path in ["/box", "/short", "/long"] {
        submit(Entry::Tree(Command::Reap { path: path.into(), at_ms: 20_000 }));
    }
}

fn locks(submit: Submit<'_>, [first, second, third, fourth]: &[Caller; 4]) {
    let ask =
        |caller: &Caller, name: &str, ask| Entry::Lock { caller: caller.clone(), name: name.into(), ask };
    let demand = |share, capacity, until_ms| {
        Ask::Acquire(Demand { share, capacity, until_ms, delay_ms: 700, asked_ms: 21_000 })
    };
    let Said::Lock(Told::Holds(token)) = submit(ask(first, "mutex", demand(1, 1, None))) else {
        panic!("no lock")
    };
    submit(ask(second, "mutex", demand(1, 1, None)));
    submit(ask(third, "mutex", demand(1, 1, Some(22_000))));
    submit(ask(fourth, "mutex", demand(1, 1, Some(0))));
    submit(ask(fourth, "mutex", demand(1, 2, None)));
    for token in [token, Zxid(token.0 + 1)] {
        let operations = Operations::One(create("/fenced-", Lifetime::Persistent, true));
        submit(Entry::Guarded {
            caller: first.clone(),
            name: "mutex".into(),
            token,
            at_ms: 21_500,
            operations,
        });
    }
    submit(Entry::Elapsed { name: "mutex".into(), at_ms: 22_500 });
    submit(ask(first, "mutex", Ask::Release(token)));
    for (caller, share) in [(first, 2), (second, 3), (third, 4), (fourth, 5)] {
        submit(ask(caller, "pool", demand(share, 6, Some(99_000))));
    }
    submit(ask(third, "pool", Ask::Cancel));
}

fn sessions(submit: Submit<'_>, [first, second, third, _]: &[Caller; 4]) {
    let attach =
        |session: SessionId, number| Entry::Tree(Command::Attach { session, password: [number; 16] });
    submit(attach(first.session, 1));
    submit(attach(first.session, 2));
    submit(Entry::Lock { caller: first.clone(), name: "pool".into(), ask: Ask::Cancel });
    // Only the expiry with the current term and the session's count of requests takes effect.
    for (reign, touches) in [(4, 5), (5, 4), (5, 5)] {
        submit(Entry::Tree(Command::Expire { session: second.session, reign, touches, at_ms: 30_000 }));
    }
    submit(Entry::Elapsed { name: "mutex".into(), at_ms: 31_000 });
    submit(Entry::Tree(Command::Close { session: third.session }));
    submit(attach(third.session, 3));
    submit(Entry::Tree(Command::Lead { reign: 3, leader: NodeId(0) }));
}
