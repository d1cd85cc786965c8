//! The kinds, faults and diagrams of stateright's actor models.
//!
//! Two rules of stateright's actor models matter for liveness. First, a message stays in flight while its receiver is
//! down. On an unordered network, it also stays in flight while its receiver ignores it. The message arrives later, so
//! a sender that never retries still passes, unless you set `LossyNetwork::Yes`.
//!
//! Second, `max_crashes` limits how many actors are down at once, not how often they crash. An actor that keeps
//! crashing violates most `eventually` properties. To exclude such runs, keep a capped count of restarts in the actor's
//! storage, and make the property's condition true once the count reaches the cap.

use super::{Adapter, text};
use crate::engine::fingerprint;
use crate::trace::from_debug;
use quorate_spec::{Diagram, DiagramMessage, Fairness, Kind};
use serde_json::{Value, json};
use stateright::Model;
use stateright::actor::ActorModelAction::{Crash, Deliver, Drop, Recover, SelectRandom, Timeout};
use stateright::actor::{
    Actor, ActorModel, ActorModelAction, ActorModelState, Command, Id, LossyNetwork, Network, Out,
};
use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;

type Action<A> = ActorModelAction<<A as Actor>::Msg, <A as Actor>::Timer, <A as Actor>::Random>;
type Lane = quorate_spec::Actor;

/// The functions that show a run of an actor model.
pub(super) struct Drawing<M: Model> {
    pub(super) lanes: fn(&M, &M::State) -> Vec<Lane>,
    pub(super) in_flight: fn(&M::State) -> Vec<DiagramMessage>,
    pub(super) step: fn(&M, &M::State, &M::Action) -> Diagram,
    pub(super) waits: fn(&M, &M::State) -> Vec<String>,
    /// The messages that stay in flight although a real network would lose them; `None` if there are none.
    pub(super) kept_messages: fn(&M) -> Option<&'static str>,
    /// The text by which a trace identifies an action.
    pub(super) action: fn(&M::Action) -> String,
    /// A state as the variables of a trace.
    pub(super) variables: fn(&M::State) -> Value,
}

impl<A, C, H> Adapter<ActorModel<A, C, H>>
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    /// Adapts an actor model. Its traces have a lane for each actor and an arrow for each message.
    ///
    /// The kinds of action are `deliver`, `drop`, `timeout`, `crash`, `recover` and `random`. Drops and crashes are
    /// faults. For [`Fairness::per`], each message, timer and choice is an owner, and so is each actor that recovers.
    #[track_caller]
    pub fn actors(model: ActorModel<A, C, H>) -> Self {
        Adapter {
            name: text::name_of::<A>(),
            hash,
            kind: kind::<A>,
            is_fault: |action| matches!(action, Drop(_) | Crash(_)),
            owner: |action| Some(owner::<A>(action)),
            drawing: Some(Drawing {
                lanes,
                in_flight,
                step,
                waits,
                kept_messages,
                action: action_text::<A>,
                variables,
            }),
            expression: Some("quorate::adapter::Adapter::actors(model())".to_owned()),
            ..Adapter::new(model)
        }
    }

    /// Assumes that the network and the actors are fair, for `eventually` properties:
    ///
    /// * A message that can be delivered again and again is delivered, even on a lossy network.
    /// * A timer that stays set fires.
    /// * A pending random choice is made.
    /// * A crashed actor recovers.
    pub fn fair(mut self) -> Self {
        self.fairness.extend([
            Fairness::strong("deliver").per("message"),
            Fairness::weak("timeout").per("timer"),
            Fairness::weak("random").per("choice"),
            Fairness::weak("recover").per("actor"),
        ]);
        self.with_source(".fair()")
    }
}

/// The messages that an unordered network keeps.
pub(super) const IGNORED_MESSAGES: &str = "a message that its receiver ignores";

/// stateright takes no step for a delivery to a crashed actor, nor for one without effect on an unordered network. A
/// lossy network can drop such a message instead.
fn kept_messages<A, C, H>(model: &ActorModel<A, C, H>) -> Option<&'static str>
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    if model.lossy_network == LossyNetwork::Yes {
        return None;
    }
    match (&model.init_network, model.max_crashes) {
        (Network::Ordered(_), 0) => None,
        (Network::Ordered(_), _) => Some("a message whose receiver is down"),
        (_, 0) => Some(IGNORED_MESSAGES),
        _ => Some("a message whose receiver ignores it or is down"),
    }
}

/// The fingerprint of a state. stateright hashes a set without its length, so its own hash does not say which actor
/// has a timer or a pending choice.
fn hash<A: Actor, H: Hash>(state: &ActorModelState<A, H>) -> u128 {
    struct Exact<'a, A: Actor, H>(&'a ActorModelState<A, H>);

    impl<A: Actor, H: Hash> Hash for Exact<'_, A, H> {
        fn hash<S: std::hash::Hasher>(&self, hasher: &mut S) {
            self.0.timers_set.iter().for_each(|timers| hasher.write_usize(timers.iter().count()));
            self.0.random_choices.iter().for_each(|choices| hasher.write_usize(choices.map.len()));
            self.0.hash(hasher);
        }
    }

    fingerprint(&Exact(state))
}

fn kind<A: Actor>(action: &Action<A>) -> Kind {
    Kind(match action {
        Deliver { .. } => "deliver",
        Drop(_) => "drop",
        Timeout(..) => "timeout",
        Crash(_) => "crash",
        Recover(_) => "recover",
        SelectRandom { .. } => "random",
    })
}

/// The message, timer, choice or actor that an action concerns. All values of one choice have the same owner.
fn owner<A: Actor>(action: &Action<A>) -> u64 {
    let print = match action {
        SelectRandom { actor, key, .. } => fingerprint(&(actor, key)),
        _ => fingerprint(action),
    };
    print as u64
}

/// Unlike stateright's text, this one has the key of a random choice, so that different actions have different texts.
fn action_text<A: Actor>(action: &Action<A>) -> String {
    let number = |id: &Id| usize::from(*id);
    match action {
        Deliver { src, dst, msg } => {
            format!("deliver {} from {} to {}", text::of(msg), number(src), number(dst))
        }
        Drop(lost) => {
            format!("drop {} from {} to {}", text::of(&lost.msg), number(&lost.src), number(&lost.dst))
        }
        Timeout(id, timer) => format!("timeout {} at {}", text::of(timer), number(id)),
        Crash(id) => format!("crash {}", number(id)),
        Recover(id) => format!("recover {}", number(id)),
        SelectRandom { actor, key, random } => {
            format!("random {key} = {} at {}", text::of(random), number(actor))
        }
    }
}

/// The state of each actor under `nodes`, which the explorer attributes to the lanes; then the network and the history.
fn variables<A: Actor, H: Debug>(state: &ActorModelState<A, H>) -> Value {
    let node = |index: usize| {
        let timers = from_debug(&state.timers_set[index]);
        json!({
            "state": from_debug(&state.actor_states[index]),
            "timers": timers["value"],
            "choices": from_debug(&state.random_choices[index].map),
            "storage": from_debug(&state.actor_storages[index]),
            "crashed": state.crashed[index],
        })
    };
    let nodes: Vec<Value> = (0..state.actor_states.len()).map(node).collect();
    let mut variables = json!({ "nodes": nodes, "history": from_debug(&state.history) });
    variables["network"] = match &state.network {
        Network::UnorderedDuplicating(messages, last) => {
            json!({ "messages": from_debug(messages), "last_delivered": from_debug(last) })
        }
        Network::UnorderedNonDuplicating(counts) => from_debug(counts),
        Network::Ordered(links) => from_debug(links),
    };
    variables
}

fn lane_id(id: Id) -> String {
    format!("a{}", usize::from(id))
}

/// The lane of `id`, whose number is the id. An id without an actor stands for the environment.
fn lane<A: Actor>(actors: &[A], id: Id) -> Lane {
    let role = match actors.get(usize::from(id)).map(Actor::name) {
        None => "external".to_owned(),
        Some(name) if name.is_empty() => "actor".to_owned(),
        Some(name) => name,
    };
    Lane::new(lane_id(id), &role, usize::from(id))
}

/// A lane for each actor, and for each other id that occurs in the initial network.
fn lanes<A, C, H>(model: &ActorModel<A, C, H>, init: &ActorModelState<A, H>) -> Vec<Lane>
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    let mut ids: Vec<Id> = (0..model.actors.len()).map(Id::from).collect();
    ids.extend(init.network.iter_deliverable().flat_map(|envelope| [envelope.src, envelope.dst]));
    ids.sort_unstable();
    ids.dedup();
    ids.into_iter().map(|id| lane(&model.actors, id)).collect()
}

fn message(src: Id, dst: Id, message: &dyn Debug) -> DiagramMessage {
    let whole = text::of(message);
    // The register actors wrap every message between servers in `Internal`.
    let inner = whole.strip_prefix("Internal(").and_then(|rest| rest.strip_suffix(')')).unwrap_or(&whole);
    let kind = Some(text::first_word(inner)).filter(|word| word.starts_with(char::is_alphabetic));
    let (from, to) = (lane_id(src), lane_id(dst));
    DiagramMessage {
        key: format!("{from}>{to} {}", text::canonical_debug(message)),
        kind: kind.unwrap_or("message").to_owned(),
        label: inner.to_owned(),
        from,
        to,
    }
}

/// Every copy of every message in the network, in an order that is the same in each process.
fn in_flight<A: Actor<Msg: Ord>, H>(state: &ActorModelState<A, H>) -> Vec<DiagramMessage> {
    let mut all: Vec<(Id, Id, &A::Msg)> = Vec::new();
    match &state.network {
        Network::UnorderedDuplicating(messages, _) => {
            all.extend(messages.iter().map(|sent| (sent.src, sent.dst, &sent.msg)));
        }
        Network::UnorderedNonDuplicating(counts) => {
            for (sent, count) in counts.iter() {
                all.extend(std::iter::repeat_n((sent.src, sent.dst, &sent.msg), *count));
            }
        }
        Network::Ordered(links) => {
            for ((src, dst), queue) in links {
                all.extend(queue.iter().map(|sent| (*src, *dst, sent)));
            }
        }
    }
    let mut all: Vec<DiagramMessage> =
        all.into_iter().map(|(src, dst, sent)| message(src, dst, sent)).collect();
    all.sort();
    all
}

/// Why each actor does nothing in a state in which a run stops.
fn waits<A, C, H>(model: &ActorModel<A, C, H>, state: &ActorModelState<A, H>) -> Vec<String>
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    let messages = in_flight(state);
    let wait = |index: usize| {
        let Lane { id, name, .. } = lane(&model.actors, Id::from(index));
        let mut labels: Vec<&str> =
            messages.iter().filter(|sent| sent.to == id).map(|sent| &*sent.label).collect();
        labels.dedup();
        match labels.is_empty() {
            true => format!("{name} has no message to receive"),
            false => format!("receiving {} changes nothing for {name}", labels.join(" or ")),
        }
    };
    (0..model.actors.len()).map(wait).collect()
}

/// The actor that performs an action; `None` for the loss of a message.
fn performer<A: Actor>(action: &Action<A>) -> Option<Id> {
    match action {
        Deliver { dst: id, .. }
        | Timeout(id, _)
        | Crash(id)
        | Recover(id)
        | SelectRandom { actor: id, .. } => Some(*id),
        Drop(_) => None,
    }
}

/// The messages that actor `id` sends in a step. Its handler runs again, because a network that is a set does not
/// show a message that is sent twice.
fn sends<A: Actor, H>(
    actor: &A,
    id: Id,
    before: &ActorModelState<A, H>,
    action: &Action<A>,
) -> Vec<DiagramMessage> {
    let index = usize::from(id);
    let (mut state, mut out) = (Cow::Borrowed(&*before.actor_states[index]), Out::new());
    match action {
        Deliver { src, msg, .. } => actor.on_msg(id, &mut state, *src, msg.clone(), &mut out),
        Timeout(_, timer) => actor.on_timeout(id, &mut state, timer, &mut out),
        SelectRandom { random, .. } => actor.on_random(id, &mut state, random, &mut out),
        Recover(_) => drop(actor.on_start(id, &before.actor_storages[index], &mut out)),
        Drop(_) | Crash(_) => {}
    }
    let sent = |command| match command {
        Command::Send(dst, sent) => Some(message(id, dst, &sent)),
        _ => None,
    };
    out.into_iter().filter_map(sent).collect()
}

fn step<A, C, H>(model: &ActorModel<A, C, H>, before: &ActorModelState<A, H>, action: &Action<A>) -> Diagram
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    let name = |id: &Id| lane(&model.actors, *id).name;
    let mut diagram = Diagram::default();
    if let Some(id) = performer::<A>(action) {
        diagram.actor = Some(lane_id(id));
        diagram.sends = sends(&model.actors[usize::from(id)], id, before, action);
    }
    diagram.label = match action {
        Deliver { src, dst, msg } => {
            let received = diagram.receives.insert(message(*src, *dst, msg));
            format!("{} receives {}", name(dst), received.label)
        }
        Drop(lost) => {
            diagram.drops.push(message(lost.src, lost.dst, &lost.msg));
            format!("the network loses {} to {}", diagram.drops[0].label, name(&lost.dst))
        }
        Timeout(id, timer) => match text::of(timer).as_str() {
            "()" => format!("{}: timer fires", name(id)),
            timer => format!("{}: {timer} timer fires", name(id)),
        },
        Crash(id) => format!("{} crashes", name(id)),
        Recover(id) => format!("{} restarts", name(id)),
        SelectRandom { actor, key, random } => {
            format!("{} chooses {} for {key}", name(actor), text::of(random))
        }
    };
    diagram.fault = match action {
        Drop(_) => Some("loss".to_owned()),
        Crash(_) => Some("crash".to_owned()),
        Recover(_) => Some("restart".to_owned()),
        Deliver { .. } | Timeout(..) | SelectRandom { .. } => None,
    };
    diagram
}
