//! What a check says besides its verdicts. Each remark is a value, and is worded only when it is printed.

mod bound;
mod gap;
mod reduction;

pub use bound::Bound;
pub use gap::Gap;
pub use reduction::Reduction;

/// What a model adds to the result of a check.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Remarks {
    /// What a pass leaves open, because the method or the user has fixed that.
    pub bounds: Vec<Bound>,
    /// What had to happen, and how often it did. Each that never did is a gap.
    pub demands: Vec<Demand>,
    /// The premises of the check that have turned out false, one sentence each. Nothing waives these.
    pub failures: Vec<String>,
    /// What may help with a failure, one sentence each.
    pub advice: Vec<String>,
    /// The ways in which a search has left out states.
    pub reductions: Vec<Reduction>,
    /// Figures for `check --verbose`, one line each.
    pub statistics: Vec<String>,
    /// Whether the search disproved one of its own assumptions. If so, its result is discarded, and the search
    /// restarts with the model's corrected assumptions.
    pub again: bool,
}

/// Something that must happen in a check, such as a kind of step.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Demand {
    /// The gap that the check has if it never happens.
    pub gap: Gap,
    /// How often it has happened.
    pub count: u64,
    /// Whether the model insists on it.
    pub need: Need,
}

/// Whether a model insists on a [`Demand`]. The strictest value is the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Need {
    /// It must happen, unless the check waives it.
    Required,
    /// The model or its mapping has waived it, for this reason.
    Waived(&'static str),
    /// Nobody has asked for it.
    Optional,
}

impl Remarks {
    /// Demands something that has happened `count` times.
    pub fn demand(&mut self, gap: Gap, count: u64) {
        self.demands.push(Demand { gap, count, need: Need::Required });
    }

    /// Adds a gap that the check has observed.
    pub fn gap(&mut self, gap: Gap) {
        self.demand(gap, 0);
    }

    /// The demands that are required, and were never met.
    pub fn gaps(&self) -> impl Iterator<Item = &Gap> {
        let unmet = self.demands.iter().filter(|demand| demand.count == 0 && demand.need == Need::Required);
        unmet.map(|demand| &demand.gap)
    }

    /// Adds the remarks on other runs of the same check. What one of them has done is no gap for the others.
    pub fn merge(&mut self, other: Remarks) {
        for demand in other.demands {
            match self.demands.iter_mut().find(|known| known.gap.has_subject_of(&demand.gap)) {
                Some(known) => {
                    known.count += demand.count;
                    known.need = known.need.min(demand.need);
                    // Of two scripts, the one that got further says more.
                    if demand.gap > known.gap {
                        known.gap = demand.gap;
                    }
                }
                None => self.demands.push(demand),
            }
        }

        add_new(&mut self.bounds, other.bounds);
        add_new(&mut self.failures, other.failures);
        add_new(&mut self.advice, other.advice);
        add_new(&mut self.reductions, other.reductions);
        add_new(&mut self.statistics, other.statistics);
        self.again |= other.again;
    }

    /// The bounds, the advice and the statistics in words.
    pub fn lines(&self) -> Vec<String> {
        let bounds = self.bounds.iter().map(Bound::to_string);
        bounds.chain(self.advice.iter().chain(&self.statistics).cloned()).collect()
    }
}

fn add_new<T: PartialEq>(known: &mut Vec<T>, others: Vec<T>) {
    for other in others {
        if !known.contains(&other) {
            known.push(other);
        }
    }
}
