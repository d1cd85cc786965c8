//! Temporal formulas, for a model that is read from a language such as TLA+.
//!
//! A formula is made of numbered *atoms*, which the hook `atoms` evaluates on a step. An atom about
//! one state reads the state before the step. Every state may also *stutter*, by a step to itself, and a formula must
//! not depend on how often a run stutters before its next step.

/// A formula of linear temporal logic, without a next-step operator.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Temporal {
    /// The atom with this number is true of the first step.
    Atom(usize),
    /// The formula is false.
    Not(Box<Temporal>),
    /// All parts are true.
    And(Vec<Temporal>),
    /// Some part is true.
    Or(Vec<Temporal>),
    /// The formula is true from every step on.
    Always(Box<Temporal>),
    /// The formula is true from some step on.
    Eventually(Box<Temporal>),
    /// An action is treated fairly.
    Fair(FairAction),
}

/// Weak or strong fairness of an action, by two atoms.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FairAction {
    /// Whether it suffices that the action is enabled again and again.
    pub is_strong: bool,
    /// The atom that says whether a state enables the action. It must not read the state after the step.
    pub enabled: usize,
    /// The atom that says whether a step takes the action.
    pub taken: usize,
}

/// One of the formulas that a claim demands of every fair run.
#[derive(PartialEq, Eq, Debug)]
pub struct Conjunct {
    /// The formula.
    pub formula: Temporal,
    /// The sentence that says that it is false.
    pub reason: String,
    /// The file and the line of its text.
    pub place: String,
}

impl Temporal {
    /// The formula that is always true, or always false.
    pub fn constant(truth: bool) -> Temporal {
        if truth { Temporal::And(Vec::new()) } else { Temporal::Or(Vec::new()) }
    }

    /// The opposite formula.
    #[must_use]
    pub fn negated(self) -> Temporal {
        Temporal::Not(Box::new(self))
    }

    /// `[]self`
    #[must_use]
    pub fn always(self) -> Temporal {
        Temporal::Always(Box::new(self))
    }

    /// `<>self`
    #[must_use]
    pub fn eventually(self) -> Temporal {
        Temporal::Eventually(Box::new(self))
    }
}

impl FairAction {
    /// The same demand, in terms of `[]` and `<>`.
    pub fn definition(self) -> Temporal {
        let disabled = Temporal::Atom(self.enabled).negated();
        let taken = Temporal::Atom(self.taken);
        if self.is_strong {
            Temporal::Or(vec![disabled.always().eventually(), taken.eventually().always()])
        } else {
            Temporal::Or(vec![disabled, taken]).eventually().always()
        }
    }
}

/// The atoms that are true of a step.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Atoms {
    /// A bit for each of the first 64 atoms, so that most sets need no allocation.
    first: u64,
    /// Its last word is never 0, so equal sets have equal fields.
    later: Vec<u64>,
}

impl Atoms {
    /// Adds an atom.
    #[inline]
    pub fn insert(&mut self, atom: usize) {
        let Some(word) = (atom / 64).checked_sub(1) else {
            self.first |= 1 << atom;
            return;
        };
        self.later.resize(self.later.len().max(word + 1), 0);
        self.later[word] |= 1 << (atom % 64);
    }

    /// Whether an atom is true.
    #[inline]
    pub fn contains(&self, atom: usize) -> bool {
        let word = match (atom / 64).checked_sub(1) {
            None => self.first,
            Some(word) => self.later.get(word).copied().unwrap_or(0),
        };
        word >> (atom % 64) & 1 == 1
    }
}
