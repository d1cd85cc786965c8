//! Describes the step in which the checked code panics.
//!
//! A model draws a step from the state after it, and this step has none. It need not even be a listed action, because a
//! world runs its machines to find out what is enabled. So a world [announces](announce) each step of a machine.

use super::format::{Harness, PANIC};
use crate::logs::{self, Line, Logs};
use crate::steps::{self, Attempt, Same};
use crate::user_code::guard::{hush, quietly, take_place};
use crate::user_code::source;
use quorate_spec::{Claim, Diagram, Spec};
use serde_json::json;
use std::cell::Cell;

thread_local! {
    static IS_WATCHED: Cell<bool> = const { Cell::new(false) };
    static UNFINISHED: Cell<Option<Diagram>> = const { Cell::new(None) };
}

/// A step that lasts until this value is dropped.
pub(crate) struct Announced;

impl Drop for Announced {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            UNFINISHED.take();
        }
    }
}

/// Tells [`Panic::of`], if that is running, that a step begins.
pub(crate) fn announce(step: &dyn Fn() -> Diagram) -> Option<Announced> {
    IS_WATCHED.get().then(|| {
        // These lines belong to earlier steps.
        Logs::current().take();
        UNFINISHED.set(Some(step()));
        Announced
    })
}

pub(crate) struct Panic {
    pub(super) step: Option<Diagram>,
    pub(super) place: Option<String>,
    pub(super) logs: Vec<Line>,
}

impl Panic {
    /// Repeats `act`, which is known to panic.
    pub(crate) fn of(act: &mut dyn FnMut()) -> Panic {
        hush();
        take_place();

        IS_WATCHED.set(true);
        let logs = logs::capture(act);
        IS_WATCHED.set(false);
        Panic { step: UNFINISHED.take(), place: take_place(), logs }
    }

    pub(crate) fn add_to(self, harness: &mut Harness) {
        // An async task panics on another thread. The panic that reports it quotes its place.
        let quoted = harness.check.panic.as_ref().and_then(|message| {
            let (place, _) = message.split_once(" panics at ")?.1.split_once(": ")?;
            source::split(place).map(|_| place.to_owned())
        });

        let place = quoted.or(self.place);
        let panic = match self.step {
            Some(Diagram { label, actor, receives, .. }) => {
                let message = receives.map(|message| json!({ "src": message.from, "label": message.label }));
                let mut panic = json!({ "place": place, "label": label, "actor": actor, "message": message });
                for (key, lines) in super::lines::fields(&self.logs) {
                    panic[key] = lines;
                }
                panic
            }
            None => json!({ "place": place }),
        };
        // The place of a model's own error is in its message.
        if harness.check.panic.as_deref().and_then(crate::verdict::error_in).is_none() {
            harness.extra.insert(PANIC.to_owned(), panic);
        }
    }
}

/// Does all that a search does in `state`. Returns the message of the first panic, and the action that was being tried.
pub(super) fn first_panic<M: Spec<Action: Clone>>(
    model: &M,
    claims: &[Claim<M>],
    state: &M::State,
    is_same: Same<M::State>,
    fingerprint: fn(&M::State) -> u128,
) -> Option<(String, Option<M::Action>)> {
    let mut during = None;
    let examine = || {
        for claim in claims {
            claim.at_state(model, state);
        }

        let mut is_end = true;
        for action in steps::offers(model, state) {
            during = Some(action.clone());
            let _ = model.kind(&action);
            let is_fault = model.is_fault(&action);
            let next = match steps::attempt(model, state, action.clone()) {
                Attempt::Ignored => continue,
                Attempt::Outside(_) => None,
                Attempt::To(next) => Some(next),
            };
            is_end &= is_fault || next.as_ref().is_some_and(|next| is_same(state, next));

            let Some(next) = next else { continue };
            fingerprint(&next);
            for claim in claims {
                claim.over_step(model, state, &action, &next);
            }
        }

        during = None;
        if is_end {
            for claim in claims {
                claim.at_end(model, state);
            }
        }
    };
    quietly(examine).err().map(|message| (message, during))
}

/// The line that follows the steps of a run that panics.
pub(super) fn ending(harness: &Harness) -> Option<String> {
    let panic = harness.extra.get(PANIC)?;
    let step = panic["label"].as_str().map(|label| format!("{:>4}  {label}: ", harness.steps.len()));
    Some(format!(
        "{}panics at {}",
        step.unwrap_or_default(),
        panic["place"].as_str().unwrap_or("an unknown place")
    ))
}
