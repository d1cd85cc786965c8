//! Renames the actors of the model `recipe`. Each of its clients is one attempt to take the lock, and each of its servers
//! but the first is what one production client has seen of the log.

use super::Locks;
use quorate_checks_node::refine::Translation;
use quorate_checks_node::start::State;
use quorate_machine::NodeId;

/// The production client of each attempt that precedes the scope. Attempts are numbered in the order of their nodes.
struct Attempts(Vec<NodeId>);

/// The translation for a scope that begins in `start`.
pub(super) fn translation(start: &State) -> Box<dyn Translation> {
    Box::new(Attempts(start.ghost().observer::<Locks>().attempts()))
}

impl Attempts {
    /// A known attempt is named after its production client, which has a lane in the diagram.
    fn attempt(&self, number: usize) -> String {
        match self.0.get(number) {
            Some(client) => format!("the attempt of client {client}"),
            None => format!("attempt {number}"),
        }
    }

    /// Each production client gets its view with its first attempt. Views are numbered from 1.
    fn view(&self, number: usize) -> String {
        let firsts = self.0.iter().enumerate().filter(|(index, client)| !self.0[..*index].contains(client));
        match (1..).zip(firsts).find(|(view, _)| *view == number) {
            Some((_, (_, client))) => format!("the view of client {client}"),
            None => format!("view {number}"),
        }
    }
}

impl Translation for Attempts {
    fn sentence(&self, sentence: &str) -> String {
        let mut parts = sentence.split("client ");
        let mut text = parts.next().unwrap_or_default().to_owned();

        for part in parts {
            let rest = part.trim_start_matches(|c: char| c.is_ascii_digit());
            text += &match part[..part.len() - rest.len()].parse() {
                Ok(number) => self.attempt(number) + rest,
                Err(_) => format!("client {part}"),
            };
        }
        text
    }

    fn name(&self, noun: &str, number: usize) -> Option<String> {
        match (noun, number) {
            ("client", _) => Some(self.attempt(number)),
            ("server", 0) => Some("the leader".to_owned()),
            ("server", _) => Some(self.view(number)),
            _ => None,
        }
    }
}
