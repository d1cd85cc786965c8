//! The production client, with its connection.

use super::folder::Folder;
use quorate_core::lock::client::{Client, Config, Lock, Request};
use quorate_core::lock::protocol::{
    Body, Call, ClientRequest, ConnectResponse, Event, FrontendMessage, Reply,
};
use quorate_core::lock::{Answer, Change, Operations, ServiceOutput, SessionId, Zxid};
use quorate_machine::{Connection, Driver, NodeId, Output, RequestId};
use serde::{Serialize, Serializer};

/// Our client, which takes the lock once.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Ours {
    #[serde(serialize_with = "machine")]
    client: Driver<Client<u8>>,
    on: Connection,
    call: Option<Call>,
    watched: Option<String>,
    /// Whether one of its replies may still be lost with its connection.
    may_lose: bool,
}

impl Ours {
    pub(super) fn new(id: u16, may_lose: bool) -> Ours {
        let lock = Lock::Queue { folder: "/".to_owned(), data: Vec::new().into() };
        let config = Config { servers: vec![NodeId(0)], timeout_ms: 9, password: [0; 16], lock };
        let client = Driver::start(&config, NodeId(id), &(), &mut Vec::new());
        let on = Connection { client: NodeId(id), number: 0 };
        let mut ours = Ours { client, on, call: None, watched: None, may_lose };
        ours.request(Request::Acquire);
        ours
    }

    fn request(&mut self, request: Request) {
        let mut outputs = Vec::new();
        self.client.request(RequestId(0), request, &mut outputs);
        self.perform(outputs);
    }

    /// Keeps a call for a later step, and answers a handshake at once.
    fn perform(&mut self, outputs: Vec<Output<Client<u8>>>) {
        for output in outputs {
            match output {
                Output::Send { message: FrontendMessage::Call(_, call), .. } => self.call = Some(call),
                Output::Send { message: FrontendMessage::Hello(on, _), .. } => {
                    let open =
                        ConnectResponse::Open { session: SessionId(on.client.0.into()), timeout_ms: 9 };
                    self.on = on;
                    self.receive(FrontendMessage::Welcome(on, open));
                }
                _ => {}
            }
        }
    }

    fn receive(&mut self, message: FrontendMessage<u8>) {
        let mut outputs = Vec::new();
        self.client.message(NodeId(0), message, &mut outputs);
        self.perform(outputs);
    }

    pub(super) fn holds(&self) -> bool {
        self.client.machine().token().is_some()
    }

    pub(super) fn can_lose_reply(&self) -> bool {
        self.may_lose && self.call.is_some()
    }

    /// Serves the request in flight, and breaks the connection.
    pub(super) fn lose_reply(&mut self, folder: &mut Folder) {
        let Some(call) = self.call.take() else { return };
        self.serve(&call.request, folder);

        self.may_lose = false;
        self.watched = None;
        self.receive(FrontendMessage::Closed(self.on));
    }

    /// Answers the request in flight, or else fires the watch, or else releases the lock.
    pub(super) fn step(&mut self, folder: &mut Folder) {
        if let Some(Call { xid, request }) = self.call.take() {
            let body = self.serve(&request, folder);
            self.receive(FrontendMessage::Reply(self.on, Reply { xid, zxid: Zxid(0), body }));
        } else if let Some(path) = self.watched.take_if(|path| !folder.names.contains(&path[1..])) {
            self.receive(FrontendMessage::Event(self.on, Event::Changed(Change::Deleted(path))));
        } else if self.holds() {
            self.request(Request::Release);
        }
    }

    fn serve(&mut self, request: &ClientRequest, folder: &mut Folder) -> Body {
        match request {
            ClientRequest::Write(Operations::One(operation)) => {
                Body::Said(ServiceOutput::Tree(folder.write(operation)))
            }
            ClientRequest::Read { query, watch } => {
                let answer = folder.read(query);
                self.watched =
                    (*watch && matches!(answer, Answer::Data(..))).then(|| query.path().to_owned());
                Body::Answer(answer)
            }
            ClientRequest::Rearm { watches, .. } => {
                self.watched = Some(watches[0].0.clone());
                Body::Done
            }
            other => panic!("the recipe sent {other:?}"),
        }
    }
}

fn machine<S: Serializer>(driver: &Driver<Client<u8>>, serializer: S) -> Result<S::Ok, S::Error> {
    driver.machine().serialize(serializer)
}
