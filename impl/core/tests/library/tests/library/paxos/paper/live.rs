//! Tests of production servers against the requirements in *Paxos Made Live: An Engineering Perspective* (Chandra,
//! Griesemer & Redstone, 2007). The paper says master, value and instance for our leader, command and slot.
//!
//! # Statements without a test here
//!
//! * §5.1: A replica detects corrupted files by their checksums.
//!   Belongs to a storage layer: the core is given the disk's contents and has no files.
//! * §5.1: A replica that finds its disk empty after it had promised something does not vote before it has
//!   seen a whole instance that began after it did.
//!   Solved differently, and tested in admission.rs: the shell gives each empty disk a random epoch, and a
//!   replica votes only once enough others know that disk as its first.
//! * §5.2: A master holds and renews a lease. During the lease, the replicas refuse any other master.
//!   Not used: a lease assumes bounded clock drift. A read costs one round trip to a quorum instead.
//! * §5.2: Other replicas serve reads under leases of their own.
//!   Not used, because a lease assumes bounded clock drift. A follower redirects to the leader.
//! * §5.4: Membership changes are made through the log.
//!   Not implemented: the members are fixed for a cluster's lifetime, in its configuration.
//! * §5.5: The handle of a snapshot holds the membership.
//!   Not implemented, because membership never changes.
//! * §5.6: Each database operation, including compare-and-swap and MultiOp, is one atomically applied value.
//!   Belongs to the state machine: each of its commands is executed atomically.
//! * §6.1: The algorithm is written as one explicit state machine, separate from threads, files and network.
//!   Enforced by the build: the core's crate has no clock, thread, socket or file, and CI rejects a change
//!   that adds one.
//! * §6.2: The master submits a checksum of its state from time to time, and each replica compares it with
//!   its own.
//!   Not implemented in the core. The tests compare the complete states of all servers after every input.
//! * §6.3: Random failures include damaged files.
//!   Belongs to a storage layer. Damaged messages that still decode are tested in garbage.rs.
//! * §6.4: Code whose runs must be reproducible is single-threaded.
//!   Holds by construction: a server is one value with one entry point. loom checks the handle that threads
//!   share.
//! * §7: A release can be rolled out and rolled back with files of the other version.
//!   Belongs to a storage layer: the core has no files.

mod masters;
mod snapshots;
mod testing;
