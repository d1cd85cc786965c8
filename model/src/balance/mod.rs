//! Load balancing: which host serves the next request, and which hosts are up.
//!
//! | model | content | lesson |
//! |---|---|---|
//! | [`choose`] | picks from a published snapshot, loads that are out of date when they are used, ejection, panic, slow start | what must hold of a pick although everything that it knows may have changed |
//! | [`turns`] | smooth weighted round robin | each cycle gives every host exactly its weight |
//! | [`health`] | the health check of one host: thresholds, flaps, late answers, removal | a status that follows from the history, and from nothing that is over |
//! | [`keys`] | a key that one session has at a time | who leads when the last leader may only be slow |
//! | [`registry`] | the instances of one service, with requests that arrive late | what was removed stays removed, and an index tells of each change |
//! | [`queries`] | replicas of the registry, and watchers that wait at them | no watcher goes back, and none misses the last change |
//! | [`requests`] | the tries of some requests that share a budget of retries | a failure is hidden from a client, and made no worse for the service |
//!
//! They are separate models because they share nothing. Turns are taken by the weights of one snapshot, and no load is read. A
//! balancer sees of the registry and of a health check only which hosts there are and whether they are up. The tries of a request see of a balancer only one host after the
//! other. A watcher sees of the registry only the index of its list.
//!
//! Each model lists its properties, with their sources. The ids (`RB-S1`, …) are the same in all models and in all
//! checks.
//!
//! # Known defects
//!
//! Each model is also searched with defects planted in it (`planted.rs`), and so is the production code. A defect has
//! the same id everywhere but in `checks/kills`, whose README lists the patches for each id. Those from the literature have numbers:
//!
//! | id | what is wrong |
//! |---|---|
//! | B01 | the counter of a round robin runs past its end, and no host is found |
//! | B03 | a pick uses a snapshot that was replaced before it began |
//! | B05 | a host of weight zero is picked |
//! | B07 | the total of the weights counts hosts that take no turns |
//! | B09 | hosts are used as in a panic when there is none |
//! | B11 | a cancelled request stays counted |
//! | B13 | a request is not counted until its host has answered |
//! | B15 | a retry goes to the host that has failed, or retries have no bound |
//! | B17 | the first result of a health check decides, whatever its thresholds |
//! | B19 | an ejected host never returns |
//! | B21 | a late registration brings back an instance that was removed |
//! | B23 | a health check takes the result of an earlier probe, or an earlier deadline |
//! | B25 | a host that has recovered has its whole weight at once |
//! | C01 | a pick sees the new version of a snapshot with the old contents |
//! | C03 | a waiter is cancelled, and the next one is never woken |
//! | C05 | the end of a request is counted twice |
//!
//! A word instead of a number names a defect of our own invention. `quorate defects` shows which check finds which
//! defect.

pub mod choose;
pub mod health;
pub mod keys;
pub mod queries;
pub mod registry;
pub mod requests;
pub mod schedule;

#[doc(hidden)]
pub use crate::renamed::balance::*;
