//! Lamport's mutual exclusion (*Time, Clocks, and the Ordering of Events*, 1978). The receipt of an acknowledgement is an
//! action of its model, and causes no output.

use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::refine::Followed;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const NODES: u16 = 2;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Request(u8),
    Ack,
    Release,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Defect {
    None,
    EntersWithoutAck,
    /// A release is sent twice. The receiver ignores the second, so only its delivery shows the defect.
    ReleasesTwice,
}

/// What a process knows, in the code and in the model.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Knowledge {
    clock: u8,
    requests: BTreeMap<NodeId, u8>,
    acks: BTreeSet<NodeId>,
    is_inside: bool,
}

impl Knowledge {
    fn is_first(&self, id: NodeId) -> bool {
        self.requests.iter().map(|(node, time)| (time, node)).min().is_some_and(|(_, node)| *node == id)
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Process {
    id: NodeId,
    defect: Defect,
    knows: Knowledge,
}

impl Machine for Process {
    type Config = Defect;
    type Request = ();
    type Response = ();
    type Message = Message;
    /// The process enters its critical section.
    type Notice = ();
    /// The critical section ends.
    type TimerKind = ();
    type Write = ();
    type Durable = ();

    fn recover(defect: &Defect, id: NodeId, (): &()) -> Self {
        Process { id, defect: *defect, knows: Knowledge::default() }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let peer = NodeId(1 - self.id.0);
        let knows = &mut self.knows;
        match input {
            Input::Request { .. } if !knows.requests.contains_key(&self.id) => {
                knows.requests.insert(self.id, knows.clock);
                effects.send(peer, Message::Request(knows.clock));
            }
            Input::Message { message: Message::Request(time), .. } => {
                knows.requests.insert(peer, time);
                knows.clock = knows.clock.max(time) + 1;
                effects.send(peer, Message::Ack);
            }
            Input::Message { message: Message::Ack, .. } => _ = knows.acks.insert(peer),
            Input::Message { message: Message::Release, .. } => _ = knows.requests.remove(&peer),
            Input::Timer(()) => {
                knows.is_inside = false;
                knows.requests.remove(&self.id);
                knows.acks.clear();
                for _ in 0..=u8::from(self.defect == Defect::ReleasesTwice) {
                    effects.send(peer, Message::Release);
                }
            }
            Input::Start | Input::Request { .. } => {}
        }

        let is_acknowledged = knows.acks.contains(&peer) || self.defect == Defect::EntersWithoutAck;
        if !knows.is_inside && is_acknowledged && knows.is_first(self.id) {
            knows.is_inside = true;
            effects.publish(());
            effects.set_timer(());
        }
    }
}

struct Mutex;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct State {
    processes: [Knowledge; NODES as usize],
    /// The messages on their way to each process.
    channels: [Vec<Message>; NODES as usize],
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Action {
    Request(NodeId),
    Receive(NodeId, Message),
    Enter(NodeId),
    Exit(NodeId),
}

impl Model for Mutex {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for (id, (knows, channel)) in (0..).map(NodeId).zip(state.processes.iter().zip(&state.channels)) {
            actions.extend(channel.first().map(|message| Action::Receive(id, *message)));
            if knows.is_inside {
                actions.push(Action::Exit(id));
            } else if !knows.requests.contains_key(&id) {
                actions.push(Action::Request(id));
            } else if !knows.acks.is_empty() && knows.is_first(id) {
                actions.push(Action::Enter(id));
            }
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let (Action::Request(id) | Action::Receive(id, _) | Action::Enter(id) | Action::Exit(id)) = action;
        let peer = NodeId(1 - id.0);
        let mut next = state.clone();
        let knows = &mut next.processes[usize::from(id.0)];
        if let Action::Receive(..) = action {
            next.channels[usize::from(id.0)].remove(0);
        }

        let outgoing = &mut next.channels[usize::from(peer.0)];
        match action {
            Action::Request(_) => {
                knows.requests.insert(id, knows.clock);
                outgoing.push(Message::Request(knows.clock));
            }
            Action::Receive(_, Message::Request(time)) => {
                knows.requests.insert(peer, time);
                knows.clock = knows.clock.max(time) + 1;
                outgoing.push(Message::Ack);
            }
            Action::Receive(_, Message::Ack) => _ = knows.acks.insert(peer),
            Action::Receive(_, Message::Release) => _ = knows.requests.remove(&peer),
            Action::Enter(_) => knows.is_inside = true,
            Action::Exit(_) => {
                knows.is_inside = false;
                knows.requests.remove(&id);
                knows.acks.clear();
                outgoing.push(Message::Release);
            }
        }
        Some(next)
    }
}

impl Spec for Mutex {
    kinds!(Request, Receive, Enter, Exit);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("exclusion", "at most one process is inside", |_, state| {
            state.processes.iter().filter(|knows| knows.is_inside).count() <= 1
        });
    }
}

impl Describes<Process> for Mutex {
    fn action(&self, at: NodeId, seen: &Observation<Process>) -> Option<Action> {
        match seen {
            Observation::Sent { message: Message::Request(_), .. } => Some(Action::Request(at)),
            Observation::Published(()) => Some(Action::Enter(at)),
            _ => None,
        }
    }

    fn map_input(&self, at: NodeId, input: &Input<Process>, walk: &mut Walk<'_, Self>) {
        match input {
            Input::Message { message, .. } => walk.take(Action::Receive(at, *message)),
            Input::Timer(()) => walk.take(Action::Exit(at)),
            Input::Start | Input::Request { .. } => {}
        }
    }

    fn agrees(&self, at: NodeId, process: &Process, state: &State) -> bool {
        process.knows == state.processes[usize::from(at.0)]
    }
}

fn scope(defect: Defect, requests: u8) -> Scope<Process> {
    Scope::<Process>::new("lamport", NODES, defect).requests(vec![(); requests.into()]).timer((), requests)
}

fn world(defect: Defect, requests: u8) -> Followed<Process, Mutex> {
    scope(defect, requests).fifo(0).following(Mutex)
}

/// The length of the shortest run that the model refuses.
fn refused(model: &Followed<Process, Mutex>) -> Option<usize> {
    // A large search would try to drop dead messages.
    model.hooks().try_reduction(100_000);
    search(model, &Options::single()).finding("refines").unwrap().verdict.run().map(|run| run.len())
}

#[test]
fn silent_receipts_are_mapped_in_searches_and_in_random_runs() {
    quorate::test::complete(world(Defect::None, 4));

    let drawn =
        |defect| ProptestCheck::drawn("mutex", "lamport", 1..20_u8, move |n| world(defect, n), Form::debug());
    quorate::test::check(drawn(Defect::None).cases(30));
    quorate::test::check(drawn(Defect::EntersWithoutAck).violated("refines"));
}

#[test]
fn a_delivery_without_effect_is_a_step_that_the_model_can_refuse() {
    assert_eq!(refused(&world(Defect::EntersWithoutAck, 1)), Some(1));
    assert_eq!(refused(&world(Defect::ReleasesTwice, 1)), Some(6));
}

#[test]
fn repeated_deliveries_are_seen_on_every_network() {
    // The first copy of a request has its effect, so the shortest refusal is a second copy.
    assert_eq!(refused(&scope(Defect::None, 1).lossy(0, 1).following(Mutex)), Some(3));
    assert_eq!(refused(&scope(Defect::None, 1).lossy(0, 0).following(Mutex)), None);
}
