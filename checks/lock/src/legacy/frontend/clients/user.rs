//! An application that takes a lock once, with the production client.

use super::{Application, Behaviour, ClientEvent, FOLDER, LOCK, Task, Timer};
use quorate_core::lock::{
    Operation, Operations, SessionId, Zxid,
    client::{
        Client, Config, Lock, Notice, Request,
        Timer::{Connect, Ping, Welcome as Timeout},
    },
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Plain, RequestId};
use serde::{Deserialize, Serialize};

/// An application that takes a lock once, and its production client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum User<M> {
    /// The user wants or holds the lock.
    Busy {
        /// The production client.
        client: Box<Client<M>>,
        /// The kind of lock that the user takes.
        does: Behaviour,
        /// Whether the user has held the lock, or has waited for it.
        has_queued: bool,
    },
    /// The user is finished: it has released the lock, failed, or lost its session. The field is the last
    /// notice that it received.
    Done(Notice),
}

impl<M: Plain + Ord> User<M> {
    pub(super) fn new(task: &Task, id: NodeId, does: Behaviour) -> Self {
        let lock = match does {
            Behaviour::Lock => Lock::exclusive(LOCK),
            Behaviour::Recipe | Behaviour::Read => {
                Lock::Queue { folder: task.folder.to_owned(), data: Vec::new().into() }
            }
        };
        let config = Config { servers: task.servers.clone(), timeout_ms: 1, password: [0; 16], lock };
        // Stored traces hold the short names. No scope has a Curator client, so the names change no step.
        let client = Client::recover(&config, id, &()).with_short_names();
        User::Busy { client: Box::new(client), does, has_queued: false }
    }

    /// The user's production client; `None` once the user is done.
    pub fn client(&self) -> Option<&Client<M>> {
        match self {
            User::Busy { client, .. } => Some(client),
            User::Done(_) => None,
        }
    }

    /// Whether the user holds or wants this kind of lock. A user that is done does neither.
    pub fn uses(&self, lock: Behaviour) -> bool {
        matches!(self, User::Busy { does, .. } if *does == lock)
    }

    /// The fencing token, if the user believes that it holds the lock.
    pub fn token(&self) -> Option<Zxid> {
        self.client()?.token()
    }

    /// The user's session, if it knows of one.
    pub fn session(&self) -> Option<SessionId> {
        self.client()?.session()
    }

    /// Whether the user has held the lock or waited for it, or is done.
    pub fn has_queued(&self) -> bool {
        matches!(self, User::Done(_) | User::Busy { has_queued: true, .. })
    }

    /// Whether the user has released the lock, failed or lost its session.
    pub fn is_done(&self) -> bool {
        matches!(self, User::Done(_))
    }

    pub(super) fn handle(&mut self, input: Input<Application<M>>, effects: &mut Effects<Application<M>>) {
        let ask = |request| Input::Request { id: RequestId(0), request };
        let input: Input<Client<M>> = match input {
            Input::Start => ask(Request::Acquire),
            Input::Timer(Timer::Release) => ask(Request::Release),
            Input::Timer(Timer::Client(kind)) => Input::Timer(kind),
            Input::Message { from, message } => Input::Message { from, message },
            // The only request to a user is to write under the guard of its lock.
            Input::Request { id, request: () } => {
                effects.reply(id, ());
                let Some(token) = self.token() else { return };
                ask(Request::Guarded(token_write(token)))
            }
            Input::Timer(Timer::Look) => return,
        };
        let User::Busy { client, has_queued, .. } = self else { return };
        let mut wanted = Effects::default();
        client.handle(input, &mut wanted);
        *has_queued |= client.waits() || client.token().is_some();
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => effects.push(Effect::Send { to, message }),
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(Timer::Client(kind))),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(Timer::Client(kind))),
                Effect::Publish(notice) => self.note(notice, effects),
                Effect::Reply { .. } | Effect::Persist(()) | Effect::Barrier => {}
            }
        }
    }

    fn note(&mut self, notice: Notice, effects: &mut Effects<Application<M>>) {
        effects.publish(ClientEvent::Heard(notice));
        match notice {
            Notice::Holds(_) => effects.set_timer(Timer::Release),
            Notice::Lost | Notice::Free | Notice::Failed => {
                *self = User::Done(notice);
                for timer in
                    [Timer::Release, Timer::Client(Connect), Timer::Client(Ping), Timer::Client(Timeout)]
                {
                    effects.cancel_timer(timer);
                }
            }
            Notice::Connected | Notice::Suspended => {}
        }
    }
}

/// The write of a client that believes that it holds the lock with `token`.
#[inline]
fn token_write(token: Zxid) -> Operations {
    let data = token.0.to_be_bytes().to_vec().into();
    Operations::One(Operation::Set { path: FOLDER.to_owned(), data, expected: None })
}
