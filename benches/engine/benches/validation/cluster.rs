//! Raft's log replication in one term, logged by ten servers.

use quorate::prelude::{Claims, Kind, Model, Spec};
use serde_json::json;
use std::path::{Path, PathBuf};

const SERVERS: usize = 10;
const EVENTS_PER_FILE: usize = 370;

/// The leader appends this many entries before it waits for the first acknowledgements.
const WINDOW: usize = 4;

/// The follower and the line that have the impossible value.
pub(super) const DAMAGED: (usize, usize) = (3, 350);

/// Server 0 leads.
pub(super) struct Cluster;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct State {
    lengths: [usize; SERVERS],
}

#[derive(Clone, PartialEq, Debug)]
pub(super) struct Append {
    server: usize,
    index: usize,
    commit: usize,
}

impl Model for Cluster {
    type State = State;
    type Action = Append;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Append>) {
        for (server, length) in state.lengths.into_iter().enumerate() {
            let index = length + 1;
            let commit = index.saturating_sub(WINDOW);
            let copies = state.lengths.iter().filter(|length| **length >= commit).count();
            if 2 * copies > SERVERS && (server == 0 || index <= state.lengths[0]) {
                actions.push(Append { server, index, commit });
            }
        }
    }

    fn next_state(&self, state: &State, append: Append) -> Option<State> {
        let mut next = state.clone();
        next.lengths[append.server] = append.index;
        Some(next)
    }
}

impl Spec for Cluster {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Append")]
    }

    fn kind(&self, _: &Append) -> Kind {
        Kind("Append")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

pub(super) fn record(is_damaged: bool) -> Vec<PathBuf> {
    let id = |server: usize, index: usize| index * SERVERS + server;
    let mut files = Vec::new();
    for server in 0..SERVERS {
        let mut text = String::new();
        for index in 1..=EVENTS_PER_FILE {
            let commit = index.saturating_sub(WINDOW);
            let received = match (server, commit) {
                (0, 0) => Vec::new(),
                (0, _) => (1..SERVERS).map(|follower| id(follower, commit)).collect(),
                _ => vec![id(0, index)],
            };

            let event = json!({
                "action": "Append",
                "server": server,
                "index": index,
                "commit": if is_damaged && (server, index) == DAMAGED { 999 } else { commit },
                "send": id(server, index),
                "receive": received,
            });
            text.push_str(&format!("{event}\n"));
        }

        let file =
            Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("cluster-{is_damaged}-{server}.jsonl"));
        std::fs::write(&file, text).expect("expected cargo's temporary folder to be writable");
        files.push(file);
    }
    files
}
