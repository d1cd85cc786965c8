//! Tests each hook before the first run, because a release of tokio could disable one without an error.

use super::current::kernel;
use super::{calls, libraries, scheduler, signals, statics};
use crate::simulation::features::has_fresh_statics;
use crate::simulation::run::Detail;
use crate::simulation::setup::Subject;
use std::collections::BTreeSet;
use std::future::ready;
use std::time::{Duration, Instant};
use tokio::task::coop::consume_budget;

pub(super) fn run() -> Result<(), String> {
    if !calls::are_intercepted() {
        return Err(
            "a simulation needs `quorate_tokio::intercept_io!();` once in the test program".to_owned()
        );
    }
    if has_fresh_statics() {
        statics::prepare()?;
    }

    // The first runtime of a process creates tokio's signal pipe, which must be real.
    let first =
        std::thread::spawn(|| tokio::runtime::Builder::new_current_thread().enable_io().build().map(drop));
    if !matches!(first.join(), Ok(Ok(()))) {
        return Err("cannot build a tokio runtime".to_owned());
    }

    signals::install();
    libraries::find_tokio_generator();
    libraries::reserve_parking_lot(128);

    expect("timers", timers, &["5s"])?;
    expect("sockets", sockets, &["true", "false"])?;
    expect("blocking jobs", jobs, &["true", "false"])?;
    if cfg!(tokio_unstable) {
        expect("the order of tasks", preemption, &["xab", "axb", "abx"])?;
        expect("`select!`", select, &["a", "b", "c"])?;
    }
    Ok(())
}

/// Checks that `program` has exactly the `expected` results within one deviation.
fn expect<F>(hook: &str, program: fn() -> F, expected: &[&str]) -> Result<(), String>
where
    F: Future<Output = String> + 'static,
{
    let client = move || async move {
        let result = program().await;
        kernel(|kernel| kernel.journal.run.reached.insert(result));
    };
    let subject = Subject::new(move |sim| sim.client("probe", client()));

    let mut plans = vec![Vec::new()];
    let offers = scheduler::execute(&subject, &[], Detail::Offers, None).offers;
    plans.extend(offers.iter().map(|offer| vec![offer.choice]));

    let mut found = BTreeSet::new();
    for plan in plans {
        let run = scheduler::execute(&subject, &plan, Detail::Verdict, None);
        found.extend(run.reached);
        found.extend(run.failure.map(|failure| failure.text().to_owned()));
    }
    if found == expected.iter().map(ToString::to_string).collect() {
        return Ok(());
    }
    Err(format!(
        "quorate-tokio cannot control {hook} in this version of tokio: its self-test expected {expected:?}, and \
         found {found:?}. Update quorate-tokio, or use an earlier tokio"
    ))
}

async fn timers() -> String {
    let start = Instant::now();
    tokio::time::sleep(Duration::from_secs(5)).await;
    format!("{:?}", start.elapsed())
}

async fn is_in_time(work: impl Future) -> String {
    tokio::time::timeout(Duration::from_secs(60), work).await.is_ok().to_string()
}

async fn sockets() -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("expected to listen");
    is_in_time(tokio::net::TcpStream::connect(listener.local_addr().expect("expected an address"))).await
}

async fn jobs() -> String {
    // The first job starts the thread, and later ones take another path.
    let _ = tokio::task::spawn_blocking(|| ()).await;
    is_in_time(tokio::task::spawn_blocking(|| ())).await
}

async fn preemption() -> String {
    let (log, entries) = std::sync::mpsc::channel();
    let rival = tokio::spawn({
        let log = log.clone();
        async move { log.send('x') }
    });
    for entry in ['a', 'b'] {
        consume_budget().await;
        let _ = log.send(entry);
    }
    let _ = rival.await;
    entries.try_iter().collect()
}

async fn select() -> String {
    tokio::select! {
        () = ready(()) => "a".to_owned(),
        () = ready(()) => "b".to_owned(),
        () = ready(()) => "c".to_owned(),
    }
}
