//! Property tests of the catalog, and of the agents that serve it on real nodes.
//!
//! | test | subject | judge |
//! |---|---|---|
//! | `transactions` | every operation and query, with snapshots | `model` |
//! | `requests` | reads, writes, watches and timers, with partitions, elections and restarts | the chosen log, in `cluster` |
//! | `probes` | thresholds, damping, back-off and late results | the history of results |
//! | `members` | joining, server failure, and clusters with an older release | the disks, and the servers' checks |
//! | `hosts` | a host's failure and removal, while others take its name | the owner of the name |
//! | `host_updates` | an agent's changes, with lost replies and foreign writes | the agent's own records |
//! | `quota` | writes and deletes of keys near the quota | the lengths of their values |
//! | `restarts` | stale reads at a restarted server without a quorum | what it showed before |
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` sets the number of cases of each test.

mod cluster;
mod generate;
mod host_updates;
mod hosts;
mod members;
mod model;
mod probes;
mod quota;
mod requests;
mod restarts;
mod transactions;
