//! What happens to a world from outside, and when.

use quorate_machine::{Machine, NodeId};
use serde_json::{Value, json};
use std::fmt;
use std::ops::Range;
use std::time::Duration;

/// The faults and requests of one timed run. The same plan always gives the same run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Plan<M: Machine> {
    /// The source of latencies, of the durations of syncs and timers, and of the machines' choices.
    pub seed: u64,
    /// The time at which the run ends.
    pub length: Duration,
    /// The incidents, each with the time for which it lasts.
    pub incidents: Vec<(Range<Duration>, Incident<M>)>,
}

/// A fault, or a request. Requests wait for a node that is down or paused.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Incident<M: Machine> {
    /// The node gets a request at the beginning.
    Request(NodeId, M::Request),
    /// The node gets one request at the beginning, and the other at the end. This makes a fault of your own.
    Toggle(NodeId, M::Request, M::Request),
    /// Messages wait until the end, as with TCP, even if they are already in flight.
    Stall(Route),
    /// Messages that are sent or due are lost. Those of a connection wait.
    Loss(Route),
    /// Messages take this much longer.
    SlowLinks(Route, Duration),
    /// The syncs of these nodes take this much longer, but at most until the end.
    SlowDisks(Vec<NodeId>, Duration),
    /// The node takes no step, while its clock goes on.
    Pause(NodeId),
    /// The node's clock runs at this percentage of the true rate, and at least at 1.
    Drift(NodeId, u32),
    /// The node is down, and loses a drawn suffix of its unsynced writes.
    Crash(NodeId),
    /// The node is down, and returns with a new disk.
    Wipe(NodeId),
    /// The node is down, and returns with a copy of a disk.
    Restore {
        /// The node.
        node: NodeId,
        /// The owner of the original.
        from: NodeId,
        /// How long before the incident the copy was taken.
        age: Duration,
    },
}

/// The links from one group of nodes to another.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Route {
    from: Vec<NodeId>,
    to: Vec<NodeId>,
    is_mutual: bool,
}

impl Route {
    /// The links in one direction.
    pub fn one_way(from: impl Into<Vec<NodeId>>, to: impl Into<Vec<NodeId>>) -> Route {
        Route { from: from.into(), to: to.into(), is_mutual: false }
    }

    /// The links in both directions.
    pub fn between(one: impl Into<Vec<NodeId>>, other: impl Into<Vec<NodeId>>) -> Route {
        Route { is_mutual: true, ..Route::one_way(one, other) }
    }

    /// Its links, each as a sender and a receiver.
    #[inline]
    pub fn links(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        let forward = self.from.iter().flat_map(|from| self.to.iter().map(move |to| (*from, *to)));
        let backward = forward.clone().take_while(|_| self.is_mutual).map(|(from, to)| (to, from));
        forward.chain(backward).filter(|(from, to)| from != to)
    }

    #[inline]
    pub(super) fn covers(&self, from: NodeId, to: NodeId) -> bool {
        let leads = |from, to| self.from.contains(&from) && self.to.contains(&to);
        from != to && (leads(from, to) || (self.is_mutual && leads(to, from)))
    }
}

impl<M: Machine> Plan<M> {
    /// A plan without incidents.
    pub fn new(seed: u64, length: Duration) -> Self {
        Plan { seed, length, incidents: Vec::new() }
    }

    /// Adds an incident. One that outlasts the run is permanent.
    pub fn add(&mut self, at: Duration, lasting: Duration, incident: Incident<M>) -> &mut Self {
        self.incidents.push((at..at.saturating_add(lasting), incident));
        self
    }

    /// Adds a request.
    pub fn request(&mut self, at: Duration, node: NodeId, request: M::Request) -> &mut Self {
        self.add(at, Duration::ZERO, Incident::Request(node, request))
    }

    pub(super) fn faults(&self) -> impl Iterator<Item = &(Range<Duration>, Incident<M>)> {
        self.incidents.iter().filter(|(_, incident)| !matches!(incident, Incident::Request(..)))
    }

    /// The faults of a run that stops at `end`, as a trace lists them.
    pub(super) fn spans(&self, end: Duration, name: &dyn Fn(NodeId) -> String) -> Value {
        let spans = self.faults().filter(|(span, _)| span.start <= end).map(|(span, incident)| {
            let to = (span.end <= end).then_some(span.end.as_nanos() as u64);
            json!({ "label": incident.describe(name), "from": span.start.as_nanos() as u64, "to": to })
        });
        spans.collect()
    }

    /// One line for each incident, in the order of their beginnings.
    pub(super) fn lines(&self, name: &dyn Fn(NodeId) -> String) -> Vec<String> {
        let mut incidents: Vec<_> = self.incidents.iter().collect();
        incidents.sort_by_key(|(span, _)| span.start);

        let line = |(span, incident): &(Range<Duration>, Incident<M>)| {
            let lasting = match span.end {
                _ if span.is_empty() => String::new(),
                end if end > self.length => ", to the end".to_owned(),
                end => format!(", for {}", Seconds(end - span.start)),
            };
            format!("at {}{lasting}: {}", Seconds(span.start), incident.describe(name))
        };
        incidents.into_iter().map(line).collect()
    }
}

impl<M: Machine> Incident<M> {
    /// The node that is down while this lasts.
    pub(super) fn stopped_node(&self) -> Option<NodeId> {
        match self {
            Incident::Crash(node) | Incident::Wipe(node) | Incident::Restore { node, .. } => Some(*node),
            _ => None,
        }
    }

    pub(super) fn describe(&self, name: &dyn Fn(NodeId) -> String) -> String {
        let names = |nodes: &[NodeId]| nodes.iter().map(|node| name(*node)).collect::<Vec<_>>().join(", ");
        let links = |Route { from, to, is_mutual }: &Route| {
            format!("{} {} {}", names(from), if *is_mutual { "<->" } else { "->" }, names(to))
        };

        match self {
            Incident::Request(node, request) | Incident::Toggle(node, request, _) => {
                format!("{} gets {request:?}", name(*node))
            }
            Incident::Stall(route) => format!("links stall: {}", links(route)),
            Incident::Loss(route) => format!("links lose messages: {}", links(route)),
            Incident::SlowLinks(route, delay) => format!("links add {}: {}", Seconds(*delay), links(route)),
            Incident::SlowDisks(nodes, delay) => format!("syncs add {}: {}", Seconds(*delay), names(nodes)),
            Incident::Pause(node) => format!("{} is paused", name(*node)),
            Incident::Drift(node, percent) => format!("the clock of {} runs at {percent} %", name(*node)),
            Incident::Crash(node) => format!("{} is down", name(*node)),
            Incident::Wipe(node) => format!("{} is down, and loses its disk", name(*node)),
            Incident::Restore { node, from, age } => {
                format!(
                    "{} is down, and gets the disk that {} had {} ago",
                    name(*node),
                    name(*from),
                    Seconds(*age)
                )
            }
        }
    }
}

pub(super) struct Seconds(pub(super) Duration);

impl fmt::Display for Seconds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3} s", self.0.as_secs_f64())
    }
}
