//! stateright's register actors and consistency testers, on a register with a primary and a mirror.

use super::compare::agree;
use quorate::prelude::*;
use stateright::Expectation;
use stateright::actor::register::{RegisterActor, RegisterMsg};
use stateright::actor::{Actor, ActorModel, Id, Network, Out};
use stateright::semantics::register::Register;
use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialConsistencyTester};
use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Relay {
    /// A write for the primary.
    Write { client: Id, request: u64, value: char },
    /// A read for the primary.
    Read { client: Id, request: u64 },
    /// The primary's new value, for the mirror.
    Copy(char),
}

/// Which reads the mirror answers from its own copy.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum LocalReads {
    None,
    /// All, once it has a copy. The primary copies every write to it, but may have acknowledged a later one.
    All,
}

/// Server 0 is the primary, and server 1 its mirror.
#[derive(Clone)]
pub(super) struct Mirrored(LocalReads);

type Message = RegisterMsg<u64, char, Relay>;

impl Actor for Mirrored {
    type Msg = Message;
    type State = char;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> char {
        '-'
    }

    fn on_msg(&self, id: Id, held: &mut Cow<char>, client: Id, message: Message, out: &mut Out<Self>) {
        let (primary, mirror) = (Id::from(0), Id::from(1));
        let relay = match message {
            RegisterMsg::Put(request, value) => Relay::Write { client, request, value },
            RegisterMsg::Get(request) => Relay::Read { client, request },
            RegisterMsg::Internal(relay) => relay,
            RegisterMsg::PutOk(_) | RegisterMsg::GetOk(..) => return,
        };
        match relay {
            Relay::Copy(value) => *held.to_mut() = value,
            Relay::Write { client, request, value } if id == primary => {
                *held.to_mut() = value;
                out.send(mirror, RegisterMsg::Internal(Relay::Copy(value)));
                out.send(client, RegisterMsg::PutOk(request));
            }
            Relay::Read { client, request }
                if id == primary || (self.0 == LocalReads::All && **held != '-') =>
            {
                out.send(client, RegisterMsg::GetOk(request, **held));
            }
            other => out.send(primary, RegisterMsg::Internal(other)),
        }
    }
}

/// Two servers, and two clients that each write and then read.
pub(super) fn register<H>(reads: LocalReads, tester: H) -> ActorModel<RegisterActor<Mirrored>, (), H>
where
    H: ConsistencyTester<Id, Register<char>> + Clone + Debug + Hash,
{
    ActorModel::new((), tester)
        .actors(vec![RegisterActor::Server(Mirrored(reads)); 2])
        .actors(vec![RegisterActor::Client { put_count: 1, server_count: 2 }; 2])
        .init_network(Network::new_ordered([]))
        .record_msg_in(RegisterMsg::record_returns)
        .record_msg_out(RegisterMsg::record_invocations)
        .property(Expectation::Always, "consistent", |_, state| state.history.is_consistent())
        .property(Expectation::Always, "four actors", |_, state| state.actor_states.len() == 4)
}

#[test]
fn the_linearizability_tester_gives_the_counts_and_verdicts_of_stateright() {
    let failed =
        |reads| agree(register(reads, LinearizabilityTester::new(Register('-'))), Adapter::actors).failed;
    assert!(failed(LocalReads::None).is_empty());
    assert!(failed(LocalReads::All).contains("consistent"));
}

#[test]
fn the_sequential_consistency_tester_gives_the_counts_and_verdicts_of_stateright() {
    let model = |reads| register(reads, SequentialConsistencyTester::new(Register('-')));
    assert!(agree(model(LocalReads::None), Adapter::actors).failed.is_empty());
    // Each client can read the other's value, so that they disagree on the order of the writes.
    assert_eq!(agree(model(LocalReads::All), Adapter::actors).failed(), ["consistent"]);
}
