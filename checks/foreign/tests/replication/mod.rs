//! Checks raft's log replication, with a hand-written projection of each node's state. The tests assert the
//! state counts of small scopes, find defective disks, and detect a projection that omits relevant state.

mod raft_cluster;
mod raft_log;
