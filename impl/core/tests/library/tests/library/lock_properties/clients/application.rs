//! One client with its application, which knows only the client's responses and notices.

use crate::lock::server::Message;
use crate::lock_properties::cluster::History;
use quorate_core::lock::{
    Answer, LockReply, LockRequest, SessionId, Zxid,
    client::{Client, Config, Lock, Notice, Request, Response, SessionState, Timer},
    protocol::{Body, Call, ClientRequest, ConnectRequest, ConnectResponse, Reply},
};
use quorate_core_tests::lock::judge::{EXCLUSION, FENCING};
use quorate_core_tests::lock::model::Model;
use quorate_core_tests::runner::{Record, Verdict, ensure, same};
use quorate_machine::{Connection, Driver, NodeId, Output, RequestId};
use std::collections::{BTreeMap, BTreeSet};

const HERD: &str = "LK-S14 no herd effect: a waiter watches only the node before its own";
const SETTINGS: &str =
    "settings: a client asks for its configured timeout, share and delay, and tries its servers in turn";
const CONNECTION: &str =
    "a client reports each change of its connection, and drops one that leaves a ping unanswered";
const RESPONSES: &str = "each request gets one response, which is the server's answer if there is one";

/// The nodes of a recipe's queue with their owners and tokens, in the order of their creation.
pub(super) fn queue(model: &Model, folder: &str) -> Vec<(Zxid, Option<SessionId>, String)> {
    let paths = model.children(folder).into_iter().map(|name| format!("{folder}/{name}"));
    let mut nodes: Vec<_> =
        paths.map(|path| (model.nodes[&path].stat.created, model.nodes[&path].stat.owner, path)).collect();
    nodes.sort();
    nodes
}

/// Whether a session holds the lock or waits for it, according to the model.
pub(super) fn status(model: &Model, lock: &Lock, session: SessionId) -> LockReply {
    match lock {
        Lock::Share { name, .. } => model.status(session, name),
        Lock::Queue { folder, .. } => {
            let queue = queue(model, folder);
            match queue.iter().position(|(_, owner, _)| *owner == Some(session)) {
                Some(0) => LockReply::Holds(queue[0].0),
                Some(_) => LockReply::Waits,
                None => LockReply::Free,
            }
        }
    }
}

pub(super) struct Application<'r> {
    record: &'r Record,
    pub(super) config: Config,
    pub(super) driver: Driver<Client<()>>,
    /// The connection of the last handshake.
    pub(super) on: Option<Connection>,
    /// The length of the log when the last handshake was sent.
    greeted: usize,
    /// Whether the last notice about the connection was `Connected`.
    is_connected: bool,
    /// The xid of the unanswered ping.
    ping: Option<i32>,
    /// Whether the application has asked for the lock, and has neither released it nor been told to give up.
    pub(super) wants: bool,
    /// Whether a release is still to be confirmed.
    pub(super) is_releasing: bool,
    /// The token of the last `Holds`, until a release or a notice ends it.
    pub(super) token: Option<Zxid>,
    /// Whether the connection has been lost since that `Holds`.
    pub(super) is_in_doubt: bool,
    /// Whether the client has reported a failure, or a loss of its place, that the application did not ask for.
    pub(super) was_refused: bool,
    /// Whether the session ended while the application wanted the lock, and the application has not asked or released since.
    pub(super) was_evicted: bool,
    requests: u64,
    pub(super) unanswered: BTreeSet<RequestId>,
    /// The application's requests on the current connection, by xid.
    calls: BTreeMap<i32, RequestId>,
    /// The zxid of the last list of children that the client has received.
    listed: Zxid,
    /// The greatest zxid of a reply.
    seen: Zxid,
    /// The messages that the client has sent, with their servers.
    pub(super) outbox: Vec<(usize, Message)>,
}

impl<'r> Application<'r> {
    pub(super) fn new(record: &'r Record, id: NodeId, config: Config) -> Self {
        record.saw(&config.lock);
        record.log(format_args!("client {id}: {config:?}"));
        let driver = Driver::start_checked(&config, id, &(), &mut Vec::new());
        Application {
            record,
            driver,
            config,
            on: None,
            greeted: 0,
            is_connected: false,
            ping: None,
            wants: false,
            is_releasing: false,
            token: None,
            is_in_doubt: false,
            was_refused: false,
            was_evicted: false,
            requests: 0,
            unanswered: BTreeSet::new(),
            calls: BTreeMap::new(),
            listed: Zxid(0),
            seen: Zxid(0),
            outbox: Vec::new(),
        }
    }

    pub(super) fn client(&self) -> &Client<()> {
        self.driver.machine()
    }

    pub(super) fn request(&mut self, history: &History, request: Request) -> Verdict {
        self.record.saw(&request);
        self.record.log(format_args!("client {} gets {request:?}", self.driver.id()));
        self.requests += 1;
        let (id, mut outputs) = (RequestId(self.requests), Vec::new());
        let immediate = match request {
            Request::Acquire | Request::Release | Request::Connect => Some(Response::Noted),
            Request::Guarded(_) if self.client().token().is_none() => Some(Response::NotHeld),
            _ if self.client().standing() != SessionState::Connected => Some(Response::Suspended),
            Request::Read(_) | Request::Write(_) | Request::Guarded(_) | Request::Sync => None,
        };
        match request {
            Request::Acquire => self.wants = true,
            Request::Release => (self.wants, self.is_releasing, self.token) = (false, true, None),
            _ => {}
        }
        self.was_evicted &= !matches!(request, Request::Acquire | Request::Release);
        self.unanswered.insert(id);
        let expected = self.translate(&request);
        self.driver.request(id, request, &mut outputs);
        if let (None, Some(Output::Send { message: Message::Call(_, call), .. })) =
            (&immediate, outputs.first())
        {
            if let Some(expected) = &expected {
                same(
                    if matches!(expected, ClientRequest::Guarded { .. }) { FENCING } else { RESPONSES },
                    &call.request,
                    expected,
                )?;
            }
            self.calls.insert(call.xid, id);
        }
        self.observe(history, outputs, immediate.map(|response| (id, response)))
    }

    /// The call for a request. `None` if the log shows whether the call is right.
    fn translate(&self, request: &Request) -> Option<ClientRequest> {
        match (request.clone(), &self.config.lock) {
            (Request::Read(query), _) => Some(ClientRequest::Read { query, watch: false }),
            (Request::Write(operations), _) => Some(ClientRequest::Write(operations)),
            (Request::Sync, _) => Some(ClientRequest::Sync),
            (Request::Guarded(operations), Lock::Share { name, .. }) => {
                Some(ClientRequest::Guarded { name: name.clone(), token: self.client().token()?, operations })
            }
            (Request::Guarded(_) | Request::Acquire | Request::Release | Request::Connect, _) => None,
        }
    }

    pub(super) fn timer(&mut self, history: &History, timer: Timer) -> Verdict {
        self.record.saw(&timer);
        self.record.log(format_args!("client {}: timer {timer:?}", self.driver.id()));
        let mut outputs = Vec::new();
        let is_alive = timer == Timer::Ping && self.ping.is_none();
        self.record.reach("a ping is unanswered", timer == Timer::Ping && !is_alive);
        self.driver.timer(timer, &mut outputs);
        self.observe(history, outputs, None)?;
        same(CONNECTION, (self.is_connected, self.ping.is_some()), (is_alive, is_alive))
    }

    pub(super) fn receive(&mut self, history: &History, server: usize, message: Message) -> Verdict {
        self.record.log(format_args!("client {} gets {message:?}", self.driver.id()));
        let (mut outputs, mut answer) = (Vec::new(), None);
        self.driver.message(NodeId(server as u16), message.clone(), &mut outputs);
        match message {
            _ if message.connection() != self.on => {}
            Message::Reply(_, Reply { xid, zxid, body }) => {
                if let Body::Answer(answer) = &body {
                    let details = format_args!("{answer:?} at {zxid:?} follows a reply at {:?}", self.seen);
                    ensure(
                        "LK-S17 monotonic reads: a client never sees an older state",
                        zxid >= self.seen,
                        details,
                    )?;
                }
                self.seen = self.seen.max(zxid);
                self.ping.take_if(|ping| *ping == xid);
                match self.calls.remove(&xid) {
                    Some(id) => answer = Some((id, Response::Answer(body))),
                    None if matches!(body, Body::Answer(Answer::Children(..))) => self.listed = zxid,
                    None => {}
                }
            }
            Message::Welcome(_, ConnectResponse::Open { session, timeout_ms }) => {
                same(
                    SETTINGS,
                    (self.client().session(), self.client().timeout_ms()),
                    (Some(session), timeout_ms),
                )?;
            }
            Message::Welcome(_, ConnectResponse::Over) | Message::Closed(_) => self.on = None,
            _ => {}
        }
        self.observe(history, outputs, answer)
    }

    /// Judges the client's outputs. Apart from `answer`, only responses for a broken connection may be among them.
    fn observe(
        &mut self,
        history: &History,
        outputs: Vec<Output<Client<()>>>,
        answer: Option<(RequestId, Response)>,
    ) -> Verdict {
        let mut found = None;
        for output in outputs {
            match output {
                Output::Send { to, message } => {
                    self.sent(history, to, &message)?;
                    self.outbox.push((to.0.into(), message));
                }
                Output::Reply { id, response } => {
                    self.record.saw(&response);
                    ensure(RESPONSES, self.unanswered.remove(&id), format_args!("{id:?} is answered twice"))?;
                    found =
                        Some((id, response)).filter(|(_, response)| *response != Response::Unknown).or(found);
                }
                Output::Publish(notice) => self.notice(history, notice)?,
                Output::Write(()) | Output::SetTimer(_) | Output::CancelTimer(_) => {}
            }
        }
        let (standing, armed) = (self.client().standing(), self.driver.armed().iter().collect::<Vec<_>>());
        let is_consistent = match standing {
            SessionState::Connected => self.is_connected && armed == [&Timer::Ping],
            SessionState::Connecting => {
                !self.is_connected && matches!(armed[..], [Timer::Welcome | Timer::Connect])
            }
            SessionState::Lost => !self.is_connected && armed.is_empty(),
        };
        let details = format_args!(
            "{standing:?} with the timers {armed:?}; reported as connected: {}",
            self.is_connected
        );
        ensure(CONNECTION, is_consistent, details)?;
        same(RESPONSES, found, answer)
    }

    fn notice(&mut self, history: &History, notice: Notice) -> Verdict {
        self.record.saw(&notice);
        self.record.log(format_args!("    client {} reports {notice:?}", self.driver.id()));
        match notice {
            Notice::Connected => self.is_connected = true,
            Notice::Suspended => (self.is_connected, self.is_in_doubt, self.ping) = (false, true, None),
            Notice::Holds(token) => {
                let session = self.client().session().unwrap_or_default();
                let mut since = history.states.iter().skip(self.greeted.max(token.0 as usize));
                let was_granted =
                    since.any(|model| status(model, &self.config.lock, session) == LockReply::Holds(token));
                ensure(
                    EXCLUSION,
                    was_granted,
                    format_args!("{session:?} has not held the lock with {token:?} since it connected"),
                )?;
                let details = format_args!("{token:?} is reported after a release");
                ensure("a client reports only a lock that the application wants", self.wants, details)?;
                (self.token, self.is_in_doubt) = (Some(token), false);
            }
            Notice::Free if self.is_releasing => self.is_releasing = false,
            Notice::Free | Notice::Failed => (self.wants, self.token, self.was_refused) = (false, None, true),
            Notice::Lost => {
                self.was_evicted |= self.wants;
                (self.wants, self.is_releasing, self.token) = (false, false, None);
            }
        }
        Ok(())
    }

    fn sent(&mut self, history: &History, to: NodeId, message: &Message) -> Verdict {
        let Config { servers, timeout_ms, password, lock } = &self.config;
        match message {
            Message::Hello(on, hello) => {
                (self.on, self.greeted) = (Some(*on), history.entries.len());
                self.calls.clear();
                let expected = ConnectRequest {
                    session: self.client().session(),
                    password: *password,
                    timeout_ms: *timeout_ms,
                };
                same(SETTINGS, (to, *hello), (servers[on.number as usize % servers.len()], expected))?;
            }
            Message::Closed(_) => self.on = None,
            Message::Call(_, Call { xid, request }) => match (request, lock) {
                (ClientRequest::Ping, _) => self.ping = Some(*xid),
                (
                    ClientRequest::Lock { request: LockRequest::Acquire(asked), .. },
                    Lock::Share { share, capacity, delay_ms, .. },
                ) => {
                    same(
                        SETTINGS,
                        (asked.share, asked.capacity, asked.delay_ms),
                        (*share, *capacity, *delay_ms),
                    )?;
                }
                (ClientRequest::Read { query, watch: true }, _) => {
                    same(HERD, Some(query.path()), self.predecessor(history).as_deref())?
                }
                (ClientRequest::Rearm { watches, .. }, _) => {
                    self.record.reach("a waiter reconnects", true);
                    let paths = watches.iter().map(|(path, _)| path.clone()).collect();
                    same(HERD, paths, Vec::from_iter(self.predecessor(history)))?;
                }
                _ => {}
            },
            _ => {}
        }
        Ok(())
    }

    /// The node before the client's own, when the client last listed the queue.
    fn predecessor(&self, history: &History) -> Option<String> {
        let Lock::Queue { folder, .. } = &self.config.lock else { return None };
        let queue = queue(&history.states[self.listed.0 as usize], folder);
        let at = queue.iter().position(|(_, owner, _)| *owner == self.client().session())?;
        self.record.reach("a waiter has several nodes before it", at > 1);
        Some(queue[at.checked_sub(1)?].2.clone())
    }
}
