//! Tasks on several threads submit, cancel and read through the channel to a Paxos server.
//!
//! Each interleaving must be a run of the model `agreed`, which describes what clients see of the log. One server is enough,
//! because the threads share only the channel. The model `log` covers the replicas behind it.

use super::explore;
use super::shell::{Handle, ask, serve, stamp};
use quorate::judge::Identity;
use quorate::oracle::{OracleRun, Witness};
use quorate_core::paxos::server::{Request, Response};
use quorate_machine::Replicated;
use quorate_model::paxos::agreed::state::{self, CommandId, Index, ReadId, Server, State};
use quorate_model::paxos::agreed::{Agreed, action::Action};
use std::collections::BTreeSet;

/// Clients see only the leader.
const LEADER: Server = Server(0);

#[test]
fn a_command_that_is_cancelled_and_retried_takes_effect_once() {
    let positions =
        race("retry", "a thread cancels and retries a command, while another executes one", Client::execute);
    assert_eq!(positions, [0, 1].map(|index| Some(Index(index))).into());
}

#[test]
fn a_read_sees_every_answered_command_and_may_see_a_cancelled_one() {
    let counts =
        race("read", "a thread cancels a command and reads, while another executes one", Client::read);
    assert_eq!(counts, [0, 1, 2].map(|index| Some(Index(index))).into());
}

/// One thread cancels its command and then calls `next`, while another executes a command. Returns the results of `next`.
fn race(scope: &str, says: &str, next: fn(&Client) -> Option<Index>) -> BTreeSet<Option<Index>> {
    let model = Agreed { servers: 1, reads: 1, snapshots: false, ..Agreed::new() };

    let why_no_goal = (scope == "read").then_some("no command is retried");

    explore(Identity::new("paxos", "loom", "server").scope(scope, says), model, 2, why_no_goal, move |run| {
        let (handle, serving) = serve::<Counter>(Vec::new());
        let [first, second] = [0, 1].map(|id| Client { id, handle: handle.clone(), run: run.clone() });

        let other = loom::thread::spawn(move || second.execute());
        first.cancel();
        let result = next(&first);

        other.join().unwrap();
        handle.close();
        serving.join().unwrap();
        result
    })
}

/// A thread with one command and one read.
struct Client {
    id: u64,
    handle: Handle<Counter>,
    run: OracleRun<Agreed>,
}

impl Client {
    fn command(&self) -> (Request<u64, ()>, CommandId) {
        let request = Request::Execute { stamp: stamp(self.id, 0), command: self.id };
        (request, CommandId { client: state::Client(self.id), sequence: 0 })
    }

    /// Submits the command, and drops its ticket, as a call that times out does. The server may have taken it already.
    fn cancel(&self) {
        let (request, stamp) = self.command();
        let call = self.run.call(format!("client {}", self.id));
        drop(self.handle.try_submit(request).unwrap());

        let lost = [Action::Ask { stamp }, Action::Lose { stamp }];
        let executed = [Action::Order { stamp }, Action::Apply { server: LEADER }];
        call.abandoned(lost.into_iter().chain(executed).map(Witness::new));
    }

    fn execute(&self) -> Option<Index> {
        let (request, stamp) = self.command();
        let call = self.run.call(format!("client {}", self.id));
        let position = match ask::<Counter>(&self.handle, request) {
            Response::Done { output } => Some(Index(output)),
            _ => None,
        };

        let in_model = move |state: &State| state.calls.get(&stamp)?.answers.iter().next().copied();
        call.returned_as([
            Witness::new(Action::Ask { stamp }),
            // A cancelled attempt may have taken these two steps.
            Witness::new(Action::Order { stamp }).optional(),
            Witness::new(Action::Apply { server: LEADER }).optional(),
            Witness::new(Action::Answer { stamp, server: LEADER }).returning(position, in_model),
        ]);
        position
    }

    fn read(&self) -> Option<Index> {
        let read = ReadId(self.id);
        let call = self.run.call(format!("client {}", self.id));
        let count = match ask::<Counter>(&self.handle, Request::Read { query: () }) {
            Response::Answer { answer, .. } => Some(Index(answer)),
            _ => None,
        };

        let in_model = move |state: &State| state.reads.get(&read)?.answer;
        call.returned_as([
            Witness::new(Action::AskRead { read }),
            Witness::one_of((0..=2).map(|index| Action::ReadIndex { read, index: Index(index) })),
            Witness::new(Action::Read { read, server: LEADER }).returning(count, in_model),
        ]);
        count
    }
}

/// Counts the commands. Each returns its position, which is the model's form of a reply.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize, serde::Deserialize)]
struct Counter(u64);

impl Replicated for Counter {
    type Command = u64;
    type Output = u64;
    type Query = ();
    type Answer = u64;
    type View = u64;
    type Chunk = u64;
    type Change = ();

    fn apply(&mut self, _: u64, _: &u64) -> u64 {
        self.0 += 1;
        self.0 - 1
    }

    fn query(&self, (): &()) -> u64 {
        self.0
    }

    fn view(&self) -> u64 {
        self.0
    }

    fn chunks(_: &u64) -> u32 {
        1
    }

    fn chunk(view: &u64, _: u32) -> u64 {
        *view
    }

    fn restore(chunks: &[u64]) -> Option<Counter> {
        chunks.first().copied().map(Counter)
    }
}
