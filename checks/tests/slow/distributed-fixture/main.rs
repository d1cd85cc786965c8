//! A user's registry, for the tests of distributed checks. Many of its checks fail on purpose.

mod grid;
mod lottery;
mod mirror;

use grid::{Counters, Grid, Quirk};
use lottery::{Message, Prize};
use quorate::engine::{Limits, Stop, Symmetry};
use quorate::prelude::*;
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut registry = Registry::new("fixture", "Checks for the tests of distributed checks");
    searches(&mut registry);
    worlds(&mut registry);
    faults(&mut registry);
    if std::env::var_os("FIXTURE_EXTRA").is_some() {
        registry.add(search("extra", "extra", 1, Quirk::None));
    }
    if std::env::var_os("FIXTURE_ALONE").is_none() {
        quorate_distributed::enable(&mut registry);
    }
    quorate::cli::main(registry)
}

fn search(protocol: &str, scope: &str, top: u8, quirk: Quirk) -> Search<Grid> {
    Search::new(protocol, "grid", Grid::new(top, quirk), Form::serde()).scope(scope, "")
}

fn searches(registry: &mut Registry) {
    let model = |scope, quirk| search("models", scope, 4, quirk);
    let (early, late) = ([4, 4, 3, 0, 0, 0], [0, 0, 3, 0, 4, 4]);
    let canonical = |_: &Grid, counters: &Counters| {
        let mut sorted = *counters;
        sorted.sort_unstable();
        sorted
    };
    let symmetry = Symmetry { canonical, images: |_, _| Vec::new() };
    registry
        .add(model("sound", Quirk::None))
        .add(model("wide", Quirk::Wide))
        .add(model("records", Quirk::Records))
        .add(model("planted", Quirk::Breaks(late)).violated("safe", 6))
        .add(model("step", Quirk::BreaksOverStep).stop(Stop::FirstViolation))
        .add(model("stops-early", Quirk::Breaks(early)).stop(Stop::FirstViolation))
        .add(model("stops-late", Quirk::Breaks(late)).stop(Stop::FirstViolation))
        .add(model("decided", Quirk::Fills(3)).stop(Stop::AllDecided))
        .add(model("panics-early", Quirk::Panics(early)))
        .add(model("panics-late", Quirk::Panics(late)))
        .add(model("shallow", Quirk::None).limits(Limits { depth: Some(7), ..Limits::default() }))
        .add(search("models", "deep", 90, Quirk::Deep))
        .add(search("models", "symmetric", 8, Quirk::Fills(5)).symmetric(symmetry))
        .add(search("alone", "liveness", 2, Quirk::Liveness))
        .add(search("alone", "reordered", 4, Quirk::Reorders))
        .add(ProptestCheck::new("alone", "grid", Grid::new(1, Quirk::None), Form::serde()))
        .add(Sampling::new("alone", "grid", Grid::new(1, Quirk::None), Form::serde()).scope("runs", ""))
        .add(search("alone", "split-again", 4, Quirk::None));
}

fn worlds(registry: &mut Registry) {
    let scope = |name| lottery::scope(name, 10);
    let wrong = Scope { dead: Some(|_, _, sent| sent.message == Message::Notice), ..scope("wrongly-dead") };
    for scope in [scope("unforeseen").clients(1, lottery::cheer), wrong] {
        registry.add(Search::refinement("worlds", "lottery", scope, Prize));
    }
}

fn faults(registry: &mut Registry) {
    let (killed, none) = (Quirk::Signals("KILL", true), Limits::default());
    registry
        .add(search("flaws", "complains", 4, Quirk::Complains))
        .add(search("flaws", "wavers", 4, Quirk::Wavers))
        .add(Search::new("hashes", "mirror", mirror::Mirror, Form::debug()))
        .add(search("limits", "states", 20, Quirk::None).limits(Limits { states: Some(20_000), ..none }))
        .add(search("limits", "interrupted", 20, Quirk::Signals("INT", false)))
        .add(search("killed", "during", 4, killed))
        .add(search("killed", "later", 4, Quirk::None))
        .add(search("lost", "deep", 4, killed).only(&["safe"]).may_be_cut("it is a fixture").deep())
        .add(search("lost", "silent", 4, Quirk::Signals("STOP", true)))
        .add(search("lost", "coordinator", 4, Quirk::Signals("KILL", false)));
}
