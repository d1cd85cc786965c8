//! A result covers the orders of streams, follows the time of a timed run, and says what was not tried.

use crate::script::{Script, assert_panics};
use crate::searches::{Notices, endings, scope};
use quorate::prelude::*;
use quorate::world::timed::{Deadline, Incident, Plan, Timed};
use quorate_tokio::{Hosted, Io, Tick};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout};
use tracing::Instrument;

const CLIENT: NodeId = NodeId(0);
const SERVER: NodeId = NodeId(1);

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// The client makes a call on each of two streams, and hangs if the second answer comes first.
fn two_streams() -> Scope<Hosted<Script>, Notices> {
    async fn main(io: Io<Script>) {
        while io.id() == SERVER {
            let (_, mut stream) = io.accept().await;
            stream.write_u8(0).await.unwrap();
        }

        let mut first = io.connect(SERVER);
        let mut second = io.connect(SERVER);
        tokio::select! {
            biased;
            _ = first.read_u8() => io.publish("served".to_owned()),
            _ = second.read_u8() => io.publish("stuck".to_owned()),
        }
        std::future::pending().await
    }
    scope(2, Script::new(|io| Box::pin(main(io))))
}

/// Timed runs that fail at 600 ms, with the last notice as their reason.
fn showing_last_notice(scope: Scope<Hosted<Script>, Notices>) -> Timed<Hosted<Script>, Notices> {
    let show = Deadline::<_, Notices>::new("last", "shows the last notice", Duration::ZERO, |at| {
        Err(at.world.ghost().0.last().cloned().unwrap_or_default())
    });
    Timed::new(scope).timers(|_, Tick, _| ms(100)).deadline(show.when(|at| at.now == ms(600)))
}

fn caveats(scope: Scope<Hosted<Script>, Notices>) -> String {
    let world = scope.claim(|claims| {
        claims.always("once", "there is at most one notice", |_, world| world.ghost().0.len() <= 1);
    });
    quorate::test::check(Search::new("script", "caveats", world, Form::debug())).caveats().concat()
}

#[test]
fn fifo_links_do_not_order_separate_streams() {
    assert_eq!(endings(two_streams().lossy(0, 0)), ["served", "stuck"]);
    assert_eq!(endings(two_streams().fifo(0)), ["served", "stuck"]);
    assert_eq!(endings(two_streams().fifo(1)), ["", "served", "stuck"]);

    let fifo = endings(two_streams().fifo(0).crashes(1));
    assert!(endings(two_streams().crashes(1)).iter().all(|ending| fifo.contains(ending)), "{fifo:?}");
}

#[test]
fn a_timed_run_does_not_order_separate_streams() {
    let timed = showing_last_notice(two_streams().fifo(0));
    let run = |seed| timed.run(&Plan::new(seed, ms(600)));
    let notices: BTreeSet<_> = (0..12).map(|seed| run(seed).failures.remove(0).reason).collect();
    assert_eq!(Vec::from_iter(notices), ["served", "stuck"]);
    assert!(timed.run(&Plan::new(0, ms(500))).to_string().contains("not tried: split reads"));
}

#[test]
fn a_result_names_the_faults_that_streams_lack() {
    let caveats = caveats(two_streams().fifo(0));
    assert!(
        caveats.starts_with("not tried: split reads, failed reads, refused connections and full buffers")
    );
}

#[test]
fn a_result_says_if_no_tick_woke_a_task() {
    async fn main(io: Io<Script>) {
        timeout(ms(5_000), io.next_message()).await.unwrap_err();
        io.publish("late".to_owned());
    }

    let after_ticks = |ticks| caveats(scope(1, Script::new(|io| Box::pin(main(io)))).timer(Tick, ticks));
    assert!(after_ticks(3).starts_with("not tried: timeouts (no tick woke a task"));
    assert_eq!(after_ticks(6), "");
}

#[test]
fn the_clock_of_a_busy_node_follows_a_timed_run() {
    async fn main(io: Io<Script>) {
        let start = Instant::now();
        loop {
            io.next_request().await;
            io.publish(format!("{:?}", start.elapsed()));
        }
    }

    let timed = showing_last_notice(scope(1, Script::new(|io| Box::pin(main(io)))));
    let mut plan = Plan::new(0, ms(600));
    for before_end in 0..100 {
        plan.request(ms(500) - before_end * Duration::from_micros(700), CLIENT, 0);
    }
    assert_eq!(timed.run(&plan).failures[0].reason, "500ms");

    plan.add(ms(50), ms(50), Incident::Crash(CLIENT)).add(ms(200), ms(100), Incident::Drift(CLIENT, 50));
    assert_eq!(timed.run(&plan).failures[0].reason, "350ms");
}

#[test]
fn a_step_has_its_own_logs_and_none_of_the_replay_before_it() {
    async fn main(io: Io<Script>) {
        loop {
            let (number, _) = io.next_request().await;
            tracing::info!("got {number}");
            assert!(number < 3);
        }
    }
    let world = scope(1, Script::new(|io| Box::pin(main(io)))).requests([1, 2, 3]);
    let place = format!("request 3: panics at {}:{}", file!(), line!() - 4);
    let message = assert_panics(&[&place], || quorate::test::complete(world));
    assert_eq!(["got 1", "got 2"].map(|line| message.matches(line).count()), [1, 1], "{message}");
}

#[test]
fn a_step_logs_in_a_span_that_an_earlier_step_has_opened() {
    async fn main(io: Io<Script>) {
        for _ in 0..2 {
            tokio::time::sleep(<Script as quorate_tokio::Program>::TICK).await;
            tracing::info!("wakes");
        }
        io.publish("done".to_owned());
    }

    let script =
        Script::new(|io| Box::pin(async { main(io).instrument(tracing::info_span!("task", id = 7)).await }));
    let world = scope(1, script).timer(Tick, 3).claim(|claims| {
        claims.always("silent", "there is no notice", |_, world| world.ghost().0.is_empty());
    });
    let message = quorate::foreign::caught(|| drop(quorate::test::complete(world))).unwrap_err();
    assert_eq!(message.matches("task{id=7}: wakes").count(), 2, "{message}");
    assert!(!message.contains("set_timer"), "the adapter's own lines are not shown: {message}");
}
