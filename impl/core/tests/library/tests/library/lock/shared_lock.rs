//! Every interleaving of the recipe client with models of Curator's and Kazoo's locks: one holder at a time, and everybody gets a turn.

use quorate_core::lock::client::{Client, Config, Lock, Request};
use quorate_core::lock::protocol::{
    Body, Call, ClientRequest, ConnectResponse, Event, FrontendMessage, Reply,
};
use quorate_core::lock::{
    Answer, Change, Error, Operation, Operations, Outcome, Output, Query, ServiceOutput, SessionId, Stat,
    Zxid,
};
use quorate_machine::{Connection, Effect, Effects, Input, Machine, NodeId, RequestId};
use std::collections::{BTreeSet, HashSet};

/// The children of the root, which is the lock's folder.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Folder {
    names: BTreeSet<String>,
    created: u32,
}

impl Folder {
    fn create(&mut self, prefix: &str) -> String {
        let name = format!("{prefix}{:010}", self.created);
        self.created += 1;
        self.names.insert(name.clone());
        name
    }

    fn write(&mut self, operation: &Operation) -> Output {
        match operation {
            Operation::Create(create) => {
                let path = format!("/{}", self.create(&create.path[1..]));
                Output::One(Outcome::Created { path, stat: Stat::default() })
            }
            Operation::Delete { path, .. } if self.names.remove(&path[1..]) => Output::One(Outcome::Deleted),
            _ => Output::Refused(Error::NoNode),
        }
    }

    fn read(&self, query: &Query) -> Answer {
        match query {
            Query::Children(_) => Answer::Children(self.names.iter().cloned().collect(), Stat::default()),
            _ if !self.names.contains(&query.path()[1..]) => Answer::Refused(Error::NoNode),
            Query::Exists(_) => Answer::Exists(Stat::default()),
            _ => Answer::Data(Vec::new().into(), Stat::default()),
        }
    }
}

/// Our client, which takes the lock once.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Ours {
    client: Client<u8>,
    on: Connection,
    call: Option<Call>,
    watched: Option<String>,
    /// Whether one of its replies may still be lost with its connection.
    may_lose: bool,
}

impl Ours {
    fn new(id: u16, may_lose: bool) -> Ours {
        let lock = Lock::Queue { folder: "/".to_owned(), data: Vec::new().into() };
        let config = Config { servers: vec![NodeId(0)], timeout_ms: 9, password: [0; 16], lock };
        let client = Client::recover(&config, NodeId(id), &());
        let on = Connection { client: NodeId(id), number: 0 };
        let mut ours = Ours { client, on, call: None, watched: None, may_lose };
        ours.handle(Input::Request { id: RequestId(0), request: Request::Acquire });
        ours
    }

    fn handle(&mut self, input: Input<Client<u8>>) {
        let mut effects = Effects::default();
        self.client.handle(input, &mut effects);
        for effect in effects.drain() {
            match effect {
                Effect::Send { message: FrontendMessage::Call(_, call), .. } => self.call = Some(call),
                Effect::Send { message: FrontendMessage::Hello(on, _), .. } => {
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
        self.handle(Input::Message { from: NodeId(0), message });
    }

    fn step(&mut self, folder: &mut Folder, is_reply_lost: bool) {
        if let Some(Call { xid, wish }) = self.call.take() {
            let body = self.serve(&wish, folder);
            if is_reply_lost && std::mem::take(&mut self.may_lose) {
                self.watched = None;
                return self.receive(FrontendMessage::Closed(self.on));
            }
            self.receive(FrontendMessage::Reply(self.on, Reply { xid, zxid: Zxid(0), body }));
        } else if let Some(path) = self.watched.take_if(|path| !folder.names.contains(&path[1..])) {
            self.receive(FrontendMessage::Event(self.on, Event::Changed(Change::Deleted(path))));
        } else if self.client.token().is_some() {
            self.handle(Input::Request { id: RequestId(1), request: Request::Release });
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

/// A client of another library, which takes the lock once.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Theirs {
    Idle(&'static str),
    /// Its node, and the predecessor that it watches.
    Queued(String, Option<String>),
    Holding(String),
    Done,
}

const CURATOR: Theirs = Theirs::Idle("_c_1d0f-lock-");
const KAZOO: Theirs = Theirs::Idle("9f3a__lock__");

impl Theirs {
    fn step(&self, folder: &mut Folder) -> Theirs {
        match self {
            Theirs::Idle(prefix) => Theirs::Queued(folder.create(prefix), None),
            Theirs::Queued(_, Some(watched)) if folder.names.contains(watched) => self.clone(),
            Theirs::Queued(own, _) => {
                let key = |name| position(own, name);
                let ahead = folder.names.iter().filter(|name| key(name).is_some() && key(name) < key(own));
                match ahead.max_by_key(|name| key(name)) {
                    Some(before) => Theirs::Queued(own.clone(), Some(before.clone())),
                    None => Theirs::Holding(own.clone()),
                }
            }
            Theirs::Holding(own) => {
                folder.names.remove(own);
                Theirs::Done
            }
            Theirs::Done => Theirs::Done,
        }
    }
}

/// The text by which the owner of the node `own` sorts a name. Kazoo ignores a name without its marker, and Curator takes all of it.
fn position<'a>(own: &str, name: &'a str) -> Option<&'a str> {
    match own.contains("__lock__") {
        true => name.rsplit_once("__lock__").map(|(_, number)| number),
        false => name.rsplit("lock-").next(),
    }
}

type State = (Folder, Vec<Ours>, Vec<Theirs>);

fn successors(state: &State) -> Vec<State> {
    let mut all = Vec::new();
    for (at, is_reply_lost) in (0..state.1.len()).flat_map(|at| [(at, false), (at, true)]) {
        let mut next = state.clone();
        next.1[at].step(&mut next.0, is_reply_lost);
        all.push(next);
    }
    for at in 0..state.2.len() {
        let mut next = state.clone();
        next.2[at] = next.2[at].step(&mut next.0);
        all.push(next);
    }
    all.retain(|next| next != state);
    all
}

/// Searches all states. Every step is progress, so a run without a deadlock ends with an empty queue.
fn search(ours: Vec<Ours>, theirs: Vec<Theirs>) -> Result<(), &'static str> {
    let (mut open, mut seen) = (vec![(Folder::default(), ours, theirs)], HashSet::new());
    while let Some(state) = open.pop() {
        let holders = state.1.iter().filter(|ours| ours.client.token().is_some()).count()
            + state.2.iter().filter(|theirs| matches!(theirs, Theirs::Holding(_))).count();
        let next = successors(&state);
        if holders > 1 {
            return Err("two holders");
        } else if next.is_empty() && !state.0.names.is_empty() {
            return Err("a deadlock");
        } else if state.0.created > 20 {
            return Err("a client queues for ever");
        }
        open.extend(next.into_iter().filter(|next| seen.insert(next.clone())));
    }
    Ok(())
}

#[test]
fn the_recipe_shares_a_lock_with_curator() {
    assert_eq!(search(vec![Ours::new(1, true)], vec![CURATOR; 2]), Ok(()));
    assert_eq!(search(vec![Ours::new(1, false), Ours::new(2, false)], vec![CURATOR; 2]), Ok(()));
}

#[test]
fn the_recipe_shares_a_lock_with_kazoo() {
    assert_eq!(search(vec![Ours::new(1, true), Ours::new(2, false)], vec![KAZOO]), Ok(()));
}

#[test]
fn curator_and_kazoo_do_not_exclude_each_other() {
    assert_eq!(search(Vec::new(), vec![CURATOR, KAZOO]), Err("two holders"));
}
