//! Our recipe client and a stock client exclude each other on one path.

use super::{Program, curator, kazoo};
use crate::zookeeper::cases::start;
use quorate_core::lock::client::{self, Config, Lock, Request};
use quorate_core::lock::frontend::{
    Body, Call, ClientRequest, ConnectResponse, Event, FrontendMessage, Reply,
};
use quorate_core::lock::{
    self, Answer, Change, Operations, Outcome, Query, ServiceOutput, SessionId, Stat, Zxid,
};
use quorate_machine::{Connection, Driver, NodeId, Output, RequestId};
use quorate_server_fixtures::client::{Client, PERSISTENT, children, create, delete};
use quorate_server_fixtures::cluster::wait_until;
use quorate_wire::zookeeper::{Operation, Response};
use std::process::Command;

const ON: Connection = Connection { client: NodeId(9), number: 0 };
const EPHEMERAL_SEQUENTIAL: i32 = 3;

/// The recipe client, with its messages carried over ZooKeeper's protocol.
struct Ours {
    machine: Driver<client::Client<u8>>,
    outputs: Vec<Output<client::Client<u8>>>,
    wire: Client,
}

impl Ours {
    fn new(wire: Client) -> Ours {
        let lock = Lock::Queue { folder: "/shared".to_owned(), data: Vec::new().into() };
        let (config, mut outputs) =
            (Config { servers: vec![NodeId(0)], timeout_ms: 1, password: [0; 16], lock }, Vec::new());
        Ours { machine: Driver::start(&config, ON.client, &(), &mut outputs), outputs, wire }
    }

    /// Makes a request, if any, and runs until the client waits. Returns whether it holds the lock.
    fn run(&mut self, request: Option<Request>) -> bool {
        match request {
            Some(request) => self.machine.request(RequestId(0), request, &mut self.outputs),
            None => drop(self.wire.ok(Operation::Ping)),
        }
        while let Some(message) = self.next_message() {
            self.machine.message(NodeId(0), message, &mut self.outputs);
        }
        self.machine.machine().token().is_some()
    }

    fn next_message(&mut self) -> Option<FrontendMessage<u8>> {
        while let Some(output) = self.outputs.pop() {
            match output {
                Output::Send { message: FrontendMessage::Hello(..), .. } => {
                    let session = SessionId(self.wire.session.session as u64);
                    return Some(FrontendMessage::Welcome(
                        ON,
                        ConnectResponse::Open { session, timeout_ms: 1 },
                    ));
                }
                Output::Send { message: FrontendMessage::Call(_, Call { xid, wish }), .. } => {
                    return Some(FrontendMessage::Reply(
                        ON,
                        Reply { xid, zxid: Zxid(0), body: self.call(&wish) },
                    ));
                }
                _ => {}
            }
        }
        let event = self.wire.events.pop()?;
        Some(FrontendMessage::Event(ON, Event::Changed(Change::Deleted(event.path))))
    }

    fn call(&mut self, request: &ClientRequest) -> Body {
        let answer = self.wire.ok(match request {
            ClientRequest::Write(Operations::One(lock::Operation::Create(node))) => {
                create(&node.path, b"", EPHEMERAL_SEQUENTIAL)
            }
            ClientRequest::Write(Operations::One(lock::Operation::Delete { path, .. })) => delete(path),
            ClientRequest::Read { query: Query::Children(path), .. } => children(path),
            ClientRequest::Read { query: Query::Data(path), watch } => {
                Operation::GetData { path, watch: *watch }
            }
            other => panic!("the recipe sent {other:?}"),
        });
        let (written, stat) = (|it| Body::Said(ServiceOutput::Tree(lock::Output::One(it))), Stat::default());
        match answer.response() {
            Response::Created(path, _) => written(Outcome::Created { path: path.to_owned(), stat }),
            Response::Children(names, _) => {
                Body::Answer(Answer::Children(names.into_iter().map(Into::into).collect(), stat))
            }
            Response::Data(..) => Body::Answer(Answer::Data(Vec::new().into(), stat)),
            _ => written(Outcome::Deleted),
        }
    }
}

fn take_turns(mut command: Command) {
    let (cluster, mut wire) = start("");
    wire.ok(create("/shared", b"", PERSISTENT));
    let mut theirs = Program::start(command.args([&cluster[0].zk_addr().to_string(), "shared"]));
    let mut ours = Ours::new(wire);
    assert!(ours.run(Some(Request::Acquire)));
    theirs.say("try");
    theirs.expect("busy");
    theirs.say("acquire");
    wait_until("the other client to queue", || ours.wire.ok(children("/shared")).names().len() == 2);
    ours.run(Some(Request::Release));
    assert!(!ours.run(Some(Request::Acquire)), "the other client was first");
    theirs.expect("holds");
    assert!(!ours.run(None));
    theirs.say("release");
    wait_until("our turn", || ours.run(None));
    theirs.say("try");
    theirs.expect("busy");
}

#[test]
fn our_recipe_and_curators_mutex_take_turns() {
    curator().into_iter().for_each(take_turns);
}

#[test]
fn our_recipe_and_kazoos_lock_take_turns() {
    kazoo().into_iter().for_each(take_turns);
}
