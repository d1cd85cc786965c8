//! Every request and response of ZooKeeper 3.8. The server's differential test compares their bytes with ZooKeeper's.

use proptest::prelude::*;
use quorate_wire::zookeeper::{
    Access, Connect, Connected, Handshake, Input, Operation, Response, Stat, frame, opcode, open,
};

fn acl() -> Vec<Access> {
    vec![Access { permissions: 31, scheme: "world".to_owned(), id: "anyone".to_owned() }]
}

fn create(opcode: i32, mode: i32, ttl_ms: i64) -> Operation<'static> {
    Operation::Create { opcode, path: "/é", data: None, acl: acl(), mode, ttl_ms }
}

fn operations() -> Vec<Operation<'static>> {
    let (path, watch, version) = ("/a", true, 7);
    let children = |with_stat| Operation::GetChildren { path, watch, with_stat };
    let watches = |persistent| Operation::SetWatches {
        seen: 9,
        data: vec![path],
        exist: vec![],
        children: vec!["/b"],
        persistent,
    };
    vec![
        create(opcode::CREATE, 4, 0),
        create(opcode::CREATE2, 3, 0),
        create(opcode::CREATE_CONTAINER, 4, 0),
        create(opcode::CREATE_TTL, 5, 1000),
        Operation::Delete { path, version },
        Operation::DeleteContainer(path),
        Operation::Exists { path, watch },
        Operation::GetData { path, watch },
        Operation::SetData { path, data: Some(b""), version },
        Operation::GetAcl(path),
        Operation::SetAcl { path, acl: acl(), version },
        children(false),
        children(true),
        Operation::GetAllChildrenNumber(path),
        Operation::GetEphemerals(path),
        Operation::Sync(path),
        Operation::Ping,
        Operation::Check { path, version },
        Operation::Multi(vec![create(opcode::CREATE_TTL, 6, 1), Operation::Check { path, version }]),
        Operation::MultiRead(vec![children(false), Operation::GetData { path, watch }]),
        Operation::Reconfig { joining: "a", leaving: "b", members: "c", version: -1 },
        Operation::AddWatch { path, mode: 1 },
        Operation::CheckWatches { path, kind: 2 },
        Operation::RemoveWatches { path, kind: 3 },
        watches(None),
        watches(Some([vec![], vec![path]])),
        Operation::Auth { scheme: "digest", credentials: Some(b"user:password") },
        Operation::Sasl(None),
        Operation::WhoAmI,
        Operation::CloseSession,
        Operation::Unknown(77),
    ]
}

#[test]
fn every_operation_is_read_as_written_and_no_part_of_it_is() {
    for operation in operations() {
        let (code, body) = (operation.opcode(), &frame(&operation)[4..]);
        assert_eq!(Operation::decode(code, Input::new(body)), Ok(operation.clone()));
        for length in 0..body.len() {
            assert!(
                Operation::decode(code, Input::new(&body[..length])).is_err(),
                "expected an error for the first {length} bytes of {operation:?}"
            );
        }
    }
}

#[test]
fn every_response_is_read_as_written() {
    let stat = Stat { czxid: 1, pzxid: 2, ..Stat::default() };
    let results = vec![Ok((opcode::GET_DATA, Response::Data(None, stat))), Err(-101)];
    let responses = [
        (opcode::REMOVE_WATCHES, Response::Empty),
        (opcode::SYNC, Response::Path("/a")),
        (opcode::CREATE_TTL, Response::Created("/a", stat)),
        (opcode::SET_ACL, Response::Stat(stat)),
        (opcode::GET_DATA, Response::Data(Some(b""), stat)),
        (opcode::GET_ACL, Response::Acl(acl(), stat)),
        (opcode::GET_EPHEMERALS, Response::Names(vec!["/a", "/b"])),
        (opcode::GET_CHILDREN2, Response::Children(vec!["a"], stat)),
        (opcode::GET_ALL_CHILDREN_NUMBER, Response::Number(3)),
        (opcode::WHO_AM_I, Response::Identities(vec![("ip", "127.0.0.1")])),
        (opcode::SASL, Response::Token(None)),
        (opcode::MULTI_READ, Response::Multi(results)),
    ];
    for (code, response) in responses {
        assert_eq!(Response::decode(code, Input::new(&frame(&response)[4..])), Ok(response));
    }
}

#[test]
fn decoding_rejects_nested_multis_reads_in_a_write_multi_and_writes_in_a_read_multi() {
    let read = Operation::GetData { path: "/a", watch: false };
    let multis = [
        Operation::Multi(vec![Operation::Multi(vec![])]),
        Operation::Multi(vec![read]),
        Operation::MultiRead(vec![create(opcode::CREATE, 0, 0)]),
    ];
    for multi in multis {
        assert!(Operation::decode(multi.opcode(), Input::new(&frame(&multi)[4..])).is_err(), "{multi:?}");
    }
}

#[test]
fn a_handshake_is_read_with_and_without_its_flag() {
    for has_flag in [false, true] {
        let request =
            Handshake::new(Connect { session: 5, password: vec![1; 16], ..Connect::default() }, has_flag);
        assert_eq!(open(&frame(&request)[4..]).map(|(read, _)| read), Ok(request));
        let reply =
            Handshake::new(Connected { session: 5, password: vec![1; 16], ..Connected::default() }, has_flag);
        assert_eq!(open(&frame(&reply)[4..]).map(|(read, _)| read), Ok(reply));
    }
}

proptest! {
    /// A length or a count of 2^31 - 1 would abort the test if it reserved memory.
    #[test]
    fn a_damaged_operation_is_an_error_or_is_written_back_alike(
        operation in prop::sample::select(operations()),
        at in any::<prop::sample::Index>(),
        damage in prop_oneof![Just(i32::MAX), -2..40, any::<i32>()],
    ) {
        let (code, mut body) = (operation.opcode(), frame(&operation).split_off(4));
        body.extend([0; 4]);
        let at = at.index(body.len() - 3);
        body[at..at + 4].copy_from_slice(&damage.to_be_bytes());
        let _ = Response::decode(code, Input::new(&body));
        if let Ok(read) = Operation::decode(code, Input::new(&body)) {
            let written = frame(&read);
            prop_assert_eq!(Operation::decode(code, Input::new(&written[4..])), Ok(read));
        }
    }
}
