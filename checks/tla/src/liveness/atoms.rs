//! [`AtomTable`]: the state predicates and the actions of the temporal formulas, by number.
//!
//! A search asks about all steps of one state in a row, so each thread remembers what it knows of the last state. A fair
//! action is walked once for each state. That tells whether it is enabled, and which steps take it, under whatever name
//! `Next` lists them.

use crate::error::Result;
use crate::eval::{Context, Trail, Walk};
use crate::expr::Ref;
use crate::program::Program;
use crate::source::Node;
use crate::stack::on_large_stack;
use crate::state::State;
use crate::value::Sequence;
use quorate::spec::temporal::{Atoms, FairAction};
use std::cell::RefCell;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

thread_local! {
    static LATEST: RefCell<Known> = RefCell::default();
}

pub(super) struct AtomTable {
    /// It differs from that of every other table.
    id: u64,
    count: usize,
    /// Each with its text.
    predicates: Vec<(Atom, Node)>,
    /// All are false of a stutter.
    actions: Vec<Atom>,
    fair: Vec<FairAtoms>,
}

struct Atom {
    number: usize,
    /// The property or the specification in which it stands.
    name: String,
    expr: Ref,
}

/// The action of a `WF` or an `SF`.
pub(super) struct Fair {
    /// `<<A>>_v`, to be walked.
    pub step: Ref,
    /// Whether a given step of the search is such a step.
    pub test: Ref,
    /// That of the `ENABLED` that fairness implies.
    pub level: u8,
    /// Whether `A` is the next-state relation, so that the test is cheaper than the walk.
    pub is_next: bool,
}

struct FairAtoms {
    enabled: Atom,
    taken: Atom,
    level: u8,
    is_next: bool,
}

/// What is known of one state.
#[derive(Default)]
struct Known {
    /// The id of the table, and the digest of the state.
    key: Option<(u64, u128)>,
    /// The atoms of a stutter, which are true of every other step too.
    atoms: Atoms,
    /// The digest of each successor by a fair action, with the atom that says that the action is taken. It is sorted.
    successors: Vec<(u128, usize)>,
    /// The indices of the enabled fair actions that are tested on each step, as when they leave a variable open.
    tested: Vec<usize>,
}

impl AtomTable {
    pub(super) fn new() -> AtomTable {
        static TABLES: AtomicU64 = AtomicU64::new(0);
        let id = TABLES.fetch_add(1, Relaxed);
        AtomTable { id, count: 0, predicates: Vec::new(), actions: Vec::new(), fair: Vec::new() }
    }

    pub(super) fn add_predicate(&mut self, name: &str, text: &Node, expr: Ref) -> usize {
        let atom = self.numbered(name, expr);
        self.predicates.push_mut((atom, text.clone())).0.number
    }

    pub(super) fn add_action(&mut self, name: &str, test: Ref) -> usize {
        let atom = self.numbered(name, test);
        self.actions.push_mut(atom).number
    }

    pub(super) fn add_fair(&mut self, name: &str, is_strong: bool, fair: Fair) -> FairAction {
        let enabled = self.numbered(name, fair.step);
        let taken = self.numbered(name, fair.test);
        let action = FairAction { is_strong, enabled: enabled.number, taken: taken.number };
        self.fair.push(FairAtoms { enabled, taken, level: fair.level, is_next: fair.is_next });
        action
    }

    fn numbered(&mut self, name: &str, expr: Ref) -> Atom {
        self.count += 1;
        Atom { number: self.count - 1, name: name.to_owned(), expr }
    }

    pub(super) fn of_step(&self, program: &Program, before: &Sequence, after: &Sequence) -> Result<Atoms> {
        LATEST.with_borrow_mut(|known| {
            let key = Some((self.id, before.digest()));
            if known.key != key {
                known.key = None;
                on_large_stack(|| self.examine(program, before, known))?;
                known.key = key;
            }

            let mut atoms = known.atoms.clone();
            let digest = after.digest();
            if digest == before.digest() {
                return Ok(atoms);
            }

            let first = known.successors.partition_point(|(other, _)| *other < digest);
            for (_, taken) in known.successors[first..].iter().take_while(|(other, _)| *other == digest) {
                atoms.insert(*taken);
            }
            for atom in known.tested.iter().map(|index| &self.fair[*index].taken).chain(&self.actions) {
                if program.holds(&atom.name, &atom.expr, before, Some(after))? {
                    atoms.insert(atom.number);
                }
            }
            Ok(atoms)
        })
    }

    /// The state predicates that are true of all candidates. It is an error if one is true of only some.
    pub(super) fn of_candidates(&self, state: &State) -> Result<Atoms> {
        let mut atoms = Atoms::default();
        for (atom, text) in &self.predicates {
            let holds = |values: &Sequence| state.program.holds(&atom.name, &atom.expr, values, None);
            let truths = state.candidates().iter().map(holds).collect::<Result<Vec<_>>>()?;
            if truths.contains(&true) && truths.contains(&false) {
                return Err(text.error(&format!(
                    "in {} is true of only some candidates: pin the results of earlier steps, or use `starting_in`. \
                     The state is {}",
                    atom.name,
                    state.describe()
                )));
            }
            if truths[0] {
                atoms.insert(atom.number);
            }
        }
        Ok(atoms)
    }

    fn examine(&self, program: &Program, state: &Sequence, known: &mut Known) -> Result<()> {
        known.atoms = Atoms::default();
        known.successors.clear();
        known.tested.clear();

        for (atom, _) in &self.predicates {
            if program.holds(&atom.name, &atom.expr, state, None)? {
                known.atoms.insert(atom.number);
            }
        }

        for (index, FairAtoms { enabled, taken, level, is_next }) in self.fair.iter().enumerate() {
            let mut on_end = |context: &Context<'_>, _: &Trail<'_>| {
                known.atoms.insert(enabled.number);
                if *is_next || !context.has_whole_state() {
                    known.tested.push(index);
                    return Ok(true);
                }
                known.successors.push((context.reached_state()?.digest(), taken.number));
                Ok(false)
            };
            let walk =
                |context: &Context<'_>| Walk::new(&mut on_end).run(&enabled.expr, &context.enabling(*level));
            program
                .evaluator
                .in_state(state, walk)
                .map_err(|fault| program.error(&enabled.name, state, &fault))?;
        }
        known.successors.sort_unstable();
        Ok(())
    }
}
