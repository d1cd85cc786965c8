//! Servers on the log, a few at a time, under the driver. Random runs of them with every fault, and the defects that
//! those must find, are in the package quorate-checks.

mod commands;
mod handle;
mod snapshots;
