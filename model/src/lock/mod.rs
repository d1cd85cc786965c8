//! Locks and coordination, in the style of ZooKeeper. Begin with [`recipe`], the main model.
//!
//! | model | content | what it shows |
//! |---|---|---|
//! | [`recipe`] | clients that share a lock through a queue of nodes | two clients can both believe that they hold the lock; fencing tokens make that harmless |
//! | [`clock`] | when the leader may expire a session | a new leader must restart every session's timeout |
//! | [`native`] | a lock queue inside the state machine | one rule covers mutexes, semaphores and read-write locks |
//! | [`tree`] | the effect of each write on nodes and sessions | a lock ends with its session, even with late writes and stale expiries |
//! | [`liveness`] | runs that need not end | waiters get the lock, dead sessions expire, and lagging servers catch up |
//!
//! There are two ways to grant a lock. In [`recipe`] a client lists the nodes and sees that its own is first;
//! in [`native`] the servers grant the lock. Both claim LK-S1: at most one open session holds a lock.
//!
//! Each model lists its properties, with their sources. An id (`LK-S1`, …) stands for one idea in all models and
//! in all checks; each model states it in its own terms.
//!
//! # Known defects
//!
//! Each model is also searched with planted defects (`planted.rs`), and so is the production code. A defect
//! has the same id everywhere, except in `checks/mutants`, where each has a descriptive name. Defects from
//! the literature have numbers:
//!
//! | id | what is wrong |
//! |---|---|
//! | L01 | a client takes a deleted predecessor as a sign that it holds the lock |
//! | L03 | a create whose reply was lost is repeated, which leaves an orphan node |
//! | L05 | a client forgets a node that it could not delete |
//! | L07 | the sequence numbers of nodes wrap around |
//! | L08 | a client releases a lock that another holds |
//! | L09 | the code that grants the lock does not notice that a session has ended |
//! | L11 | a later holder has a smaller token |
//! | L13 | a node or a lock outlives its session |
//! | L15 | a session ends although its client is alive, or never ends although it is dead |
//! | L17 | a session is replaced without telling the application |
//! | L19 | a watching client is not notified in time |
//! | C03 | a waiter is cancelled, and the next waiter is never woken |
//!
//! A suffix names one way to break that rule. `quorate check lock --scope L01` searches a model with that
//! defect; each model's `planted.rs` names the property that the defect violates. `quorate defects` shows
//! which check finds which defect.

pub mod clock;
pub mod liveness;
pub mod native;
pub mod recipe;
pub mod tree;
