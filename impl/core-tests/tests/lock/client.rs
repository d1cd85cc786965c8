//! Situations of a client of the lock service.

use quorate_core::lock::{
    Answer, Error, Operation, Operations, Outcome, Output as Written, Query, ServiceOutput, SessionId, Stat,
    Zxid,
    client::{Client, Config, Lock, Notice, Request, Response, Timer},
    frontend::{Body, Call, ClientRequest, ConnectRequest, ConnectResponse, FrontendMessage, Reply},
};
use quorate_machine::{Connection, Driver, NodeId, Output, RequestId};

type User = Client<u8>;

const FIRST: Connection = Connection { client: NodeId(9), number: 0 };

/// A client with two servers, 0 and 1, that wants the lock.
fn asking() -> (Driver<User>, Vec<Output<User>>) {
    let servers = vec![NodeId(0), NodeId(1)];
    let lock = Lock::Queue { folder: "/".to_owned(), data: Vec::new().into() };
    let config = Config { servers, timeout_ms: 9, password: [0; 16], lock };
    let mut out = Vec::new();
    let mut client = Driver::start(&config, NodeId(9), &(), &mut out);
    client.request(RequestId(0), Request::Acquire, &mut out);
    (client, out)
}

/// The servers that were greeted, each with the session that the client wants.
fn greeted(out: &[Output<User>]) -> Vec<(NodeId, Option<SessionId>)> {
    let greeting = |output: &Output<User>| match output {
        Output::Send { to, message: FrontendMessage::Hello(_, ConnectRequest { session, .. }) } => {
            Some((*to, *session))
        }
        _ => None,
    };
    out.iter().filter_map(greeting).collect()
}

#[test]
fn a_server_that_does_not_welcome_the_client_is_given_up() {
    let (mut client, mut out) = asking();
    client.timer(Timer::Welcome, &mut out);
    client.timer(Timer::Connect, &mut out);
    assert_eq!(greeted(&out), [(NodeId(0), None), (NodeId(1), None)]);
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

/// A client that has its node, and then hears of this queue.
fn queued(names: &[&str]) -> (Driver<User>, Vec<Output<User>>) {
    let (mut client, mut out) = asking();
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

/// The news in these outputs, and the last request.
fn news(out: &[Output<User>]) -> (Vec<Notice>, Option<&ClientRequest>) {
    let told = out.iter().filter_map(|output| match output {
        Output::Publish(told) => Some(*told),
        _ => None,
    });
    let asked = out.iter().rev().find_map(|output| match output {
        Output::Send { message: FrontendMessage::Call(_, Call { wish, .. }), .. } => Some(wish),
        _ => None,
    });
    (told.collect(), asked)
}

#[test]
fn a_holder_that_comes_back_looks_for_its_node_before_it_says_that_it_holds_the_lock() {
    for (node, then) in [
        (Answer::Exists(Stat::default()), Notice::Holds(TOKEN)),
        (Answer::Refused(Error::NoNode), Notice::Free),
    ] {
        let (mut client, mut out) = queued(&[NAME]);
        assert_eq!(news(&out).0, [Notice::Connected, Notice::Holds(TOKEN)]);
        out.clear();
        client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
        client.message(NodeId(1), welcome(FIRST.next()), &mut out);
        assert_eq!(news(&out).0, [Notice::Suspended, Notice::Connected]);
        out.clear();
        client.message(NodeId(1), reply(FIRST.next(), 1, Body::Answer(node)), &mut out);
        assert_eq!(news(&out).0, [then]);
    }
}

#[test]
fn a_holder_that_gives_the_lock_back_and_wants_it_again_without_a_connection_hears_both_answers() {
    let (mut client, mut out) = queued(&[NAME]);
    client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
    out.clear();
    client.request(RequestId(1), Request::Release, &mut out);
    client.request(RequestId(2), Request::Acquire, &mut out);
    client.message(NodeId(1), welcome(FIRST.next()), &mut out);
    let exists = Body::Answer(Answer::Exists(Stat::default()));
    client.message(NodeId(1), reply(FIRST.next(), 1, exists), &mut out);
    assert_eq!(news(&out).0, [Notice::Free, Notice::Connected, Notice::Holds(TOKEN)]);
}

#[test]
fn children_without_a_number_do_not_queue() {
    let (_, out) = queued(&["some-long-name", "0", "-", NAME]);
    assert_eq!(news(&out).0, [Notice::Connected, Notice::Holds(TOKEN)]);
}

#[test]
fn a_client_that_may_not_delete_its_node_ends_its_session_even_if_it_has_to_say_so_twice() {
    let (mut client, mut out) = queued(&[NAME]);
    out.clear();
    client.request(RequestId(1), Request::Release, &mut out);
    client.message(NodeId(0), reply(FIRST, 3, refused(Error::NoAuth)), &mut out);
    assert_eq!(news(&out), (vec![Notice::Free], Some(&ClientRequest::Close)));
    out.clear();
    client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
    client.message(NodeId(1), welcome(FIRST.next()), &mut out);
    assert_eq!(news(&out).1, Some(&ClientRequest::Close));
}

#[test]
fn a_client_that_stops_waiting_and_wants_the_lock_again_queues_anew() {
    let (mut client, mut out) = queued(&["x__lock__0000000000", NAME]);
    client.request(RequestId(1), Request::Release, &mut out);
    client.request(RequestId(2), Request::Acquire, &mut out);
    out.clear();
    // Its node is deleted for the release, and the next attempt finds none.
    client.message(NodeId(0), reply(FIRST, 4, refused(Error::NoNode)), &mut out);
    let (told, asked) = news(&out);
    assert_eq!(told, []);
    assert!(matches!(asked, Some(ClientRequest::Write(_))), "it queues again: {asked:?}");
}

#[test]
fn a_server_that_does_not_answer_a_ping_is_given_up_at_the_next() {
    let (mut client, mut out) = asking();
    let session = SessionId(5);
    let welcome = FrontendMessage::Welcome(FIRST, ConnectResponse::Open { session, timeout_ms: 9 });
    client.message(NodeId(0), welcome, &mut out);
    out.clear();
    client.timer(Timer::Ping, &mut out);
    assert_eq!(greeted(&out), []);
    client.timer(Timer::Ping, &mut out);
    assert_eq!(greeted(&out), [(NodeId(1), Some(session))]);
    assert!(out.contains(&Output::Publish(Notice::Suspended)));
    // Nothing that the first server says is heard any more.
    out.clear();
    client.message(NodeId(0), FrontendMessage::Closed(FIRST), &mut out);
    assert_eq!(out, []);
}

#[test]
fn a_request_whose_answer_is_lost_is_answered_as_unknown_and_one_without_a_connection_at_once() {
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
fn a_guarded_write_is_sent_by_a_holder_alone_and_bears_the_proof() {
    let delete = || Operations::One(Operation::Delete { path: "/task".to_owned(), expected: None });
    let (mut client, mut out) = asking();
    client.request(RequestId(5), Request::Guarded(delete()), &mut out);
    assert!(out.contains(&Output::Reply { id: RequestId(5), response: Response::NotHeld }));
    let (mut client, mut out) = queued(&[NAME]);
    client.request(RequestId(5), Request::Guarded(delete()), &mut out);
    let Some(ClientRequest::Write(Operations::Many(operations))) = news(&out).1 else { panic!("{out:?}") };
    assert_eq!(operations[0], Operation::Check { path: format!("/{NAME}"), expected: None });
}

#[test]
fn a_client_whose_node_somebody_has_deleted_neither_holds_the_lock_nor_waits() {
    let (_, out) = queued(&["6-1__lock__0000000002"]);
    assert_eq!(news(&out).0, [Notice::Connected, Notice::Free]);
}
