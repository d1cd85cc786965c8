//! One client, against a server that the test plays.

use quorate_core::lock::client::{Client, Config, Lock, Notice, Request};
use quorate_core::lock::protocol::{
    Body, Call, ClientRequest, ConnectResponse, Event, FrontendMessage, Reply,
};
use quorate_core::lock::{
    Error, LockReply, LockRequest, Output, ServiceOutput, SessionId, WaitOutcome, Zxid,
};
use quorate_core_tests::runner::check;
use quorate_machine::{Connection, NodeId, cluster::Cluster};

type Run = Cluster<Client<()>>;

fn deliver(run: &mut Run, message: FrontendMessage<()>) {
    run.deliver((NodeId(1), NodeId(0), message));
}

/// Completes the handshake, and returns the connection and the xid of the request for the lock.
fn welcome(run: &mut Run) -> (Connection, i32) {
    let on = run.network.pop_back().and_then(|(.., hello)| hello.connection()).expect("a handshake");
    deliver(
        run,
        FrontendMessage::Welcome(on, ConnectResponse::Open { session: SessionId(1), timeout_ms: 900 }),
    );
    match run.network.pop_back() {
        Some((
            ..,
            FrontendMessage::Call(
                _,
                Call { xid, request: ClientRequest::Lock { request: LockRequest::Acquire(_), .. } },
            ),
        )) => (on, xid),
        other => panic!("a client keeps its place in the queue by asking again, got {other:?}"),
    }
}

#[test]
fn a_client_reports_how_its_wait_ends() {
    check(80, 0, &[], |_, draw, _| {
        let config = Config {
            servers: vec![NodeId(1)],
            timeout_ms: 900,
            password: [0; 16],
            lock: Lock::exclusive("own"),
        };
        let (run, token) = (&mut Run::new(config, 1), draw.one_in(2).then_some(Zxid(5)));
        let reply = |(on, xid), reply| {
            FrontendMessage::Reply(
                on,
                Reply { xid, zxid: Zxid(7), body: Body::Said(ServiceOutput::Lock(reply)) },
            )
        };
        run.ask(0, Request::Acquire);
        let (mut call, is_queued) = (welcome(run), draw.one_in(2));
        if is_queued {
            deliver(run, reply(call, LockReply::Waits));
        }
        if draw.one_in(2) {
            deliver(run, FrontendMessage::Closed(call.0));
            call = welcome(run);
        }
        let event = |name: &str| {
            FrontendMessage::Event(
                call.0,
                Event::Settled(WaitOutcome { session: SessionId(1), name: name.to_owned(), token }),
            )
        };
        run.notices.clear();
        deliver(run, event("other"));
        assert_eq!(
            (run.notices.len(), run.machine(0).waits()),
            (0, is_queued),
            "another lock does not end the wait"
        );
        deliver(
            run,
            if is_queued && draw.one_in(2) {
                event("own")
            } else {
                reply(call, token.map_or(LockReply::Free, LockReply::Holds))
            },
        );
        assert_eq!(run.notices, [(0, token.map_or(Notice::Free, Notice::Holds))]);
        assert_eq!((run.machine(0).token(), run.machine(0).seen(), run.network.len()), (token, Zxid(7), 0));
        Ok(())
    });
}

/// After a lost reply, a client finds its node by this name.
#[test]
fn each_attempt_of_the_recipe_names_its_node_differently() {
    let lock = Lock::Queue { folder: "/lock".to_owned(), data: Vec::new().into() };
    let run = &mut Run::new(Config { servers: vec![NodeId(1)], timeout_ms: 900, password: [0; 16], lock }, 1);
    let (on, mut creates) = (Connection { client: NodeId(0), number: 0 }, Vec::new());
    run.ask(0, Request::Connect);
    deliver(
        run,
        FrontendMessage::Welcome(on, ConnectResponse::Open { session: SessionId(1), timeout_ms: 900 }),
    );
    for _ in 0..3 {
        run.ask(0, Request::Acquire);
        let Some((.., FrontendMessage::Call(_, Call { xid, request }))) = run.network.pop_back() else {
            panic!("expected a create")
        };
        assert!(!creates.contains(&request), "{request:?}");
        creates.push(request);
        let body = Body::Said(ServiceOutput::Tree(Output::Refused(Error::NoNode)));
        deliver(run, FrontendMessage::Reply(on, Reply { xid, zxid: Zxid(1), body }));
    }
}
