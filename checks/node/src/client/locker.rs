//! An application that takes the lock with the production client.

use super::planted::{Defect, Wrapper};
use super::tree_action::Target;
use quorate::wrapper::intercept;
use quorate_core::lock::client::{Config, Lock, Notice, Request, Timer};
use quorate_core::lock::{Operation, Operations, Password, Query, Zxid};
use quorate_core::node::{ClientRequest, LockClient, Message, Read};
use quorate_flat::Set;
use quorate_machine::{Connection, Effect, Effects, Input, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};

/// The xid of a ping, whose reply may overtake others.
pub(crate) const PING: i32 = -2;

/// One step of the application.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum LockAction {
    /// Asks for the lock.
    Acquire,
    /// Writes its fencing token to the guarded resource, which is the data of the lock's folder.
    Write,
    /// Releases the lock, or stops waiting for it.
    Release,
    /// Fires a timer of the client.
    Fire(Timer),
    /// Asks for a sync, and then reads the guarded resource.
    Read,
}

/// What the application does by itself.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Plan {
    /// Nothing: a random run chooses its actions.
    Manual,
    /// Takes the lock and releases it.
    Release,
    /// Does so twice.
    Repeat,
    /// Takes the lock, writes, and keeps the lock.
    Keep,
    /// Gives up if it has to wait.
    Try,
}

/// An announcement to the history.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum LockEvent {
    /// The client has received a reply with this zxid.
    Saw(Zxid),
    /// The client asks for the queue.
    Lists,
    /// The client watches this node.
    Watches(String),
    /// The application releases the lock, or stops waiting.
    Releases,
    /// The client has told this to the application.
    Told(Notice),
}

/// Where the application stands, by its own requests and the client's notices.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Stage {
    Idle,
    Acquiring,
    Holding(Zxid),
    Releasing,
}

/// The application, with its client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Locker {
    client: LockClient,
    plan: Plan,
    pub stage: Stage,
    /// The client's newest connection, with its server.
    pub connection: Option<(Connection, NodeId)>,
    pub armed: Set<Timer>,
    /// Whether a ping on that connection has no reply yet, as the traffic shows.
    #[serde(skip)]
    pub has_unanswered_ping: bool,
    /// The messages that are not yet sent, with their receivers.
    #[serde(skip)]
    pub outbox: Vec<(NodeId, Message)>,
    /// The announcements that are not yet made.
    #[serde(skip)]
    pub events: Vec<LockEvent>,
    /// The wrapper that plants a defect in the client, if it has one.
    #[serde(skip)]
    planted: Option<Box<Wrapper>>,
}

impl Locker {
    /// The client tries `servers` in turn.
    pub fn new(id: NodeId, servers: Vec<NodeId>, timeout_ms: u32, plan: Plan) -> Locker {
        Locker::in_folder(Target::Lock.path(), id, servers, timeout_ms, plan)
    }

    /// Like [`Locker::new`], for the lock whose queue is in this folder.
    pub fn in_folder(folder: &str, id: NodeId, servers: Vec<NodeId>, timeout_ms: u32, plan: Plan) -> Locker {
        let lock = Lock::Queue { folder: folder.to_owned(), data: Vec::new().into() };
        let config = Config { servers, timeout_ms, password: Password::default(), lock };

        Locker {
            client: LockClient::recover(&config, id, &()),
            plan,
            stage: Stage::Idle,
            connection: None,
            armed: Set::new(),
            has_unanswered_ping: false,
            outbox: Vec::new(),
            events: Vec::new(),
            planted: None,
        }
    }

    pub fn plant(&mut self, defect: Defect) {
        self.planted = Some(Box::new(Wrapper::new(defect)));
    }

    pub fn server(&self) -> Option<NodeId> {
        self.connection.map(|(_, server)| server)
    }

    pub fn allows(&self, action: LockAction) -> bool {
        match action {
            LockAction::Acquire => self.stage == Stage::Idle,
            LockAction::Write | LockAction::Read => matches!(self.stage, Stage::Holding(_)),
            LockAction::Release => matches!(self.stage, Stage::Acquiring | Stage::Holding(_)),
            LockAction::Fire(timer) => self.armed.contains(&timer),
        }
    }

    /// Takes the action, if it is possible now.
    pub fn act(&mut self, action: LockAction) {
        if !self.allows(action) {
            return;
        }

        let request = match action {
            LockAction::Acquire => {
                self.stage = Stage::Acquiring;
                Request::Acquire
            }
            LockAction::Release => {
                self.stage = Stage::Releasing;
                self.events.push(LockEvent::Releases);
                Request::Release
            }
            LockAction::Write => {
                let Stage::Holding(token) = self.stage else { return };
                let path = Target::Lock.path().to_owned();
                let data = token.0.to_be_bytes().to_vec().into();
                Request::Guarded(Operations::One(Operation::Set { path, data, expected: None }))
            }
            LockAction::Read => {
                self.drive(Input::Request { id: RequestId(0), request: Request::Sync });
                Request::Read(Query::Data(Target::Lock.path().to_owned()))
            }
            LockAction::Fire(timer) => {
                self.armed.remove(&timer);
                self.drive(Input::Timer(timer));
                return;
            }
        };
        self.drive(Input::Request { id: RequestId(0), request });
    }

    pub fn receive(&mut self, from: NodeId, message: Message) {
        if let Message::Reply { on, xid, zxid, .. } = message
            && self.connection == Some((on, from))
        {
            self.has_unanswered_ping &= xid != PING;
            self.events.push(LockEvent::Saw(zxid));
        }

        let before = self.stage;
        self.drive(Input::Message { from, message });
        if self.plan != Plan::Manual {
            self.follow_plan(before);
        }
    }

    /// Makes the pending announcements, and sends the pending messages. `push` records no place, so a trace lists
    /// only the effects of the production client.
    pub(crate) fn flush<M: Machine<Message = Message, Notice = LockEvent>>(
        &mut self,
        effects: &mut Effects<M>,
    ) {
        for event in self.events.drain(..) {
            effects.push(Effect::Publish(event));
        }
        for (server, message) in self.outbox.drain(..) {
            effects.push(Effect::Send { to: server, message });
        }
    }

    /// Acts at once. That hides no order of events, because the network delays each request for any time.
    fn follow_plan(&mut self, before: Stage) {
        self.act(LockAction::Fire(Timer::Connect));

        match (self.plan, self.stage) {
            (Plan::Keep, Stage::Holding(_)) if before == Stage::Acquiring => self.act(LockAction::Write),
            (Plan::Keep, _) => {}
            (_, Stage::Holding(_)) => self.act(LockAction::Release),
            (Plan::Try, _) if self.client.client().waits() => self.act(LockAction::Release),
            (Plan::Repeat, Stage::Idle) => {
                self.plan = Plan::Release;
                self.act(LockAction::Acquire);
            }
            _ => {}
        }
    }

    fn drive(&mut self, input: Input<LockClient>) {
        let mut effects = Effects::<LockClient>::default();
        match &mut self.planted {
            Some(wrapper) => {
                intercept(&mut effects, |inside| wrapper.handle(&mut self.client, input, inside))
            }
            None => self.client.handle(input, &mut effects),
        }

        for effect in effects.drain() {
            match effect {
                Effect::Send { to, message } => self.send(to, message),
                Effect::Publish(notice) => self.note(notice),
                Effect::SetTimer(timer) => _ = self.armed.insert(timer),
                Effect::CancelTimer(timer) => _ = self.armed.remove(&timer),
                Effect::Reply { .. } | Effect::Persist(()) | Effect::Barrier => {}
            }
        }
    }

    fn send(&mut self, server: NodeId, message: Message) {
        match &message {
            Message::Connect(connection, _) => {
                self.connection = Some((*connection, server));
                self.has_unanswered_ping = false;
            }
            Message::Call { request: ClientRequest::Ping, .. } => self.has_unanswered_ping = true,
            Message::Call { request: ClientRequest::Read { watch: true, path, .. }, .. } => {
                self.events.push(LockEvent::Watches(path.clone()));
            }
            Message::Call { request: ClientRequest::Read { read: Read::Children, .. }, .. } => {
                self.events.push(LockEvent::Lists);
            }
            _ => {}
        }
        self.outbox.push((server, message));
    }

    fn note(&mut self, notice: Notice) {
        self.events.push(LockEvent::Told(notice));

        match notice {
            Notice::Holds(token) => self.stage = Stage::Holding(token),
            Notice::Free | Notice::Lost => self.stage = Stage::Idle,
            // No scope gives a reason to fail, so the application goes on waiting, which violates LK-L1.
            Notice::Failed | Notice::Connected | Notice::Suspended => {}
        }
    }
}
