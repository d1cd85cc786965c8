//! Property tests of the node, over all requests of ZooKeeper's clients.
//!
//! | test | subject | judge |
//! |---|---|---|
//! | `requests` | connections, watches and restarts of one node | a model of the connections, and `tree` |
//! | `faults` | three nodes on a faulty network and faulty disks | the guarantees of the module `node` |
//! | `limits` | leases, retries, windows and snapshots | their settings |
//! | `values` | settings, weights, error codes and invariants | their documentation |
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` sets the number of cases of each test.

mod faults;
mod limits;
mod requests;
mod tree;
mod values;
mod world;
