//! The claims that need a mutant, and the record of the mutants that break them.

use crate::mutants::patch::Mutant;
use crate::results;
use anyhow::{Context, Result, bail, ensure};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fmt, fs};

pub(in crate::mutants) const RECORD: &str = "checks/mutants/claims.tsv";
pub(in crate::mutants) const EXEMPT: &str = "checks/mutants/exempt.tsv";
const HEADER: &str = "\
# The mutants that violate each property within the scope of each check. `quorate-ci claims --write` updates this file.
# protocol/kind/model/scope\tstates\tproperty=mutant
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
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.check, self.property)
    }
}

/// Claims, each with the id of a mutant.
pub(super) type Pairs = BTreeSet<(Claim, String)>;

pub(super) struct Ledger {
    /// The complete claims that are not exempt, with the pinned state counts of their checks.
    pub required: BTreeMap<Claim, String>,
    /// The number of claims that are exempt by name.
    pub exempt: usize,
    pub broken: Pairs,
    /// The recorded pairs whose check has changed its state count, or whose claim or mutant is gone.
    pub stale: Pairs,
}

fn rows(root: &Path, file: &str) -> Result<Vec<[String; 3]>> {
    let text = fs::read_to_string(root.join(file)).with_context(|| format!("cannot read {file}"))?;
    let row = |line: &str| match line.trim().split('\t').collect::<Vec<_>>()[..] {
        [one, two, three] => Ok([one, two, three].map(String::from)),
        _ => bail!("{file}: expected three fields separated by tabs, got {line:?}"),
    };
    text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).map(row).collect()
}

impl Ledger {
    pub(super) fn read(root: &Path, mutants: &[Mutant]) -> Result<Ledger> {
        let mut required = BTreeMap::new();
        for (check, (states, ids)) in results::complete(root)? {
            required.extend(
                ids.into_iter().map(|property| (Claim { check: check.clone(), property }, states.clone())),
            );
        }
        required.retain(|claim, _| claim.check.split('/').nth(1) != Some("planted"));
        let mut ledger = Ledger { required, exempt: 0, broken: Pairs::new(), stale: Pairs::new() };
        for [prefix, id, _reason] in rows(root, EXEMPT)? {
            let is_named = |claim: &Claim| claim.is_below(&prefix) && (id == "*" || id == claim.property);
            let count = ledger.required.extract_if(.., |claim, _| is_named(claim)).count();
            ensure!(count > 0, "{EXEMPT}: {prefix} has no complete property {id}");
            ledger.exempt += if id == "*" { 0 } else { count };
        }
        for [check, states, pairs] in rows(root, RECORD)? {
            for pair in pairs.split(' ') {
                let (property, id) = pair
                    .split_once('=')
                    .with_context(|| format!("{RECORD}: expected PROPERTY=MUTANT, got {pair:?}"))?;
                let claim = Claim { check: check.clone(), property: property.to_owned() };
                let is_current = ledger.required.get(&claim) == Some(&states)
                    && mutants.iter().any(|mutant| mutant.id == id);
                let pairs = if is_current { &mut ledger.broken } else { &mut ledger.stale };
                pairs.insert((claim, id.to_owned()));
            }
        }
        Ok(ledger)
    }

    /// Writes the record, without its stale pairs.
    pub(super) fn write(&self, root: &Path) -> Result<()> {
        let mut rows: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for (claim, id) in &self.broken {
            rows.entry((&claim.check, &self.required[claim]))
                .or_default()
                .push(format!("{}={id}", claim.property));
        }
        let rows =
            rows.iter().map(|((check, states), pairs)| format!("{check}\t{states}\t{}\n", pairs.join(" ")));
        Ok(fs::write(root.join(RECORD), HEADER.to_owned() + &rows.collect::<String>())?)
    }

    /// The required claims that no recorded mutant breaks.
    pub(super) fn open(&self) -> Vec<Claim> {
        let broken = BTreeSet::from_iter(self.broken.iter().map(|(claim, _)| claim));
        self.required.keys().filter(|claim| !broken.contains(claim)).cloned().collect()
    }

    /// Whether neither a search of its own nor a recorded claim detects the mutant.
    pub(super) fn is_undetected(&self, mutant: &Mutant) -> bool {
        let detects =
            |(claim, id): &(Claim, String)| *id == mutant.id && mutant.breaks.contains(&claim.property);
        !mutant.has_search() && !self.broken.iter().any(detects)
    }

    pub(super) fn problems(&self, mutants: &[Mutant]) -> Vec<String> {
        let mut problems =
            Vec::from_iter(self.open().iter().map(|claim| format!("{claim}: no recorded mutant breaks it")));
        let stale = BTreeSet::from_iter(self.stale.iter().map(|(claim, _)| &claim.check));
        problems.extend(stale.iter().map(|check| format!("{check}: its record is out of date")));
        let undetected = mutants.iter().filter(|mutant| self.is_undetected(mutant));
        problems.extend(
            undetected.map(|mutant| {
                format!("{}: is not recorded to break {}", mutant.id, mutant.breaks.join(" or "))
            }),
        );
        if !problems.is_empty() {
            problems.push(format!("run `quorate-ci claims --write`; if it finds no mutant, add one, or give a reason in {EXEMPT}"));
        }
        problems
    }
}
