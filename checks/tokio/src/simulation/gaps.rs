//! Finds what a check was given, and none of its runs has tried. A pass says nothing about that.

use super::features::{has_fresh_statics, list};
use super::run::{Fault, Run, WrittenFile, plural};
use super::settings::Settings;
use quorate::judge::Gap;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const TASKS: &str = "tasks";
pub(super) const STATICS: &str = "statics";

/// The name of a gap that concerns one host, such as `files of db`.
pub(super) fn name_with_host(words: &str, host: &str) -> String {
    format!("{words} {}", host.to_ascii_lowercase())
}

/// What all runs so far have done.
#[derive(Default)]
pub(super) struct Effects {
    /// How often each [`Fault`] has struck in one run, at most.
    strikes: [u8; Fault::ALL.len()],
    has_crash: bool,
    has_rival_tasks: bool,
    outages: BTreeSet<String>,
    written_files: BTreeSet<WrittenFile>,
    reached_servers: BTreeSet<String>,
    lapsed_servers: BTreeSet<String>,
    /// These two are those of the default run.
    refusals: BTreeMap<String, String>,
    running_servers: BTreeSet<String>,
}

impl Effects {
    pub(super) fn add(&mut self, run: &Run) {
        for (most, count) in self.strikes.iter_mut().zip(run.strikes) {
            *most = count.max(*most);
        }
        self.has_crash |= run.has_crash;
        self.has_rival_tasks |= run.has_rival_tasks;
        self.outages.extend(run.outages.iter().cloned());
        self.written_files.extend(run.written_files.iter().cloned());
        self.reached_servers.extend(run.reached_servers.iter().cloned());
        self.lapsed_servers.extend(run.lapsed_servers.iter().cloned());
    }

    pub(super) fn set_default_run(&mut self, run: &Run) {
        self.refusals.clone_from(&run.refusals);
        self.running_servers.clone_from(&run.running_servers);
    }

    fn strikes(&self, fault: Fault) -> u8 {
        self.strikes[fault as usize]
    }

    /// Whether some run has used the whole budget of `fault`, or that of another kind that `faults` allows with it.
    pub(super) fn has_spent(&self, settings: &Settings, fault: Fault) -> bool {
        let is_spent = |fault| self.strikes(fault) >= settings.budget(fault);
        is_spent(fault) || !settings.names(fault) && settings.unnamed_faults().any(is_spent)
    }

    /// The gaps of a check in which no run fails, apart from [those of its calls](Self::unreached_servers).
    pub(super) fn gaps(&self, settings: &Settings) -> Vec<Gap> {
        let mut gaps = self.unmet_budgets(settings);
        gaps.extend(self.unreached_stores(settings));

        for server in self.lapsed_servers.intersection(&self.running_servers) {
            gaps.push(gap(
                name_with_host("exit of", server),
                format!("{server} ends for good after a crash, although it stays up in the default run"),
                "let it panic or exit with an error if it cannot start",
            ));
        }
        if self.has_crash && !has_fresh_statics() {
            gaps.push(gap(
                STATICS,
                "a server crashes, but its statics survive, so data that it keeps only there would count as saved",
                "give each start of a host its own statics, with `intercept_io!(unsafe fresh_statics)`",
            ));
        }
        if self.has_rival_tasks && !settings.steers_tasks && settings.may_deviate() {
            gaps.push(gap(
                TASKS,
                "several tasks were ready at once, and only one order of them was tried",
                "build with `--cfg tokio_unstable`. If the variable `RUSTFLAGS` is set, add the flag there, because it \
                 replaces the `rustflags` of `.cargo/config.toml`",
            ));
        }
        gaps
    }

    /// A pass says nothing about a server that has refused the default run, and that no other run has reached.
    pub(super) fn unreached_servers(&self) -> impl Iterator<Item = Gap> {
        let unreached = self.refusals.iter().filter(|(server, _)| !self.reached_servers.contains(*server));
        unreached.map(|(server, why)| {
            gap(
                name_with_host("calls to", server),
                format!("no client reaches {server} in any run: {why}"),
                "let the server listen on `0.0.0.0` before its clients call",
            )
        })
    }

    fn unmet_budgets(&self, settings: &Settings) -> Vec<Gap> {
        let mut gaps = Vec::new();
        for fault in Fault::ALL.into_iter().filter(|fault| settings.names(*fault)) {
            let (method, need) = fault.method_and_need();
            gaps.extend(unmet_budget(settings, method, settings.budget(fault), self.strikes(fault), need));
        }
        if let Some(fault) = settings.unnamed_faults().next() {
            let strikes = Fault::COMMON.map(|fault| self.strikes(fault)).into_iter().fold(0, u8::max);
            let need = "a server, or a TCP or UDP packet";
            gaps.extend(unmet_budget(settings, "faults", settings.budget(fault), strikes, need));
        }
        gaps
    }

    fn unreached_files(&self, settings: &Settings) -> Vec<&WrittenFile> {
        let may_lose_power =
            |server: &String| settings.budget(Fault::PowerCut) > 0 || self.outages.contains(server);
        let is_reached = |file: &WrittenFile| file.exposed_to.as_ref().is_some_and(may_lose_power);
        self.written_files.iter().filter(|file| !is_reached(file)).collect()
    }

    /// A store that never syncs would pass if no power cut reached any of its files.
    fn unreached_stores(&self, settings: &Settings) -> Vec<Gap> {
        let wants_cuts = settings.names(Fault::PowerCut) || !self.outages.is_empty();
        let files = self.unreached_files(settings);
        if !wants_cuts || files.len() < self.written_files.len() {
            return Vec::new();
        }

        let of_each_writer = files.chunk_by(|one, other| one.writer == other.writer).map(|files| {
            gap(
                name_with_host("files of", &files[0].writer),
                format!("no power cut can reach a file that the program writes: {}", describe(files)),
                "let a server that loses power write the store",
            )
        });
        of_each_writer.collect()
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

        let files = self.unreached_files(settings);
        if !files.is_empty() {
            untried.push(format!("the loss of {}", describe(&files)));
        }
        untried
    }
}

/// A budget is an upper bound, so a program may offer fewer chances. But the search must be able to take them all.
fn unmet_budget(settings: &Settings, method: &str, budget: u8, strikes: u8, need: &str) -> Option<Gap> {
    if budget > settings.deviations && settings.random_runs.is_empty() {
        let bound = plural(settings.deviations.into(), "deviation");
        return Some(gap(
            method,
            format!(
                "`.{method}({budget})` cannot take effect within {bound}, because each fault counts as one"
            ),
            "raise `deviations`, add `random_runs`, or allow fewer faults",
        ));
    }

    (strikes == 0).then(|| {
        let what = format!("`.{method}({budget})` strikes in no run: it needs {need}");
        gap(method, what, "correct the program, or remove the setting")
    })
}

fn gap(name: impl Into<String>, what: impl Into<String>, remedy: &str) -> Gap {
    Gap::Other { name: name.into(), what: what.into(), remedy: remedy.to_owned() }
}

fn describe(files: &[&WrittenFile]) -> String {
    list(files.iter().map(|file| format!("{} (written by {})", file.place, file.writer)))
}
