//! The driver, which runs a machine. Only the driver may call [`Machine::handle`], except that a machine may
//! call the machines that it embeds.

use crate::{Effect, Effects, Input, Machine, NodeId, RequestId, Shell};
use quorate_flat::Set;
use std::collections::VecDeque;
use std::mem;

/// An effect that is held back until earlier writes are durable.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Held<M: Machine> {
    /// The number of writes that this effect waits for, in addition to those that earlier held effects wait for.
    writes: usize,
    effect: Effect<M>,
}

/// Runs one machine according to the [contract](crate). The driver holds back effects until the writes before
/// them are durable, and delivers the machine's messages to itself before any other input. It also tracks
/// armed timers, and optionally checks invariants after each input.
///
/// A panic of the machine or the shell leaves an input half performed. Treat it as a crash: drop the driver,
/// and start from the disk.
#[derive(PartialEq, Eq, Hash, Debug)]
pub struct Driver<M: Machine> {
    id: NodeId,
    machine: M,
    armed: Set<M::TimerKind>,
    /// The effects that wait for the disk, oldest first.
    held: VecDeque<Held<M>>,
    /// The number of unsynced writes that were issued after the newest held effect.
    writes: usize,
    /// A reused buffer for the messages that the machine has sent to itself. It is empty between calls.
    own: VecDeque<M::Message>,
    /// A reused buffer for the effects of one step. It is empty between steps.
    effects: Effects<M>,
    checked: bool,
}

impl<M: Machine + Clone> Clone for Driver<M> {
    fn clone(&self) -> Self {
        Driver {
            machine: self.machine.clone(),
            armed: self.armed.clone(),
            held: copy(&self.held),
            own: copy(&self.own),
            effects: self.effects.clone(),
            ..*self
        }
    }
}

/// Clones a queue. This generates less code for each machine type than `VecDeque::clone`.
fn copy<T: Clone>(queue: &VecDeque<T>) -> VecDeque<T> {
    let mut copy = VecDeque::with_capacity(queue.len());
    for item in queue {
        copy.push_back(item.clone());
    }
    copy
}

/// The limit on a machine's messages to itself in one call. Reaching it is treated as an infinite loop.
const MAX_SELF_MESSAGES: usize = 100_000;

impl<M: Machine> Driver<M> {
    /// Recovers the machine and starts it. Its first effects are appended to `out`.
    pub fn start(
        config: &M::Config,
        id: NodeId,
        durable: &M::Durable,
        out: &mut (impl Shell<M> + ?Sized),
    ) -> Self {
        Self::start_with(config, id, durable, false, out)
    }

    /// Like [`Driver::start`], but also runs [`Machine::check_invariants`] after every input.
    pub fn start_checked(
        config: &M::Config,
        id: NodeId,
        durable: &M::Durable,
        out: &mut (impl Shell<M> + ?Sized),
    ) -> Self {
        Self::start_with(config, id, durable, true, out)
    }

    /// Like [`Driver::start`], but drops `durable` before the machine starts. A machine that shares copy-on-write
    /// data with it can then replay its log without copying that data.
    pub fn start_owned(
        config: &M::Config,
        id: NodeId,
        durable: M::Durable,
        out: &mut (impl Shell<M> + ?Sized),
    ) -> Self {
        let mut driver = Self::unstarted(config, id, &durable);
        drop(durable);
        driver.run(Input::Start, out);
        driver
    }

    fn start_with(
        config: &M::Config,
        id: NodeId,
        durable: &M::Durable,
        checked: bool,
        out: &mut (impl Shell<M> + ?Sized),
    ) -> Self {
        let mut driver = Driver { checked, ..Self::unstarted(config, id, durable) };
        driver.run(Input::Start, out);
        driver
    }

    /// Recovers the machine without starting it, so that a model checker can show the state before the start.
    #[doc(hidden)]
    pub fn unstarted(config: &M::Config, id: NodeId, durable: &M::Durable) -> Self {
        let machine = M::recover(config, id, durable);
        Driver {
            id,
            machine,
            armed: Set::new(),
            held: VecDeque::new(),
            writes: 0,
            own: VecDeque::new(),
            effects: Effects::default(),
            checked: false,
        }
    }

    /// The id of this replica.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// The machine that this driver runs.
    pub fn machine(&self) -> &M {
        &self.machine
    }

    /// Frees the buffers that the driver keeps between inputs. Call it after each input if you have many
    /// machines that are mostly idle. The next input then allocates again.
    pub fn shrink_to_fit(&mut self) {
        self.effects = Effects::default();
        self.held.shrink_to_fit();
        self.own = VecDeque::new();
    }

    /// Gives this driver the node id `id`, for a model checker's symmetry reduction. The closure `machine`
    /// renames the node ids in the machine, and `effect` renames those in each held effect.
    #[must_use]
    pub fn renamed(
        mut self,
        id: NodeId,
        machine: impl FnOnce(M) -> M,
        effect: impl Fn(&mut Effect<M>),
    ) -> Self {
        for held in self.held.iter_mut() {
            effect(&mut held.effect);
        }
        Driver { id, machine: machine(self.machine), ..self }
    }

    /// The timers that are armed.
    pub fn armed(&self) -> &Set<M::TimerKind> {
        &self.armed
    }

    /// The effects that wait for the disk, oldest first.
    pub fn held(&self) -> impl Iterator<Item = &Effect<M>> {
        self.held.iter().map(|held| &held.effect)
    }

    /// The number of writes that were passed to the shell and are not yet known to be durable.
    pub fn unsynced(&self) -> usize {
        self.held.iter().map(|held| held.writes).sum::<usize>() + self.writes
    }

    /// The number of writes that must become durable to release the oldest held effect; `None` if none is held.
    pub fn writes_to_next_release(&self) -> Option<usize> {
        self.held.front().map(|held| held.writes)
    }

    /// Handles a message from `from`.
    pub fn message(&mut self, from: NodeId, message: M::Message, out: &mut (impl Shell<M> + ?Sized)) {
        self.run(Input::Message { from, message }, out);
    }

    /// Handles a client's request.
    pub fn request(&mut self, id: RequestId, request: M::Request, out: &mut (impl Shell<M> + ?Sized)) {
        self.run(Input::Request { id, request }, out);
    }

    /// Handles the expiry of the timer `kind`. Does nothing if it is not armed: expiry can race with cancellation.
    pub fn timer(&mut self, kind: M::TimerKind, out: &mut (impl Shell<M> + ?Sized)) {
        if self.armed.remove(&kind) {
            self.run(Input::Timer(kind), out);
        }
    }

    /// Reports that the oldest `writes` unsynced writes are durable, and releases the effects that waited for them.
    ///
    /// # Panics
    /// If `writes` exceeds the number of unsynced writes, which is a bug in the shell.
    pub fn persisted(&mut self, mut writes: usize, out: &mut (impl Shell<M> + ?Sized)) {
        while let Some(front) = self.held.front_mut() {
            if front.writes > writes {
                front.writes -= writes;
                return self.deliver_own(out);
            }
            writes -= front.writes;
            if let Some(Held { effect, .. }) = self.held.pop_front() {
                self.release(effect, out);
            }
        }

        assert!(
            writes <= self.writes,
            "replica {}: the shell reported {} more durable writes than were outstanding",
            self.id,
            writes - self.writes
        );
        self.writes -= writes;
        self.deliver_own(out);
    }

    #[inline(always)]
    fn run(&mut self, input: Input<M>, out: &mut (impl Shell<M> + ?Sized)) {
        self.step(input, out);
        if !self.own.is_empty() {
            self.deliver_own(out);
        }
    }

    fn deliver_own(&mut self, out: &mut (impl Shell<M> + ?Sized)) {
        let mut handled = 0;
        while let Some(message) = self.own.pop_front() {
            self.step(Input::Message { from: self.id, message }, out);
            handled += 1;
            assert!(
                handled < MAX_SELF_MESSAGES,
                "replica {} sends messages to itself in an infinite loop",
                self.id
            );
        }
    }

    #[inline(always)]
    fn step(&mut self, input: Input<M>, out: &mut (impl Shell<M> + ?Sized)) {
        self.machine.handle(input, &mut self.effects);
        if self.checked {
            self.machine.check_invariants();
        }
        if !self.effects.as_slice().is_empty() {
            self.perform(out);
        }
    }

    /// Performs the effects of one step in order. Effects after a barrier are held until the disk has caught up.
    fn perform(&mut self, out: &mut (impl Shell<M> + ?Sized)) {
        let mut barred = false;
        // Hot path: each effect is matched in place, and only its own fields are moved. Copying the whole effect
        // would stall until the processor has finished storing it.
        for at in 0..self.effects.as_slice().len() {
            match self.effects.as_slice()[at] {
                Effect::Barrier => barred = self.writes > 0 || !self.held.is_empty(),
                Effect::SetTimer(kind) => {
                    self.armed.insert(kind);
                    out.set_timer(kind);
                }
                Effect::CancelTimer(kind) => {
                    if self.armed.remove(&kind) {
                        out.cancel_timer(kind);
                    }
                }
                Effect::Persist(_) => {
                    if let Effect::Persist(write) = self.effects.take(at) {
                        self.writes += 1;
                        out.write(write);
                    }
                }
                Effect::Reply { .. } if !barred => {
                    if let Effect::Reply { id, response } = self.effects.take(at) {
                        out.reply(id, response);
                    }
                }
                Effect::Send { .. } | Effect::Reply { .. } | Effect::Publish(_) => {
                    let effect = self.effects.take(at);
                    if barred { self.hold(effect) } else { self.release(effect, out) }
                }
            }
        }
        self.effects.forget();
    }

    /// Holds an effect until the writes before it are durable. A message is dropped if an equal message
    /// already waits for the same writes. Dropping it is safe, because the network may lose messages anyway.
    /// This keeps memory bounded when a peer retransmits while the disk stalls.
    #[inline]
    fn hold(&mut self, effect: Effect<M>) {
        if let Effect::Send { to, message } = &effect
            && self.writes == 0
            && self.is_held(*to, message)
        {
            return;
        }
        self.held.push_back(Held { writes: mem::take(&mut self.writes), effect });
    }

    /// Whether an equal message to the same node is already waiting for the newest write to become durable.
    fn is_held(&self, to: NodeId, message: &M::Message) -> bool {
        let same = |effect: &Effect<M>| matches!(effect, Effect::Send { to: other, message: held } if (*other, held) == (to, message));
        for index in (0..self.held.len()).rev() {
            let held = &self.held[index];
            if same(&held.effect) {
                return true;
            }
            if held.writes > 0 {
                break;
            }
        }
        false
    }

    /// Performs an effect that does not have to wait.
    #[inline(always)]
    fn release(&mut self, effect: Effect<M>, out: &mut (impl Shell<M> + ?Sized)) {
        match effect {
            Effect::Send { to, message } if to == self.id => self.own.push_back(message),
            Effect::Send { to, message } => out.send(to, message),
            Effect::Reply { id, response } => out.reply(id, response),
            Effect::Publish(notice) => out.publish(notice),
            Effect::Persist(_) | Effect::Barrier | Effect::SetTimer(_) | Effect::CancelTimer(_) => {
                unreachable!("only messages, replies and notices are ever held")
            }
        }
    }
}
