//! Load balancing: which host serves the next request, and which hosts are up. Begin with [`choose`], the main model.
//!
//! | model | content | what it shows |
//! |---|---|---|
//! | [`choose`] | picks from a published snapshot, stale loads, ejection, panic mode, slow start | what a pick guarantees although all its inputs may be stale |
//! | [`schedule`] | smooth weighted round robin (`round-robin` on the command line) | each cycle picks every host exactly as often as its weight |
//! | [`health`] | the health check of one host: thresholds, flapping, late results, removal | the status follows from the history of results, and stale results never count |
//! | [`catalog`] | nodes, instances, checks, sessions and keys, with transactions and timers | nothing outlives what it depends on, and a late expiry is harmless |
//! | [`hosts`] | the agent of an application host, and servers that fail | losing a server hides no instance, and an old result revives none |
//! | [`queries`] | replicas of the registry, and watchers with blocking queries | no watcher sees an older result, and none misses the last change |
//! | [`requests`] | the attempts of requests that share a retry budget | retries hide failures from clients without overloading the service |
//! | [`dispatch`] | hosts that answer errors, clients that leave, probes and recovery | a sick host is never preferred, only its own faults count against a host, and no running write is repeated |
//! | [`overload`] | equal hosts with a capacity, a URL that fails everywhere, and probes that wait for a worker | the safeguards do no harm: no equal host is ejected, and work stays within the budget |
//! | [`liveness`] | runs that need not end | no host starves, instances are readmitted or removed, and watchers get the last change |
//!
//! They are separate models because they interact only through narrow interfaces. Round robin uses the
//! weights of one snapshot and reads no loads. From the registry and the health checks, a balancer only sees
//! which hosts exist and whether they are up. The retry logic only sees the sequence of hosts that the
//! balancer picks. A watcher only sees the index of its list.
//!
//! Each model lists its properties, with their sources. The ids (`RB-S1`, …) are the same in all models and in all
//! checks.
//!
//! # Known defects
//!
//! Each model is also searched with planted defects (`planted.rs`), and so is the production code. A defect
//! has the same id everywhere, except in `checks/mutants`, where each has a descriptive name. Defects from
//! the literature have numbers:
//!
//! | id | what is wrong |
//! |---|---|
//! | B01 | the counter of a round robin runs past its end, and no host is found |
//! | B03 | a pick uses a snapshot that was replaced before it began |
//! | B05 | a host of weight zero is picked |
//! | B07 | the total weight includes hosts that are not eligible |
//! | B09 | panic mode applies although the threshold is not crossed |
//! | B11 | a cancelled request stays counted |
//! | B13 | a request is not counted until its host has answered |
//! | B15 | a retry goes to the host that has failed, or retries have no bound |
//! | B17 | the first result of a health check decides, whatever its thresholds |
//! | B19 | an ejected host, or a critical instance, never returns |
//! | B21 | a late registration brings back an instance that was removed |
//! | B23 | a health check takes the result of an earlier probe, or an earlier deadline |
//! | B25 | a recovered host gets its full weight at once, without slow start |
//! | C01 | a pick sees the new version of a snapshot with the old contents |
//! | C03 | a waiter is cancelled, and the next one is never woken |
//! | C05 | the end of a request is counted twice |
//!
//! An id that is a word names a defect that does not come from the literature. `quorate defects` shows which
//! check finds which defect.

pub mod catalog;
pub mod choose;
pub mod dispatch;
pub mod health;
pub mod hosts;
pub mod liveness;
pub mod overload;
pub mod queries;
pub mod requests;
pub mod schedule;
