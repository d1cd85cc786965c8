//! The scopes in which a leader holds commands back for a slow commit, or drops repetitions of data in transit. Neither may lose anything.

use super::property::lives;
use super::without_retries;
use crate::client::Action::{Connect, Write};
use crate::members::Prelude;
use crate::scopes::{Checked, LEADER, Tiered, role, snapshotting, with_ticks};
use crate::start::Bounds;
use quorate::world::Member;
use quorate_core::node::{Config, Timer};
use quorate_core::paxos::TimerKind;
use quorate_spec::Tier::{Full, Quick};

pub const TIERED: &[Tiered] = &[(Full, slow_commit), (Quick, entries), (Quick, chunks)];

/// A commit that spans three ticks is slow. One write makes that commit, and three more overflow a batch.
fn slow_commit() -> Checked {
    let mut nodes = without_retries(2, 0);
    for config in &mut nodes {
        config.timing.election_ms = 3;
        config.log.batch = 2;
        // The first lease outlasts the scope, which has no heartbeats.
        config.max_session_ms = 10;
    }

    let prelude =
        Prelude::new(nodes, None).session(u32::MAX, &[Connect(LEADER)], &[Write, Write, Write, Write]);
    let scope = with_ticks(prelude.scope("slow-commit").fifo(0), &[(LEADER, 6)]);
    Checked {
        says: "a client pipelines four writes, and the leader groups them after a slow commit",
        model: scope.claim(lives),
    }
}

/// One write, of whose messages two may be lost. The leader's `timer` makes it repeat them twice.
fn repeating(name: &'static str, nodes: Vec<Config>, timer: TimerKind) -> Bounds {
    let prelude = Prelude::new(nodes, None).session(u32::MAX, &[Connect(LEADER)], &[Write]);
    let scope = prelude.scope(name).lossy(2, 0);
    with_ticks(scope.timer_of(role(LEADER), Member::Server(Timer::Log(timer)), 2), &[(LEADER, 1)])
}

/// With two voters, the write depends on the one link that loses messages.
fn entries() -> Checked {
    Checked {
        says: "a leader repeats a proposal that is late or lost, and sends a marker behind it",
        model: repeating("transit-entries", without_retries(2, 0), TimerKind::Resend).claim(lives),
    }
}

/// With an observer, the leader commits alone, and takes its snapshot before the entry has arrived.
fn chunks() -> Checked {
    let nodes = snapshotting(without_retries(1, 1), LEADER);
    Checked {
        says: "an observer asks again for a snapshot whose chunks are late or lost",
        model: repeating("transit-chunks", nodes, TimerKind::Heartbeat).claim(lives),
    }
}
