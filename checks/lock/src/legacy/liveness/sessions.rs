//! LK-L2 on the production [`Expiry`] and [`Tree`], at two servers whose clocks tick forever.
//!
//! There are two sessions. One owns an ephemeral node, and its client is dying. The other sends heartbeats to server 1
//! forever. The log is a stand-in that survives lost messages: server 0 orders the commands, whoever leads, and server 1
//! sends it a [`Message::Sync`] on every tick.
//!
//! Ticks and heartbeats wait until the world is idle. So an expiry is applied within a few ticks of its proposal, and
//! no counter of the production code grows without end.

use quorate::world::{Role, Scope, WorldModel};
use quorate_core::lock::{
    Caller, Command, Create, Event, Expiry, ExpiryConfig, ExpiryMessage, ExpiryRequest, ExpiryTimer, Grant,
    Lifetime, Operation, Operations, SessionId, Tree,
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
use quorate_spec::Violation;
use quorate_spec::words::named;
use serde::{Deserialize, Serialize};

pub(super) const CLAIM: &str = "LK-L2-fair";

const ORDERER: NodeId = NodeId(0);
const OTHER: NodeId = NodeId(1);
const DEAD: SessionId = SessionId(1);
const ALIVE: SessionId = SessionId(2);
/// The ephemeral node of the session [`DEAD`].
const NODE: &str = "/lock";
/// The number of entries in [`beginning`].
const BEGINNING: usize = 4;

/// A planted livelock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) enum Defect {
    /// L15: a heartbeat of any session restarts the timeouts of all sessions.
    RenewsAll,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Message {
    /// To server 0: the length of the sender's log, and its proposals that are not in it yet.
    Sync(usize, Vec<Command>),
    /// From server 0: its log.
    Log(Vec<Command>),
    Clock(ExpiryMessage),
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Timer {
    Tick,
    /// The live client sends a heartbeat.
    Heartbeat,
    /// The dying client sends a heartbeat.
    LastHeartbeat,
    /// The dying client writes.
    LastWrite,
    /// The server begins a leader term.
    Campaign,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Server {
    id: NodeId,
    /// The entries after [`beginning`].
    log: Vec<Command>,
    proposed: Vec<Command>,
    tree: Tree,
    clock: Expiry,
    defect: Option<Defect>,
}

/// The entries that every server has on its disk: both sessions open, [`NODE`] is created, and server 0 leads.
#[inline]
fn beginning() -> [Command; BEGINNING] {
    let open = Command::Open { timeout_ms: 1, password: [0; 16] };
    let (path, data, acl) = (NODE.to_owned(), Vec::new().into(), Grant::open());
    let create =
        Operation::Create(Create { path, data, acl, lifetime: Lifetime::Ephemeral, sequential: false });
    let caller = Caller { session: DEAD, connection: 0, identities: Vec::new() };
    let write = Command::Write { caller, at_ms: 0, operations: Operations::One(create) };
    [open.clone(), open, write, Command::Lead { reign: 1, leader: ORDERER }]
}

impl Machine for Server {
    type Config = Option<Defect>;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = Timer;

    #[inline]
    fn recover(defect: &Option<Defect>, id: NodeId, (): &()) -> Self {
        let mut tree = Tree::default();
        for (index, command) in (0..).zip(beginning()) {
            tree.apply(index, &command);
        }
        assert!(tree.node(NODE).is_some(), "expected the first entries to create {NODE}");
        let clock = Expiry::recover(&ExpiryConfig { tick_ms: 1 }, id, &());
        Server { id, log: Vec::new(), proposed: Vec::new(), tree, clock, defect: *defect }
    }

    #[inline]
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => self.start(effects),
            Input::Timer(timer) => self.on_timer(timer, effects),
            Input::Message { from, message: Message::Clock(message) } => {
                self.drive(Input::Message { from, message }, effects);
            }
            Input::Message { message: Message::Sync(length, proposed), .. } => {
                proposed.into_iter().for_each(|command| self.append(command, effects));
                if length < self.log.len() {
                    effects.send(OTHER, Message::Log(self.log.clone()));
                }
            }
            Input::Message { message: Message::Log(log), .. } => {
                log.into_iter().for_each(|command| self.append(command, effects));
            }
            Input::Request { .. } => {}
        }
    }

    #[inline]
    fn persist((): &mut (), (): &()) {}

    #[inline]
    fn check_invariants(&self) {
        self.clock.check_invariants();
    }
}

impl Server {
    #[inline]
    fn start(&mut self, effects: &mut Effects<Self>) {
        self.drive(Input::Start, effects);
        for event in self.clock.behind(&self.tree) {
            self.request(ExpiryRequest::Log(event), effects);
        }
        effects.set_timer(Timer::Campaign);
        if self.id == OTHER {
            for timer in [Timer::Heartbeat, Timer::LastHeartbeat, Timer::LastWrite] {
                effects.set_timer(timer);
            }
        }
    }

    #[inline]
    fn on_timer(&mut self, timer: Timer, effects: &mut Effects<Self>) {
        let length = self.log.len();
        match timer {
            Timer::Tick => self.drive(Input::Timer(ExpiryTimer), effects),
            Timer::Heartbeat => {
                effects.set_timer(timer);
                self.request(ExpiryRequest::Life(ALIVE), effects);
                if self.defect == Some(Defect::RenewsAll) && self.tree.session(ALIVE).is_some() {
                    self.request(ExpiryRequest::Life(DEAD), effects);
                }
                return;
            }
            Timer::LastHeartbeat => return self.request(ExpiryRequest::Life(DEAD), effects),
            Timer::LastWrite => self.propose(Command::Attach { session: DEAD, password: [0; 16] }, effects),
            Timer::Campaign => {
                effects.set_timer(timer);
                self.propose(Command::Lead { reign: self.tree.reign() + 1, leader: self.id }, effects);
            }
        }
        if self.id == OTHER {
            effects.send(ORDERER, Message::Sync(length, self.proposed.clone()));
        } else if length < self.log.len() {
            effects.send(OTHER, Message::Log(self.log.clone()));
        }
    }

    #[inline]
    fn propose(&mut self, command: Command, effects: &mut Effects<Self>) {
        if self.id == ORDERER {
            self.append(command, effects);
        } else if !self.log.contains(&command) && !self.proposed.contains(&command) {
            self.proposed.push(command);
        }
    }

    /// Applies a command, unless it is already in the log.
    #[inline]
    fn append(&mut self, command: Command, effects: &mut Effects<Self>) {
        if self.log.contains(&command) {
            return;
        }
        let output = self.tree.apply((BEGINNING + self.log.len()) as u64, &command);
        let event = Event::of(&command, &output, &self.tree);
        self.proposed.retain(|other| *other != command);
        self.log.push(command);
        if let Some(event) = event {
            self.request(ExpiryRequest::Log(event), effects);
        }
    }

    #[inline]
    fn request(&mut self, request: ExpiryRequest, effects: &mut Effects<Self>) {
        self.drive(Input::Request { id: RequestId(0), request }, effects);
    }

    /// Passes an input to the production code, and carries out its effects.
    #[inline]
    fn drive(&mut self, input: Input<Expiry>, effects: &mut Effects<Self>) {
        let mut wanted = Effects::default();
        self.clock.handle(input, &mut wanted);
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: Message::Clock(message) })
                }
                Effect::SetTimer(ExpiryTimer) => effects.push(Effect::SetTimer(Timer::Tick)),
                Effect::CancelTimer(ExpiryTimer) => effects.push(Effect::CancelTimer(Timer::Tick)),
                Effect::Publish(notice) => {
                    notice.command(0).into_iter().for_each(|command| self.propose(command, effects));
                }
                Effect::Reply { .. } | Effect::Persist(()) | Effect::Barrier => {}
            }
        }
    }
}

#[inline]
fn scope(name: &'static str, defect: Option<Defect>) -> Scope<Server> {
    let scope = Scope { call: Some(label), ..Scope::new(name, 2, defect) };
    // Server 0 has the only copy of the log, so it never crashes.
    let scope = scope.roles(|_, id| Role { is_asked: false, crashes: id == OTHER, ..Role::SERVER });
    scope.no_other_timers().idle_timer(Timer::Tick).idle_timer(Timer::Heartbeat)
}

/// Two changes of leader, one lost message, and one crash of server 1.
#[inline]
pub(super) fn failovers() -> Scope<Server> {
    scope("failovers", None).optional_timer(Timer::Campaign, 2).lossy(1, 0).crashes(1)
}

/// A last heartbeat and a last write, which may cancel an expiry; one change of leader, and one lost message.
#[inline]
pub(super) fn last_requests() -> Scope<Server> {
    let scope = scope("last-requests", None).optional_timer(Timer::Campaign, 1).lossy(1, 0);
    scope.optional_timer(Timer::LastHeartbeat, 1).optional_timer(Timer::LastWrite, 1)
}

/// No faults, and the defect [`Defect::RenewsAll`].
#[inline]
pub(super) fn renewing_all() -> Scope<Server> {
    scope("L15-renewed", Some(Defect::RenewsAll)).lossy(0, 0)
}

/// The world with its claim.
#[inline]
pub(super) fn model(scope: Scope<Server>) -> WorldModel<Server, ()> {
    scope.world().claim(|claims| {
        claims
            .eventually_always(
                CLAIM,
                "eventual expiry: the session of a dead client ends at every server, and its ephemeral node \
                 goes",
                |_, world| {
                    let is_gone = |server: &Server| {
                        server.tree.session(DEAD).is_none() && server.tree.node(NODE).is_none()
                    };
                    [ORDERER, OTHER].into_iter().all(|id| world.machine(id).is_some_and(is_gone))
                },
            )
            .because(why_open);
    })
}

#[inline]
fn label(message: &Message) -> String {
    match message {
        Message::Sync(length, proposed) => format!("Sync: has {length}, proposes {}", proposed.len()),
        Message::Log(log) => format!("Log of {}", log.len()),
        Message::Clock(ExpiryMessage::Life { session, .. }) => format!("Heartbeat of session {}", session.0),
        Message::Clock(ExpiryMessage::Counted { session, .. }) => format!("Ack for session {}", session.0),
    }
}

#[inline]
fn why_open(run: &Violation<WorldModel<Server, ()>>) -> Option<String> {
    let world = run.last;
    let keeps = |server: &Server| server.tree.session(DEAD).is_some() || server.tree.node(NODE).is_some();
    let servers = [ORDERER, OTHER].into_iter().filter(|id| world.machine(*id).is_none_or(keeps));
    Some(format!(
        "the client of session {} is dead, so a server must not forward heartbeats for it, but the session \
         with its node {NODE} is never removed at {}",
        DEAD.0,
        named("server", servers)
    ))
}
