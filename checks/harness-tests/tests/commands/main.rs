//! The command line of a registry: its output and its exit codes.

mod hostile;
mod sampled;
mod searched;
