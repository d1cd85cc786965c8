//! The intervals that the explorer draws for runs of the lock models: when each client waits for the lock or
//! holds it.

use quorate::trace::Mark;
use quorate_model::lock::{
    native::{self, Native},
    recipe::{self, Recipe, state::Phase},
};

/// The explorer's intervals for a step of the recipe. A client's `lock` call lasts from the creation of its
/// node until the grant. After that the client is drawn as the holder.
pub(super) fn of_recipe(
    _: &Recipe,
    before: &recipe::state::State,
    _: &recipe::action::Action,
    after: &recipe::state::State,
) -> Vec<Mark> {
    let mut marks = Vec::new();
    for (number, (old, new)) in (0..).zip(before.clients.iter().zip(&after.clients)) {
        let (actor, id) = (format!("c{number}"), format!("lock of c{number}"));
        if old.phase != new.phase && matches!(new.phase, Phase::Asked(_)) {
            marks.push(Mark::Called { id: id.clone(), actor: actor.clone(), label: "lock".to_owned() });
        }
        let node = if let Phase::Holding(node) = new.phase { Some(node.0) } else { None };
        marks.extend(node.map(|_| Mark::Returned { id, result: "granted".to_owned() }));
        marks.push(Mark::Becomes { actor, what: node.map(|node| format!("holds the lock, node {node}")) });
    }
    marks
}

/// The explorer's intervals for a step of the native lock: each holder, labelled with its share and its
/// token.
pub(super) fn of_native(
    model: &Native,
    _: &native::state::State,
    _: &native::action::Action,
    after: &native::state::State,
) -> Vec<Mark> {
    let held = |client: u8| after.holders.iter().find(|hold| hold.client.0 == client);
    let what = |client: u8| held(client).map(|hold| format!("holds {}, token {}", hold.share, hold.token.0));
    (0..model.clients)
        .map(|client| Mark::Becomes { actor: format!("c{client}"), what: what(client) })
        .collect()
}
