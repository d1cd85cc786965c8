//! Effects: the actions that a machine requests, in the order in which they must be performed.

use crate::{Machine, NodeId, RequestId, environment, places};
use std::iter;
use std::mem::{self, ManuallyDrop};
use std::panic::Location;
use std::time::Duration;

/// One action that a machine requests.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Effect<M: Machine> {
    /// Send `message` to replica `to`, which may be this one.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: M::Message,
    },
    /// Append a record to the log. Durable only once a later sync completes.
    Persist(M::Write),
    /// Hold the rest of this call's messages, replies and notices until every write so far is durable.
    Barrier,
    /// Answer a client's request.
    Reply {
        /// The request that is answered.
        id: RequestId,
        /// The answer.
        response: M::Response,
    },
    /// Publish a notice to the local process.
    Publish(M::Notice),
    /// Arm a timer, or restart it if it is armed.
    SetTimer(M::TimerKind),
    /// Disarm a timer; a no-op if it is not armed.
    CancelTimer(M::TimerKind),
}

/// Collects the effects of one call of [`Machine::handle`].
///
/// A counterexample shows the line of source that makes each effect. Mark a helper function with `#[track_caller]` to
/// show the line of its caller instead.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Effects<M: Machine> {
    list: Vec<Effect<M>>,
}

impl<M: Machine> Default for Effects<M> {
    fn default() -> Self {
        Effects { list: Vec::new() }
    }
}

// These methods are always inlined, so that each effect is constructed in place. An effect is as large as the
// largest message, so copying one from the stack would cost more than most steps of a machine.
impl<M: Machine> Effects<M> {
    /// Send `message` to replica `to`.
    #[inline(always)]
    #[track_caller]
    pub fn send(&mut self, to: NodeId, message: M::Message) {
        self.make(Effect::Send { to, message });
    }

    /// Append `write` to the log.
    #[inline(always)]
    #[track_caller]
    pub fn persist(&mut self, write: M::Write) {
        self.make(Effect::Persist(write));
    }

    /// Hold the messages, replies and notices that this call emits from here on, until all writes so far are
    /// durable. That includes the writes of earlier calls.
    #[inline(always)]
    #[track_caller]
    pub fn barrier(&mut self) {
        self.make(Effect::Barrier);
    }

    /// Answer request `id`.
    #[inline(always)]
    #[track_caller]
    pub fn reply(&mut self, id: RequestId, response: M::Response) {
        self.make(Effect::Reply { id, response });
    }

    /// Publish `notice` to the local process.
    #[inline(always)]
    #[track_caller]
    pub fn publish(&mut self, notice: M::Notice) {
        self.make(Effect::Publish(notice));
    }

    /// Arm the timer `kind`.
    #[inline(always)]
    #[track_caller]
    pub fn set_timer(&mut self, kind: M::TimerKind) {
        self.make(Effect::SetTimer(kind));
    }

    /// Disarm the timer `kind`.
    #[inline(always)]
    #[track_caller]
    pub fn cancel_timer(&mut self, kind: M::TimerKind) {
        self.make(Effect::CancelTimer(kind));
    }

    /// Reads this node's clock. Call it once in a step: in a check, time passes only between steps.
    ///
    /// # Panics
    /// If the thread has no [`environment`].
    #[track_caller]
    pub fn now(&self) -> Duration {
        environment::now()
    }

    /// Asks for a number below `options`. A shell draws it at random, and a search tries each one.
    ///
    /// # Panics
    /// If `options` is 0, or the thread has no [`environment`].
    #[track_caller]
    pub fn choose(&mut self, options: usize) -> usize {
        environment::choose(options)
    }

    /// Appends an effect, for a machine that forwards or wraps the effects of an embedded machine. A counterexample
    /// shows the embedded machine's line, and not that of this call.
    #[inline(always)]
    pub fn push(&mut self, effect: Effect<M>) {
        push_in_place(&mut self.list, || Effect::Barrier, effect);
    }

    #[inline(always)]
    #[track_caller]
    fn make(&mut self, effect: Effect<M>) {
        self.push(effect);
        if places::is_watched() {
            report(&self.list, Location::caller());
        }
    }

    /// The effects so far, in order.
    pub fn as_slice(&self) -> &[Effect<M>] {
        &self.list
    }

    /// Takes one effect out, and leaves a placeholder that needs no drop.
    #[inline(always)]
    pub(crate) fn take(&mut self, at: usize) -> Effect<M> {
        mem::replace(&mut self.list[at], Effect::Barrier)
    }

    /// Empties the list without dropping its effects. Every effect that needs a drop must have been taken.
    #[inline(always)]
    pub(crate) fn forget(&mut self) {
        while self.list.pop().map(mem::forget).is_some() {}
    }

    /// Takes the effects out, in order, and keeps the buffer.
    pub fn drain(&mut self) -> std::vec::Drain<'_, Effect<M>> {
        self.list.drain(..)
    }
}

/// Reports the last of `effects` to this thread's watcher.
#[cold]
#[inline(never)]
fn report<M: Machine>(effects: &[Effect<M>], place: &'static Location<'static>) {
    let Some(watcher) = places::watcher() else { return };
    let Some(effect) = effects.last() else { return };

    match effect {
        Effect::Send { to, message } => watcher("send", format_args!("to {to}: {message:?}"), place),
        Effect::Persist(write) => watcher("persist", format_args!("{write:?}"), place),
        Effect::Barrier => watcher("barrier", format_args!(""), place),
        Effect::Reply { response, .. } => watcher("reply", format_args!("{response:?}"), place),
        Effect::Publish(notice) => watcher("publish", format_args!("{notice:?}"), place),
        Effect::SetTimer(kind) => watcher("set_timer", format_args!("{kind:?}"), place),
        Effect::CancelTimer(kind) => watcher("cancel_timer", format_args!("{kind:?}"), place),
    }
}

/// Appends a large value to a `Vec` without copying it from the stack. `vacant` creates a temporary
/// placeholder, which must not need a drop.
///
/// [`Vec::push`] must drop its argument if the list cannot grow. So the compiler builds the argument on the
/// stack, and copying it stalls on those stores. Here the value is built in the list, and leaks if the list
/// cannot grow.
#[doc(hidden)]
#[inline(always)]
pub fn push_in_place<T>(list: &mut Vec<T>, vacant: impl FnOnce() -> T, value: T) {
    let value = ManuallyDrop::new(value);
    let at = list.len();
    list.extend(iter::once_with(vacant));
    mem::forget(mem::replace(&mut list[at], ManuallyDrop::into_inner(value)));
}
