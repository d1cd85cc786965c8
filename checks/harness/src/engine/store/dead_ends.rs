//! Counts the states that cannot reach a terminal state. `at_end` claims do not cover such states.
//!
//! The search records every step. Once it is complete, a backward walk from the terminal states finds the
//! states that can reach one. This is done only if there is an `at_end` claim, and costs eight bytes per
//! step.
//!
//! The *table* maps the fingerprint of each state found to a numeric *id*.

use super::visited::Table;

/// The maximum number of steps recorded (64 MB).
const MAX_STEPS: usize = 8_000_000;

/// The steps that one thread recorded in one level. A step is stored as (source id, target fingerprint),
/// because the target may not have an id yet.
#[derive(Default)]
pub(crate) struct Steps {
    steps: Vec<(u32, u128)>,
    ends: Vec<u32>,
    overflow: bool,
}

impl Steps {
    /// Records a step.
    #[inline]
    pub(crate) fn step(&mut self, from: u32, to: u128) {
        if self.steps.len() < MAX_STEPS {
            self.steps.push((from, to));
        } else {
            self.overflow = true;
        }
    }

    /// Records a terminal state.
    pub(crate) fn end(&mut self, id: u32) {
        self.ends.push(id);
    }
}

/// The examined part of the state graph.
#[derive(Default)]
pub(crate) struct Reach {
    from: Vec<u32>,
    to: Vec<u32>,
    ends: Vec<u32>,
    overflow: bool,
}

impl Reach {
    /// Whether more steps can be recorded.
    pub(crate) fn is_open(&self) -> bool {
        !self.overflow
    }

    /// Adds the steps that one thread recorded in a level. Every state of the next level must have its id by
    /// now.
    pub(crate) fn absorb(&mut self, steps: &mut Steps, table: &Table) {
        for (from, fingerprint) in steps.steps.drain(..) {
            if let Some(to) = table.find(fingerprint) {
                self.from.push(from);
                self.to.push(to);
            }
        }

        self.ends.append(&mut steps.ends);
        // A partial graph would give a wrong count, so it is freed.
        if self.from.len() > MAX_STEPS || steps.overflow {
            *self = Reach { overflow: true, ..Reach::default() };
        }
    }

    /// The number of states that cannot reach a terminal state. `states` is the total number of states, and
    /// `ids` is an exclusive upper bound on their ids.
    /// Returns `None` if there were too many steps to record.
    pub(crate) fn endless(&self, states: u64, ids: u32) -> Option<u64> {
        if self.overflow {
            return None;
        }

        // A counting sort by target, so that the predecessors of a state are adjacent.
        let mut starts = vec![0_u32; ids as usize + 1];
        for to in &self.to {
            starts[*to as usize + 1] += 1;
        }
        for id in 0..ids as usize {
            starts[id + 1] += starts[id];
        }

        let mut cursors = starts.clone();
        let mut predecessors = vec![0_u32; self.from.len()];
        for (from, to) in self.from.iter().zip(&self.to) {
            let cursor = &mut cursors[*to as usize];
            predecessors[*cursor as usize] = *from;
            *cursor += 1;
        }

        // Walk backwards from the terminal states.
        let mut reaches_end = vec![false; ids as usize];
        let mut open = Vec::new();
        let mut reaching = 0;
        let mut visit = |id: u32, open: &mut Vec<u32>| {
            if !reaches_end[id as usize] {
                reaches_end[id as usize] = true;
                reaching += 1;
                open.push(id);
            }
        };

        for id in &self.ends {
            visit(*id, &mut open);
        }
        while let Some(id) = open.pop() {
            let range = starts[id as usize] as usize..starts[id as usize + 1] as usize;
            for predecessor in &predecessors[range] {
                visit(*predecessor, &mut open);
            }
        }
        Some(states - reaching)
    }
}
