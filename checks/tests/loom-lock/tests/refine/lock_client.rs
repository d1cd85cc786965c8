//! Two threads race. One calls the runtime's lock client, and the other plays both the session's background task and
//! a second caller. The server is a real node, and the model is `recipe`.

use loom::sync::{self, Notify};
use loom::thread::{Builder, JoinHandle};
use quorate::oracle::{Oracle, Run, Witness};
use quorate::registry::Identity;
use quorate_core::lock::Outcome;
use quorate_core::lock::client::{Config, Lock};
use quorate_core::node::LeaseState::{self, Ending, Over, Revoked, Valid};
use quorate_core::node::{self, Body, ClientRequest, Message, Node, Timer, timed::LockSession};
use quorate_core::paxos::TimerKind;
use quorate_lock_loom::Shared;
use quorate_machine::{Connection, Driver, NodeId, Output};
use quorate_model::lock::recipe::state::{Client, State};
use quorate_model::lock::recipe::{Recipe, action::Action};
use std::collections::HashSet;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};

const SERVER: NodeId = NodeId(0);
const CALLERS: [NodeId; 2] = [NodeId(100), NodeId(101)];
const TIMEOUT_MS: u64 = 10_000;

struct Unparker(Notify);

impl Wake for Unparker {
    fn wake(self: Arc<Self>) {
        self.0.notify();
    }
}

/// loom reports a lost wake-up as a deadlock.
fn block_on<T>(poll: impl Fn(&Context<'_>) -> Poll<T>) -> T {
    let unparker = Arc::new(Unparker(Notify::new()));
    loop {
        match poll(&Context::from_waker(&Waker::from(unparker.clone()))) {
            Poll::Ready(result) => return result,
            Poll::Pending => unparker.0.wait(),
        }
    }
}

fn spawn<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    Builder::new().stack_size(1 << 16).spawn(work).unwrap()
}

struct World {
    run: Run<Recipe>,
    sessions: [Shared; 2],
    clock_ms: Arc<sync::Mutex<u64>>,
    /// Only one thread uses the node, so loom need not see this mutex.
    node: Mutex<(Driver<Node>, Vec<Output<Node>>)>,
    /// The zxid of each znode of the queue. Its index is the model's client.
    tokens: Mutex<Vec<u64>>,
}

impl World {
    /// Both callers have queued, and the first has not taken its grant yet.
    fn new(run: Run<Recipe>) -> World {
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
        world.send(0, []);
        world.exchange(0);
        world.exchange(1);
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
    fn exchange(&self, caller: usize) {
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
    fn close(&self, caller: usize) {
        block_on(|context| self.sessions[caller].poll_ended(context));
        self.sessions[caller].drive(LockSession::release);
        self.exchange(caller);
        assert!(self.sessions[caller].read(LockSession::has_ended));
        self.exchange(1 - caller);
    }

    /// Takes the lock, writes if the lease is valid, runs `work`, and releases the lock.
    fn hold(&self, caller: usize, work: fn(&Shared, Client)) -> (Client, [LeaseState; 2]) {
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

        work(shared, client);
        let leases = [lease, shared.lease()];
        self.run.take(Action::Release(client));
        shared.end();
        (client, leases)
    }
}

/// Returns what the first caller has seen in any interleaving. Above the quick tier, it allows one more preemption.
#[track_caller]
fn race(
    scope: &str,
    says: &str,
    preemptions: usize,
    work: fn(&Shared, Client),
    tasks: fn(&World),
) -> HashSet<(Client, [LeaseState; 2])> {
    let preemptions = preemptions + usize::from(quorate::test::tier() > quorate::spec::Tier::Quick);
    let identity =
        Identity::new("lock", "loom", "client").scope(scope, says).bound("preemptions", preemptions);
    let oracle = Oracle::new(Recipe { expiries: 1, ..Recipe::new(3) }).listed_as(identity);
    let (results, collected) = std::sync::mpsc::channel();

    let mut builder = loom::model::Builder::new();
    builder.preemption_bound = Some(preemptions);
    builder.check(move || {
        let run = oracle.start();
        let world = spawn(|| Arc::new(World::new(run))).join().unwrap();
        let run = world.run.clone();
        let callers_world = world.clone();
        let first = spawn(move || callers_world.hold(0, work));

        spawn(move || tasks(&world)).join().unwrap();
        results.send(first.join().unwrap()).unwrap();
        run.finish();
    });
    collected.try_iter().collect()
}

#[test]
fn a_late_renewal_takes_no_warning_back_and_a_deadline_takes_no_grant_away() {
    let tasks = |world: &World| {
        *world.clock_ms.lock().unwrap() = TIMEOUT_MS * 6 / 10;
        world.exchange(0);
        world.close(0);
        assert_eq!(world.sessions[1].drive_waiter(|_, _| Err("the wait is over")), Ok(()));
        assert_eq!(world.hold(1, |_, _| {}), (Client(1), [Valid, Valid]));
        world.close(1);
    };
    let results = race("hand-over", "a lease is renewed late, and the lock passes on", 3, |_, _| {}, tasks);

    assert!(results.contains(&(Client(0), [Valid, Valid])), "{results:?}");
    assert!(results.contains(&(Client(0), [Ending, Over])), "{results:?}");
    assert!(!results.contains(&(Client(0), [Ending, Valid])));
}

#[test]
fn an_expiry_warns_a_holder_and_makes_a_waiter_queue_again() {
    let await_loss = |shared: &Shared, client| {
        if client == Client(0) {
            block_on(|context| shared.poll_lost(context));
        }
    };
    let tasks = |world: &World| {
        *world.clock_ms.lock().unwrap() = TIMEOUT_MS;
        // The session ends behind its client's back.
        let on = Connection { client: CALLERS[0], number: 0 };
        world.send(0, [(SERVER, Message::Call { on, xid: i32::MAX, request: ClientRequest::Close })]);
        world.run.take(Action::Expire(Client(0)));

        world.exchange(1);
        world.exchange(0);
        world.sessions[0].drive_waiter(LockSession::keep_trying).unwrap();
        assert_eq!(world.hold(1, |_, _| {}), (Client(1), [Valid, Valid]));
        world.close(1);
        world.close(0);
    };
    let results = race("expiry", "a session expires while its caller takes the grant", 2, await_loss, tasks);

    for expected in [(Client(0), [Valid, Revoked]), (Client(0), [Valid, Over]), (Client(2), [Valid, Valid])] {
        assert!(results.contains(&expected), "expected {expected:?} in {results:?}");
    }
}
