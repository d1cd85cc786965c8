//! Searches that omit the deliveries of dead messages agree with the simulator, and with unreduced searches.

use super::case::{CAUSES, Case, Flag, Net, Op, Pace, View, cases};
use super::expected::{expected, expected_within};
use super::findings::Counterexample;
use super::subject::{History, Tabled, record_states, scope, state_claims, view};
use super::{Reference, draw, is_simulated, with};
use proptest::prelude::*;
use proptest::sample::select;
use quorate::engine::{Limits, Options, Report, fingerprint, search};
use quorate::prelude::{Claims, Model, Spec};
use quorate::world::{Event, Scope};
use std::collections::HashSet;

/// Larger cases are drawn again.
const MAX_STATES: u64 = 400;

pub(super) type Drawn = Scope<Tabled, History>;

/// The user code, if any, that can tell whether dead messages are dropped.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Reader {
    Nobody,
    StepClaim,
    Liveness,
    NetworkClaim,
    EventsClaim,
    BudgetClaim,
    BudgetAtEnd,
    Bound,
    Client,
}

fn model(case: &Case, reader: Reader, reduced: bool) -> Drawn {
    let scope = Scope { reduced, ..scope(case) };
    let scope = match reader {
        Reader::Bound => scope.bound("few messages", |world| world.network().len() < 3),
        Reader::Client => {
            scope.clients(1, |world, requests| requests.extend((world.network().len() == 2).then_some(())))
        }
        _ => scope,
    };

    scope.repeats(0).claim(move |claims: &mut Claims<Drawn>| {
        match reader {
            Reader::StepClaim => claims.every_step("reader", "each delivery has an effect", |step| {
                !matches!(step.event, Event::Deliver(_)) || step.before.nodes() != step.after.nodes()
            }),
            Reader::Liveness => {
                claims.eventually("reader", "a notice comes", |_, world| view(world).1.is_some())
            }
            Reader::NetworkClaim => {
                claims.always("reader", "few messages", |_, world| world.network().len() < 3)
            }
            Reader::EventsClaim => claims.always("reader", "few events", |model, world| {
                let mut events = Vec::new();
                model.actions(world, &mut events);
                events.len() < 5
            }),
            Reader::BudgetClaim => {
                claims.always("reader", "one loss at most", |_, world| world.left().drops != 1)
            }
            Reader::BudgetAtEnd => {
                claims.at_end("reader", "a loss remains", |_, world| world.left().drops > 0)
            }
            _ => return,
        };
    })
}

/// Searches as if the search were already large enough for the reduction.
pub(super) fn searched(model: &Drawn) -> Report<Drawn> {
    // On FIFO links with crashes, a reduced search can have a few more states than the unreduced one.
    let states = if model.reduced { 2 * MAX_STATES } else { MAX_STATES };

    model.hooks().try_reduction(100_000);
    search(
        model,
        &Options { limits: Limits { states: Some(states), ..Limits::default() }, ..Options::single() },
    )
}

/// The views that a search reaches. No claim fails, so no search for a shorter run can add to them.
fn views(case: &Case, reduced: bool) -> (Report<Drawn>, HashSet<View>) {
    let model = model(case, Reader::Nobody, reduced).claim(record_states);
    (searched(&model), model.config.visited.lock().unwrap().clone())
}

fn claims(claims: &mut Claims<Drawn>) {
    state_claims(claims);
    claims.at_end("rare-end", "an arbitrary view is no end", |_, world| {
        !fingerprint(&view(world)).is_multiple_of(4)
    });
    claims.sometimes("rare", "an arbitrary view", |_, world| fingerprint(&view(world)).is_multiple_of(8));
}

/// Returns whether the reduction has saved states.
fn agrees(case: &Case, reader: Reader) -> Result<bool, TestCaseError> {
    let (large, all) = views(case, false);
    prop_assume!(large.ended.is_complete() && large.unique_states > 3);
    let (small, some) = views(case, true);
    let [reduced, whole] = [true, false].map(|reduced| searched(&model(case, reader, reduced).claim(claims)));
    prop_assume!(whole.ended.is_complete());
    prop_assert_eq!(some, all);
    prop_assert_eq!(small.failures(), large.failures());
    prop_assert_eq!(reduced.unhit(), whole.unhit());

    let slow = &expected_within(case, None, 3 * MAX_STATES as usize);
    let quick = case.may_lose_suffix().then(|| expected(&with(case, Flag::QuickLosses), Some(slow.levels)));
    let reference = Reference { slow, quick: quick.as_ref().unwrap_or(slow) };
    // The simulator has neither this bound nor this client.
    let is_simulated_scope = !matches!(reader, Reader::Bound | Reader::Client);

    for (found, wanted) in reduced.findings.iter().zip(&whole.findings) {
        let id = found.claim.id();
        let [length, shortest] = [found, wanted].map(|finding| finding.verdict.run().map(|run| run.len()));
        prop_assert_eq!(found.verdict.word(), wanted.verdict.word(), "{}: {:?}", id, reduced);
        let is_excused = id == "rare"
            && reduced.outcome().lines().concat().contains("rare: its run may not be the shortest");
        prop_assert!(length == shortest || is_excused, "{}: {:?} steps, not {:?}", id, length, shortest);

        if is_simulated_scope && let Some(run) = found.verdict.run() {
            prop_assert!(is_simulated(case, slow, &Counterexample::of(run)), "{} has no real run", id);
        }
        if is_simulated_scope && slow.depth.is_none() && ["state", "end"].contains(&id) {
            prop_assert!(reference.allows(id, length, u32::MAX), "{}: {:?} steps", id, length);
        }
    }
    Ok(small.unique_states < large.unique_states)
}

/// Plain worlds on lossy and FIFO networks, whose nodes often ignore a message.
pub(super) fn reducible_cases() -> impl Strategy<Value = Case> {
    (cases(), any::<u64>()).prop_map(|(mut case, mut ignored)| {
        case.net = if case.net == Net::Lossy { Net::Lossy } else { Net::Fifo };
        case.paces = case.paces.map(|pace| if pace == Pace::Optional { pace } else { Pace::Budget });
        case.budgets.truncations = 0;
        case.budgets.reverts = 0;
        let unwanted =
            [Flag::Choices, Flag::Clock, Flag::Drift, Flag::ClockResets, Flag::Liveness, Flag::Symmetric];
        case.flags.retain(|flag| !unwanted.contains(flag));

        for row in
            case.tables.iter_mut().flat_map(|table| table.chunks_mut(CAUSES)).flat_map(|rows| &mut rows[1..3])
        {
            if ignored % 2 == 1 {
                row.advances = false;
                row.ops.retain(|op| matches!(op, Op::Set(_)));
            }
            ignored /= 2;
        }
        case
    })
}

#[test]
fn reduced_searches_agree_with_unreduced_ones() {
    use Reader::*;
    const READERS: &[Reader] =
        &[StepClaim, Liveness, NetworkClaim, EventsClaim, BudgetClaim, BudgetAtEnd, Bound, Client];
    let inputs = || {
        let with_peers = reducible_cases().prop_filter("one node", |case| case.tables.len() > 1);
        (with_peers, prop_oneof![2 => Just(Nobody), 1 => select(READERS)])
    };

    let has_saved = draw(100, inputs, |(case, reader)| agrees(&case, reader));
    let count = has_saved.iter().filter(|has_saved| **has_saved).count();
    println!("reduced: {count} of {} machines", has_saved.len());
    assert!(count >= has_saved.len() / 40, "too few searches were reduced");
}
