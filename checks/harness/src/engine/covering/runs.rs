//! Turns the links of a pass into runs of the model. The parent module defines the terms.

use super::bits;
use super::moves::Moves;
use super::pass::{Link, NONE, Order, Pass};
use crate::engine::erased::Erased;
use crate::engine::erased::boxed::Action;
use crate::engine::erased::instance::ByObject;
use crate::engine::report::Ended;
use crate::engine::search::omitted_steps::first_panic;
use crate::engine::search::replay::shows;
use crate::steps::minimise::minimise;
use crate::user_code::guard::quietly;
use crate::verdict::Run;
use quorate_spec::Claim;
use stateright::Model;

/// The run that has decided a claim; `None` unless the model confirms it.
pub(super) fn finding<'m>(pass: &Pass, moves: &mut Moves<'_, 'm>, claim: usize) -> Option<Run<Erased<'m>>> {
    let link = pass.findings[claim]?;
    let confirmed =
        || run(pass, moves, link, false).filter(|run| shows(moves.model, &moves.claims[claim], run));
    quietly(confirmed).ok()?
}

/// The panic of a pass, as the model itself shows it at the end of its run.
pub(super) fn panic<'m>(pass: &Pass, moves: &mut Moves<'_, 'm>) -> Option<Ended<Erased<'m>>> {
    let (link, _) = pass.panic.as_ref()?;

    // It is unknown which messages the panic needs, so the run keeps all echoes.
    let mut run = quietly(|| run(pass, moves, *link, true)).ok()??;
    let model = moves.model;
    let claims = moves.claims;
    for _ in 0..2 {
        if let Some((during, message)) = first_panic(model, ByObject, claims, run.last()) {
            return Some(Ended::Panicked { message, run, during });
        }
        // A claim on steps panics in the state before the last step.
        run.steps.pop()?;
    }
    None
}

/// A run that shows the same of `claim`, without the steps that it does not need.
pub(super) fn shrink<'m>(
    model: &Erased<'m>,
    claim: &Claim<Erased<'m>>,
    run: &Run<Erased<'m>>,
) -> Run<Erased<'m>> {
    let replay = |actions: &[Action]| {
        let mut shorter = Run::<Erased<'m>> { init: run.init.clone(), steps: Vec::new() };
        for action in actions {
            let next = model.next_state(shorter.last(), action.clone())?;
            shorter.steps.push((action.clone(), next));
        }
        shows(model, claim, &shorter).then_some(shorter)
    };

    let actions: Vec<Action> = run.actions().cloned().collect();
    let needed = minimise(&actions, |actions| replay(actions).is_some());
    replay(&needed).expect("expected a shortened run to show the finding")
}

/// A move of a run. An echo has the messages that it was the first to send.
struct Taken {
    step: u32,
    echoed: Option<Vec<u32>>,
}

/// The run that ends with `last`.
fn run<'m>(
    pass: &Pass,
    moves: &mut Moves<'_, 'm>,
    last: Link,
    keeps_echoes: bool,
) -> Option<Run<Erased<'m>>> {
    let mut links = vec![last];
    while let Some(link) = links.last().filter(|link| link.parent != NONE) {
        links.push(pass.state(link.parent).link);
    }

    let init = moves.model.init_states().into_iter().nth(links.pop()?.step as usize)?;
    let mut messages = Vec::new();
    moves.numbering.split(&init, &mut Vec::new(), &mut messages);
    let mut set = Vec::new();
    bits::insert_all(&mut set, &messages);

    let mut taken = Vec::new();
    for link in links.into_iter().rev() {
        let core = pass.state(link.parent).core;
        if pass.order == Order::Greedy && !pass.begun_outside.contains(&core) {
            moves.take_echoes(pass.cores.get(core), &mut set, |echo, step, before| {
                let is_new = |message: &u32| !bits::contains(before, *message);
                taken.push(Taken {
                    step,
                    echoed: Some(echo.step.sends.iter().copied().filter(is_new).collect()),
                });
            });
        }
        bits::insert_all(&mut set, &moves.get(link.step).step.sends);
        taken.push(Taken { step: link.step, echoed: None });
    }
    if !keeps_echoes {
        drop_needless_echoes(moves, &mut taken);
    }

    let mut run = Run::<Erased<'m>> { init, steps: Vec::new() };
    for Taken { step, .. } in taken {
        let action = moves.get(step).step.action.clone();
        let next = moves.model.next_state(run.last(), action.clone())?;
        run.steps.push((action, next));
    }
    Some(run)
}

/// Keeps only the echoes whose messages a later move delivers.
fn drop_needless_echoes(moves: &Moves<'_, '_>, taken: &mut Vec<Taken>) {
    let mut needed = Vec::new();
    taken.reverse();
    taken.retain(|Taken { step, echoed }| {
        let is_needed =
            echoed.as_ref().is_none_or(|echoed| echoed.iter().any(|message| needed.contains(message)));
        if is_needed {
            needed.extend(moves.get(*step).step.message);
        }
        is_needed
    });
    taken.reverse();
}
