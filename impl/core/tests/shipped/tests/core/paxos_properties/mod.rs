//! Property tests of Multi-Paxos, over all of its requests and settings.
//!
//! | test | subject | judge |
//! |---|---|---|
//! | `cluster` | servers on a faulty network and faulty disks | `oracle`, one sequential server; `rules`, the rules for one step |
//! | `leader` | a leader's queue and flow control | counts of what was sent and acknowledged |
//! | `snapshots` | when snapshots are taken, and which log they keep | sums of weights |
//! | `table`, `log` | the client table and the log | plain maps |
//! | `values` | settings, validation of messages, invariants and counters | their documentation |
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` sets the number of cases of each test.

mod cluster;
mod leader;
mod log;
mod oracle;
mod rules;
mod snapshots;
mod table;
mod values;
