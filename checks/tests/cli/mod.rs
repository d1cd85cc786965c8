//! The `quorate` binary from a user's point of view: output, files and exit codes.

mod checking;
mod exported;
mod page;
mod quorate;
mod reasons;
mod tracing;
