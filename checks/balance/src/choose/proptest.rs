//! The property test of the balancer's picks, against the model `choose`.
//!
//! * **Drawn:** the policy, the hosts' weights and other settings, and then a run of requests, failures, changes of health
//!   and ticks.
//! * **Must hold:** each step of the production code is a step of the model (`refining`). For example, a pick takes only
//!   a host that the model could have picked. A run that fails is shrunk.
//! * **Catches**, for example, a draining host that gets new requests (the mutant `draining-host-picked`).

use super::mapping::{Refining, refining, refining_with};
use crate::PROTOCOL;
use quorate::check::{Check, ProptestCheck};
use quorate::proptest::collection::vec;
use quorate::proptest::prelude::{Strategy, any};
use quorate::proptest::sample::select;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate_core::balance;
use quorate_model::balance::choose::{Choose, Panic, Policy};

#[inline]
pub(crate) fn register(registry: &mut Registry) {
    registry.add(picks_refine_the_model());
}

#[inline]
fn picks_refine_the_model() -> Check {
    let says =
        "8 requests to 2 to 5 weighted hosts, with changes of health, ejections, slow start and panic mode";
    let cases = (balancers(), any::<bool>());

    ProptestCheck::drawn(PROTOCOL, "picks", cases, picks, Form::serde().beside_specification())
        .scope("balance-picks", says)
        .steps(100)
        .rare(&["Look", "Health", "Drain", "Tick"])
        .into()
}

/// The production balancer with the settings of `model`, and the claim that it refines that model.
///
/// The proxy's default policy, `ADAPTIVE`, has no costs to weigh without a dispatcher. It must then pick as least requests does.
fn picks((model, is_adaptive): (Choose, bool)) -> Refining {
    if is_adaptive && model.policy == Policy::LeastRequests {
        refining_with(balance::Policy::ADAPTIVE, model, None)
    } else {
        refining(model, None)
    }
}

fn balancers() -> impl Strategy<Value = Choose> {
    let policies = select(vec![Policy::Random, Policy::TwoChoices, Policy::LeastRequests]);
    let settings = (policies, vec(0..=2_u8, 2..=5), select(vec![0, 50]), any::<bool>(), 0..=2_u8, 1..=2_u8);

    settings.prop_map(|(policy, weights, threshold, refuses, slow_start, failures)| Choose {
        changes: 4,
        ticks: 12,
        threshold,
        panic: if refuses { Panic::Refuse } else { Panic::Spread },
        slow_start: slow_start.min(longest_slow_start(&weights)),
        failures,
        ejected: 50,
        ..Choose::new(policy, &weights, 8)
    })
}

/// The sampled random numbers reach a host only if it has more than a twelfth of the total weight. A host that begins its
/// slow start has its own weight, while the others have a multiple of theirs.
fn longest_slow_start(weights: &[u8]) -> u8 {
    let total: u8 = weights.iter().sum();
    11 / total.max(1) - 1
}
