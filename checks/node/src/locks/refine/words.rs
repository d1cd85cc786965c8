//! Rewrites the sentences of the model `recipe`, each of whose clients is one attempt to take the lock.

use super::Locks;
use crate::refine::Translation;
use crate::start::State;
use quorate_machine::NodeId;

/// The translation for a scope that begins in `start`.
pub(super) fn translation(start: &State) -> Translation {
    let known = start.ghost().observer::<Locks>().attempts();
    Box::new(move |sentence| with_attempts(sentence, &known))
}

/// Renames the model's clients. Attempts are numbered in the order of their nodes, and one among `known` is named after
/// its production client, which has a lane in the diagram.
fn with_attempts(sentence: &str, known: &[NodeId]) -> String {
    let mut parts = sentence.split("client ");
    let mut text = parts.next().unwrap_or_default().to_owned();

    for part in parts {
        let rest = part.trim_start_matches(|c: char| c.is_ascii_digit());
        let number = part[..part.len() - rest.len()].parse::<usize>();
        text += &match number.map(|number| known.get(number)) {
            Ok(Some(client)) => format!("the attempt of client {client}{rest}"),
            Ok(None) => format!("attempt {part}"),
            Err(_) => format!("client {part}"),
        };
    }
    text
}
