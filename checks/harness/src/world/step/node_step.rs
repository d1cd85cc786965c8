//! Executes one step of a replica.
//!
//! * A *stage* is the replica's working state during the step; a *transition* is the finished result.
//! * The *driver* runs the machine, and exists only while the replica is up. The *supply* gives it choices and the time.
//! * `seen` lists the step's observations, and `set` the timers that it sets.
//! * A *crash point* interrupts the step after some outputs. `unsynced_at[n]` counts the unsynced writes after `n` outputs.
//! * *Atomic* writes are synced within their step. A send or reply is *early* if it precedes the sync of a write, in a
//!   scope that never loses one.
//! * On the default disk, a step ends with a sync if the node would otherwise have too many *unsynced steps*.

use crate::trace::panic::announce;
use crate::world::cache::ignored_messages::IdleMessages;
use crate::world::cache::interner::{Interner, Part};
use crate::world::scope::labels::outline;
use crate::world::state::node::earlier_disks::{DiskPast, SharedDisk, Tail};
use crate::world::state::node::incarnation::Incarnation;
use crate::world::state::node::inputs::{NodeInputs, Supply};
use crate::world::state::node::unsynced_steps::{Recurrence, UnsyncedSteps};
use crate::world::state::node::{Checkable, CrashPoint, Node, Outputs, Step, Transition, Writes};
use crate::world::{Codec, Envelope, Ghost, Observation, Persistence, RestartPolicy, Scope, Shared};
use quorate_machine::{Driver, Effect, Input, NodeId, Output};
use std::{collections::VecDeque, sync::atomic::AtomicBool};

/// A replica that is down, with its first disk.
pub(crate) fn blank<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    id: NodeId,
    inputs: &NodeInputs,
) -> Node<M> {
    Node {
        ignored: IdleMessages::default(),
        driver: None,
        // The disk of a replica that has not lost one yet.
        durable: scope.cache.interner.share(Part::Disk, (scope.disk)(id, 0)),
        unsynced: VecDeque::new(),
        unsynced_steps: UnsyncedSteps::default(),
        log: Vec::new(),
        lost: 0,
        incarnation: Incarnation::default(),
        is_unstarted: false,
        inputs: inputs.clone(),
        past: DiskPast::EMPTY,
    }
}

/// A replica before its first start. It has a machine, since claims may assume one where no replica stays down.
pub(crate) fn unstarted<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    id: NodeId,
    inputs: &NodeInputs,
) -> Node<M> {
    let node = blank(scope, id, inputs);
    Node { driver: Some(Driver::unstarted(&scope.config, id, &*node.durable)), is_unstarted: true, ..node }
}

/// Performs `step` on `node`. If `crash_point` is given, a crash interrupts the step at that point.
pub(crate) fn perform<'s, M: Checkable, G: Ghost<M>>(
    scope: &'s Scope<M, G>,
    interner: &'s Interner,
    id: NodeId,
    node: Node<M>,
    step: &Step<M>,
    writes: Writes,
    crash_point: Option<CrashPoint>,
) -> Stage<'s, M, G> {
    let _announced = announce(&|| outline(scope, id, step));
    let mut stage = Stage::new(scope, interner, id, node, writes, crash_point);
    match step {
        Step::Crash { keep } => match stage.node.past.pending().cloned() {
            Some((disk, past)) => stage.roll_back(disk, past),
            None => stage.crash(*keep),
        },
        Step::Wipe => stage.wipe(),
        Step::Restart => stage.restart(),
        Step::Sync => stage.sync(),
        Step::Message(envelope) => {
            stage.show(|| Input::Message { from: envelope.from, message: envelope.message.clone() });
            stage.drive(step, |driver, out| driver.message(envelope.from, envelope.message.clone(), out));
        }
        Step::Timer(kind) => {
            stage.show(|| Input::Timer(*kind));
            stage.drive(step, |driver, out| driver.timer(*kind, out));
        }
        Step::Request { id, request } => {
            stage.seen.push(Observation::Requested { id: *id, request: request.clone() });
            stage.drive(step, |driver, out| driver.request(*id, request.clone(), out));
        }
    }

    if let Some(crash_point) = crash_point {
        stage.crash(crash_point.keep);
    }
    stage
}

/// Whether steps like the one from `before` to `after` could grow a node without limit. Armed timers cannot, and neither can
/// held messages, since the driver keeps only one copy for each write.
fn may_pile_up<M: Checkable>(before: &Driver<M>, after: &Driver<M>) -> bool {
    let held_answers =
        |driver: &Driver<M>| driver.held().filter(|held| !matches!(held, Effect::Send { .. })).count();
    before.unsynced() != after.unsynced()
        || held_answers(before) != held_answers(after)
        || before.machine() != after.machine()
}

/// The working state of a replica during one step.
pub(crate) struct Stage<'s, M: Checkable, G: Ghost<M>> {
    scope: &'s Scope<M, G>,
    interner: &'s Interner,
    id: NodeId,
    pub(crate) node: Node<M>,
    writes: Writes,
    pub(crate) seen: Vec<Observation<M>>,
    unsynced_at: Vec<usize>,
    /// The number of outputs left before a crash interrupts the step; `None` if no crash does.
    outputs_left: Option<usize>,
    /// Whether an output is out of scope, such as a message to a node that does not exist.
    out_of_scope: bool,
    is_early: bool,
    pub(crate) set: Vec<M::TimerKind>,
    supply: Supply,
    pub(crate) rollback: Option<[SharedDisk<M>; 2]>,
    pub(crate) input: Option<Box<Input<M>>>,
}

impl<'s, M: Checkable, G: Ghost<M>> Stage<'s, M, G> {
    /// Begins a step of `node`, which has produced no output yet.
    fn new(
        scope: &'s Scope<M, G>,
        interner: &'s Interner,
        id: NodeId,
        node: Node<M>,
        writes: Writes,
        crash_point: Option<CrashPoint>,
    ) -> Self {
        let outputs_left = crash_point.map(|crash_point| crash_point.outputs);
        let unsynced_at = vec![node.unsynced.len()];
        Stage {
            supply: node.inputs.supply(),
            scope,
            interner,
            id,
            node,
            writes,
            seen: Vec::new(),
            unsynced_at,
            outputs_left,
            out_of_scope: false,
            is_early: false,
            set: Vec::new(),
            rollback: None,
            input: None,
        }
    }

    /// Keeps the input for a ghost that sees inputs. A replica that is down gets none.
    fn show(&mut self, input: impl FnOnce() -> Input<M>) {
        if self.scope.shows_inputs() && self.node.driver.is_some() {
            self.input = Some(Box::new(input()));
        }
    }

    /// Feeds an input to the driver, unless the replica is down, and performs the outputs.
    fn drive(&mut self, step: &Step<M>, input: impl FnOnce(&mut Driver<M>, &mut Vec<Output<M>>)) {
        let mut out = Vec::new();
        let Some(driver) = &mut self.node.driver else { return };

        // An input that leaves the node as it is must not count as a step, or no delivery would be idle. Every input
        // changes a replayed machine.
        let is_ahead = self.writes.now == Persistence::Bounded && !self.node.unsynced.is_empty();
        let before = (is_ahead && !M::IS_REPLAYED).then(|| driver.clone());
        input(driver, &mut out);
        let has_changed = before.is_none_or(|before| may_pile_up(&before, driver));

        self.perform_outputs(out);
        if has_changed {
            self.catch_up(step);
        }
    }

    /// Ends a step that has changed the node, with the syncs that may not wait.
    fn catch_up(&mut self, step: &Step<M>) {
        let unsynced = self.node.unsynced.len();
        if self.writes.now == Persistence::Bounded && unsynced > 0 {
            let input = self.recurrence(step);
            if !self.node.unsynced_steps.note(input, unsynced) {
                return;
            }
        }

        // A sync releases held effects, which may write again.
        while !self.node.unsynced.is_empty() && !self.is_interrupted() {
            let unsynced = self.node.unsynced.len();
            match self.writes.now {
                Persistence::Atomic => self.sync_writes(unsynced),
                Persistence::Asynchronous => return,
                Persistence::Bounded => match self.node.unsynced_steps.overdue_writes() {
                    Some(writes) => self.sync_writes(writes),
                    None => return self.node.unsynced_steps.push(unsynced),
                },
            }
        }
    }

    fn recurrence<'a>(&self, step: &'a Step<M>) -> Recurrence<'a, M::Message> {
        match step {
            Step::Message(sent) if self.scope.may_arrive_without_limit(&sent.message) => {
                Recurrence::Redelivered(sent)
            }
            Step::Message(_) => Recurrence::Once,
            Step::Timer(kind) if self.scope.is_endless(self.id, *kind) => Recurrence::Endless,
            _ => Recurrence::Limited,
        }
    }

    /// Syncs the writes before the next pending write barrier.
    fn sync(&mut self) {
        let Some(writes) = self.node.next_sync() else { return };
        self.sync_writes(writes);

        // A released message to the node itself may have caused further writes.
        if self.writes.now == Persistence::Bounded {
            self.catch_up(&Step::Sync);
        }
    }

    /// Makes the oldest `writes` writes durable, and performs the outputs that waited for them.
    fn sync_writes(&mut self, writes: usize) {
        self.make_durable(writes);
        let mut out = Vec::new();
        if let Some(driver) = &mut self.node.driver {
            driver.persisted(writes, &mut out);
        }
        self.perform_outputs(out);
    }

    /// Applies the oldest `writes` unsynced writes to the disk and, with a codec, to the log. The
    /// driver is not told.
    fn make_durable(&mut self, writes: usize) {
        self.extend_tail(writes);
        self.node.unsynced_steps.sync(writes);

        // A timed run changes its disks in place.
        let mut copy = None;
        let durable = if self.node.inputs.is_timed() {
            self.node.durable.make_mut()
        } else {
            copy.insert(M::Durable::clone(&self.node.durable))
        };

        for write in self.node.unsynced.drain(..writes) {
            (self.scope.persist)(durable, &write);
            if let Some(codec) = &self.scope.codec {
                codec.append(&mut self.node.log, &write);
            }
            self.seen.push(Observation::Durable(write));
        }
        if let Some(durable) = copy {
            self.node.durable = self.interner.share(Part::Disk, durable);
        }
    }

    /// Remembers the oldest `writes` unsynced writes, if a truncation may lose them after their sync.
    fn extend_tail(&mut self, writes: usize) {
        let length = self.node.inputs.disk_faults().tail_length();
        if length == 0 || writes == 0 || !self.scope.may_crash(self.id) {
            return;
        }

        self.node.past.edit(self.interner, &|past| {
            let tail = past
                .tail
                .get_or_insert_with(|| Tail { base: self.node.durable.clone(), writes: VecDeque::new() });
            tail.writes.extend(self.node.unsynced.range(..writes).cloned());
            tail.shorten(length, self.scope.persist, self.interner);
        });
    }

    /// Whether the step has reached its crash point.
    fn is_interrupted(&self) -> bool {
        self.outputs_left == Some(0)
    }

    /// Performs the driver's outputs in order. Those after the crash point are lost.
    fn perform_outputs(&mut self, outputs: Vec<Output<M>>) {
        for output in outputs {
            if self.is_interrupted() {
                return;
            }

            // This scope could not expose a missing write barrier, so the result warns of a
            // possible one.
            let is_visible = matches!(output, Output::Send { .. } | Output::Reply { .. });
            if is_visible && !self.node.unsynced.is_empty() && self.scope.loses_no_write() {
                self.is_early = true;
            }

            match output {
                Output::Send { to, message } => {
                    let message = self.through_bytes(message);
                    if to.0 >= self.scope.replicas {
                        self.out_of_scope = true;
                    }
                    self.seen.push(Observation::Sent { to, message });
                }
                Output::Write(write) => self.node.unsynced.push_back(write),
                Output::Reply { id, response } => self.seen.push(Observation::Replied { id, response }),
                Output::Publish(notice) => self.seen.push(Observation::Published(notice)),
                // The driver tracks the armed timers; a world has no real clock.
                Output::SetTimer(kind) => {
                    if self.scope.timer_budget(self.id, kind).is_none() {
                        self.out_of_scope = true;
                    }
                    self.set.push(kind);
                }
                Output::CancelTimer(_) => {}
            }

            self.unsynced_at.push(self.node.unsynced.len());
            if let Some(left) = &mut self.outputs_left {
                *left -= 1;
            }
        }
    }

    /// Encodes and decodes `message`, if the scope has a codec.
    fn through_bytes(&self, message: M::Message) -> M::Message {
        let Some(codec) = &self.scope.codec else { return message };
        let bytes = codec.encode_message(&message);
        match codec.decode_message(&bytes) {
            Some(decoded) => decoded,
            None => panic!("{message:?} does not decode from its own {} bytes", bytes.len()),
        }
    }

    /// Crashes the replica. The oldest `keep` of its unsynced writes survive.
    fn crash(&mut self, keep: usize) {
        let keep = keep.min(self.node.unsynced.len());
        self.make_durable(keep);
        if let Some(codec) = self.scope.codec.clone() {
            self.recover_from_torn_log(&*codec);
        }
        self.go_down();
        self.restart_if_immediate();
    }

    /// Crashes the replica, and replaces its disk.
    fn wipe(&mut self) {
        let disk = M::Durable::clone(&self.node.durable);
        self.go_down();
        self.seen.push(Observation::DiskLost(disk));

        self.node.lost += 1;
        self.node.durable = self.interner.share(Part::Disk, (self.scope.disk)(self.id, self.node.lost));
        self.node.log.clear();
        self.node.past.edit(self.interner, &|past| {
            past.tail = None;
            past.log_base = None;
        });
        self.restart_if_immediate();
    }

    /// Crashes the replica, and gives it an earlier disk.
    fn roll_back(&mut self, disk: SharedDisk<M>, past: DiskPast<M>) {
        // The budget of crashes stays, and so does the persistence that depends on it.
        self.writes.after_crash = self.writes.now;
        self.go_down();

        let before = std::mem::replace(&mut self.node.durable, disk.clone());
        self.rollback = Some([before, disk]);
        self.node.past = past;
        self.node.log.clear();
        self.restart_if_immediate();
    }

    /// Discards what a crash destroys: the memory, the timers and the unsynced writes.
    fn go_down(&mut self) {
        self.node.unsynced.clear();
        self.node.unsynced_steps = UnsyncedSteps::default();
        self.node.driver = None;
        if M::IS_REPLAYED {
            self.node.incarnation.0 += 1;
        }
        self.set.clear();
        self.writes.now = self.writes.after_crash;
        self.seen.push(Observation::Crashed);
    }

    fn restart_if_immediate(&mut self) {
        if self.scope.comeback == RestartPolicy::AtOnce && self.scope.role_of(self.id).comes_back {
            // The crash point has passed, and must not interrupt the restart.
            self.outputs_left = None;
            self.restart();
        }
    }

    /// Simulates a torn write: appends half of the first lost record, and checks that recovery truncates it.
    fn recover_from_torn_log(&mut self, codec: &dyn Codec<M>) {
        let synced = self.node.log.len();
        if let Some(lost) = self.node.unsynced.front() {
            let mut torn = Vec::new();
            codec.append(&mut torn, lost);
            self.node.log.extend_from_slice(&torn[..torn.len() / 2]);
        }

        let (writes, recovered) = codec.recover(&self.node.log);
        assert_eq!(
            recovered, synced,
            "replica {}: recovery kept {recovered} bytes, expected the {synced} synced bytes",
            self.id
        );

        let mut durable = match self.node.past.get().and_then(|past| past.log_base.as_ref()) {
            Some(base) => M::Durable::clone(base),
            None => (self.scope.disk)(self.id, self.node.lost),
        };
        for write in &writes {
            (self.scope.persist)(&mut durable, write);
        }

        assert_eq!(
            durable, *self.node.durable,
            "replica {}: the recovered state differs from the synced one",
            self.id
        );
        self.node.log.truncate(recovered);
    }

    /// Recovers the machine from its disk, and performs its first outputs. Atomic writes are synced
    /// at once.
    fn restart(&mut self) {
        self.supply.restart(&mut self.node.inputs);
        let _entered = M::IS_REPLAYED.then(|| self.node.incarnation.enter());
        let mut out = Vec::new();
        let driver = Driver::start_checked(&self.scope.config, self.id, &*self.node.durable, &mut out);
        self.node.driver = Some(driver);
        self.node.is_unstarted = false;
        self.seen.push(Observation::Restarted);
        self.perform_outputs(out);
        self.catch_up(&Step::Restart);
    }

    /// Whether the step has shown nothing to the rest of the world, and no other choice could.
    fn is_silent(&self) -> bool {
        self.seen.is_empty()
            && (self.set.is_empty() || !self.scope.resets_matter())
            && !self.supply.has_open_choice()
    }

    /// Whether the step, which began in `before`, has had no effect.
    pub(crate) fn is_idle(&self, before: &Node<M>) -> bool {
        self.is_silent() && self.node == *before
    }

    /// Whether the step has had the same result as `earlier`.
    pub(crate) fn matches(&self, earlier: &Transition<M>) -> bool {
        self.node == *earlier.node
            && self.seen == earlier.seen
            && self.set == earlier.set
            && self.unsynced_at == earlier.unsynced_at
            && self.supply.asked() == earlier.asked
    }

    /// Interns the results of the step, which began in `before`.
    pub(crate) fn finish(mut self, before: &Shared<Node<M>>) -> Transition<M> {
        if let Some(driver) = &mut self.node.driver {
            driver.shrink_to_fit();
        }
        let is_silent = self.is_silent();

        // Random runs need not recognise a stutter that has an observable effect.
        let is_same = (self.interner.is_digested || self.seen.is_empty()) && self.node == **before;
        let node = if is_same { before.clone() } else { self.interner.share(Part::Node, self.node) };

        let mut sends = Vec::new();
        for seen in &self.seen {
            if let Observation::Sent { to, message } = seen {
                let envelope = Envelope { to: *to, from: self.id, message: message.clone() };
                sends.push(self.interner.share(Part::Message, envelope));
            }
        }

        let replies = self.seen.iter().any(|seen| matches!(seen, Observation::Replied { .. }));
        let crashes = self.seen.iter().any(|seen| matches!(seen, Observation::Crashed));
        let uses_connections = self.scope.has_connections()
            && (crashes || sends.iter().any(|sent| self.scope.is_on_stream(&sent.message)));

        let Stage { interner, id, seen, unsynced_at, set, out_of_scope, is_early, .. } = self;
        let outputs = Outputs {
            id,
            seen,
            sends,
            unsynced_at,
            set,
            asked: self.supply.asked(),
            replies,
            uses_connections,
            rollback: self.rollback,
            input: self.input,
        };
        let outputs = if interner.is_active() {
            interner.share(Part::Outputs, outputs)
        } else {
            Shared::wrap(outputs, false)
        };

        Transition {
            node,
            outputs,
            idle: is_same && is_silent,
            // Set once the dead-message reduction has explored this step.
            graph: u64::MAX.into(),
            out_of_scope: AtomicBool::new(out_of_scope || is_early),
            is_early,
            first_ghost: Default::default(),
        }
    }
}
