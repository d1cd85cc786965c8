//! Decides whether the faults that a check has asked for have taken effect. A pass says nothing about the others.

use super::features::{has_fresh_statics, list};
use super::run::{Fault, Run, WrittenFile, plural};
use super::settings::Settings;
use std::collections::BTreeSet;

const SHARED_STATICS: &str = "a server crashes, but its statics survive, so data that it keeps only there would count as \
                              saved. Give each start of a host its own statics, with `intercept_io!(unsafe \
                              fresh_statics)`. If the rules of that form do not hold, and no static has data that a \
                              crash should lose, add `.allow_shared_statics()`";

/// What the faults of all runs so far have done.
#[derive(Default)]
pub(super) struct Effects {
    /// How often each [`Fault`] has struck in one run, at most.
    strikes: [u8; Fault::ALL.len()],
    has_crash: bool,
    outages: BTreeSet<String>,
    written_files: BTreeSet<WrittenFile>,
}

impl Effects {
    pub(super) fn add(&mut self, run: &Run) {
        for (most, count) in self.strikes.iter_mut().zip(run.strikes) {
            *most = count.max(*most);
        }
        self.has_crash |= run.has_crash;
        self.outages.extend(run.outages.iter().cloned());
        self.written_files.extend(run.written_files.iter().cloned());
    }

    fn strikes(&self, fault: Fault) -> u8 {
        self.strikes[fault as usize]
    }

    /// Whether some run has used the whole budget of `fault`, or that of another kind that `faults` allows with it.
    pub(super) fn has_spent(&self, settings: &Settings, fault: Fault) -> bool {
        let is_spent = |fault| self.strikes(fault) >= settings.budget(fault);
        is_spent(fault) || !settings.names(fault) && settings.unnamed_faults().any(is_spent)
    }

    /// The reasons why a check in which no run fails must not pass.
    pub(super) fn objections(&self, settings: &Settings) -> Vec<String> {
        let mut objections = Vec::new();
        for fault in Fault::ALL.into_iter().filter(|fault| settings.names(*fault)) {
            let (method, need) = fault.method_and_need();
            objections.extend(unmet_budget(
                settings,
                method,
                settings.budget(fault),
                self.strikes(fault),
                need,
            ));
        }
        if let Some(fault) = settings.unnamed_faults().next() {
            let strikes = Fault::COMMON.map(|fault| self.strikes(fault)).into_iter().fold(0, u8::max);
            let need = "a server, or a TCP or UDP packet";
            objections.extend(unmet_budget(settings, "faults", settings.budget(fault), strikes, need));
        }

        objections.extend(self.unreached_store(settings));
        if self.has_crash && !has_fresh_statics() && !settings.allows_shared_statics {
            objections.push(SHARED_STATICS.to_owned());
        }
        objections
    }

    fn is_reached(&self, settings: &Settings, file: &WrittenFile) -> bool {
        let may_lose_power = |server| settings.budget(Fault::PowerCut) > 0 || self.outages.contains(server);
        file.exposed_to.as_ref().is_some_and(may_lose_power)
    }

    /// A store that never syncs would pass if it kept its files where no power cut reaches them.
    fn unreached_store(&self, settings: &Settings) -> Option<String> {
        let wants_cuts = settings.names(Fault::PowerCut) || !self.outages.is_empty();
        if !wants_cuts || self.written_files.iter().any(|file| self.is_reached(settings, file)) {
            return None;
        }

        let is_scratch = |file: &WrittenFile| {
            settings.scratch_writers.iter().any(|host| host.eq_ignore_ascii_case(&file.writer))
        };
        let files = Vec::from_iter(self.written_files.iter().filter(|file| !is_scratch(file)));
        let writer = &files.first()?.writer;
        Some(format!(
            "no power cut can reach a file that the program writes: {}. A cut takes only what servers have written to \
             the `folder` of the server that loses power, so keep the store there. If these files need not survive, \
             add `.scratch_files({writer:?})`",
            describe(&files)
        ))
    }

    /// What a check that passes has not tried, although its settings suggest so.
    pub(super) fn untried(&self, settings: &Settings) -> Vec<String> {
        let mut untried = Vec::new();
        let unspent = Fault::ALL.into_iter().filter(|fault| self.strikes(*fault) < settings.budget(*fault));
        let unspent = Vec::from_iter(unspent.map(|fault| match self.strikes(fault) {
            0 => fault.plural().to_owned(),
            most => format!("{} beyond {most}", fault.plural()),
        }));
        if !unspent.is_empty() {
            untried.push(format!("{} (allowed, but in no run)", unspent.join(", ")));
        }

        if settings.budget(Fault::PowerCut) > 0 || !self.outages.is_empty() {
            let files =
                Vec::from_iter(self.written_files.iter().filter(|file| !self.is_reached(settings, file)));
            if !files.is_empty() {
                untried.push(format!("the loss of files that no power cut reaches: {}", describe(&files)));
            }
            untried.push(format!(
                "a tear inside a sector of {}; most combinations of over 4 unsynced sectors, or of torn files; a power \
                 cut that keeps only some of the new names in a folder",
                plural(settings.sector_size, "byte")
            ));
        }
        untried
    }
}

/// A budget is an upper bound, so a program may offer fewer chances. But the search must be able to take them all.
fn unmet_budget(settings: &Settings, method: &str, budget: u8, strikes: u8, need: &str) -> Option<String> {
    if budget > settings.deviations && settings.random_runs.is_empty() {
        return Some(format!(
            "`.{method}({budget})` cannot take effect within {}, because each fault counts as one. Raise `deviations`, \
             add `random_runs`, or allow fewer faults",
            plural(settings.deviations.into(), "deviation")
        ));
    }
    (strikes == 0).then(|| {
        format!("`.{method}({budget})` strikes in no run: it needs {need}. Correct the program, or remove the setting")
    })
}

fn describe(files: &[&WrittenFile]) -> String {
    list(files.iter().map(|file| format!("{} (written by {})", file.place, file.writer)))
}
