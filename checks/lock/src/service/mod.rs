//! Checks of the whole state machine, for features that the models leave out. Each scope covers every short sequence of
//! the entries that concern one feature. Its claims compare the states before and after each entry.
//!
//! | file | feature |
//! |---|---|
//! | `fencing.rs` | writes that a native lock guards |
//! | `sessions.rs` | a session with several locks and nodes |
//! | `moved.rs` | a session with several connections |
//! | `delay.rs` | lock-delays across leader changes |
//! | `access.rs` | access lists |
//! | `limits.rs` | size limits |
//! | `pages.rs` | more locks, nodes and sessions than fit in a page |
//! | `rollback.rs` | refused transactions |
//! | `entries.rs` | the entries that several scopes offer |

mod access;
mod delay;
mod entries;
mod fencing;
mod limits;
mod moved;
mod pages;
mod rollback;
mod sessions;

pub use access::access;
pub use delay::delay;
pub use fencing::fencing;
pub use limits::limits;
pub use rollback::rollback;
pub use sessions::two_locks;

use crate::{PROTOCOL, native::Sequences};
use quorate::{check::Search, registry::Registry, trace::Form};
use quorate_core::lock::Service;
use quorate_spec::{Claims, Kind};

type Applied = quorate::replicated::Applied<Service>;
type Step<'a> = quorate_spec::Step<'a, Sequences>;

/// Registers the exhaustive searches of the state machine.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let scopes = [
        (
            "guarded-writes",
            fencing(),
            "two sessions take two locks, and send guarded writes with every token",
        ),
        ("two-locks", two_locks(), "two sessions take two locks and create ephemeral nodes, and may end"),
        ("late-writes", moved::moved(), "a session moves, and writes arrive from each of its connections"),
        ("lock-delay", delay(), "a holder expires, and leaders with different clocks take over"),
        ("access-lists", access(), "three callers read and write a node whose access list changes"),
        ("limits", limits(), "sessions, nodes, data, paths and locks reach their limits"),
        ("pages", pages::pages(), "the locks, the nodes and the sessions each outgrow a page"),
        ("rollback", rollback(), "transactions delete and replace nodes of every kind, and may be refused"),
    ];
    for (name, sequences, says) in scopes {
        let longest = sequences.longest;
        let search = Search::new(PROTOCOL, "service", sequences, Form::serde());
        registry.add(search.scope(name, says).bound("entries", longest));
    }
}

fn kinds(names: &[&'static str]) -> Vec<Kind> {
    names.iter().copied().map(Kind).collect()
}

/// Adds the claim that the tree and the locks are internally consistent.
fn consistent(claims: &mut Claims<Sequences>) {
    claims.always(
        "consistent",
        "the state is consistent: counts and indices match the nodes and the locks",
        |_, applied| applied.machine.tree.consistent().and(applied.machine.locks.consistent()),
    );
}
