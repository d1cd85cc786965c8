//! `settles` holds in every state exactly if a fair search finds no livelock.
//!
//! That is true only where the order of events cannot decide it. Here timer 0 is frequent, and only timer 1 reaches the goal.

use super::case::{Budgets, CAUSES, Case, Net, Op, Pace, Row};
use super::draw_up_to;
use super::subject::{History, Tabled, scope};
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::{bool::weighted, collection::vec};
use quorate::engine::{Options, search};
use quorate::prelude::{Claims, Scope, World};
use quorate::world::LivenessTimers;

type Drawn = Scope<Tabled, History>;

fn row(advances: bool, ops: Vec<Op>) -> Row {
    Row { advances, chooses: false, closes: false, ops }
}

/// The rows for the start, messages 0 and 1, timers 0 and 1, and a request.
fn rows() -> impl Strategy<Value = Vec<Row>> {
    let send = |message| Op::Send { to: 1, message };
    let beat = (weighted(0.9), any::<bool>(), subsequence(vec![Op::Set(1), send(0), send(1)], 0..=2));
    let first = subsequence(vec![Op::Set(1), send(1)], 0..=2);

    (beat, first, subsequence(vec![Op::Set(1)], 0..=1)).prop_map(
        |((repeats, advances, mut beat), first, second)| {
            beat.extend(repeats.then_some(Op::Set(0)));
            let start = vec![Op::Set(0), Op::Set(1)];
            let rows = [start, first, second, beat, vec![Op::Publish(0)], Vec::new()];
            (0..CAUSES).zip(rows).map(|(column, ops)| row(advances && column == 3, ops)).collect()
        },
    )
}

fn cases() -> impl Strategy<Value = Case> {
    let tables = vec((rows(), rows()).prop_map(|(even, odd)| [even, odd].concat()), 1..=3);
    (tables, select(&[Net::Lossy, Net::Fifo][..])).prop_map(|(tables, net)| Case {
        tables,
        net,
        paces: [Pace::Idle; 2],
        budgets: Budgets::default(),
        flags: Vec::new(),
        forbidden: 0,
    })
}

fn has_notice(_: &Drawn, world: &World<Tabled, History>) -> bool {
    super::subject::view(world).1.is_some()
}

fn claims(claims: &mut Claims<Drawn>) {
    claims.eventually("fair", "a notice comes", has_notice);
    claims.always("settles", "a notice comes once faults end", |model, world| {
        model.settles(
            world,
            &LivenessTimers { rounds: 24, seldom: 1, links_stay_down: false, is_settled: has_notice },
        )
    });
}

#[test]
fn settles_finds_the_livelocks_of_a_fair_search() {
    let livelocks = draw_up_to([48, 5_000], cases, |case| {
        let report = search(&scope(&case).repeats(0).claim(claims), &Options::single());

        let [fair, settles] = ["fair", "settles"].map(|id| report.finding(id).unwrap().verdict.word());
        prop_assert_eq!(fair, settles);
        Ok(fair == "violated")
    });

    let count = livelocks.iter().filter(|has_livelock| **has_livelock).count();
    println!("livelocks: {count} of {} machines", livelocks.len());
    assert!(count > 0 && count < livelocks.len());
}
