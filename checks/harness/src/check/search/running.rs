//! Runs a [`Search`], hands its report to the rule, and writes the traces.

use super::after_cut::Beginning;
use super::omitted::Omitted;
use super::typed::{Searched, Typed};
use super::with_atomic_writes::search_after_cut;
use super::{Search, with_deviations};
use crate::check::live::{AnyLive, Live, LiveModel, Untyped};
use crate::check::{Check, Context, Property};
use crate::engine::{Deviations, Ended, Limits, Options, Report, Stop, Store, assumptions};
use crate::judge::{Expect, Identity, Outcome, Terms};
use crate::trace::{CheckInfo, NO_PANIC, explain_growth};
use crate::user_code::guard::quietly;
use crate::user_code::stated;
use crate::verdict::{Run, Verdict};
use quorate_spec::{Bound, Fairness, Spec};
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

impl<M> From<Search<M>> for Check
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    fn from(search: Search<M>) -> Check {
        let Search { model, form, terms, stop, limits, rust, uncompared, symmetric } = search;
        let live = Live::with(Arc::clone(&model), form, terms.identity.clone(), rust, None);
        let typed = Arc::new(Typed { model, written: form.written, symmetric });
        Registered { typed, live: live.untyped, terms, stop, limits, uncompared }.into_check()
    }
}

/// A search in a registry, without the types of its model.
#[derive(Clone)]
struct Registered {
    typed: Arc<dyn Searched>,
    live: Arc<AnyLive>,
    terms: Terms,
    stop: Stop,
    limits: Limits,
    uncompared: &'static [&'static str],
}

impl Registered {
    fn into_check(self) -> Check {
        // A panic of the model is ignored here; it occurs again when the check runs, and is reported there.
        let properties = Property::all(quietly(|| self.live.claims()).unwrap_or_default(), &self.terms);
        let is_bounded = self.terms.identity.deviations().is_some();

        let own = self.clone();
        let check = Check::custom(self.terms.identity.clone(), properties, move |context, stem| {
            own.run(context, stem)
        });
        Check {
            tier: self.terms.tier,
            live: Some(Arc::<AnyLive>::clone(&self.live)),
            unsplit: is_bounded.then_some("a search with a bound on deviations is not split"),
            with_deviations: Some(Box::new(move |max| {
                Registered { terms: with_deviations(&self.terms, max), ..self.clone() }.into_check()
            })),
            ..check
        }
    }

    fn run(&self, context: &Context, stem: &str) -> Outcome {
        let Identity { protocol, model, .. } = &self.terms.identity;
        let has_length = |expect: &Expect| matches!(expect, Expect::Reachable { steps: Some(_) });
        let options = Options {
            stop: self.stop,
            limits: self.limits.or(context.limits),
            shortest_witnesses: self.terms.expect.values().any(has_length),
            ..context.options(&format!("{protocol} {model}"))
        };

        let running = Running {
            terms: &context.apply_to(&self.terms),
            live: &self.live,
            search: &|options, deviations| self.search(options, deviations),
            growth: &|| self.typed.growth(),
            test_within: &|max, _| format!("add `.deviations({max})` to the `Search`"),
            saves_witnesses: true,
            context,
            stem,
        };
        let beginning = Beginning::now(&options.limits);
        let mut report = self.search(&options, self.terms.identity.deviations().map(Into::into));
        running.conclude(&mut report, &options, &beginning)
    }

    fn search(&self, options: &Options, deviations: Option<Deviations>) -> Report<Untyped> {
        let claims = stated::claims(&self.live.model);
        let claims = claims.as_slice();

        let why_unreduced = if claims.iter().any(|claim| claim.liveness().is_some()) {
            Some("liveness needs every cycle")
        } else {
            (options.store == Store::Audit).then_some("an audit compares every state")
        };
        if why_unreduced.is_none()
            && deviations.is_none()
            && let Some(report) = self.typed.search_symmetric(options, claims)
        {
            return report;
        }

        let omitted = Omitted::new(&self.live, self.uncompared);
        let mut report = self.typed.search(options, deviations, claims, &omitted);
        omitted.add_to(&mut report);
        if let Some(why) = why_unreduced.filter(|_| self.typed.has_symmetry()) {
            report.remarks.statistics.push(format!("the symmetry reduction is off, because {why}"));
        }
        report
    }
}

/// What follows the first search of a check, in a registry or in a test.
pub(crate) struct Running<'a> {
    pub(crate) terms: &'a Terms,
    /// The model, which records the traces.
    pub(crate) live: &'a AnyLive,
    pub(crate) search: &'a dyn Fn(&Options, Option<Deviations>) -> Report<Untyped>,
    /// The model's own reason why its states may be infinite.
    pub(crate) growth: &'a dyn Fn() -> Option<String>,
    /// Words the check that has this bound on deviations, and has given this report.
    pub(crate) test_within: &'a dyn Fn(u8, &Report<Untyped>) -> String,
    /// Whether a run that reaches a `sometimes` claim gets a trace.
    pub(crate) saves_witnesses: bool,
    pub(crate) context: &'a Context,
    /// The prefix of the names of the files that the check writes.
    pub(crate) stem: &'a str,
}

impl Running<'_> {
    /// The outcome of a search with these options. If a limit has cut it, further searches look for a counterexample.
    pub(crate) fn conclude(
        &self,
        report: &mut Report<Untyped>,
        options: &Options,
        beginning: &Beginning,
    ) -> Outcome {
        let model = &self.live.model;
        let form = self.live.form;
        if self.terms.identity.deviations().is_none() {
            let options = Options { limits: beginning.remaining(options.limits), ..options.clone() };
            search_after_cut((model, form), report, &options, &|options| (self.search)(options, None));
        }

        let mut outcome = self.decide(self.terms, report);
        self.add_fairness(report, &mut outcome);
        self.attach_traces(report, &mut outcome);

        if report.is_too_large() && !outcome.is_pass() {
            self.look_further(report, options, beginning, &mut outcome);
            let growth = explain_growth(model, form, self.growth);
            outcome.advice.extend(growth.iter().flat_map(|why| why.lines()).map(str::to_owned));
        }
        outcome
    }

    /// Lists the assumptions among the bounds of each liveness claim.
    fn add_fairness(&self, report: &Report<Untyped>, outcome: &mut Outcome) {
        for finding in report.findings.iter().filter(|finding| finding.claim.liveness().is_some()) {
            let mut all =
                Vec::from_iter(assumptions(self.live.model.fairness()).iter().map(Fairness::to_string));
            for bound in &report.remarks.bounds {
                if let Bound::Assumed(unstated) = bound {
                    all.push(unstated.clone());
                }
            }
            if let Some(result) =
                outcome.results.iter_mut().find(|result| result.property == finding.claim.id())
            {
                result.bounds.insert("fairness".to_owned(), all.into());
            }
        }
    }

    /// Writes the trace of each run of `report` that has a result in `outcome`.
    pub(super) fn attach_traces(&self, report: &Report<Untyped>, outcome: &mut Outcome) {
        let mut attach = |id: &str, run: &Run<Untyped>, panic: Option<String>| {
            let about = CheckInfo {
                property: id.to_owned(),
                panic,
                exhaustive: report.ended.is_complete(),
                ..self.live.about()
            };
            let file = self.context.trace_file(self.stem, id);
            outcome.attach(id, about, |about| self.live.save(&|| run.clone(), about, self.context, file));
        };

        for finding in &report.findings {
            match &finding.verdict {
                Verdict::Violated(run) => attach(finding.claim.id(), run, None),
                Verdict::Reached(run) if self.saves_witnesses => attach(finding.claim.id(), run, None),
                _ => {}
            }
        }
        if let Ended::Panicked { message, run, .. } = &report.ended {
            attach(NO_PANIC, run, Some(message.clone()));
        }
    }
}
