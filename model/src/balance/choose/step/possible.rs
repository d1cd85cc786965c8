//! The actions that a search tries. `step.rs` has their guards and effects.

use super::compare::{is_close, unread};
use crate::balance::choose::Choose;
use crate::balance::choose::action::Action;
use crate::balance::choose::state::{Request, State};

impl Choose {
    /// The actions that are enabled in `state`.
    pub(in crate::balance::choose) fn offer(&self, state: &State, actions: &mut Vec<Action>) {
        for (request, progress) in (0..).zip(&state.requests) {
            match progress {
                Request::Waiting => self.offer_looks(state, request, actions),
                Request::Comparing(candidates) if unread(candidates).is_some() => {
                    actions.push(Action::Read { request });
                }
                Request::Comparing(candidates) => {
                    actions.push(Action::Decide { request });
                    // All loads are read. One more `Read` stands for the random draw that settles a near tie.
                    if is_close(candidates) {
                        actions.push(Action::Read { request });
                    }
                }
                Request::Chosen(_) => actions.push(Action::Count { request }),
                Request::Running(_) => actions.extend([
                    Action::Finish { request },
                    Action::Fail { request },
                    Action::Abandon { request },
                    Action::Cancel { request },
                ]),
                Request::Refused | Request::Over | Request::Cancelled => {}
            }
        }

        // The publisher announces each snapshot before it makes the next change.
        if !state.is_announced {
            actions.push(Action::Announce);
            return;
        }

        if state.changes > 0 {
            actions.extend(self.hosts().map(|host| Action::Health { host }));
            let drainable = self.hosts().filter(|host| !state.newest[host.index()].is_draining);
            actions.extend(drainable.map(|host| Action::Drain { host }));
        }
        if state.ticks > 0 {
            actions.push(Action::Tick);
        }
    }

    /// Lists every way to begin a pick: each snapshot that it may take, with each draw of candidates.
    fn offer_looks(&self, state: &State, request: u8, actions: &mut Vec<Action>) {
        for is_behind in [false, true] {
            let Some(snapshot) = self.snapshot(state, is_behind) else { continue };
            let draws = self.draws(&self.eligible(snapshot));
            actions.extend(draws.into_iter().map(|hosts| Action::Look { request, is_behind, hosts }));
        }
    }
}
