//! Models with known results, which test the harness itself.
//!
//! * [`two_phase_commit`]: its numbers of states, depth and orbits are known from other tools, and so is the shortest
//!   counterexample of its planted defect. There is also a packed version.
//! * [`eight_timers`]: 256 states, and stateright's version of it, whose `Hash` is broken.
//! * [`cached_register`]: servers on an agreed log, and clients that change servers when their connection is
//!   cut. It is the smallest protocol that uses every feature of a world with clients.
//! * [`paxos_register`]: large states, which show how much memory a search needs per state.

pub mod cached_register;
pub mod eight_timers;
pub mod paxos_register;
mod register;
pub mod two_phase_commit;

pub use register::register;
