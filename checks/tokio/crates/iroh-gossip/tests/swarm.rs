//! Nodes on ordered links that lose nothing. No timer fires.

use crate::peer::{Peer, View};
use iroh_gossip::proto::{self, InEvent, OutEvent, TopicId};
use quorate::engine::fingerprint;
use quorate::foreign::{Foreign, Rebuilt, Replayed};
use quorate::prelude::*;
use serde::Serialize;
use std::collections::{BTreeMap, VecDeque};

/// A command of an application, with its topic.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Command {
    /// Joins without a contact.
    Open(u8),
    /// Joins through node 0.
    Join(u8),
    Quit(u8),
    Broadcast(u8),
}

impl Command {
    fn input(self) -> InEvent<usize> {
        let (topic, command) = match self {
            Command::Open(topic) => (topic, proto::Command::Join(Vec::new())),
            Command::Join(topic) => (topic, proto::Command::Join(vec![0])),
            Command::Quit(topic) => (topic, proto::Command::Quit),
            Command::Broadcast(topic) => {
                (topic, proto::Command::Broadcast("hello".into(), proto::Scope::Swarm))
            }
        };
        InEvent::Command(TopicId::from_bytes([topic; 32]), command)
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Event {
    Deliver { from: usize, to: usize },
    Command(usize, Command),
}

pub(crate) struct Swarm {
    pub(crate) nodes: usize,
    /// The commands before the search, each with its node. All messages arrive after each.
    pub(crate) before: &'static [(usize, Command)],
    /// The commands within the search. They come in this order, at any moment.
    pub(crate) script: &'static [(usize, Command)],
    pub(crate) claims: fn(&mut Claims<Replayed<Swarm>>),
}

pub(crate) struct Live {
    peers: Vec<Rebuilt<Peer>>,
    /// What is in flight from one node to another. No queue is empty.
    links: BTreeMap<(usize, usize), VecDeque<InEvent<usize>>>,
    next_command: usize,
}

impl Live {
    fn step(&mut self, node: usize, input: InEvent<usize>) {
        for output in self.peers[node].step(input) {
            let (to, input) = match output {
                OutEvent::SendMessage(to, message) => (to, InEvent::RecvMessage(node, message)),
                OutEvent::DisconnectPeer(to) => (to, InEvent::PeerDisconnected(node)),
                _ => continue,
            };
            self.links.entry((node, to)).or_default().push_back(input);
        }
    }

    fn deliver(&mut self, from: usize, to: usize) {
        let input = self.links.get_mut(&(from, to)).and_then(VecDeque::pop_front);
        self.links.retain(|_, queue| !queue.is_empty());
        self.step(to, input.expect("expected a message in flight"));
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) struct Projection {
    pub(crate) views: Vec<View>,
    /// A fingerprint of each node's inputs. They determine the links and the rest of the script too.
    inputs: u128,
}

impl Foreign for Swarm {
    type Live = Live;
    type Event = Event;
    type Projection = Projection;

    fn start(&self) -> Live {
        let peers = (0..self.nodes).map(Rebuilt::new).collect();
        let mut live = Live { peers, links: BTreeMap::new(), next_command: 0 };

        for (node, command) in self.before {
            live.step(*node, command.input());
            while let Some(&(from, to)) = live.links.keys().next() {
                live.deliver(from, to);
            }
        }
        live
    }

    fn events(&self, live: &Live) -> Vec<Event> {
        let deliveries = live.links.keys().map(|&(from, to)| Event::Deliver { from, to });
        let command =
            self.script.get(live.next_command).map(|&(node, command)| Event::Command(node, command));
        deliveries.chain(command).collect()
    }

    fn apply(&self, live: &mut Live, event: &Event) {
        match *event {
            Event::Deliver { from, to } => live.deliver(from, to),
            Event::Command(node, command) => {
                live.next_command += 1;
                live.step(node, command.input());
            }
        }
    }

    fn project(&self, live: &Live) -> Projection {
        let views = live.peers.iter().map(|peer| peer.view().clone()).collect();
        let identities = Vec::from_iter(live.peers.iter().map(Rebuilt::identity));
        Projection { views, inputs: fingerprint(&identities) }
    }

    fn snapshot(&self, live: &Live) -> Option<Live> {
        let peers = live.peers.iter().map(Rebuilt::copy).collect();
        Some(Live { peers, links: live.links.clone(), ..*live })
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("deliver"), Kind("command")]
    }

    fn kind(&self, event: &Event) -> Kind {
        match event {
            Event::Deliver { .. } => Kind("deliver"),
            Event::Command(..) => Kind("command"),
        }
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        (self.claims)(claims);
    }
}
