//! Selects the mutants that the fast gate runs. The selection depends only on the contents of the checkout.

use super::patch::Mutant;
use super::record::Records;
use std::collections::BTreeSet;

/// The maximum number of mutants in one run of the fast gate. Each costs a search, and one of the unmodified core.
const MAX_MUTANTS: usize = 6;
/// The maximum number of search programs in one run of the fast gate. Each costs a full build.
const MAX_PROGRAMS: usize = 2;

/// Finds the mutants whose patch or patched code has changed since their recorded search. Returns those to
/// run now, and those that are left to the deep gate.
pub(super) fn changed<'a>(mutants: &'a [Mutant], records: &Records) -> (Vec<&'a Mutant>, Vec<&'a Mutant>) {
    let is_recorded = |mutant: &Mutant| {
        records.get(&mutant.id).is_some_and(|record| record.searched.fingerprint == mutant.fingerprint)
    };
    let mut changed: Vec<&Mutant> = mutants.iter().filter(|mutant| !is_recorded(mutant)).collect();
    // Rotate the list by a hash of the code, so that successive changes do not always select the same few
    // mutants.
    let fingerprints: String = changed.iter().map(|mutant| mutant.fingerprint.as_str()).collect();
    let offset = crc32fast::hash(fingerprints.as_bytes()) as usize % changed.len().max(1);
    changed.rotate_left(offset);
    let (mut programs, mut count) = (BTreeSet::new(), 0);
    changed.into_iter().partition(|mutant| {
        if programs.len() < MAX_PROGRAMS {
            programs.insert(mutant.program.clone());
        }
        let fits = count < MAX_MUTANTS && programs.contains(&mutant.program);
        count += usize::from(fits);
        fits
    })
}

#[cfg(test)]
mod tests {
    use super::super::record::{Record, Searched};
    use super::*;

    fn mutants(fingerprint: &str) -> Vec<Mutant> {
        let mutant = |n: usize| Mutant {
            id: n.to_string(),
            program: (n % 4).to_string(),
            fingerprint: fingerprint.to_owned(),
            ..Mutant::default()
        };
        (0..40).map(mutant).collect()
    }

    fn ids(mutants: &[&Mutant]) -> Vec<String> {
        mutants.iter().map(|mutant| mutant.id.clone()).collect()
    }

    #[test]
    fn only_mutants_with_a_new_fingerprint_run() {
        let mut all = mutants("old");
        let searched = Searched { bounds: String::new(), states: 1, fingerprint: "old".to_owned() };
        let records =
            all.iter().map(|mutant| (mutant.id.clone(), Record::new(mutant, searched.clone()))).collect();
        assert!(changed(&all, &records).0.is_empty());
        all[7].fingerprint = "new".to_owned();
        assert_eq!(ids(&changed(&all, &records).0), ["7"]);
    }

    #[test]
    fn the_number_of_selected_mutants_is_limited_and_the_choice_varies_with_the_code() {
        let (all, records) = (mutants("one"), Records::new());
        let (now, later) = changed(&all, &records);
        assert_eq!((now.len(), later.len()), (MAX_MUTANTS, 40 - MAX_MUTANTS));
        assert_eq!(now.iter().map(|mutant| &mutant.program).collect::<BTreeSet<_>>().len(), MAX_PROGRAMS);
        assert_ne!(ids(&now), ids(&changed(&mutants("another"), &records).0));
    }
}
