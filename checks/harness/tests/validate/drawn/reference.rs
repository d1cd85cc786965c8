//! Decides a log by trying every order and every unlogged step. It shares no code with the validator.

use super::model::{Event, State, Table};
use std::collections::HashSet;

pub(super) fn accepts(table: &Table, events: &[Event], unlogged: Option<&str>) -> bool {
    let mut seen = HashSet::new();
    let mut open = vec![(vec![false; events.len()], State::default())];

    while let Some((done, state)) = open.pop() {
        if !done.contains(&false) {
            return true;
        }
        if !seen.insert((done.clone(), state.clone())) {
            continue;
        }

        let steps = table.safe_steps(&state);
        for (_, next) in steps.iter().filter(|(action, _)| Some(action.parts().0) == unlogged) {
            open.push((done.clone(), next.clone()));
        }

        for (index, event) in events.iter().enumerate() {
            let mut causes = (0..index).filter(|other| events[*other].file == event.file).chain(event.cause);
            if done[index] || !causes.all(|cause| done[cause]) {
                continue;
            }

            let mut states = vec![&state];
            if let Some(logged) = event.action {
                let fitting = steps.iter().filter(|(action, _)| event.shown(*action) == event.shown(logged));
                states = fitting.map(|(_, next)| next).collect();
            }
            states.retain(|next| event.state.as_ref().is_none_or(|observed| observed == *next));

            let mut done = done.clone();
            done[index] = true;
            open.extend(states.into_iter().map(|next| (done.clone(), next.clone())));
        }
    }
    false
}
