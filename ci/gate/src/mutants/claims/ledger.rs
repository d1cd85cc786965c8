//! The record of the mutants that break claims, and the rule for which claims need one.

use crate::mutants::patch::Mutant;
use crate::results;
use anyhow::{Context, Result, ensure};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fmt, fs};

pub(in crate::mutants) const RECORD: &str = "checks/mutants/claims.tsv";
pub(in crate::mutants) const EXEMPT: &str = "checks/mutants/exempt.tsv";
const HEADER: &str = "\
# A mutant for each property of a model, and one for each check. `quorate-ci claims --write` updates this file.
# protocol/kind/model/scope\tproperty=mutant
";

/// A property in one check.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Claim {
    pub check: String,
    pub property: String,
}

impl Claim {
    /// Whether the check's identity is `prefix`, or continues it after a slash.
    pub(super) fn is_below(&self, prefix: &str) -> bool {
        Path::new(&self.check).starts_with(prefix)
    }

    pub(super) fn protocol(&self) -> &str {
        self.check.split('/').next().unwrap_or_default()
    }

    /// The protocol, the model and the id. An id such as `refines` is another property in each model.
    fn property_of_model(&self) -> [&str; 3] {
        [self.protocol(), self.check.split('/').nth(2).unwrap_or_default(), &self.property]
    }
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.check, self.property)
    }
}

/// Claims, each with the id of a mutant.
pub(super) type Pairs = BTreeSet<(Claim, String)>;

pub(super) struct Ledger {
    /// The complete claims that are not exempt. Each of their properties, and each of their checks, needs a mutant.
    pub claims: BTreeSet<Claim>,
    pub broken: Pairs,
    /// The recorded pairs whose claim or mutant is gone.
    stale: Pairs,
}

fn rows<const N: usize>(root: &Path, file: &str) -> Result<Vec<[String; N]>> {
    let text = fs::read_to_string(root.join(file)).with_context(|| format!("cannot read {file}"))?;
    let row = |line: &str| {
        let fields = Vec::from_iter(line.trim().split('\t').map(String::from));
        let row = fields.try_into().ok();
        row.with_context(|| format!("{file}: expected {N} fields separated by tabs, got {line:?}"))
    };
    text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).map(row).collect()
}

/// The claims that are pinned as complete, without planted defects and exemptions.
fn complete_claims(root: &Path) -> Result<BTreeSet<Claim>> {
    let mut claims = BTreeSet::new();
    for (check, ids) in results::complete(root)? {
        claims.extend(ids.into_iter().map(|property| Claim { check: check.clone(), property }));
    }
    claims.retain(|claim| claim.check.split('/').nth(1) != Some("planted"));

    for [prefix, id, _reason] in rows(root, EXEMPT)? {
        let is_named = |claim: &Claim| claim.is_below(&prefix) && (id == "*" || id == claim.property);
        let count = claims.extract_if(.., is_named).count();
        ensure!(count > 0, "{EXEMPT}: {prefix} has no complete property {id}");
    }
    Ok(claims)
}

impl Ledger {
    pub(super) fn read(root: &Path, mutants: &[Mutant]) -> Result<Ledger> {
        let mut ledger = Ledger { claims: complete_claims(root)?, broken: Pairs::new(), stale: Pairs::new() };
        for [check, pairs] in rows(root, RECORD)? {
            for pair in pairs.split(' ') {
                let (property, id) = pair
                    .split_once('=')
                    .with_context(|| format!("{RECORD}: expected PROPERTY=MUTANT, got {pair:?}"))?;
                let claim = Claim { check: check.clone(), property: property.to_owned() };
                let is_current =
                    ledger.claims.contains(&claim) && mutants.iter().any(|mutant| mutant.id == id);
                let pairs = if is_current { &mut ledger.broken } else { &mut ledger.stale };
                pairs.insert((claim, id.to_owned()));
            }
        }
        Ok(ledger)
    }

    /// Drops the stale pairs, and writes the record.
    pub(super) fn write(&mut self, root: &Path) -> Result<()> {
        self.stale.clear();
        let mut rows: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for (claim, id) in &self.broken {
            rows.entry(&claim.check).or_default().push(format!("{}={id}", claim.property));
        }
        let rows = rows.iter().map(|(check, pairs)| format!("{check}\t{}\n", pairs.join(" ")));
        Ok(fs::write(root.join(RECORD), HEADER.to_owned() + &rows.collect::<String>())?)
    }

    fn has_mutant_for_check(&self, claim: &Claim) -> bool {
        self.broken.iter().any(|(broken, _)| broken.check == claim.check)
    }

    fn has_mutant_for_property(&self, claim: &Claim) -> bool {
        let mut namesakes = self.broken.iter().filter(|(broken, _)| broken.property == claim.property);
        namesakes.any(|(broken, _)| broken.property_of_model() == claim.property_of_model())
    }

    /// Whether the record needs a pair of this claim and this mutant: for the check, for the property, or to detect the
    /// mutant at all.
    pub(super) fn needs(&self, claim: &Claim, mutant: &Mutant) -> bool {
        !self.has_mutant_for_check(claim)
            || !self.has_mutant_for_property(claim)
            || (mutant.breaks.contains(&claim.property) && self.is_undetected(mutant))
    }

    /// Whether neither a search of its own nor a recorded claim detects the mutant.
    fn is_undetected(&self, mutant: &Mutant) -> bool {
        let detects =
            |(claim, id): &(Claim, String)| *id == mutant.id && mutant.breaks.contains(&claim.property);
        !mutant.has_search() && !self.broken.iter().any(detects)
    }

    pub(super) fn problems(&self, mutants: &[Mutant]) -> Vec<String> {
        let mut problems = BTreeSet::new();
        for claim in &self.claims {
            if !self.has_mutant_for_check(claim) {
                problems
                    .insert(format!("{}: no recorded mutant breaks a property of this check", claim.check));
            }
            if !self.has_mutant_for_property(claim) {
                let [protocol, model, id] = claim.property_of_model();
                problems.insert(format!("{protocol} {model}: no recorded mutant breaks {id}"));
            }
        }
        for (claim, id) in &self.stale {
            problems.insert(format!("{claim}: is recorded with {id}, but the claim or the mutant is gone"));
        }
        for Mutant { id, breaks, .. } in mutants.iter().filter(|mutant| self.is_undetected(mutant)) {
            problems.insert(format!("{id}: is not recorded to break {}", breaks.join(" or ")));
        }

        let mut problems = Vec::from_iter(problems);
        if !problems.is_empty() {
            problems.push(format!("run `quorate-ci claims --write`; if it finds no mutant, add one, or give a reason in {EXEMPT}"));
        }
        problems
    }
}
