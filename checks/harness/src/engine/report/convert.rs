//! Converts a search report to the types of another model. If all reports are converted to one model type, the
//! code that evaluates and prints them is compiled only once.

use super::{Ended, Finding, Report};
use crate::engine::hash_audit::Audit;
use crate::engine::soundness::determinism::Impurity;
use crate::verdict::{Run, Verdict};
use quorate_spec::Claim;
use stateright::Model;

/// Converts the states and actions of `M` to those of `N`.
pub(crate) struct Recast<M: Model, N: Model> {
    pub(crate) state: Box<dyn Fn(M::State) -> N::State>,
    pub(crate) action: Box<dyn Fn(M::Action) -> N::Action>,
}

impl<M: Model, N: Model> Recast<M, N> {
    /// Converts `report`. `claims` are the claims of `N`, which must be those of `M` in the same order.
    ///
    /// # Panics
    /// If the number of claims differs.
    pub(crate) fn report(&self, report: Report<M>, claims: &[Claim<N>]) -> Report<N> {
        assert_eq!(
            report.findings.len(),
            claims.len(),
            "the model has a different number of claims than in its search"
        );

        let mut findings = Vec::new();
        for finding in report.findings {
            let claim = claims[findings.len()];
            let verdict = self.verdict(finding.verdict);
            findings.push(Finding { claim, verdict, triggers: finding.triggers });
        }

        let mut impure = Vec::new();
        for impurity in report.impure {
            impure.push(self.impurity(impurity));
        }

        Report {
            findings,
            unique_states: report.unique_states,
            transitions: report.transitions,
            outside: report.outside,
            depth: report.depth,
            levels: report.levels,
            coverage: report.coverage,
            ended: self.ended(report.ended),
            cpu_seconds: report.cpu_seconds,
            wall_seconds: report.wall_seconds,
            store_bytes: report.store_bytes,
            collision_odds: report.collision_odds,
            audit: report.audit.map(|audit| self.audit(audit)),
            sample: self.audit(report.sample),
            asymmetries: report.asymmetries,
            merged: self.pair(report.merged),
            impure,
            looks: report.looks,
            endless: report.endless,
            remarks: report.remarks,
            declared: report.declared,
            optional: report.optional,
            runs_code: report.runs_code,
            deviations: report.deviations,
            has_postponed_graph: report.has_postponed_graph,
        }
    }

    fn run(&self, run: Run<M>) -> Run<N> {
        let mut steps = Vec::new();
        for (action, next) in run.steps {
            steps.push(((self.action)(action), (self.state)(next)));
        }
        Run { init: (self.state)(run.init), steps }
    }

    /// The same verdict, with its run converted to the types of `N`.
    fn verdict(&self, verdict: Verdict<M>) -> Verdict<N> {
        match verdict {
            Verdict::Complete { unique_states, depth, collision_odds } => {
                Verdict::Complete { unique_states, depth, collision_odds }
            }
            Verdict::Bounded { limit, frontier } => Verdict::Bounded { limit, frontier },
            Verdict::Violated(run) => Verdict::Violated(self.run(run)),
            Verdict::Reached(run) => Verdict::Reached(self.run(run)),
            Verdict::Unreached => Verdict::Unreached,
            Verdict::Vacuous => Verdict::Vacuous,
            Verdict::Unsound { why } => Verdict::Unsound { why },
        }
    }

    /// The same ending, with the run to a panic converted to the types of `N`.
    fn ended(&self, ended: Ended<M>) -> Ended<N> {
        match ended {
            Ended::Complete => Ended::Complete,
            Ended::Bounded { limit, frontier } => Ended::Bounded { limit, frontier },
            Ended::Panicked { message, run, during } => {
                Ended::Panicked { message, run: self.run(run), during: during.map(&self.action) }
            }
            Ended::Stopped => Ended::Stopped,
            Ended::Empty => Ended::Empty,
        }
    }

    fn pair(&self, pair: Option<(M::State, M::State)>) -> Option<(N::State, N::State)> {
        pair.map(|(one, other)| ((self.state)(one), (self.state)(other)))
    }

    fn audit(&self, audit: Audit<M>) -> Audit<N> {
        Audit {
            of: audit.of,
            hash_broken: audit.hash_broken,
            alike: self.pair(audit.alike),
            eq_broken: audit.eq_broken,
            apart: self.pair(audit.apart),
            compared: audit.compared,
        }
    }

    fn impurity(&self, impurity: Impurity<M>) -> Impurity<N> {
        let Impurity { says, at, values } = impurity;
        Impurity { says, at: at.map(&self.state), values: self.pair(values) }
    }
}
