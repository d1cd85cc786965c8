//! One replica in a world: its driver, its disk, and what one event does to both.

mod display;

use super::{
    Codec, Observation, Persistence, Renaming, Scope, Shared, Symmetric, network::Envelope,
    scope::RestartPolicy,
};
use quorate_machine::{Driver, Effect, Machine, NodeId, Output, RequestId};
use std::{collections::VecDeque, fmt::Debug, hash::Hash, sync::atomic::AtomicBool};

/// A [`Machine`] that a world can store and compare.
pub trait Checkable: Machine + Clone + Eq + Hash + Debug + Send + Sync + 'static {}
impl<M: Machine + Clone + Eq + Hash + Debug + Send + Sync + 'static> Checkable for M {}

/// One replica.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Node<M: Machine> {
    /// `None` while the replica is down.
    driver: Option<Driver<M>>,
    /// The contents of its disk.
    durable: Shared<M::Durable>,
    /// The unsynced writes, oldest first.
    unsynced: VecDeque<M::Write>,
    /// The synced bytes of the log, where the scope has a codec.
    log: Vec<u8>,
    /// How many times the replica has lost its disk.
    lost: u8,
}

impl<M: Machine> Node<M> {
    /// The driver, unless the replica is down.
    pub fn driver(&self) -> Option<&Driver<M>> {
        self.driver.as_ref()
    }

    /// The contents of the replica's disk. This is the only part of a replica that a refinement mapping may
    /// read.
    pub fn durable(&self) -> &Shared<M::Durable> {
        &self.durable
    }

    /// How many times the replica has lost its disk.
    pub fn disks_lost(&self) -> u8 {
        self.lost
    }

    /// The unsynced writes, oldest first.
    pub fn unsynced(&self) -> &VecDeque<M::Write> {
        &self.unsynced
    }

    /// The number of writes that the next sync makes durable: those before the next pending write barrier, or
    /// all writes if there is no barrier. `None` if there is nothing to sync.
    pub(crate) fn next_sync(&self) -> Option<usize> {
        let waited = self.driver.as_ref()?.writes_to_next_release();
        waited.or_else(|| (!self.unsynced.is_empty()).then_some(self.unsynced.len()))
    }
}

impl<M: Checkable + Symmetric> Node<M> {
    /// This replica, with all node ids (including its own) permuted by `ids`.
    pub(super) fn renamed<G>(&self, scope: &Scope<M, G>, ids: &Renaming) -> Self {
        let machine = |mut machine: M| {
            machine.rename(ids);
            machine
        };
        let effect = |effect: &mut Effect<M>| match effect {
            Effect::Send { to, message } => {
                *to = ids.of(*to);
                M::rename_message(message, ids);
            }
            Effect::Reply { response, .. } => M::rename_response(response, ids),
            Effect::Publish(notice) => M::rename_notice(notice, ids),
            Effect::Persist(_) | Effect::Barrier | Effect::SetTimer(_) | Effect::CancelTimer(_) => {}
        };
        let driver = self.driver.as_ref().map(|old| old.clone().renamed(ids.of(old.id()), machine, effect));
        let (mut durable, mut unsynced) = (M::Durable::clone(&self.durable), self.unsynced.clone());
        M::rename_durable(&mut durable, ids);
        unsynced.iter_mut().for_each(|write| M::rename_write(write, ids));
        let mut log = Vec::new();
        if let Some(codec) = &scope.codec {
            for mut write in codec.recover(&self.log).0 {
                M::rename_write(&mut write, ids);
                codec.append(&mut log, &write);
            }
        }
        Node { driver, durable: Shared::new(durable), unsynced, log, lost: self.lost }
    }
}

/// The part of an event that one replica performs.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Step<M: Machine> {
    Message(Shared<Envelope<M::Message>>),
    Timer(M::TimerKind),
    Request { id: RequestId, request: M::Request },
    Sync,
    Crash { keep: usize },
    Wipe,
    Restart,
}

/// The persistence modes of a replica: one until its next crash, and one after that crash.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Writes {
    pub(crate) now: Persistence,
    pub(crate) after_crash: Persistence,
}

/// The point at which a crash interrupts a step: how many outputs were performed, and how many unsynced writes
/// survive.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Cut {
    pub(crate) outputs: usize,
    pub(crate) keep: usize,
}

/// The result of a step: the replica after it, and its observations.
#[derive(Debug)]
pub(crate) struct Transition<M: Machine> {
    pub(crate) node: Shared<Node<M>>,
    pub(crate) seen: Vec<Observation<M>>,
    pub(crate) sends: Vec<Shared<Envelope<M::Message>>>,
    /// Whether the replica is unchanged and there is no observation, not even a reply.
    pub(crate) idle: bool,
    /// Whether the local graph of the running search contains this step.
    pub(crate) known: AtomicBool,
    /// Whether the step has an out-of-scope effect that is not recorded yet, such as a message to a missing
    /// node or a timer without a budget.
    pub(crate) out_of_scope: AtomicBool,
    /// Whether the step sends or replies before a write is synced, in a scope where crashes never lose writes.
    /// Such a scope cannot detect a missing write barrier.
    pub(crate) is_early: bool,
    /// Entry `n` is the number of unsynced writes after the step's first `n` outputs.
    pub(crate) unsynced_at: Vec<usize>,
    /// The timers that the step set or reset.
    pub(crate) set: Vec<M::TimerKind>,
}

/// Starts a replica for the first time. Its first writes are synced, because a scope begins with all replicas
/// up.
pub(crate) fn boot<M: Checkable, G>(scope: &Scope<M, G>, id: NodeId) -> Transition<M> {
    let down = Node {
        driver: None,
        durable: Shared::new((scope.disk)(id, 0)),
        unsynced: VecDeque::new(),
        log: Vec::new(),
        lost: 0,
    };
    let writes = Writes { now: Persistence::Atomic, after_crash: Persistence::Atomic };
    let mut stage = Stage::new(scope, id, &down, writes, None);
    stage.restart();
    stage.finish(&Shared::new(down))
}

/// Performs `step` on `node`. If `cut` is given, a crash interrupts the step at that point.
pub(crate) fn perform<M: Checkable, G>(
    scope: &Scope<M, G>,
    id: NodeId,
    node: &Shared<Node<M>>,
    step: &Step<M>,
    writes: Writes,
    cut: Option<Cut>,
    is_digested: bool,
) -> Transition<M> {
    let mut stage = Stage { is_digested, ..Stage::new(scope, id, node, writes, cut) };
    match step {
        Step::Crash { keep } => stage.crash(*keep),
        Step::Wipe => stage.wipe(),
        Step::Restart => stage.restart(),
        Step::Sync => stage.sync(),
        Step::Message(envelope) => {
            stage.drive(|driver, out| driver.message(envelope.from, envelope.message.clone(), out));
        }
        Step::Timer(kind) => stage.drive(|driver, out| driver.timer(*kind, out)),
        Step::Request { id, request } => {
            stage.seen.push(Observation::Requested { id: *id, request: request.clone() });
            stage.drive(|driver, out| driver.request(*id, request.clone(), out));
        }
    }
    if let Some(cut) = cut {
        stage.crash(cut.keep);
    }
    stage.finish(node)
}

/// The working state of a replica during one step.
struct Stage<'s, M: Machine, G> {
    scope: &'s Scope<M, G>,
    id: NodeId,
    node: Node<M>,
    writes: Writes,
    seen: Vec<Observation<M>>,
    unsynced_at: Vec<usize>,
    /// The number of outputs left before a crash interrupts the step; `None` if no crash does.
    outputs_left: Option<usize>,
    /// Whether the digests of the resulting values are computed eagerly.
    is_digested: bool,
    /// Whether an output is out of scope, such as a message to a node that does not exist.
    out_of_scope: bool,
    is_early: bool,
    set: Vec<M::TimerKind>,
}

impl<'s, M: Checkable, G> Stage<'s, M, G> {
    fn new(scope: &'s Scope<M, G>, id: NodeId, node: &Node<M>, writes: Writes, cut: Option<Cut>) -> Self {
        let outputs_left = cut.map(|cut| cut.outputs);
        let unsynced_at = vec![node.unsynced.len()];
        Stage {
            scope,
            id,
            node: node.clone(),
            writes,
            seen: Vec::new(),
            unsynced_at,
            outputs_left,
            is_digested: true,
            out_of_scope: false,
            is_early: false,
            set: Vec::new(),
        }
    }

    fn drive(&mut self, input: impl FnOnce(&mut Driver<M>, &mut Vec<Output<M>>)) {
        let mut out = Vec::new();
        let Some(driver) = &mut self.node.driver else { return };
        input(driver, &mut out);
        self.perform_outputs(out);
        while self.writes.now == Persistence::Atomic && !self.node.unsynced.is_empty() && !self.cut_off() {
            self.sync_writes(self.node.unsynced.len());
        }
    }

    /// Syncs the writes before the next pending write barrier.
    fn sync(&mut self) {
        if let Some(writes) = self.node.next_sync() {
            self.sync_writes(writes);
        }
    }

    fn sync_writes(&mut self, writes: usize) {
        self.make_durable(writes);
        let mut out = Vec::new();
        if let Some(driver) = &mut self.node.driver {
            driver.persisted(writes, &mut out);
        }
        self.perform_outputs(out);
    }

    fn make_durable(&mut self, writes: usize) {
        let mut durable = M::Durable::clone(&self.node.durable);
        for write in self.node.unsynced.drain(..writes) {
            (self.scope.persist)(&mut durable, &write);
            if let Some(codec) = &self.scope.codec {
                codec.append(&mut self.node.log, &write);
            }
            self.seen.push(Observation::Durable(write));
        }
        self.node.durable = Shared::wrap(durable, self.is_digested);
    }

    fn cut_off(&self) -> bool {
        self.outputs_left == Some(0)
    }

    fn perform_outputs(&mut self, outputs: Vec<Output<M>>) {
        for output in outputs {
            if self.cut_off() {
                return;
            }
            let is_shown = matches!(output, Output::Send { .. } | Output::Reply { .. });
            self.is_early |= is_shown && !self.node.unsynced.is_empty() && self.scope.loses_no_write();
            match output {
                Output::Send { to, message } => {
                    let message = self.through_bytes(message);
                    self.out_of_scope |= to.0 >= self.scope.replicas;
                    self.seen.push(Observation::Sent { to, message });
                }
                Output::Write(write) => self.node.unsynced.push_back(write),
                Output::Reply { id, response } => self.seen.push(Observation::Replied { id, response }),
                Output::Publish(notice) => self.seen.push(Observation::Published(notice)),
                // The driver tracks the armed timers; a world has no real clock.
                Output::SetTimer(kind) => {
                    self.out_of_scope |= self.scope.timer_budget(self.id, kind).is_none();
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

    fn through_bytes(&self, message: M::Message) -> M::Message {
        let Some(codec) = &self.scope.codec else { return message };
        let bytes = codec.encode_message(&message);
        match codec.decode_message(&bytes) {
            Some(decoded) => decoded,
            None => panic!("{message:?} does not decode from its own {} bytes", bytes.len()),
        }
    }

    fn crash(&mut self, keep: usize) {
        let keep = keep.min(self.node.unsynced.len());
        self.make_durable(keep);
        if let Some(codec) = self.scope.codec.clone() {
            self.recover_from_torn_log(&*codec);
        }
        self.go_down();
        self.restart_if_immediate();
    }

    fn wipe(&mut self) {
        let disk = M::Durable::clone(&self.node.durable);
        self.go_down();
        self.seen.push(Observation::DiskLost(disk));
        self.node.lost += 1;
        self.node.durable = Shared::new((self.scope.disk)(self.id, self.node.lost));
        self.node.log.clear();
        self.restart_if_immediate();
    }

    fn go_down(&mut self) {
        self.node.unsynced.clear();
        self.node.driver = None;
        self.set.clear();
        self.writes.now = self.writes.after_crash;
        self.seen.push(Observation::Crashed);
    }

    fn restart_if_immediate(&mut self) {
        if self.scope.comeback == RestartPolicy::AtOnce && self.scope.role_of(self.id).comes_back {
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
        let (writes, whole) = codec.recover(&self.node.log);
        assert_eq!(
            whole, synced,
            "replica {}: recovery kept {whole} bytes, expected the {synced} synced bytes",
            self.id
        );
        let mut durable = (self.scope.disk)(self.id, self.node.lost);
        for write in &writes {
            (self.scope.persist)(&mut durable, write);
        }
        assert_eq!(
            durable, *self.node.durable,
            "replica {}: the recovered state differs from the synced one",
            self.id
        );
        self.node.log.truncate(whole);
    }

    fn restart(&mut self) {
        let mut out = Vec::new();
        let driver = Driver::start_checked(&self.scope.config, self.id, &*self.node.durable, &mut out);
        self.node.driver = Some(driver);
        self.seen.push(Observation::Restarted);
        self.perform_outputs(out);
        while self.writes.now == Persistence::Atomic && !self.node.unsynced.is_empty() {
            self.sync_writes(self.node.unsynced.len());
        }
    }

    fn finish(self, before: &Shared<Node<M>>) -> Transition<M> {
        let node = Shared::wrap(self.node, self.is_digested);
        // Without digests, comparing nodes is slow, so compare only if the step had no observable effect.
        let may_be_idle = self.is_digested || self.seen.is_empty();
        let node = if may_be_idle && node == *before { before.clone() } else { node };
        let idle =
            node.same(before) && self.seen.is_empty() && (self.set.is_empty() || !self.scope.resets_matter());
        let mut sends = Vec::new();
        for seen in &self.seen {
            if let Observation::Sent { to, message } = seen {
                let envelope = Envelope { to: *to, from: self.id, message: message.clone() };
                sends.push(Shared::wrap(envelope, self.is_digested));
            }
        }
        let Stage { seen, unsynced_at, set, out_of_scope, is_early, .. } = self;
        let (known, out_of_scope) = (AtomicBool::new(false), AtomicBool::new(out_of_scope || is_early));
        Transition { node, seen, sends, idle, known, out_of_scope, is_early, unsynced_at, set }
    }
}
