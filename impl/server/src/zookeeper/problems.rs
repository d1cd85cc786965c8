//! The judgement of health in the four-letter words.

use crate::engine::Health;

/// The lines that follow a word's answer. A healthy server has none, and so keeps ZooKeeper's layout.
pub(super) fn lines(word: &str, health: &Health) -> String {
    match (word, &health.problem) {
        ("srvr" | "stat", Some(problem)) => format!("Problem: {}\n", problem.text),
        // Exporters expect a number behind a key that they do not know.
        ("mntr", Some(problem)) => format!("zk_problem_{}\t1\n", problem.cause.name()),
        _ => String::new(),
    }
}
