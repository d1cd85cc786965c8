//! Two lock clients and a real node, whose calls are reported to the model.

use super::shared::Shared;
use super::threads::block_on;
use loom::sync;
use quorate::oracle::{OracleRun, Witness};
use quorate_core::lock::Outcome;
use quorate_core::lock::client::{Config, Lock};
use quorate_core::node::LeaseState::{self, Valid};
use quorate_core::node::{self, Body, ClientRequest, Message, Node, Timer, timed::LockSession};
use quorate_core::paxos::TimerKind;
use quorate_machine::{Connection, Driver, NodeId, Output};
use quorate_model::lock::recipe::state::{Client, State};
use quorate_model::lock::recipe::{Recipe, action::Action};
use std::sync::{Arc, Mutex};

/// The two callers, in the order in which they have queued.
pub(super) const FIRST: usize = 0;
pub(super) const SECOND: usize = 1;

pub(super) const TIMEOUT_MS: u64 = 10_000;

const SERVER: NodeId = NodeId(0);
const CALLERS: [NodeId; 2] = [NodeId(100), NodeId(101)];

/// What a caller does while it holds the lock.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Work {
    /// It releases the lock at once.
    Brief,
    /// If it holds the lock through the queue's first znode, it waits until it is told that the lock is lost.
    UntilRevoked,
}

/// What a caller has seen while it held the lock.
#[derive(PartialEq, Eq, Hash, Debug)]
pub(super) struct Held {
    /// The model's client. Each znode of the queue is one, so a caller that queues again becomes another.
    pub(super) client: Client,
    pub(super) at_grant: LeaseState,
    pub(super) at_release: LeaseState,
}

pub(super) struct World {
    pub(super) run: OracleRun<Recipe>,
    pub(super) sessions: [Shared; 2],
    clock_ms: Arc<sync::Mutex<u64>>,
    /// Only one thread uses the node, so loom need not see this mutex.
    node: Mutex<(Driver<Node>, Vec<Output<Node>>)>,
    /// The zxid of each znode of the queue. Its index is the model's client.
    tokens: Mutex<Vec<u64>>,
}

impl World {
    /// Both callers have queued, and the first has not taken its grant yet.
    pub(super) fn new(run: OracleRun<Recipe>) -> World {
        let mut outputs = Vec::new();
        let mut node = Driver::start(&node::Config::new(1), SERVER, &Default::default(), &mut outputs);
        node.timer(Timer::Log(TimerKind::Election), &mut outputs);

        let lock = Lock::Queue { folder: "/".to_owned(), data: Vec::new().into() };
        let config = Config { servers: vec![SERVER], timeout_ms: TIMEOUT_MS as u32, password: [7; 16], lock };
        let clock_ms = Arc::new(sync::Mutex::new(0));
        let sessions = CALLERS.map(|id| {
            let clock_ms = clock_ms.clone();
            Shared::new(LockSession::open(&config, id, 0), Box::new(move || *clock_ms.lock().unwrap()))
        });

        let world = World { run, sessions, clock_ms, node: (node, outputs).into(), tokens: Mutex::default() };
        world.send(FIRST, []);
        world.exchange(FIRST);
        world.exchange(SECOND);
        world
    }

    fn send(&self, caller: usize, messages: impl IntoIterator<Item = (NodeId, Message)>) {
        let (node, outputs) = &mut *self.node.lock().unwrap();
        for (_, message) in messages {
            node.message(CALLERS[caller], message, outputs);
        }
        while node.unsynced() > 0 {
            node.persisted(node.unsynced(), outputs);
        }
    }

    /// Carries one session's messages until none is left.
    pub(super) fn exchange(&self, caller: usize) {
        let is_own = |output: &mut _| matches!(output, Output::Send { to, .. } if *to == CALLERS[caller]);
        self.sessions[caller].drive(|core, now| {
            loop {
                core.poll(now);
                self.send(caller, core.take_messages());
                let next = self.node.lock().unwrap().1.extract_if(.., is_own).next();
                let Some(Output::Send { message, .. }) = next else { return };

                if let Message::Reply { body: Body::Written(Outcome::Created { stat, .. }), .. } = &message {
                    let mut tokens = self.tokens.lock().unwrap();
                    self.run.take(Action::Create(Client(tokens.len() as u8)));
                    tokens.push(stat.created.0);
                }
                core.receive(SERVER, message, now);
            }
        });
    }

    /// Releases a caller's lock once that caller has ended its attempt, and notifies the other session.
    pub(super) fn close(&self, caller: usize) {
        block_on(|context| self.sessions[caller].poll_ended(context));
        self.sessions[caller].drive(LockSession::release);
        self.exchange(caller);
        assert!(self.sessions[caller].read(LockSession::has_ended));
        self.exchange(1 - caller);
    }

    /// Takes the lock, writes if the lease is valid, does its `work`, and releases the lock. The model must allow the
    /// grant and the write at some moment during their calls, with this client at the head of the queue.
    pub(super) fn hold(&self, caller: usize, work: Work) -> Held {
        let shared = &self.sessions[caller];

        let call = self.run.call(caller);
        let token = block_on(|context| shared.poll_grant(context)).expect("expected a grant");
        let client = Client(self.tokens.lock().unwrap().binary_search(&token).unwrap() as u8);
        let is_first = move |state: &State| state.queue(state.end()).next().is_some_and(|it| it.1 == client);
        call.returned_as([Witness::new(Action::List(client)).returning(true, is_first)]);

        let call = self.run.call(caller);
        let lease = shared.lease();
        call.returned_as(
            (lease == Valid).then(|| Witness::new(Action::Write(client)).returning(true, is_first)),
        );

        if work == Work::UntilRevoked && client == Client(0) {
            block_on(|context| shared.poll_lost(context));
        }

        let held = Held { client, at_grant: lease, at_release: shared.lease() };
        self.run.take(Action::Release(client));
        shared.end();
        held
    }

    pub(super) fn set_clock(&self, now_ms: u64) {
        *self.clock_ms.lock().unwrap() = now_ms;
    }

    /// Ends the first caller's session at the server, behind its client's back.
    pub(super) fn expire_first(&self) {
        let on = Connection { client: CALLERS[FIRST], number: 0 };
        self.send(FIRST, [(SERVER, Message::Call { on, xid: i32::MAX, request: ClientRequest::Close })]);
        self.run.take(Action::Expire(Client(0)));
    }
}
