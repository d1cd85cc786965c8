//! A local graph that follows the filter `asking` hides no state, even if it guesses wrongly whom the filter admits.

use super::case::{Case, Net, View};
use super::draw;
use super::reduction::{Drawn, reducible_cases, searched};
use super::subject::{record_states, scope, view};
use proptest::prelude::*;
use proptest::sample::select;
use quorate::engine::{Report, fingerprint};
use quorate::world::Scope;
use std::collections::HashSet;

/// What a filter reads. The graph knows only the first two.
#[derive(Clone, Copy, Debug)]
enum Reads {
    Id,
    Node,
    Peers,
    Ghost,
}

fn views(case: &Case, (reads, salt): (Reads, u8), reduced: bool) -> (Report<Drawn>, HashSet<View>) {
    let model = Scope { reduced, ..scope(case) }.asking(move |world, id, ()| {
        let (nodes, notice) = view(world);
        let seen = match reads {
            Reads::Id => fingerprint(&(salt, id)),
            Reads::Node => fingerprint(&(salt, &nodes[usize::from(id.0)])),
            Reads::Peers => fingerprint(&(salt, id, nodes)),
            Reads::Ghost => return notice.is_some() || world.left().next_request == 0,
        };
        !seen.is_multiple_of(3)
    });

    let model = model.repeats(0).claim(record_states);
    (searched(&model), model.config.visited.lock().unwrap().clone())
}

/// Returns whether the reduction has saved states.
fn agrees(case: &Case, filter: (Reads, u8)) -> Result<bool, TestCaseError> {
    let (large, all) = views(case, filter, false);
    prop_assume!(large.ended.is_complete() && large.unique_states > 3);

    let (small, some) = views(case, filter, true);
    prop_assert_eq!(some, all);
    prop_assert!(small.ended.is_complete());
    prop_assert_eq!(small.remarks.failures, large.remarks.failures);
    Ok(small.unique_states < large.unique_states)
}

#[test]
fn filtered_searches_agree_with_unreduced_ones() {
    const NETS: &[Net] = &[Net::Monotone, Net::Monotone, Net::Lossy, Net::Fifo];
    const READS: &[Reads] = &[Reads::Id, Reads::Node, Reads::Peers, Reads::Ghost];
    let inputs = || {
        let with_peers = reducible_cases().prop_filter("one node", |case| case.tables.len() > 1);
        (with_peers, select(NETS), 2..=3_u8, (select(READS), any::<u8>()))
    };

    let has_saved = draw(100, inputs, |(mut case, net, requests, filter)| {
        case.net = net;
        if !case.may_partition() {
            case.budgets.partitions = 0;
        }
        case.budgets.requests = requests;
        agrees(&case, filter)
    });
    let count = has_saved.iter().filter(|has_saved| **has_saved).count();
    println!("reduced: {count} of {} machines", has_saved.len());
    assert!(count >= has_saved.len() / 40, "too few searches were reduced");
}
