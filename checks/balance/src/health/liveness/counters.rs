//! Keeps the counters of the production health check small, so that the states of endless runs repeat.
//!
//! [`Health`] numbers its probes, and counts consecutive results up to 255. After each step, [`step`] numbers the probes
//! from 1 again, and caps both counts at the thresholds. It also repeats the step with larger counters, and panics
//! unless the effects and the capped result are the same.
//!
//! Reusing a probe number is sound only because no earlier probe or answer is in flight when a probe is sent.

use quorate_core::balance::health::{Health, Probe, ProbeMessage};
use quorate_machine::{Effect, Effects, Input, Machine};
use serde_json::Value;

/// The threshold for failures and for successes, and so the greatest count that must be kept.
pub(super) const STREAK: u8 = 2;

/// Passes `input` to the check, and returns its effects.
#[inline]
pub(super) fn step(health: &mut Health, input: &Input<Health>) -> Vec<Effect<Health>> {
    let (next, effects) = drive(health, input, 0, STREAK);
    for (probes, streak) in [(1, STREAK + 1), (1_000, u8::MAX)] {
        let (other, others) = drive(health, input, probes, streak);
        assert!(
            other == next && others == effects,
            "after {probes} more probes and {streak} equal results, expected {next:?} with {effects:?}, got {other:?} with {others:?}"
        );
    }
    *health = next;
    effects
}

/// Takes a step as if `probes` more probes had been sent, and as if a capped count were `streak`. Neither shows in the
/// results.
#[inline]
fn drive(health: &Health, input: &Input<Health>, probes: u64, streak: u8) -> (Health, Vec<Effect<Health>>) {
    let mut health = with_counters(health, probes, streak);
    let mut input = input.clone();
    if let Input::Message { message: ProbeMessage::Answer(Probe(number), _), .. } = &mut input {
        *number += probes;
    }
    let mut wanted = Effects::default();
    health.handle(input, &mut wanted);
    let mut effects: Vec<_> = wanted.drain().collect();
    for effect in &mut effects {
        if let Effect::Send { message: ProbeMessage::Probe(Probe(number)), .. } = effect {
            *number -= probes;
        }
    }
    (with_counters(&health, 0, STREAK), effects)
}

/// The check after `probes` finished probes, with `streak` for each count that has reached [`STREAK`]. The fields are
/// private, so this edits the serde form, which stored traces keep stable.
#[inline]
fn with_counters(health: &Health, probes: u64, streak: u8) -> Health {
    let mut fields = serde_json::to_value(health).expect("expected a health check to serialize");
    let is_awaited = fields["is_awaited"].as_bool().expect("expected the field is_awaited");
    fields["probe"] = Value::from(probes + u64::from(is_awaited));
    for name in ["good", "failed"] {
        if fields[name].as_u64().expect("expected the fields good and failed") >= STREAK.into() {
            fields[name] = streak.into();
        }
    }
    serde_json::from_value(fields).expect("expected a health check to deserialize")
}
