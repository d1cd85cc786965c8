//! Model-checks ordinary async Rust on unpatched tokio.
//!
//! Start with [`Simulation`]. It runs a program as it is, with its own sockets, files and threads, and tries every
//! run near the default one. `docs/check/simulation.md` has a tutorial.
//!
//! # Complete searches
//!
//! If you can replace a program's network and disk, it can be a node of a [`World`](quorate::world::World):
//!
//! ```
//! use quorate::prelude::*;
//! use quorate_tokio::{Hosted, Io, Program, Tick};
//!
//! /// Hands out numbered tickets.
//! #[derive(Clone, Debug, Default)]
//! struct Tickets;
//!
//! impl Program for Tickets {
//!     type Message = ();
//!     type Answer = ();
//!     type Write = u8;
//!     type Durable = u8;
//!     type Request = ();
//!     type Response = u8;
//!     type Notice = ();
//!
//!     fn persist(last: &mut u8, write: &u8) { *last = *write }
//!
//!     async fn main(self, io: Io<Self>, mut last: u8) {
//!         loop {
//!             let ((), client) = io.next_request().await;
//!             last += 1;
//!             io.write(last);
//!             io.sync().await;
//!             client.send(last);
//!         }
//!     }
//! }
//!
//! let scope = World::of::<Hosted<Tickets>>(1).ghost::<Calls<(), u8>>().requests([(), ()]).timer(Tick, 0);
//! quorate::test::complete(scope.slow_disk().crashes(1).claim(|claims| {
//!     claims.always("unique", "ticket 1 is issued at most once", |_, world| {
//!         world.ghost().iter().filter(|(_, ticket)| *ticket == Some(&1)).count() <= 1
//!     });
//! }));
//! ```
//!
//! A node's state is the list of its inputs. A step gives one input to the [`Program`] on a paused, single-threaded
//! runtime, and runs it until every task waits. To branch, a search starts the program again and replays the list. So the
//! program must be deterministic, and each replay checks that it is.
//!
//! A result covers every order of messages, syncs, ticks and crashes within its scope, **for one seed and for tokio's one
//! order of ready tasks**. States never repeat, so liveness claims are refused. `docs/check/async-nodes.md` has a tutorial.

mod difference;
mod history;
mod hosted;
mod instance;
mod packet;
mod panics;
mod program;
mod runtime;
mod simulation;
mod streams;
#[doc(hidden)]
pub mod system;

pub use hosted::{Hosted, Tick};
pub use packet::{Packet, Segment};
pub use program::{Io, Program, Responder};
#[doc(hidden)]
pub use simulation::calls;
pub use simulation::control::{cut_power, heal, kill, partition, restart};
pub use simulation::{Setup, Simulation, address, folder, note, reached};
