//! A task that serves a request channel from the leader of three servers.
//!
//! Both ends make the calls of `quorate-runtime`. A client calls `try_submit` and `poll_wait`, as `Node::call` does
//! there. The server calls `poll_take` and `settle`, as a node's task does.
//!
//! The channel is compiled against loom. The servers share nothing, so they are those of the ordinary core.

use crate::task::block_on;
use loom::thread::{Builder, JoinHandle};
use quorate_core::paxos::TimerKind;
use quorate_core::paxos::server::clients::{ClientId, CommandId, Sequence};
use quorate_core::paxos::server::{Config, Request, Response, Server};
use quorate_core_loom::channel::{self, Outcome, Status};
use quorate_machine::Replicated;
use quorate_machine::cluster::Cluster;

const LEADER: u16 = 0;

/// The static client that executes the first commands. Those below it belong to the threads.
const FOUNDER: u64 = 2;

type RequestOf<A> = Request<<A as Replicated>::Command, <A as Replicated>::Query>;
type ResponseOf<A> = Response<<A as Replicated>::Output, <A as Replicated>::Answer>;
pub(super) type Handle<A> = channel::Handle<NoStatus, RequestOf<A>, ResponseOf<A>>;

/// The tests in `channel.rs` cover the status.
#[derive(Clone, Copy)]
pub(super) struct NoStatus;

impl Status for NoStatus {
    type Words = [u64; 0];

    fn to_words(self) -> [u64; 0] {
        []
    }

    fn from_words([]: [u64; 0]) -> Self {
        NoStatus
    }
}

pub(super) fn stamp(client: u64, sequence: u64) -> CommandId {
    CommandId { client: ClientId(client), sequence: Sequence(sequence), acknowledged: Sequence(0) }
}

/// Starts the task, which executes the `first` commands, and then serves until the channel is closed.
pub(super) fn serve<A: Replicated>(first: Vec<A::Command>) -> (Handle<A>, JoinHandle<()>) {
    let (mut receiver, handle) = channel::open(NoStatus, 2);

    let serving = Builder::new().stack_size(1 << 16).spawn(move || {
        let mut cluster = elected::<A>();
        for (sequence, command) in (0..).zip(first) {
            cluster.answer(LEADER, Request::Execute { stamp: stamp(FOUNDER, sequence), command });
        }

        // The requests of one batch are in flight together.
        while let Some(batch) = block_on(|context| receiver.poll_take(context)) {
            let asked =
                Vec::from_iter(batch.into_iter().map(|(id, request)| (id, cluster.ask(LEADER, request))));
            cluster.deliver_all();
            for (id, request) in asked {
                receiver.settle(id, cluster.reply(request).expect("expected a reply").clone());
            }
        }
    });
    (handle, serving.unwrap())
}

fn elected<A: Replicated>() -> Cluster<Server<A>> {
    let mut config = Config::new(3);
    config.clients.residents = 3;
    let mut cluster = Cluster::new(config, 3);

    // A follower grants a pre-vote only once it misses a leader too.
    for server in cluster.nodes().rev() {
        cluster.lose_all();
        cluster.timer(server, TimerKind::Election);
    }
    cluster.deliver_all();
    cluster
}

/// Submits a request, and waits for its response.
pub(super) fn ask<A: Replicated>(handle: &Handle<A>, request: RequestOf<A>) -> ResponseOf<A> {
    let mut ticket = handle.try_submit(request).unwrap();
    match block_on(|context| ticket.poll_wait(context)) {
        Outcome::Answered(response) => response,
        Outcome::Closed => panic!("the server stopped before it answered"),
    }
}
