//! The registry: the instances of each service, and how each of them is.
//!
//! [`Registry`] is a function of a replicated log, so all servers agree on it. An owner registers an instance, its health checks
//! report, and clients ask for a list of instances: all of a service, those with a tag, those that pass.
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
//! let Output::Registered { incarnation, .. } = output else { panic!("it is new") };
//!
//! // Nobody is sent to it before its check has passed.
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
//! # What its users may rely on
//!
//! * **Late requests.** An instance that was removed does not come back because an earlier registration, or a repetition of one,
//!   arrives late. Each registration says what its sender had seen ([`Command::Register`]).
//! * **Late results.** A result counts only for the registration that was checked, and only if it is newer than the last one.
//! * **Indices.** Every list has an index, the entry of the log that changed it last. It never goes back, neither when the list
//!   becomes empty nor when another server answers.
//! * **Filters.** A question can have a [filter](super::filter) as in Consul, and then only some instances of the list are answered
//!   ([`Query::Filtered`]). A command costs nothing for it.
//! * **Cost.** A command costs as much as the instance that it concerns, whatever the size of the registry. A snapshot copies
//!   nothing.
//!
//! An instance that is gone needs no memory of its own: see `graves.rs` beside this folder.
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | instances, commands, questions |
//! | `state.rs` | records, lists, answers |
//! | `step.rs` | what each command does |
//! | `select.rs` | which instances a filter lets through |
//! | `snapshot.rs` | the registry in parts |
//!
//! Sources: Consul's documentation of services, health checks and blocking queries; consul#3890, consul#5358 and consul#7939 (indices
//! that go back, or grow without a change).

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
pub use crate::renamed::balance_registry::*;
