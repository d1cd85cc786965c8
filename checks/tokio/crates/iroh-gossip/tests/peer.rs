//! One node of iroh-gossip. Its state can be neither cloned nor compared, so it is a [`Part`].

use iroh_gossip::proto::{Config, Event, InEvent, OutEvent, PeerData, State};
use quorate::foreign::Part;
use rand::{SeedableRng, rngs::StdRng};
use serde::Serialize;
use std::collections::BTreeSet;
use tokio::time::Instant;

pub(crate) struct Peer {
    state: State<usize, StdRng>,
    /// Time stands still.
    now: Instant,
    view: View,
}

/// What a node has told its application and its runtime.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct View {
    pub(crate) topics: BTreeSet<u8>,
    /// Pairs of a topic and a peer.
    pub(crate) neighbours: BTreeSet<(u8, usize)>,
    /// The number of broadcasts that it has received.
    pub(crate) received: u8,
    /// The peers whose connections its last step closed.
    pub(crate) closed: BTreeSet<usize>,
}

impl Part for Peer {
    type Start = usize;
    type Input = InEvent<usize>;
    type Output = Vec<OutEvent<usize>>;
    type View = View;

    fn start(id: &usize) -> Peer {
        let random = StdRng::seed_from_u64(*id as u64);
        let state = State::new(*id, PeerData::default(), Config::default(), random);
        Peer { state, now: Instant::now(), view: View::default() }
    }

    fn step(&mut self, input: &InEvent<usize>) -> Vec<OutEvent<usize>> {
        let outputs = Vec::from_iter(self.state.handle(input.clone(), self.now, None));
        self.update_view(&outputs);
        outputs
    }

    fn view(&self) -> View {
        self.view.clone()
    }
}

impl Peer {
    fn update_view(&mut self, outputs: &[OutEvent<usize>]) {
        let view = &mut self.view;
        view.closed.clear();

        for output in outputs {
            match output {
                OutEvent::EmitEvent(topic, Event::NeighborUp(peer)) => {
                    view.neighbours.insert((topic.as_bytes()[0], *peer));
                }
                OutEvent::EmitEvent(topic, Event::NeighborDown(peer)) => {
                    view.neighbours.remove(&(topic.as_bytes()[0], *peer));
                }
                OutEvent::EmitEvent(_, Event::Received(_)) => view.received += 1,
                OutEvent::DisconnectPeer(peer) => {
                    view.closed.insert(*peer);
                }
                _ => {}
            }
        }

        // A node that quits a topic gets no events for its neighbours there.
        view.topics = self.state.topics().map(|topic| topic.as_bytes()[0]).collect();
        view.neighbours.retain(|(topic, _)| view.topics.contains(topic));
    }
}
