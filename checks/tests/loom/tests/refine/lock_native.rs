//! Threads acquire, give up and release a lock through the channel to a `Server<Service>`. The model is `native`.

use super::explore;
use super::shell::{Handle, ask, serve, stamp};
use quorate::judge::Identity;
use quorate::oracle::{OracleRun, Witness};
use quorate_core::lock::{
    Caller, Command, Demand, Entry, LockReply, LockRequest, Service, ServiceOutput, SessionId, Zxid,
};
use quorate_core::paxos::server::{Request, Response};
use quorate_model::lock::native::state::{Client, Patience, Reply, State, Token};
use quorate_model::lock::native::{Native, action::Action};

/// A thread with a session.
struct Contender {
    client: Client,
    handle: Handle<Service>,
    run: OracleRun<Native>,
    replies: Vec<Reply>,
}

impl Contender {
    /// Asks for the lock, gives up if it has to wait, and releases what it has got. Returns all replies.
    fn try_lock(mut self) -> Vec<Reply> {
        let client = self.client;
        let demand = Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 0, asked_ms: 0 };
        let acquire = Action::Acquire { client, share: 1, patience: Patience::Endless, is_delayed: false };

        let mut reply = self.call(LockRequest::Acquire(demand), acquire);
        if reply == Reply::Waits {
            reply = self.call(LockRequest::Cancel, Action::Cancel { client });
        }
        if let Reply::Holds(token) = reply {
            self.call(LockRequest::Release(Zxid(token.0)), Action::Release { client, token });
        }
        self.replies
    }

    fn call(&mut self, request: LockRequest, action: Action) -> Reply {
        let number = u64::from(self.client.0);
        let caller = Caller { session: SessionId(number + 1), connection: 0, identities: Vec::new() };
        let command = Entry::Lock { caller, name: "printer".to_owned(), request };
        let stamp = stamp(number, self.replies.len() as u64);

        let call = self.run.call(format!("client {number}"));
        let response = ask::<Service>(&self.handle, Request::Execute { stamp, command });
        let Response::Done { output: ServiceOutput::Lock(reply) } = response else {
            panic!("expected the reply of a lock, got {response:?}")
        };
        let reply = match reply {
            LockReply::Holds(token) => Reply::Holds(Token(token.0)),
            LockReply::Waits => Reply::Waits,
            LockReply::Free => Reply::Free,
            LockReply::Unfit => Reply::Unfit,
        };
        call.returned_as([Witness::new(action).returning(Some(reply), |state: &State| state.reply)]);

        self.replies.push(reply);
        reply
    }
}

#[test]
fn two_threads_get_the_lock_in_turn_with_the_models_fencing_tokens() {
    let says = "two threads ask for a lock, give up if they must wait, and release it";
    let model = Native { capacity: 1, clients: 2, ..Native::new(6) };

    let histories =
        explore(Identity::new("lock", "loom", "locks").scope("give-up", says), model, 1, None, |run| {
            let open = Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] });
            let (handle, serving) = serve::<Service>(vec![open; 2]);
            let contender =
                |client| Contender { client, handle: handle.clone(), run: run.clone(), replies: Vec::new() };
            let [first, second] = [Client(0), Client(1)].map(contender);

            let other = loom::thread::spawn(move || second.try_lock());
            let replies = [first.try_lock(), other.join().unwrap()];

            handle.close();
            serving.join().unwrap();
            replies
        });

    let has = |replies: &[Reply]| histories.iter().flatten().any(|history| history == replies);
    let second_grant = Reply::Holds(Token(5));
    assert!(has(&[second_grant, Reply::Free]), "no thread came after the release");
    assert!(has(&[Reply::Waits, Reply::Free]), "no thread gave up in time");
    assert!(has(&[Reply::Waits, second_grant, Reply::Free]), "no thread got the lock while it gave up");
}
