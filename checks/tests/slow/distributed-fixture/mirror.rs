//! A tree whose leaves have the hash of their mirror images, which another process finds.

use quorate::prelude::*;
use std::hash::{Hash, Hasher};

const FIRST_LEAF: u32 = 1 << 16;

pub(crate) struct Mirror;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Number(u32);

impl Hash for Number {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let is_far_right = self.0 >= 2 * FIRST_LEAF - 4_000;
        hasher.write_u32(if is_far_right { 3 * FIRST_LEAF - 1 - self.0 } else { self.0 });
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Action {
    Descend(u32),
}

impl Model for Mirror {
    type State = Number;
    type Action = Action;

    fn init_states(&self) -> Vec<Number> {
        vec![Number(1)]
    }

    fn actions(&self, number: &Number, actions: &mut Vec<Action>) {
        if number.0 < FIRST_LEAF {
            actions.extend([0, 1].map(Action::Descend));
        }
    }

    fn next_state(&self, number: &Number, Action::Descend(bit): Action) -> Option<Number> {
        Some(Number(2 * number.0 + bit))
    }
}

impl Spec for Mirror {
    kinds!(Descend);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("safe", "the last leaf is not reached", |_, number| number.0 != 2 * FIRST_LEAF - 1);
    }
}
