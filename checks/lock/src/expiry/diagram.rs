//! The intervals of a run, for the board: the reigns.

use super::{history::History, machine::Server};
use quorate::{
    trace::Mark,
    world::{Event, World, WorldModel},
};

/// The intervals that begin or end with `event`: a server reigns as long as it believes to.
pub fn marks(
    _: &WorldModel<Server, History>,
    _: &World<Server, History>,
    event: &Event<Server>,
    after: &World<Server, History>,
) -> Vec<Mark> {
    let Some(node) = event.node() else { return Vec::new() };
    let reign = after.node(node).driver().and_then(|driver| driver.machine().reign());
    let what = reign.map(|reign| format!("reign {reign}"));
    vec![Mark::Becomes { actor: format!("r{node}"), what }]
}
