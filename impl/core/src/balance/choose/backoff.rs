//! The duration of repeated ejections, which grows so that a dead host is tried less and less often.
//!
//! A member's `ejected` is the number of ticks left of its ejection, or 0 if it is not ejected.

use crate::balance::message::{Ejection, HostId};
use crate::balance::state::{Member, Members};
use std::collections::BTreeMap;

/// The longest ejection, as a multiple of the first. A host that stays up for as long starts afresh.
const MAX_MULTIPLE: u32 = 10;

/// The hosts that were ejected recently.
#[derive(Debug, Default)]
pub(super) struct Backoff(BTreeMap<HostId, History>);

#[derive(Debug, Default)]
struct History {
    ejections: u32,
    /// The ticks for which the host has been up since its last ejection.
    ticks_up: u32,
}

impl Backoff {
    /// Runs `eject`, and multiplies the duration of each new ejection among `failing` by the host's number of recent ejections.
    /// Returns the result of `eject`: whether any host changed.
    pub(super) fn lengthen(
        &mut self,
        members: &mut Members,
        failing: &[HostId],
        eject: impl FnOnce(&mut Members) -> bool,
    ) -> bool {
        let up_before: Vec<_> =
            failing.iter().filter(|host| members.get(**host).is_some_and(Member::is_up)).collect();
        let changed = eject(members);

        for host in up_before {
            if let Some(member) = members.hosts.get_mut(host).filter(|member| member.ejected > 0) {
                let history = self.0.entry(*host).or_default();
                *history = History { ejections: MAX_MULTIPLE.min(history.ejections + 1), ticks_up: 0 };
                member.ejected = member.ejected.saturating_mul(history.ejections);
            }
        }
        changed
    }

    /// Forgets a host's latest ejection, so that the next one is no longer.
    pub(super) fn retract(&mut self, host: HostId) {
        if let Some(history) = self.0.get_mut(&host) {
            history.ejections = history.ejections.saturating_sub(1);
        }
    }

    /// Forgets the hosts that have been up for long enough.
    pub(super) fn tick(&mut self, members: &Members) {
        let ticks = members.config().ejection.map_or(0, Ejection::first_ticks);
        self.0.retain(|host, history| {
            if members.get(*host).is_some_and(Member::is_up) {
                history.ticks_up += 1;
            }
            history.ticks_up < ticks.saturating_mul(MAX_MULTIPLE)
        });
    }

    /// Forgets the hosts that were removed.
    pub(super) fn retain(&mut self, members: &Members) {
        self.0.retain(|host, _| members.get(*host).is_some());
    }
}
