//! The locks of the service refine the model of the native lock.

use quorate::{
    engine::fingerprint,
    refine::{Mapping, Refinement, Walk},
    replicated::{Applied, Sequences},
};
use quorate_core::lock::{
    Command, Demand, Entry, Error, LockReply, LockRequest, Output, Service, ServiceOutput, SessionId, Zxid,
};
use quorate_model::lock::native::{
    Native,
    action::Action,
    state::{Client, Hold, Patience, Reply, State, Token, Wait},
};

/// Sequences of requests, with the claim that they refine the model.
pub type Refining = Refinement<RefinesNative>;

/// The mapping from one lock of the service to the model.
#[derive(Clone, Debug)]
pub struct RefinesNative(Native);

/// The claim that the production service, with one lock, refines the model `native` in these request
/// sequences.
pub fn refining(sequences: Sequences<Service>) -> Refining {
    let specification = Native::new(sequences.longest);
    Refinement::new(sequences, RefinesNative(specification))
}

impl Mapping for RefinesNative {
    type Concrete = Sequences<Service>;
    type Abstract = Native;

    fn specification(&self) -> &Native {
        &self.0
    }

    /// Maps the only lock that the request sequences use to the model's state.
    fn abstraction(&self, _: &Sequences<Service>, applied: &Applied<Service>) -> State {
        let service = &applied.machine;
        let lock = service.locks.iter().next().map(|(_, lock)| lock.clone()).unwrap_or_default();
        let hold = |hold: &quorate_core::lock::Hold| Hold {
            client: client(hold.session),
            token: token(hold.token),
            share: hold.share as u8,
            is_delayed: hold.delay_ms > 0,
        };
        let wait = |wait: &quorate_core::lock::Wait| Wait {
            client: client(wait.session),
            share: wait.demand.share as u8,
            is_limited: wait.demand.until_ms.is_some(),
            is_delayed: wait.demand.delay_ms > 0,
        };
        State {
            now: Token(applied.index),
            open: service.tree.sessions().map(|(id, _)| client(id)).collect(),
            holders: lock.holders.iter().map(hold).collect(),
            queue: lock.queue.iter().map(wait).collect(),
            delayed: lock.delays.iter().map(|delay| delay.share as u8).sum(),
            reply: applied.output.as_ref().map(reply),
        }
    }

    fn view(&self, _: &Sequences<Service>, applied: &Applied<Service>) -> u128 {
        fingerprint(applied)
    }

    fn witness(
        &self,
        _: &Sequences<Service>,
        _: &Applied<Service>,
        entry: &Entry,
        _: &Applied<Service>,
        walk: &mut Walk<'_, Native>,
    ) {
        walk.take(action(entry));
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }

    fn function(&self, sequences: &Sequences<Service>, _: &Entry) -> Option<(&'static str, &'static str)> {
        // A planted defect may bypass it.
        sequences.apply.is_none().then_some(("impl/core/src/lock/service.rs", "fn perform("))
    }
}

/// The model's client for a session. Sessions count from 1, and clients from 0.
fn client(session: SessionId) -> Client {
    Client(session.0 as u8 - 1)
}

fn token(zxid: Zxid) -> Token {
    Token(zxid.0)
}

fn action(entry: &Entry) -> Action {
    match entry {
        Entry::Lock { caller, request, .. } => {
            let client = client(caller.session);
            match request {
                LockRequest::Acquire(Demand { share, until_ms, delay_ms, .. }) => {
                    let patience = match until_ms {
                        None => Patience::Endless,
                        Some(0) => Patience::None,
                        Some(_) => Patience::Limited,
                    };
                    Action::Acquire { client, share: *share as u8, patience, is_delayed: *delay_ms > 0 }
                }
                LockRequest::Release(zxid) => Action::Release { client, token: token(*zxid) },
                LockRequest::Cancel => Action::Cancel { client },
            }
        }
        Entry::Tree(Command::Close { session }) => Action::Close { client: client(*session) },
        Entry::Tree(Command::Expire { session, .. }) => Action::Expire { client: client(*session) },
        Entry::Elapsed { at_ms, .. } => Action::Elapsed { is_over: *at_ms > 0 },
        Entry::Tree(_) | Entry::Guarded { .. } => panic!("unexpected entry {entry:?}: not in the model"),
    }
}

fn reply(output: &ServiceOutput) -> Reply {
    match output {
        ServiceOutput::Lock(LockReply::Holds(zxid)) => Reply::Holds(token(*zxid)),
        ServiceOutput::Lock(LockReply::Waits) => Reply::Waits,
        ServiceOutput::Lock(LockReply::Free) => Reply::Free,
        ServiceOutput::Lock(LockReply::Unfit) => Reply::Unfit,
        ServiceOutput::Tree(Output::Refused(Error::SessionExpired)) => Reply::Expired,
        ServiceOutput::Tree(Output::Done | Output::Void) => Reply::Nothing,
        other => panic!("unexpected output {other:?}: not in the model"),
    }
}
