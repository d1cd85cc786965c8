//! A search that takes no loss, and leaves ignored messages in flight, agrees with one that takes every step.
//!
//! Each draw has at most one thing that can tell the two apart, so that a missing exclusion is not masked by another.

use super::case::{Case, Flag, Net, Pace, View};
use super::draw_up_to;
use super::reduction::reducible_cases;
use super::subject::{History, Tabled, record_states, scope, view};
use proptest::prelude::*;
use proptest::sample::select;
use quorate::engine::{Limits, Options, Report, fingerprint, search, search_within_deviations};
use quorate::prelude::{Claims, Model, World};
use quorate::steps::offers;
use quorate::world::{Event, LivenessTimers, Scope};
use std::collections::HashSet;

/// Larger cases are drawn again.
const MAX_STATES: u64 = 600;

type Drawn = Scope<Tabled, History>;
type State = World<Tabled, History>;

/// What can tell whether delays are taken.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Witness {
    Nobody,
    Fifo,
    Connections,
    IdleTimer,
    RetryTimer,
    Outlasts,
    Depth,
    Deviations,
    StepClaim,
    EndClaim,
    Liveness,
    NetworkClaim,
    BudgetClaim,
    FullNetwork,
    Client,
    FilterOnNodes,
    FilterOnNetwork,
    Settles,
    Actions,
    NextState,
    SettlesElsewhere,
    ActionsElsewhere,
    NextStateElsewhere,
}

const WITNESSES: &[Witness] = {
    use Witness::*;
    &[
        Fifo,
        Connections,
        IdleTimer,
        RetryTimer,
        Outlasts,
        Depth,
        Deviations,
        StepClaim,
        EndClaim,
        Liveness,
        NetworkClaim,
        BudgetClaim,
        FullNetwork,
        Client,
        FilterOnNodes,
        FilterOnNetwork,
        Settles,
        Actions,
        NextState,
        SettlesElsewhere,
        ActionsElsewhere,
        NextStateElsewhere,
    ]
};

fn with_witness(mut case: Case, witness: Witness) -> Case {
    let others = [Flag::Connections, Flag::Reconnects, Flag::Outlasts, Flag::Unreduced, Flag::OmitsTimer];
    case.flags.retain(|flag| !others.contains(flag));
    case.net = Net::Lossy;

    match witness {
        Witness::Fifo => case.net = Net::Fifo,
        Witness::Connections => case.flags.extend([Flag::Client, Flag::Connections]),
        Witness::IdleTimer => case.paces[0] = Pace::Idle,
        Witness::RetryTimer => case.paces[0] = Pace::Retry,
        Witness::Outlasts => {
            case.flags.extend([Flag::Outlasts, Flag::RestartsLater]);
            case.budgets.timers = case.budgets.timers.map(|times| times.max(1));
        }
        _ => {}
    }
    case
}

/// An arbitrary property of the nodes and the history, which fails in one of `period` views.
fn is_usual(world: &State, period: u128) -> bool {
    !fingerprint(&view(world)).is_multiple_of(period)
}

fn has_notice(_: &Drawn, world: &State) -> bool {
    view(world).1.is_some()
}

fn settles(model: &Drawn, world: &State) -> bool {
    model.settles(
        world,
        &LivenessTimers { rounds: 0, seldom: 1, links_stay_down: false, is_settled: has_notice },
    )
}

fn has_actions(model: &Drawn, world: &State) -> bool {
    !offers(model, world).is_empty()
}

fn keeps_first_step(model: &Drawn, world: &State) -> bool {
    let first = offers(model, &model.init_states()[0]).pop();
    is_usual(world, 2) || first.is_none_or(|event| model.next_state(world, event).is_some())
}

/// Another world with the same scope, which knows nothing of the search.
fn second(model: &Drawn) -> Drawn {
    model.clone().forgetting()
}

fn claims(claims: &mut Claims<Drawn>, witness: Witness) {
    record_states(claims);
    claims.always("planted", "an arbitrary view is never reached", |_, world| is_usual(world, 12));
    claims.sometimes("rare", "an arbitrary view is reached", |_, world| !is_usual(world, 7));

    let id = "witness";
    match witness {
        Witness::StepClaim => claims.every_step(id, "each step changes a node", |step| {
            !matches!(step.event, Event::Deliver(_) | Event::Drop(_))
                || step.before.nodes() != step.after.nodes()
        }),
        Witness::EndClaim => claims.at_end(id, "a notice has come", has_notice),
        Witness::Liveness => claims.eventually(id, "a notice comes", has_notice),
        Witness::NetworkClaim => {
            claims.always(id, "a notice comes before the network is empty", |model, world| {
                has_notice(model, world) || !world.network().is_empty() || is_usual(world, 2)
            })
        }
        Witness::BudgetClaim => {
            claims.always(id, "a loss remains", |_, world| is_usual(world, 3) || world.left().drops > 0)
        }
        Witness::Settles => claims.always(id, "a notice comes once faults end", settles),
        Witness::Actions => claims.always(id, "something can happen", has_actions),
        Witness::NextState => claims.always(id, "the first step remains possible", keeps_first_step),
        Witness::SettlesElsewhere => claims.always(id, "", |model, world| settles(&second(model), world)),
        Witness::ActionsElsewhere => claims.always(id, "", |model, world| has_actions(&second(model), world)),
        Witness::NextStateElsewhere => {
            claims.always(id, "", |model, world| keeps_first_step(&second(model), world))
        }
        _ => return,
    };
}

/// Returns the report, and the views that the search has reached.
fn searched(case: &Case, witness: Witness, reduced: bool) -> (Report<Drawn>, HashSet<View>) {
    let scope = Scope { reduced, ..scope(case) };
    let scope = match witness {
        Witness::FullNetwork => scope.bound("few messages", |world| world.network().len() < 3),
        Witness::Client => {
            scope.clients(1, |world, requests| requests.extend(world.network().is_empty().then_some(())))
        }
        _ => scope,
    };
    let model = match witness {
        Witness::FilterOnNodes => scope.asking(|world, node, ()| is_usual(world, 2 + u128::from(node.0))),
        Witness::FilterOnNetwork => scope.asking(|world, _, ()| world.network().is_empty()),
        _ => scope,
    };
    let model = model.repeats(0).claim(move |all| claims(all, witness));

    let depth = (witness == Witness::Depth).then_some(3);
    let limits = Limits { states: Some(MAX_STATES), depth, ..Limits::default() };
    let options = Options { limits, ..Options::single() };
    let report = match witness {
        Witness::Deviations => search_within_deviations(&model, 1, &options),
        _ => search(&model, &options),
    };
    (report, model.config.visited.lock().unwrap().clone())
}

/// Returns whether the reduction has saved states.
fn agrees(case: &Case, witness: Witness) -> Result<bool, TestCaseError> {
    let (whole, all) = searched(case, witness, false);
    prop_assume!(whole.unique_states > 3 && whole.unique_states < MAX_STATES);
    let (reduced, some) = searched(case, witness, true);

    prop_assert_eq!(some, all);
    prop_assert_eq!(reduced.ended.is_complete(), whole.ended.is_complete());
    prop_assert_eq!(reduced.unhit(), whole.unhit());
    prop_assert_eq!(&reduced.remarks.failures, &whole.remarks.failures);

    for (found, wanted) in reduced.findings.iter().zip(&whole.findings) {
        let id = found.claim.id();
        prop_assert_eq!(found.verdict.word(), wanted.verdict.word(), "{}: {:?}", id, reduced);

        let [run, shortest] = [found, wanted].map(|finding| finding.verdict.run().map(|run| &run.steps));
        prop_assert_eq!(run, shortest, "{}", id);
    }
    Ok(reduced.unique_states < whole.unique_states)
}

#[test]
fn a_search_without_delays_agrees_with_one_that_takes_them() {
    let inputs = || {
        let with_peers = reducible_cases().prop_filter("one node", |case| case.tables.len() > 1);
        (with_peers, prop_oneof![1 => Just(Witness::Nobody), 2 => select(WITNESSES)])
    };

    let has_saved =
        draw_up_to([200, 5_000], inputs, |(case, witness)| agrees(&with_witness(case, witness), witness));
    let count = has_saved.iter().filter(|has_saved| **has_saved).count();
    println!("reduced: {count} of {} machines", has_saved.len());
    assert!(count >= has_saved.len() / 20, "too few searches were reduced");
}
