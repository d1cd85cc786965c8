//! ZooKeeper's frames survive an encode/decode round trip, and no input makes a decoder panic.

use proptest::prelude::*;
use quorate_wire::zookeeper::{
    Access, Connect, Connected, Decode, Event, Header, Input, Operation, Reply, Response, Stat, frame,
    opcode, open,
};

fn text() -> impl Strategy<Value = String> {
    "[a-z/é]{0,6}"
}

fn access() -> impl Strategy<Value = Vec<Access>> {
    let entry = (any::<i32>(), text(), text());
    prop::collection::vec(
        entry.prop_map(|(permissions, scheme, id)| Access { permissions, scheme, id }),
        0..3,
    )
}

/// Values for the fields of operations, which borrow them.
#[derive(Debug)]
struct Fields {
    path: String,
    lists: [Vec<String>; 5],
    data: Option<Vec<u8>>,
    acl: Vec<Access>,
    int: i32,
    long: i64,
    flags: [bool; 2],
}

fn fields() -> impl Strategy<Value = Fields> {
    let lists = prop::array::uniform5(prop::collection::vec(text(), 0..3));
    let data = prop::option::of(prop::collection::vec(any::<u8>(), 0..12));
    (text(), lists, data, access(), any::<(i32, i64, [bool; 2])>()).prop_map(
        |(path, lists, data, acl, (int, long, flags))| Fields { path, lists, data, acl, int, long, flags },
    )
}

impl Fields {
    /// The operations that are allowed in a multi.
    fn writes(&self) -> Vec<Operation<'_>> {
        let path = self.path.as_str();
        let data = self.data.as_deref();
        let create = |opcode, ttl_ms| Operation::Create {
            opcode,
            path,
            data,
            acl: self.acl.clone(),
            mode: self.int,
            ttl_ms,
        };
        vec![
            create(opcode::CREATE, 0),
            create(opcode::CREATE2, 0),
            create(opcode::CREATE_CONTAINER, 0),
            create(opcode::CREATE_TTL, self.long),
            Operation::Delete { path, version: self.int },
            Operation::Check { path, version: self.int },
            Operation::SetData { path, data, version: self.int },
        ]
    }

    fn set_watches(&self, has_persistent: bool) -> Operation<'_> {
        let [data, exist, children, lasting, below] =
            self.lists.each_ref().map(|paths| paths.iter().map(String::as_str).collect::<Vec<_>>());
        let persistent = has_persistent.then_some([lasting, below]);
        Operation::SetWatches { seen: self.long, data, exist, children, persistent }
    }

    fn operations(&self) -> Vec<Operation<'_>> {
        let path = self.path.as_str();
        let [watch, other_flag] = self.flags;
        let mut all = self.writes();
        all.extend([
            Operation::Multi(Vec::new()),
            Operation::Multi(self.writes()),
            Operation::Exists { path, watch },
            Operation::GetData { path, watch },
            Operation::GetChildren { path, watch, with_stat: other_flag },
            Operation::GetAcl(path),
            Operation::Sync(path),
            Operation::SetAcl { path, acl: self.acl.clone(), version: self.int },
            Operation::Auth { scheme: path, credentials: self.data.as_deref() },
            self.set_watches(other_flag),
            Operation::AddWatch { path, mode: self.int },
            Operation::Ping,
            Operation::CloseSession,
        ]);
        all
    }
}

/// Opcodes, both valid and invalid.
fn code() -> impl Strategy<Value = i32> {
    prop_oneof![-12..110, any::<i32>()]
}

proptest! {
    #[test]
    fn a_request_round_trips(fields in fields(), xid in any::<i32>()) {
        for operation in fields.operations() {
            let header = Header { xid, code: operation.opcode() };
            let bytes = frame(&(header, operation.clone()));
            prop_assert_eq!(bytes[..4].to_vec(), (bytes.len() as i32 - 4).to_be_bytes().to_vec());
            let (read, rest) = open::<Header>(&bytes[4..]).unwrap();
            prop_assert_eq!(read, header);
            prop_assert_eq!(Operation::decode(read.code, rest), Ok(operation));
        }
    }

    #[test]
    fn a_truncated_request_is_an_error(fields in fields(), index in any::<prop::sample::Index>()) {
        let operations = fields.operations();
        let operation = index.get(&operations);
        let body = &frame(operation)[4..];
        for length in 0..body.len() {
            prop_assert!(Operation::decode(operation.opcode(), Input::new(&body[..length])).is_err());
        }
    }

    #[test]
    fn no_input_makes_a_decoder_panic(code in code(), bytes in any::<Vec<u8>>()) {
        // Each decoder may return a value or an error, but must not panic.
        let _ = Operation::decode(code, Input::new(&bytes));
        let _ = Response::decode(code, Input::new(&bytes));
        let _ = (open::<Connect>(&bytes), open::<Connected>(&bytes), open::<Reply>(&bytes));
        let _ = open::<Event>(&bytes);
    }
}

#[test]
fn a_watch_event_round_trips() {
    let event = Event { kind: 2, state: 3, path: "/a".to_owned() };
    let bytes = frame(&(Reply { xid: -1, zxid: -1, error: 0 }, event.clone()));
    let (_, mut rest) = open::<Reply>(&bytes[4..]).expect("expected a complete frame");
    assert_eq!(Event::decode(&mut rest), Ok(event));
}

#[test]
fn multi_results_round_trip() {
    let stat = Stat { czxid: 7, num_children: 2, ..Stat::default() };
    let done = vec![
        Ok((opcode::CREATE, Response::Path("/a"))),
        Ok((opcode::CREATE2, Response::Created("/b", stat))),
        Ok((opcode::SET_DATA, Response::Stat(stat))),
        Ok((opcode::DELETE, Response::Empty)),
    ];
    let refused = vec![Err(0), Err(-101), Err(-2)];
    for response in [done, refused].map(Response::Multi) {
        let bytes = frame(&response);
        assert_eq!(Response::decode(opcode::MULTI, Input::new(&bytes[4..])), Ok(response));
    }
}

#[test]
fn a_huge_declared_list_length_is_an_error() {
    let mut bytes = vec![0, 0, 0, 1, b'/'];
    bytes.extend(i32::MAX.to_be_bytes());
    let read = Operation::decode(opcode::SET_ACL, Input::new(&bytes));
    assert_eq!(read.unwrap_err().to_string(), "a list is longer than the frame at byte 9");
}
