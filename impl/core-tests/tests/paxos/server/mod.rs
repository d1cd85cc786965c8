//! Scripted tests of small clusters of servers under the driver. Random runs with every kind of fault, and the
//! planted defects that those must find, are in `checks/paxos/src/server`.

mod commands;
mod handle;
mod snapshots;
