//! Checks that the complete searches of production code can fail. Some mutant must violate each property of a model in one
//! of its checks, and each check must detect some mutant. A *claim* here is a property in one check.

pub(super) mod ledger;

use super::patch::{self, Mutant};
use super::schema::{Schema, VARIABLE};
use super::workspace::Workspace;
use crate::job::{Job, fail_on, print};
use anyhow::{Context, Result, ensure};
use ledger::{Claim, Ledger, Pairs, RECORD};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The numbers of random steps and of searched states with which a mutant is tried in one check.
type Effort = (u64, u64);

const EFFORTS: [Effort; 3] = [(1_500, 0), (20_000, 5_000), (0, 1_000_000)];

/// Compares the record with the pinned results and the patches. It runs no mutant.
pub(crate) fn step(job: &mut Job<'_>) -> Result<()> {
    let mutants = patch::read_all(job.root)?;
    let ledger = Ledger::read(job.root, &mutants)?;
    fail_on(&ledger.problems(&mutants))?;
    job.notes.push(summary(&ledger));
    Ok(())
}

/// The prefix `protocol/kind/model` of each check that has claims.
pub(crate) fn models(job: &mut Job<'_>) -> Result<Vec<String>> {
    let ledger = Ledger::read(job.root, &patch::read_all(job.root)?)?;
    let model = |claim: &Claim| Vec::from_iter(claim.check.split('/').take(3)).join("/");
    let models: BTreeSet<String> = ledger.claims.iter().map(model).collect();
    Ok(Vec::from_iter(models))
}

/// Runs the recorded mutants of one of the [`models`].
pub(crate) fn run_model(job: &mut Job<'_>, model: &str) -> Result<()> {
    run(job, &[model.to_owned()], false)
}

/// Drops the recorded pairs whose claim or mutant is gone.
pub(crate) fn drop_stale(root: &Path) -> Result<()> {
    Ledger::read(root, &patch::read_all(root)?)?.write(root)
}

fn summary(ledger: &Ledger) -> String {
    format!("each property and each check has a mutant, in {} recorded pairs", ledger.broken.len())
}

/// Runs the recorded mutants of the checks below `prefixes`, or of all checks. With `write` it looks for the missing mutants
/// instead, and updates the record.
pub(crate) fn run(job: &Job<'_>, prefixes: &[String], write: bool) -> Result<()> {
    let root = job.root;
    let mutants = patch::read_all(root)?;
    let mut ledger = Ledger::read(root, &mutants)?;
    for prefix in prefixes {
        ensure!(
            ledger.claims.iter().any(|claim| claim.is_below(prefix)),
            "no check of production code is below {prefix}"
        );
    }

    let workspace = Workspace::open(job)?;
    let schema = Schema::new(root, &mutants)?;
    for Mutant { id, .. } in mutants.iter().filter(|mutant| !mutant.has_search()) {
        ensure!(
            schema.ids.contains(id),
            "{id}: a patch without `scope` may change only the bodies of plain functions"
        );
    }

    let mut runner = Runner { workspace, schema, programs: BTreeMap::new(), tried: BTreeSet::new() };
    let is_named =
        |claim: &Claim| prefixes.is_empty() || prefixes.iter().any(|prefix| claim.is_below(prefix));
    let mut problems = Vec::new();
    if write {
        find(root, &mut runner, &mut ledger, &mutants, &is_named)?;
    } else {
        let recorded = ledger.broken.iter().filter(|(claim, _)| is_named(claim)).cloned().collect();
        for (claim, id) in unconfirmed(&mut runner, &mutants, recorded)? {
            problems.push(format!("{claim}: {id} no longer breaks it; delete that pair from {RECORD}"));
        }
    }
    problems.extend(ledger.problems(&mutants));
    fail_on(&problems).inspect(|()| print(&summary(&ledger)))
}

/// The `pairs` whose mutant does not break their claim with any effort.
fn unconfirmed(runner: &mut Runner<'_>, mutants: &[Mutant], mut pairs: Pairs) -> Result<Pairs> {
    for effort in EFFORTS {
        for mutant in mutants {
            let own = pairs.iter().filter(|(_, id)| *id == mutant.id);
            let claims = own.map(|(claim, _)| claim.clone()).collect();
            for confirmed in runner.falsify(mutant, claims, effort)? {
                pairs.remove(&confirmed);
            }
        }
    }
    Ok(pairs)
}

/// Looks for the pairs that the record needs. It writes the record after each round, so that an interruption loses little.
fn find(
    root: &Path,
    runner: &mut Runner<'_>,
    ledger: &mut Ledger,
    mutants: &[Mutant],
    is_named: &dyn Fn(&Claim) -> bool,
) -> Result<()> {
    let [brief, longer, exhaustive] = EFFORTS;
    // The mutants without a search of their own come first, because they are written to break a property in many scopes.
    let mut mutants = Vec::from_iter(mutants);
    mutants.sort_by_key(|mutant| mutant.has_search());
    for (effort, tries_all) in [(brief, false), (longer, false), (brief, true), (exhaustive, false)] {
        for &mutant in &mutants {
            let fits = |claim: &&Claim| {
                (tries_all || mutant.breaks.contains(&claim.property))
                    && is_named(claim)
                    && may_run(claim, mutant)
            };
            let needed = ledger.claims.iter().filter(fits).filter(|claim| ledger.needs(claim, mutant));
            for pair in runner.falsify(mutant, needed.cloned().collect(), effort)? {
                // One pair may close the gap for which several claims were tried.
                if ledger.needs(&pair.0, mutant) {
                    ledger.broken.insert(pair);
                }
            }
        }
        ledger.write(root)?;
        print(&format!("{} pairs are recorded", ledger.broken.len()));
    }
    Ok(())
}

/// Whether the mutant patches the claim's protocol, or code that all protocols share. The node contains every protocol.
fn may_run(claim: &Claim, mutant: &Mutant) -> bool {
    if claim.protocol() == "node" {
        return true;
    }

    let others = ["balance", "lock", "node", "paxos"].into_iter().filter(|other| *other != claim.protocol());
    mutant
        .files
        .keys()
        .any(|file| !others.clone().any(|other| file.starts_with(&format!("impl/core/src/{other}/"))))
}

struct Runner<'a> {
    workspace: Workspace<'a>,
    schema: Schema,
    /// The programs that are built, by protocol.
    programs: BTreeMap<String, PathBuf>,
    tried: BTreeSet<(Claim, String, Effort)>,
}

impl Runner<'_> {
    /// The `claims` that the mutant violates. Skips those that it has tried with this effort.
    fn falsify(
        &mut self,
        Mutant { id, .. }: &Mutant,
        mut claims: Vec<Claim>,
        effort: Effort,
    ) -> Result<Pairs> {
        claims.retain(|claim| {
            self.schema.ids.contains(id) && self.tried.insert((claim.clone(), id.clone(), effort))
        });
        let mut broken = Pairs::new();
        for claims in claims.chunk_by(|one, other| one.protocol() == other.protocol()) {
            let violated = self.violated(id, claims, effort)?;
            // The gate searches the unmodified core anyway, but it does not repeat these random runs.
            let unmutated = self.violated("", &violated, EFFORTS[0])?;
            fail_on(&Vec::from_iter(
                unmutated.iter().map(|claim| format!("{claim}: is violated without a mutant")),
            ))?;
            broken.extend(violated.into_iter().map(|claim| (claim, id.clone())));
        }
        Ok(broken)
    }

    /// Runs the program of one protocol on a mutant, or on none if `id` is empty.
    fn violated(&mut self, id: &str, claims: &[Claim], (steps, states): Effort) -> Result<Vec<Claim>> {
        let Some(protocol) = claims.first().map(Claim::protocol) else { return Ok(Vec::new()) };
        if !self.programs.contains_key(protocol) {
            let program = self.workspace.build(&format!("checks-{protocol}"), &self.schema.files)?;
            self.programs.insert(protocol.to_owned(), program);
        }
        // A mutant may loop or allocate without end, so its processor seconds and its kilobytes are limited.
        let mut command = self.workspace.job.command("sh")?;
        command
            .args(["-c", r#"ulimit -t 300; ulimit -v 4000000; exec "$0" falsify "$@""#])
            .arg(&self.programs[protocol]);
        command
            .args([steps, states].map(|number| number.to_string()))
            .args(claims.iter().map(Claim::to_string));
        let output = command.env(VARIABLE, id).output().context("cannot run sh")?;
        if !output.status.success() {
            let errors = String::from_utf8_lossy(&output.stderr);
            ensure!(!id.is_empty(), "the checks of {protocol} fail without a mutant: {errors}");
            print(&format!("{id}: the checks of {protocol} ended early ({})", output.status));
        }
        let printed = String::from_utf8_lossy(&output.stdout);
        let lines = BTreeSet::from_iter(printed.lines());
        Ok(claims.iter().filter(|claim| lines.contains(claim.to_string().as_str())).cloned().collect())
    }
}
