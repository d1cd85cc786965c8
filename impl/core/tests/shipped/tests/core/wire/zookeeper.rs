//! ZooKeeper's frames survive an encode/decode round trip, and no input makes a decoder panic.

use proptest::prelude::*;
use quorate_wire::zookeeper::{
    Access, Body, Connect, Connected, Creation, Decode, Event, Header, Input, Part, Reply, Request, Stat,
    Watches, frame, open,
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

fn creation() -> impl Strategy<Value = Request> {
    (text(), any::<Vec<u8>>(), access(), 0..7, any::<i64>(), any::<bool>()).prop_map(
        |(path, data, acl, mode, ttl_ms, with_stat)| {
            let has_time = matches!(mode, 5 | 6);
            let ttl_ms = if has_time { ttl_ms } else { 0 };
            Request::Create(Creation { path, data, acl, mode, ttl_ms, with_stat: with_stat || mode >= 4 })
        },
    )
}

/// The operations that are allowed in a multi.
fn write() -> impl Strategy<Value = Request> {
    prop_oneof![
        creation(),
        (text(), any::<i32>()).prop_map(|(path, version)| Request::Delete { path, version }),
        (text(), any::<i32>()).prop_map(|(path, version)| Request::Check { path, version }),
        (text(), any::<Vec<u8>>(), any::<i32>()).prop_map(|(path, data, version)| Request::SetData {
            path,
            data,
            version
        }),
    ]
}

fn watches() -> impl Strategy<Value = Watches> {
    let paths = || prop::collection::vec(text(), 0..3);
    (any::<i64>(), paths(), paths(), paths(), paths(), paths()).prop_map(
        |(seen, data, exist, children, lasting, below)| Watches {
            seen,
            data,
            exist,
            children,
            lasting,
            below,
        },
    )
}

fn request() -> impl Strategy<Value = Request> {
    prop_oneof![
        write(),
        prop::collection::vec(write(), 0..4).prop_map(Request::Multi),
        (text(), any::<bool>()).prop_map(|(path, watch)| Request::Exists { path, watch }),
        (text(), any::<bool>()).prop_map(|(path, watch)| Request::GetData { path, watch }),
        (text(), any::<bool>(), any::<bool>()).prop_map(|(path, watch, with_stat)| Request::GetChildren {
            path,
            watch,
            with_stat
        }),
        text().prop_map(|path| Request::GetAcl { path }),
        text().prop_map(|path| Request::Sync { path }),
        (text(), access(), any::<i32>()).prop_map(|(path, acl, version)| Request::SetAcl {
            path,
            acl,
            version
        }),
        (text(), any::<Vec<u8>>()).prop_map(|(scheme, auth)| Request::Auth { scheme, auth }),
        watches().prop_map(Request::SetWatches),
        (text(), any::<bool>()).prop_map(|(path, below)| Request::AddWatch { path, below }),
        Just(Request::Ping),
        Just(Request::Close),
    ]
}

/// Opcodes, both valid and invalid.
fn code() -> impl Strategy<Value = i32> {
    prop_oneof![-12..110, any::<i32>()]
}

proptest! {
    #[test]
    fn a_request_round_trips(request in request(), xid in any::<i32>()) {
        let header = Header { xid, code: request.code() };
        let bytes = frame(&(header, request.clone()));
        prop_assert_eq!(bytes[..4].to_vec(), (bytes.len() as i32 - 4).to_be_bytes().to_vec());
        let (read, rest) = open::<Header>(&bytes[4..]).unwrap();
        prop_assert_eq!(read, header);
        prop_assert_eq!(Request::decode(read.code, rest), Ok(request));
    }

    #[test]
    fn a_truncated_request_is_an_error(request in request()) {
        let bytes = frame(&request);
        let body = &bytes[4..];
        for length in 0..body.len() {
            prop_assert!(Request::decode(request.code(), Input::new(&body[..length])).is_err());
        }
    }

    #[test]
    fn no_input_makes_a_decoder_panic(code in code(), bytes in any::<Vec<u8>>(), request in request()) {
        // Each decoder may return a value or an error, but must not panic.
        let _ = Request::decode(code, Input::new(&bytes));
        let _ = Body::decode(&request, Input::new(&bytes));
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
        Part::Done(1, Body::Path("/a".to_owned())),
        Part::Done(15, Body::Created("/b".to_owned(), stat)),
        Part::Done(5, Body::Stat(stat)),
        Part::Done(2, Body::Empty),
    ];
    let refused = vec![Part::Refused(0), Part::Refused(-101), Part::Refused(-2)];
    for parts in [done, refused] {
        let bytes = frame(&Body::Parts(parts.clone()));
        let read = Body::decode(&Request::Multi(Vec::new()), Input::new(&bytes[4..]));
        assert_eq!(read, Ok(Body::Parts(parts)));
    }
}

#[test]
fn a_huge_declared_list_length_is_an_error() {
    let mut bytes = vec![0, 0, 0, 1, b'/'];
    bytes.extend(i32::MAX.to_be_bytes());
    let read = Request::decode(7, Input::new(&bytes));
    assert_eq!(read.unwrap_err().to_string(), "a list is longer than the frame at byte 9");
}
