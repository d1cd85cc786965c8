//! Checks of the registry and the keys, for features that their models leave out. Each scope covers every short sequence of
//! the entries that concern one feature.
//!
//! | file | feature |
//! |---|---|
//! | `checks.rs` | an instance with several health checks, and its conditional removal |
//! | `sessions.rs` | a session with several keys, and clocks that are not round |
//! | `pages.rs` | more instances, keys and lock-delays than the size thresholds |

mod checks;
mod pages;
mod sessions;

use crate::PROTOCOL;
use quorate::{
    registry::{Registry, Search},
    trace::Form,
};
use quorate_core::balance::reaping::{Entry, ReapingStore};
use quorate_spec::Kind;

type Sequences = quorate::replicated::Sequences<ReapingStore>;
type Applied = quorate::replicated::Applied<ReapingStore>;
type Step<'a> = quorate_spec::Step<'a, Sequences>;

/// Registers the exhaustive searches of the store.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let scopes = [
        (
            "two-checks",
            checks::two_checks(),
            "an instance gains and loses two checks, which report any status",
        ),
        (
            "late-removal",
            checks::late_removal(),
            "the reports and removals of two checks arrive in any order",
        ),
        (
            "two-keys",
            sessions::two_keys(),
            "two sessions lock two keys and end, at clocks around a lock-delay",
        ),
        ("pages", pages::pages(), "the instances and the keys outgrow a page, and lock-delays are swept"),
    ];
    for (name, sequences, says) in scopes {
        let longest = sequences.longest;
        let search = Search::new(PROTOCOL, "store", sequences, Form::serde());
        registry.add(search.scope(name, says).bound("entries", longest));
    }
}

#[inline]
fn kind(entry: &Entry) -> Kind {
    match entry {
        Entry::Registry(command) => crate::legacy::registry::scopes::kind(command),
        Entry::Keys(command) => crate::legacy::keys::scopes::kind(command),
        Entry::Reap(_) => Kind("Reap"),
        _ => Kind("Sync"),
    }
}
