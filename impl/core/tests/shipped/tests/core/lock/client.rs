//! Scenarios for the lock client, with scripted server replies.

use quorate_core::lock::{
    Answer, Error, Operation, Operations, Outcome, Output as Written, Query, ServiceOutput, SessionId, Stat,
    Zxid,
    client::{Client, Config, Lock, Notice, Request, Response, Timer},
    protocol::{Body, Call, ClientRequest, ConnectRequest, ConnectResponse, FrontendMessage, Reply},
};
use quorate_machine::{Connection, Driver, NodeId, Output, RequestId};

type User = Client<u8>;

const FIRST: Connection = Connection { client: NodeId(9), number: 0 };

/// A client that has started to acquire the lock. It knows two servers, 0 and 1.
fn acquiring() -> (Driver<User>, Vec<Output<User>>) {
    let servers = vec![NodeId(0), NodeId(1)];
    let lock = Lock::Queue { folder: "/".to_owned(), data: Vec::new().into() };
    let config = Config { servers, timeout_ms: 9, password: [0; 16], lock };
    let mut out = Vec::new();
    let mut client = Driver::start(&config, NodeId(9), &(), &mut out);
    client.request(RequestId(0), Request::Acquire, &mut out);
    (client, out)
}

/// The handshakes in these outputs. Each item is the server, and the session that the client asked to resume.
fn handshakes(out: &[Output<User>]) -> Vec<(NodeId, Option<SessionId>)> {
    let handshake = |output: &Output<User>| match output {
        Output::Send { to, message: FrontendMessage::Hello(_, ConnectRequest { session, .. }) } => {
            Some((*to, *session))
        }
        _ => None,
    };
    out.iter().filter_map(handshake).collect()
}

#[test]
fn a_handshake_timeout_moves_the_client_to_the_next_server() {
    let (mut client, mut out) = acquiring();
    client.timer(Timer::Welcome, &mut out);
    client.timer(Timer::Connect, &mut out);
    assert_eq!(handshakes(&out), [(NodeId(0), None), (NodeId(1), None)]);
}

const NAME: &str = "5-1__lock__0000000001";
const TOKEN: Zxid = Zxid(7);

fn welcome(on: Connection) -> FrontendMessage<u8> {
    FrontendMessage::Welcome(on, ConnectResponse::Open { session: SessionId(5), timeout_ms: 9 })
}

fn reply(on: Connection, xid: i32, body: Body) -> FrontendMessage<u8> {
    FrontendMessage::Reply(on, Reply { xid, zxid: TOKEN, body })
}

fn children(names: &[&str]) -> Body {
    let names = names.iter().map(|name| (*name).to_owned()).collect();
    Body::Answer(Answer::Children(names, Stat::default()))
}

fn refused(error: Error) -> Body {
    Body::Said(ServiceOutput::Tree(Written::Refused(error)))
}

/// A client that has created its node, and has then been told that the lock's queue holds the nodes `names`.
fn queued(names: &[&str]) -> (Driver<User>, Vec<Output<User>>) {
    let (mut client, mut out) = acquiring();
    client.message(NodeId(0), welcome(FIRST), &mut out);
    let stat = Stat { created: TOKEN, ..Stat::default() };
    let created = Outcome::Created { path: format!("/{NAME}"), stat };
    client.message(
        NodeId(0),
        reply(FIRST, 1, Body::Said(ServiceOutput::Tree(Written::One(created)))),
        &mut out,
    );
    client.message(NodeId(0), reply(FIRST, 2, children(names)), &mut out);
    (client, out)
}

/// The notices in these outputs, and the last request sent.
fn observed(out: &[Output<User>]) -> (Vec<Notice>, Option<&ClientRequest>) {
    let notices = out.iter().filter_map(|output| match output {
        Output::Publish(notice) => Some(*notice),
        _ => None,
    });
    let request = out.iter().rev().find_map(|output| match output {
        Output::Send { message: FrontendMessage::Call(_, Call { request, .. }), .. } => Some(request),
        _ => None,
    });
    (notices.collect(), request)
}

#[test]
fn a_reconnected_holder_checks_its_node_before_reporting_the_lock() {
    for (node, then) in [
        (Answer::Exists(Stat::default()), Notice::Holds(TOKEN)),
        (Answer::Refused(Error::NoNode), Notice::Free),
    ] {
        let (mut client, mut out) = queued(&[NAME]);
        assert_eq!(observed(&out).0, [Notice::Connected, Notice::Holds(TOKEN)]);
        out.clear();
        client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
        client.message(NodeId(1), welcome(FIRST.next()), &mut out);
        assert_eq!(observed(&out).0, [Notice::Suspended, Notice::Connected]);
        out.clear();
        client.message(NodeId(1), reply(FIRST.next(), 1, Body::Answer(node)), &mut out);
        assert_eq!(observed(&out).0, [then]);
    }
}

#[test]
fn a_release_and_an_acquire_while_disconnected_report_free_and_then_held() {
    let (mut client, mut out) = queued(&[NAME]);
    client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
    out.clear();
    client.request(RequestId(1), Request::Release, &mut out);
    client.request(RequestId(2), Request::Acquire, &mut out);
    client.message(NodeId(1), welcome(FIRST.next()), &mut out);
    let exists = Body::Answer(Answer::Exists(Stat::default()));
    client.message(NodeId(1), reply(FIRST.next(), 1, exists), &mut out);
    assert_eq!(observed(&out).0, [Notice::Free, Notice::Connected, Notice::Holds(TOKEN)]);
}

#[test]
fn children_without_a_sequence_number_are_not_in_the_queue() {
    let (_, out) = queued(&["some-long-name", "0", "-", NAME]);
    assert_eq!(observed(&out).0, [Notice::Connected, Notice::Holds(TOKEN)]);
}

#[test]
fn a_client_that_cannot_delete_its_node_closes_its_session_even_after_a_reconnect() {
    let (mut client, mut out) = queued(&[NAME]);
    out.clear();
    client.request(RequestId(1), Request::Release, &mut out);
    client.message(NodeId(0), reply(FIRST, 3, refused(Error::NoAuth)), &mut out);
    assert_eq!(observed(&out), (vec![Notice::Free], Some(&ClientRequest::Close)));
    out.clear();
    client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
    client.message(NodeId(1), welcome(FIRST.next()), &mut out);
    assert_eq!(observed(&out).1, Some(&ClientRequest::Close));
}

#[test]
fn acquiring_during_a_release_queues_the_client_again() {
    let (mut client, mut out) = queued(&["x__lock__0000000000", NAME]);
    client.request(RequestId(1), Request::Release, &mut out);
    client.request(RequestId(2), Request::Acquire, &mut out);
    out.clear();
    // The server answers the release's delete request with `NoNode`: the node is already gone.
    client.message(NodeId(0), reply(FIRST, 4, refused(Error::NoNode)), &mut out);
    let (notices, request) = observed(&out);
    assert_eq!(notices, []);
    assert!(
        matches!(request, Some(ClientRequest::Write(_))),
        "expected a write that creates a new node, got {request:?}"
    );
}

#[test]
fn an_unanswered_ping_moves_the_client_to_the_next_server() {
    let (mut client, mut out) = acquiring();
    let session = SessionId(5);
    let welcome = FrontendMessage::Welcome(FIRST, ConnectResponse::Open { session, timeout_ms: 9 });
    client.message(NodeId(0), welcome, &mut out);
    out.clear();
    client.timer(Timer::Ping, &mut out);
    assert_eq!(handshakes(&out), []);
    client.timer(Timer::Ping, &mut out);
    assert_eq!(handshakes(&out), [(NodeId(1), Some(session))]);
    assert!(out.contains(&Output::Publish(Notice::Suspended)));
    // Messages from the first server are now ignored.
    out.clear();
    client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
    assert_eq!(out, []);
}

#[test]
fn after_a_disconnect_pending_requests_get_unknown_and_new_requests_get_suspended() {
    let (mut client, mut out) = queued(&[NAME]);
    out.clear();
    client.request(RequestId(5), Request::Sync, &mut out);
    client.request(RequestId(6), Request::Read(Query::Exists("/".to_owned())), &mut out);
    client.message(NodeId(0), reply(FIRST, 3, Body::Done), &mut out);
    client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
    client.request(RequestId(7), Request::Sync, &mut out);
    let replies = out.iter().filter_map(|output| match output {
        Output::Reply { id, response } => Some((id.0, response.clone())),
        _ => None,
    });
    let wanted = [(5, Response::Answer(Body::Done)), (6, Response::Unknown), (7, Response::Suspended)];
    assert_eq!(replies.collect::<Vec<_>>(), wanted);
}

#[test]
fn a_guarded_write_needs_the_lock_and_checks_the_holders_node() {
    let delete = || Operations::One(Operation::Delete { path: "/task".to_owned(), expected: None });
    let (mut client, mut out) = acquiring();
    client.request(RequestId(5), Request::Guarded(delete()), &mut out);
    assert!(out.contains(&Output::Reply { id: RequestId(5), response: Response::NotHeld }));
    let (mut client, mut out) = queued(&[NAME]);
    client.request(RequestId(5), Request::Guarded(delete()), &mut out);
    let Some(ClientRequest::Write(Operations::Many(operations))) = observed(&out).1 else {
        panic!("{out:?}")
    };
    assert_eq!(operations[0], Operation::Check { path: format!("/{NAME}"), expected: None });
}

#[test]
fn a_client_whose_node_was_deleted_reports_free() {
    let (_, out) = queued(&["6-1__lock__0000000002"]);
    assert_eq!(observed(&out).0, [Notice::Connected, Notice::Free]);
}
