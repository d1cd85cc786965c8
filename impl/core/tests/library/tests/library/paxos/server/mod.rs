//! Scripted tests of small clusters of servers under the driver. The random runs with fault injection are in
//! `checks/paxos/src/server`, along with the planted defects that they must detect.

mod commands;
mod handle;
mod snapshots;
