//! Draws which kinds of step are rare in one run, besides the faults.
//!
//! No fixed choice suits every protocol. Frequent timeouts keep a leader from being elected, and rare ones hide the
//! races between two elections. So each run gets its own choice, as in swarm testing.
//!
//! | share of the runs | rare besides faults | finds |
//! |---|---|---|
//! | a third | nothing | races between timeouts, requests and messages |
//! | a third | timers and requests, and syncs in half of these | defects that need a leader, or a service that is ready |
//! | a third | a random subset of the kinds | defects that need a slow disk or a slow network |

use super::FAULTS;
use super::Random;
use quorate_spec::Kind;

/// The kinds of step that begin new work in a world, and have budgets.
const NEW_WORK: [&str; 2] = ["timer", "request"];

/// The kinds among `kinds` that are rare in the run with this seed. A third of the runs have none, a third have the timers
/// and the requests, and the rest a random subset. That subset also serves a model without timers and requests.
pub(crate) fn rare_kinds(kinds: &[Kind], seed: u64) -> Vec<&'static str> {
    // The inverted seed keeps these numbers apart from those that choose the steps.
    let mut random = Random::new(!seed);
    let ordinary = Vec::from_iter(kinds.iter().map(|kind| kind.0).filter(|kind| !FAULTS.contains(kind)));
    let has_new_work = ordinary.iter().any(|kind| NEW_WORK.contains(kind));

    let mut rare = ordinary.clone();
    match random.below(3) {
        0 => rare.clear(),
        1 if has_new_work => {
            // A prompt sync would leave a crash nothing to lose, so half of these runs put that off too.
            rare.retain(|kind| NEW_WORK.contains(kind) || (*kind == "sync" && random.below(2) == 0));
        }
        _ => rare.retain(|_| random.below(2) == 0),
    }

    // A kind is rare only in comparison with another.
    if rare.len() == ordinary.len() {
        rare.clear();
    }
    rare
}
