//! Closes the local graph: every local state of every replica, under everything that can happen to it.

use super::super::{
    Checkable, Envelope, Node, Shared,
    node::{Cut, Step, Transition},
    scope::CrashLoss,
};
use super::Reduction;
use super::label::{Budgets, Used};
use super::parts::{Surprise, is_idle};
use super::transitions::{Dirty, Edge, Local, Web};
use quorate_flat::Map;
use quorate_machine::{Driver, Machine, NodeId, RequestId};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

/// Local steps after which a graph is cut; what is open then keeps all its messages.
pub(in super::super) const MOST_STEPS: usize = 2_000_000;

/// Performs a step on a node with the given number of crashes left; `None` if it panicked.
pub(in super::super) type Perform<'a, M> =
    &'a dyn Fn(NodeId, &Shared<Node<M>>, &Step<M>, u8, Option<Cut>) -> Option<Arc<Transition<M>>>;

/// May the step be taken, as far as the scope's bound can tell from this step alone?
pub(in super::super) type Within<'a, M> = &'a dyn Fn(NodeId, &Transition<M>) -> bool;

/// A local graph under construction.
pub(crate) struct Builder<'a, M: Machine> {
    pub(in super::super) perform: Perform<'a, M>,
    pub(in super::super) within: Within<'a, M>,
    pub(in super::super) timers: Map<M::TimerKind, u32>,
    /// The requests that clients may send.
    pub(in super::super) requests: Vec<(RequestId, M::Request)>,
    /// May a crash fall between two outputs?
    pub(in super::super) crash_within: bool,
    /// The data that a crash destroys.
    pub(in super::super) crash_takes: CrashLoss,
    /// Does a crash of one replica take a crash from all?
    pub(in super::super) shares_crashes: bool,
    /// Local steps after which the graph is cut.
    pub(in super::super) most: usize,
    web: Web,
    /// The local states, and the messages to each replica, by their numbers in the web.
    nodes: Vec<Shared<Node<M>>>,
    inboxes: Vec<Vec<Shared<Envelope<M::Message>>>>,
    steps: usize,
}

impl<'a, M: Checkable> Builder<'a, M> {
    pub(in super::super) fn new(
        budgets: Budgets,
        replicas: u16,
        perform: Perform<'a, M>,
        within: Within<'a, M>,
    ) -> Self {
        let (replicas, mut inboxes) = (usize::from(replicas), Vec::new());
        for _ in 0..replicas {
            inboxes.push(Vec::new());
        }
        Builder {
            perform,
            within,
            timers: Map::new(),
            requests: Vec::new(),
            crash_within: false,
            crash_takes: CrashLoss::Memory,
            shares_crashes: false,
            most: MOST_STEPS,
            web: Web::new(budgets, replicas),
            nodes: Vec::new(),
            inboxes,
            steps: 0,
        }
    }

    /// A replica starts like this.
    pub(in super::super) fn root(
        &mut self,
        id: NodeId,
        node: &Shared<Node<M>>,
        left: &super::super::RemainingBudgets,
    ) {
        let label = self.web.budgets.start(id, left);
        let place = self.place(id, node, left.crashes.of(id));
        self.web.reach(place, label);
    }

    /// This message is on its way from the start.
    pub(in super::super) fn sent_at_start(&mut self, envelope: &Shared<Envelope<M::Message>>) {
        let nothing = self.web.budgets.nothing();
        let number = self.letter(envelope);
        self.web.send(envelope.to, number, nothing);
    }

    /// A search took this step, whatever labels say.
    pub(in super::super) fn force(&mut self, surprise: &Surprise<M>) {
        let nothing = self.web.budgets.nothing();
        let place = self.place(surprise.id, &surprise.node, surprise.crashes);
        self.web.reach(place, nothing);
        let message = match &surprise.step {
            Step::Message(envelope) => {
                self.sent_at_start(envelope);
                Some(self.letter(envelope))
            }
            _ => None,
        };
        self.take(place, &surprise.step, Used::default(), message, surprise.cut, true);
    }

    /// Goes on until nothing new can happen, or the graph is too large.
    pub(in super::super) fn close(mut self) -> Reduction<M> {
        while self.steps < self.most {
            match self.web.next_dirty() {
                Some(Dirty::Place(place)) => self.visit(place),
                Some(Dirty::Message(to, number)) => self.deliver_everywhere(to, number),
                None => break,
            }
        }
        let (surprises, since_surprise) = Default::default();
        Reduction { graph: self.web.finish(), steps: self.steps, surprises, since_surprise }
    }

    fn place(&mut self, id: NodeId, node: &Shared<Node<M>>, crashes: u8) -> u32 {
        let place = self.web.place(id, node.digest(), crashes);
        if place as usize == self.nodes.len() {
            self.nodes.push(node.clone());
        }
        place
    }

    fn letter(&mut self, envelope: &Shared<Envelope<M::Message>>) -> u32 {
        let number = self.web.letter(envelope.to, envelope.digest());
        let inbox = &mut self.inboxes[usize::from(envelope.to.0)];
        if number as usize == inbox.len() {
            inbox.push(envelope.clone());
        }
        number
    }

    /// The replica of a local state, its node, and the crashes that it may still suffer.
    fn local(&self, place: u32) -> (NodeId, Shared<Node<M>>, u8) {
        let Local { id, crashes, .. } = self.web.places[place as usize];
        (id, self.nodes[place as usize].clone(), crashes)
    }

    fn visit(&mut self, place: u32) {
        if !std::mem::replace(&mut self.web.places[place as usize].is_begun, true) {
            self.begin(place);
        }
        let (id, node, _) = self.local(place);
        let mut scratch = node.driver().cloned();
        for number in 0..self.inboxes[usize::from(id.0)].len() as u32 {
            self.deliver(place, number, &mut scratch);
        }
        self.web.follow_from(place);
    }

    /// Takes every local step that is not a delivery.
    fn begin(&mut self, place: u32) {
        let (id, node, crashes) = self.local(place);
        if self.shares_crashes && crashes > 0 {
            let to = self.place(id, &node, crashes - 1);
            let edge =
                Edge { message: None, used: Used::default(), to, sends: Box::default(), is_forced: false };
            self.web.add(place, edge);
        }
        let Some(driver) = node.driver() else {
            self.take(place, &Step::Restart, Used::default(), None, None, false);
            return;
        };
        for (at, (kind, _)) in self.timers.clone().into_iter().enumerate() {
            if driver.armed().contains(&kind) {
                let used = Used { timer: Some(at), ..Used::default() };
                self.take(place, &Step::Timer(kind), used, None, None, false);
            }
        }
        for (id, request) in self.requests.clone() {
            let used = Used { request: Some(id.0 as usize), ..Used::default() };
            self.take(place, &Step::Request { id, request }, used, None, None, false);
        }
        if node.next_sync().is_some() {
            self.take(place, &Step::Sync, Used::default(), None, None, false);
        }
        if crashes > 0 {
            let used = || Used { crash: true, ..Used::default() };
            if self.crash_takes != CrashLoss::Disk {
                for keep in 0..=node.unsynced().len() {
                    self.take(place, &Step::Crash { keep }, used(), None, None, false);
                }
            }
            if self.crash_takes != CrashLoss::Memory {
                self.take(place, &Step::Wipe, used(), None, None, false);
            }
        }
    }

    fn deliver_everywhere(&mut self, to: NodeId, number: u32) {
        for at in 0..self.web.of[usize::from(to.0)].len() {
            let place = self.web.of[usize::from(to.0)][at];
            self.deliver(place, number, &mut None);
        }
        self.web.follow_message(to, number);
    }

    /// Delivers a message in a local state for the first time, if the two can meet. `scratch` is a copy of the driver
    /// there, or nothing yet.
    fn deliver(&mut self, place: u32, number: u32, scratch: &mut Option<Driver<M>>) {
        let node = &self.nodes[place as usize];
        if node.driver().is_none() || !self.web.is_due(place, number) {
            return;
        }
        let id = self.web.places[place as usize].id;
        let envelope = self.inboxes[usize::from(id.0)][number as usize].clone();
        if is_idle(node, &envelope, scratch) {
            self.steps += 1;
            self.web.tried(place, number);
        } else {
            self.take(place, &Step::Message(envelope), Used::default(), Some(number), None, false);
        }
    }

    /// Performs one step of a local state, and all its crashes in between; notes what it leads to.
    fn take(
        &mut self,
        place: u32,
        step: &Step<M>,
        used: Used,
        message: Option<u32>,
        cut: Option<Cut>,
        is_forced: bool,
    ) {
        self.steps += 1;
        let (id, node, crashes) = self.local(place);
        if let Some(number) = message {
            self.web.tried(place, number);
        }
        let transition = (self.perform)(id, &node, step, crashes, cut);
        let possible = transition.filter(|transition| is_forced || (self.within)(id, transition));
        let Some(transition) = possible else {
            // It panics, or leads outside: not idle, and nothing follows. A search that takes it all the same says so.
            if let Some(number) = message {
                self.web.acts(place, number);
            }
            return;
        };
        transition.known.store(true, Relaxed);
        if transition.idle && !is_forced {
            return;
        }
        let crashes_after = crashes - u8::from(used.crash || cut.is_some()).min(crashes);
        let to = self.place(id, &transition.node, crashes_after);
        let mut sends = Vec::new();
        for sent in &transition.sends {
            // A message to a node that the scope lacks arrives nowhere.
            if usize::from(sent.to.0) < self.inboxes.len() {
                sends.push((sent.to, self.letter(sent)));
            }
        }
        let edge = self.web.add(place, Edge { message, used, to, sends: sends.into(), is_forced });
        if let (Some(number), false) = (message, transition.idle) {
            self.web.acts(place, number);
        }
        self.web.follow(place, edge);
        if self.crash_within && crashes > 0 && cut.is_none() && !used.crash {
            let used = Used { crash: true, ..used };
            for (outputs, unsynced) in transition.unsynced_at.iter().enumerate().skip(1) {
                for keep in 0..=*unsynced {
                    self.take(place, step, used, message, Some(Cut { outputs, keep }), false);
                }
            }
        }
    }
}
