//! The transitions of a world.
//!
//! A run begins in an `initial` world. `enabled_events` lists what can happen next. To take an event, the model tests
//! its `preconditions`, finds the `node_input`, and runs the `node_step` unless it is among the `cached_steps`.
//! `successor` then builds the next world, unless its `preview` shows that the search knows it. The `network_change`
//! leaves out `dead_messages`, and too many `equal_messages`. After a search, `determinism` repeats steps to detect a machine that is not a pure function.

pub(super) mod cached_steps;
mod clones;
pub(super) mod dead_messages;
pub(super) mod determinism;
pub(super) mod enabled_events;
pub(super) mod equal_messages;
pub(super) mod initial;
mod local_requests;
pub(super) mod network_change;
pub(super) mod node_input;
pub(super) mod node_step;
mod numbering;
mod omitted_delays;
mod omitted_deliveries;
pub(super) mod preconditions;
mod preview;
pub(super) mod successor;
pub(super) mod wall_clock;
