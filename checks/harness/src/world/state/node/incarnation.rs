//! Numbers the restarts of a [replayed](quorate_machine::Machine::IS_REPLAYED) machine.
//!
//! A real process gets new sockets when it restarts, so it never reads the answer to a call of its predecessor. The host of
//! an async program needs this number to do the same, and must not put it on the program's disk.

use std::cell::Cell;
use std::hash::{Hash, Hasher};

thread_local! {
    static STARTING: Cell<u16> = const { Cell::new(0) };
}

/// How often the replayed machine that this thread is starting has crashed; 0 outside a world.
#[doc(hidden)]
pub fn starting_incarnation() -> u16 {
    STARTING.get()
}

/// How often a replayed machine has crashed. It stays 0 for any other machine, whose states may repeat after a crash.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Incarnation(pub(crate) u16);

impl Hash for Incarnation {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        if self.0 > 0 {
            self.0.hash(state);
        }
    }
}

impl Incarnation {
    /// Makes this the [`starting_incarnation`], until the result is dropped.
    pub(crate) fn enter(self) -> Entered {
        STARTING.set(self.0);
        Entered
    }
}

pub(crate) struct Entered;

impl Drop for Entered {
    fn drop(&mut self) {
        STARTING.set(0);
    }
}
