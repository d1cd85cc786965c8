//! The intervals that the explorer draws for a run: the leader terms.

use super::{history::History, machine::Server};
use quorate::{
    trace::Mark,
    world::{Event, World, WorldModel},
};

/// The intervals on the explorer's timeline that begin or end with `event`. A server is drawn as a leader as
/// long as it believes that it leads.
#[inline]
pub fn marks(
    _: &WorldModel<Server, History>,
    _: &World<Server, History>,
    event: &Event<Server>,
    after: &World<Server, History>,
) -> Vec<Mark> {
    let Some(node) = event.node() else { return Vec::new() };
    let term = after.node(node).driver().and_then(|driver| driver.machine().reign());
    let what = term.map(|term| format!("term {term}"));
    vec![Mark::Becomes { actor: format!("r{node}"), what }]
}
