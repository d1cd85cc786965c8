//! Looks for a violation of each of several claims, in random runs within a model's bounds.
//!
//! A run goes on after a violation, and a panic ends only that run. So one defect can show all the claims that it breaks.

use super::untyped::{Action, State, Untyped};
use crate::simulate::Random;
use crate::steps;
use crate::user_code::guard::quietly;
use quorate_spec::{Claim, Claims, Shape, Spec, Truth};
use std::collections::BTreeMap;

/// The maximum number of steps in one run.
const DEPTH: usize = 200;

/// Each run gives each kind of action one of these weights, so that some runs postpone their timers or faults.
const WEIGHTS: [usize; 3] = [1, 6, 36];

struct Runs<'m> {
    model: &'m Untyped,
    /// The claims that no run has violated yet.
    open: Vec<Claim<Untyped>>,
    violated: Vec<String>,
    steps_left: u64,
}

/// The claims among `ids` that are violated within `steps` random steps.
pub(super) fn falsify(model: &Untyped, ids: &[&str], steps: u64) -> Vec<String> {
    let mut claims = Claims::default();
    model.claims(&mut claims);
    let open =
        claims.as_slice().iter().filter(|claim| ids.contains(&claim.id()) && claim.liveness().is_none());
    let mut runs = Runs { model, open: open.copied().collect(), violated: Vec::new(), steps_left: steps };
    let (initial, mut seeds) = (quietly(|| steps::initial(model)).unwrap_or_default(), Random::new(1));
    while runs.steps_left > 0 && !runs.open.is_empty() && !initial.is_empty() {
        runs.steps_left -= 1;
        let (state, random) = (&initial[seeds.below(initial.len())].1, Random::new(seeds.bits()));
        drop(quietly(|| runs.run(state.clone(), random)));
    }
    model.hooks().forget();
    runs.violated
}

impl Runs<'_> {
    fn run(&mut self, mut state: State, mut random: Random) {
        let (model, mut weights) = (self.model, BTreeMap::new());
        for _ in 0..DEPTH {
            self.judge(|claim| match claim.shape() {
                Shape::AtEnd(_) if steps::is_end_by(model, &state, steps::same_hash) => {
                    claim.at_end(model, &state)
                }
                _ => claim.at_state(model, &state),
            });
            let Some((action, next)) = step(model, &state, &mut weights, &mut random) else { return };
            self.steps_left = self.steps_left.saturating_sub(1);
            self.judge(|claim| claim.over_step(model, &state, &action, &next));
            state = next;
        }
    }

    /// Notes the claims that are broken. A claim that panics does not count.
    fn judge(&mut self, truth: impl Fn(&Claim<Untyped>) -> Truth) {
        let broken = self.open.extract_if(.., |claim| quietly(|| truth(claim)) == Ok(Truth::Broken));
        self.violated.extend(broken.map(|claim| claim.id().to_owned()));
    }
}

/// A random step from `state`, if there is one. `weights` holds this run's weight of each kind of action.
fn step(
    model: &Untyped,
    state: &State,
    weights: &mut BTreeMap<&'static str, usize>,
    random: &mut Random,
) -> Option<(Action, State)> {
    let mut offers = Vec::new();
    for action in steps::offers(model, state) {
        let weight =
            weights.entry(model.kind(&action).0).or_insert_with(|| WEIGHTS[random.below(WEIGHTS.len())]);
        offers.push((*weight, action));
    }
    while !offers.is_empty() {
        let (point, mut sum) = (random.below(offers.iter().map(|(weight, _)| weight).sum()), 0);
        let index = offers.iter().position(|(weight, _)| {
            sum += weight;
            point < sum
        })?;
        let (_, action) = offers.swap_remove(index);
        if let Some(next) = steps::take(model, state, action.clone()) {
            return Some((action, next));
        }
    }
    None
}
