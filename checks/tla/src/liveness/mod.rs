//! [`Liveness`]: the temporal parts of the properties, and the fairness, as formulas of the harness.
//!
//! | file | contents |
//! |---|---|
//! | `translate.rs` | expands definitions and quantifiers, down to *atoms*: state predicates and actions |
//! | `scope.rs` | the values of the names around an atom |
//! | `atoms.rs` | evaluates the atoms on a step |
//!
//! The harness records the atoms of each step of a search, and looks for fair loops among them.
//!
//! Each counterexample is replayed against the formula and the fairness before it is shown. It has one of three
//! endings:
//!
//! * It stutters forever in its last state.
//! * It is a shortest run into a fair loop, followed by a short such loop.
//! * Its steps refute the property however the run goes on, as they can for `[](P => []Q)`.

mod atoms;
mod scope;
mod translate;

use crate::error::{Result, or_stop};
use crate::program::{Program, temporal_part};
use crate::source::Config;
use crate::stack::on_large_stack;
use crate::state::State;
use atoms::AtomTable;
use quorate::prelude::{Claims, Fairness, Model};
use quorate::spec::temporal::{Atoms, Conjunct};
use quorate::spec::{Bound, Gap, Liveness as Form, Remarks};
use translate::Translator;

pub(crate) struct Liveness {
    /// The id of each claim, and its formula. A claim is `Copy`, so the formula is never freed.
    claims: Vec<(String, &'static [Conjunct])>,
    pub fairness: Vec<Fairness>,
    atoms: AtomTable,
}

impl Liveness {
    /// What a search of the specification judges beyond the forms `P`, `[]P` and `[][A]_v`, if anything.
    pub(crate) fn of_search(program: &Program, is_safety_only: bool) -> Result<Option<Liveness>> {
        on_large_stack(|| {
            let mut translator = Translator::new(program, true);
            let claims = claims(&mut translator, &program.sources().config.properties, is_safety_only)?;
            if claims.is_empty() {
                return Ok(None);
            }

            let fairness = match &program.fairness {
                Some(formula) => translator.assumptions(formula)?,
                None => vec![Fairness::none()],
            };
            Ok(Some(Liveness { claims, fairness, atoms: translator.atoms }))
        })
    }

    /// The liveness of these properties, for a search of code. That has its own fairness.
    pub(crate) fn beside_code(program: &Program, properties: &[String]) -> Result<Liveness> {
        on_large_stack(|| {
            let mut translator = Translator::new(program, false);
            let claims = claims(&mut translator, properties, false)?;
            Ok(Liveness { claims, fairness: Vec::new(), atoms: translator.atoms })
        })
    }

    /// Adds what the result of a search says about its bounds and its reductions.
    pub(crate) fn add_remarks(&self, config: &Config, is_complete: bool, remarks: &mut Remarks) {
        let constraints = [&config.constraints[..], &config.action_constraints].concat().join(" and ");
        if !constraints.is_empty() {
            remarks.bounds.push(Bound::Note(format!(
                "liveness is judged only of the runs that stay within {constraints}"
            )));
        }

        let reductions = config.reductions().join(" and ");
        if !is_complete && !reductions.is_empty() {
            let why = format!(
                "it needs the states that {reductions} would merge; waive liveness by `--safety-only` or \
                 `Tla::safety_only`"
            );
            for (id, _) in &self.claims {
                remarks.gap(Gap::Unsupported { property: id.clone(), why: why.clone() });
            }
        }
    }

    pub(crate) fn add_claims<M: Model>(&self, claims: &mut Claims<M>) {
        for (id, conjuncts) in &self.claims {
            claims
                .named(id, "every fair run satisfies this property of the specification")
                .always(|_, _| false);
            claims.with_liveness(Some(Form::Formula(conjuncts)));
        }
    }

    /// The atoms that are true of a step.
    pub(crate) fn atoms(&self, before: &State, after: &State) -> Atoms {
        or_stop(match before.candidates() {
            [values] => self.atoms.of_step(&before.program, values, after.values()),
            _ => self.atoms.of_candidates(before),
        })
    }
}

fn claims(
    translator: &mut Translator<'_>,
    properties: &[String],
    is_safety_only: bool,
) -> Result<Vec<(String, &'static [Conjunct])>> {
    let program = translator.program;
    let mut claims = Vec::new();
    for name in properties {
        let Some(formula) = temporal_part(name, &program.resolver, is_safety_only)? else { continue };
        let has_other_claims = program.properties.iter().any(|property| property.name == *name);
        let id = if has_other_claims { format!("{name}-temporal") } else { name.clone() };
        claims.push((id, &*translator.conjuncts(name, &formula)?.leak()));
    }
    Ok(claims)
}
