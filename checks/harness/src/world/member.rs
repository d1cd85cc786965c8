//! Runs two machine types in one world: servers and their clients.

use crate::world::scope::labels::{reply_label, timer_label};
use crate::world::{Renaming, Role, Symmetric};
use quorate_machine::{Connected, Connection, Effect, Effects, Input, Labelled, Machine, NodeId};
use serde::{Deserialize, Serialize};

/// Either a server or a client. Also wraps their requests, timers and other associated types.
///
/// Both machines use the same message type. Nodes `0..servers` of the world are servers, and the others are
/// clients. Servers and clients have separate timer budgets.
///
/// ```
/// use quorate::world::{Checkable, Member, Members, Scope, Streams};
/// use quorate_machine::{Connected, Machine};
///
/// /// Two servers with one client, whose connection is cut once.
/// fn scope<S, C>(server: S::Config, client: C::Config, retry: C::TimerKind) -> Scope<Member<S, C>, ()>
/// where
///     S: Connected + Checkable,
///     C: Machine<Message = S::Message> + Checkable,
/// {
///     let mut scope = Scope::new("moved", 3, Members { servers: 2, server, client });
///     scope = scope.roles(Members::role);
///     scope.streams = Some(Streams::of());
///     scope.cuts = 1;
///     scope.timers = [(Member::Client(retry), 1)].into();
///     scope
/// }
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Member<S, C> {
    /// A server, or a server's value.
    Server(S),
    /// A client, or a client's value.
    Client(C),
}

/// The configuration of a world with servers and clients.
#[derive(Clone, Debug)]
pub struct Members<S, C> {
    /// Nodes below this id are servers.
    pub servers: u16,
    /// The servers' configuration.
    pub server: S,
    /// The clients' configuration.
    pub client: C,
}

impl<S, C> Members<S, C> {
    /// The role of each node, for [`Scope::role`](crate::world::Scope::role).
    pub fn role(&self, id: NodeId) -> Role {
        if id.0 < self.servers { Role::SERVER } else { Role::CLIENT }
    }
}

impl<S, C> Member<S, C> {
    /// The server's value; `None` for a client.
    pub fn server(self) -> Option<S> {
        match self {
            Member::Server(server) => Some(server),
            Member::Client(_) => None,
        }
    }

    /// The client's value; `None` for a server.
    pub fn client(self) -> Option<C> {
        match self {
            Member::Client(client) => Some(client),
            Member::Server(_) => None,
        }
    }

    fn rename_by(&mut self, ids: &Renaming, server: fn(&mut S, &Renaming), client: fn(&mut C, &Renaming)) {
        match self {
            Member::Server(part) => server(part, ids),
            Member::Client(part) => client(part, ids),
        }
    }
}

impl<S: Machine, C: Machine<Message = S::Message>> Machine for Member<S, C> {
    type Config = Members<S::Config, C::Config>;
    type Message = S::Message;
    type Write = Member<S::Write, C::Write>;
    type Durable = (S::Durable, C::Durable);
    type Request = Member<S::Request, C::Request>;
    type Response = Member<S::Response, C::Response>;
    type Notice = Member<S::Notice, C::Notice>;
    type TimerKind = Member<S::TimerKind, C::TimerKind>;

    const IS_REPLAYED: bool = S::IS_REPLAYED || C::IS_REPLAYED;

    fn recover(config: &Self::Config, id: NodeId, durable: &Self::Durable) -> Self {
        let (server_disk, client_disk) = durable;
        if id.0 < config.servers {
            Member::Server(S::recover(&config.server, id, server_disk))
        } else {
            Member::Client(C::recover(&config.client, id, client_disk))
        }
    }

    /// A request for the other role (a server request at a client, or the reverse) is ignored.
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match self {
            Member::Server(machine) => {
                let mut inner_effects = Effects::default();
                if let Some(input) = input_of(input, Member::server, Member::server) {
                    machine.handle(input, &mut inner_effects);
                }

                let wrap = Wrap {
                    write: Member::Server,
                    response: Member::Server,
                    notice: Member::Server,
                    timer: Member::Server,
                };
                wrap.forward(inner_effects, effects);
            }
            Member::Client(machine) => {
                let mut inner_effects = Effects::default();
                if let Some(input) = input_of(input, Member::client, Member::client) {
                    machine.handle(input, &mut inner_effects);
                }

                let wrap = Wrap {
                    write: Member::Client,
                    response: Member::Client,
                    notice: Member::Client,
                    timer: Member::Client,
                };
                wrap.forward(inner_effects, effects);
            }
        }
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        let (server_disk, client_disk) = durable;
        match write {
            Member::Server(write) => S::persist(server_disk, write),
            Member::Client(write) => C::persist(client_disk, write),
        }
    }

    fn check_invariants(&self) {
        match self {
            Member::Server(machine) => machine.check_invariants(),
            Member::Client(machine) => machine.check_invariants(),
        }
    }

    fn replay_caveats(&self) -> Vec<(&'static str, bool)> {
        match self {
            Member::Server(machine) => machine.replay_caveats(),
            Member::Client(machine) => machine.replay_caveats(),
        }
    }

    fn byte_stream(message: &Self::Message) -> Option<u64> {
        S::byte_stream(message).or_else(|| C::byte_stream(message))
    }

    fn replay_conditions(&self) -> Option<String> {
        match self {
            Member::Server(machine) => machine.replay_conditions(),
            Member::Client(machine) => machine.replay_conditions(),
        }
    }

    fn trace_label(item: Labelled<'_, Self>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
        let server = |item| label_of::<S>(item, name_of);
        let client = |item| label_of::<C>(item, name_of);
        match item {
            Labelled::Message(message) => {
                server(Labelled::Message(message)).or_else(|| client(Labelled::Message(message)))
            }
            Labelled::Request(Member::Server(request)) => server(Labelled::Request(request)),
            Labelled::Request(Member::Client(request)) => client(Labelled::Request(request)),
            Labelled::Timer(Member::Server(kind)) => server(Labelled::Timer(kind)),
            Labelled::Timer(Member::Client(kind)) => client(Labelled::Timer(kind)),
            Labelled::Response(Member::Server(response)) => server(Labelled::Response(response)),
            Labelled::Response(Member::Client(response)) => client(Labelled::Response(response)),
            Labelled::Notice(Member::Server(notice)) => server(Labelled::Notice(notice)),
            Labelled::Notice(Member::Client(notice)) => client(Labelled::Notice(notice)),
            _ => None,
        }
    }

    fn trace_name(config: &Self::Config, id: NodeId) -> Option<String> {
        if id.0 < config.servers {
            S::trace_name(&config.server, id)
        } else {
            C::trace_name(&config.client, id)
        }
    }
}

/// A member's own label, or else the default one without the wrapper `Server` or `Client`.
fn label_of<M: Machine>(item: Labelled<'_, M>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
    let default = match item {
        Labelled::Request(request) => Some(format!("{request:?}")),
        Labelled::Response(response) => Some(reply_label(response)),
        Labelled::Timer(kind) => Some(timer_label(kind)),
        _ => None,
    };
    M::trace_label(item, name_of).or(default)
}

impl<S: Connected, C: Machine<Message = S::Message>> Connected for Member<S, C> {
    fn connection(message: &Self::Message) -> Option<Connection> {
        S::connection(message)
    }

    fn closed(connection: Connection) -> Self::Message {
        S::closed(connection)
    }
}

impl<S: Symmetric, C: Symmetric<Message = S::Message>> Symmetric for Member<S, C> {
    fn rename(&mut self, ids: &Renaming) {
        self.rename_by(ids, S::rename, C::rename);
    }

    /// Servers and clients share the message type, so the server's function renames all messages.
    fn rename_message(message: &mut Self::Message, ids: &Renaming) {
        S::rename_message(message, ids);
    }

    fn rename_write(write: &mut Self::Write, ids: &Renaming) {
        write.rename_by(ids, S::rename_write, C::rename_write);
    }

    fn rename_durable((server, client): &mut Self::Durable, ids: &Renaming) {
        S::rename_durable(server, ids);
        C::rename_durable(client, ids);
    }

    fn rename_response(response: &mut Self::Response, ids: &Renaming) {
        response.rename_by(ids, S::rename_response, C::rename_response);
    }

    fn rename_notice(notice: &mut Self::Notice, ids: &Renaming) {
        notice.rename_by(ids, S::rename_notice, C::rename_notice);
    }
}

/// Converts an input for the inner machine; `None` if it is meant for the other role.
fn input_of<A: Machine<Message = M::Message>, M: Machine>(
    input: Input<M>,
    unwrap_timer: fn(M::TimerKind) -> Option<A::TimerKind>,
    unwrap_request: fn(M::Request) -> Option<A::Request>,
) -> Option<Input<A>> {
    Some(match input {
        Input::Start => Input::Start,
        Input::Message { from, message } => Input::Message { from, message },
        Input::Timer(kind) => Input::Timer(unwrap_timer(kind)?),
        Input::Request { id, request } => Input::Request { id, request: unwrap_request(request)? },
    })
}

/// Converts the effects of an inner machine `A` to those of the wrapping machine `M`.
struct Wrap<A: Machine, M: Machine> {
    write: fn(A::Write) -> M::Write,
    response: fn(A::Response) -> M::Response,
    notice: fn(A::Notice) -> M::Notice,
    timer: fn(A::TimerKind) -> M::TimerKind,
}

impl<A: Machine<Message = M::Message>, M: Machine> Wrap<A, M> {
    /// Moves the inner machine's effects to `effects`, wrapped and in order.
    fn forward(&self, mut inner_effects: Effects<A>, effects: &mut Effects<M>) {
        for effect in inner_effects.drain() {
            match effect {
                Effect::Send { to, message } => effects.send(to, message),
                Effect::Persist(write) => effects.persist((self.write)(write)),
                Effect::Barrier => effects.barrier(),
                Effect::Reply { id, response } => effects.reply(id, (self.response)(response)),
                Effect::Publish(notice) => effects.publish((self.notice)(notice)),
                Effect::SetTimer(kind) => effects.set_timer((self.timer)(kind)),
                Effect::CancelTimer(kind) => effects.cancel_timer((self.timer)(kind)),
            }
        }
    }
}
