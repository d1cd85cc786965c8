//! The service registry: the instances of each service, and their health.
//!
//! **Superseded** by [`catalog`](crate::catalog).
//!
//! [`Registry`] is a state machine on a replicated log, so all servers agree on it. An owner registers an
//! instance, health checks report on it, and clients query lists of instances: by service, by tag, or only
//! the passing ones.
//!
//! ```
//! use quorate_core::balance::{
//!     health::Status,
//!     registry::{Command, Found, Instance, Name, Output, Query, Registry, Set},
//! };
//! use quorate_machine::Replicated;
//! use std::sync::Arc;
//!
//! let mut registry = Registry::default();
//! let name = Name::new("web", "web-1");
//! let instance = Arc::new(Instance::new(name.clone(), "10.0.0.7", 80).check("http"));
//! let output = registry.apply(0, &Command::Register { instance, seen: 0 });
//! let Output::Registered { incarnation, .. } = output else { panic!("expected a registration") };
//!
//! // The instance is not listed as passing until its check has passed.
//! let passing = Query::Instances(Set { service: "web".into(), tag: None, is_passing: true });
//! assert_eq!(registry.query(&passing).found, Found::Instances(Vec::new()));
//! let report = |status, number| Command::Report {
//!     name: name.clone(),
//!     incarnation,
//!     check: "http".into(),
//!     status,
//!     number,
//! };
//! registry.apply(1, &report(Status::Passing, 1));
//! let answer = registry.query(&passing);
//! assert!(matches!(&answer.found, Found::Instances(found) if found.len() == 1));
//!
//! // The index of a list grows when the list changes, and at no other time.
//! registry.apply(2, &report(Status::Passing, 2));
//! assert_eq!(registry.query(&passing).index, answer.index);
//! ```
//!
//! # Guarantees
//!
//! * **Late registrations.** A delayed or repeated registration does not bring back a removed instance. Each
//!   registration carries the index that its sender had seen ([`Command::Register`]).
//! * **Late results.** A result counts only for the incarnation that was checked, and only if it is the newest.
//! * **Indices.** Every list has the index of the log entry that last changed it. The index never decreases,
//!   even when the list becomes empty or another server answers.
//! * **Filters.** A query can have a Consul [filter](crate::balance::filter), which selects part of the list
//!   ([`Query::Filtered`]). Filters add no cost to commands.
//! * **Cost.** The cost of a command depends on the size of its instance, not of the registry. A snapshot
//!   copies nothing.
//!
//! A removed instance needs no memory of its own: see `../tombstones.rs`.
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | instances, commands, queries |
//! | `description.rs` | a shared instance with an inline copy of its tags |
//! | `state.rs` | records, lists, answers |
//! | `step.rs` | what each command does |
//! | `select.rs` | evaluating a filter on an instance |
//! | `snapshot.rs` | snapshot chunks |
//!
//! Sources: Consul's documentation of services, health checks and blocking queries; consul#3890, consul#5358
//! and consul#7939 (indices that go back, or grow without a change).

mod description;
mod message;
mod select;
mod snapshot;
mod state;
mod step;

pub use description::Description;
pub use message::{Command, Instance, Invalid, Name, Output, Query, Set};
pub use snapshot::Chunk;
pub use state::{Answer, Checked, Found, List, Record, Registry};

#[doc(hidden)]
pub use crate::renamed::legacy_registry::*;
