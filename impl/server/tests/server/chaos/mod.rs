//! Three servers under load are killed, paused and partitioned, and the histories of their clients are checked.
//!
//! Each round starts the clients, injects a fault, waits until the majority has made progress, heals the fault, and waits for more
//! progress. Then it stops the clients and checks what they saw. Sessions, the lock and the data last from round to round. The seed
//! fixes the faults, but not the timing of processes, so a failure may take several runs to reproduce.
//!
//! | file | what it holds |
//! |---|---|
//! | `faults.rs` | the faults |
//! | `session.rs` | a client that reconnects; its zxids never go back |
//! | `registers.rs` | pipelined reads and writes; linearizability, and the order within a session |
//! | `lock.rs` | contenders for a lock; their fencing tokens rise |
//! | `audit.rs` | the replicas are equal, and hold every acknowledged write exactly once |
//! | `recording.rs` | the servers' events are a run of the models |
//! | `catalog.rs` | the same faults under Consul's clients: blocking queries and locks |
//! | `members.rs` | the same clients while the membership changes, and servers are killed |

mod agents;
mod audit;
mod catalog;
mod faults;
mod lock;
mod members;
mod recording;
mod registers;
mod session;

use crate::environment::{is_full_tier, seeded};
use audit::Audit;
use fastrand::Rng;
use faults::{Fault, Length, Plan};
use lock::Lock;
use quorate::spec::Kind;
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_server_fixtures::network::Network;
use registers::{Round, Worker};
use session::Session;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

const SERVERS: usize = 3;
const RETAINED_ENTRIES: u64 = 16;

/// The acknowledged writes that count as progress. Far fewer are ever in flight, so most of them began after the wait did.
const PROGRESS: u64 = 100;

/// The counts of what happened, by name.
type Tally = BTreeMap<&'static str, u64>;

struct Run {
    cluster: Cluster,
    network: Network,
    workers: Vec<Worker>,
    /// One for each server. It connects before the fault, and reads only when its server may be stale.
    probes: Vec<Worker>,
    contenders: Vec<Session>,
    lock: Lock,
    audit: Audit,
    tally: Tally,
}

/// Stops the clients, also when the test panics.
struct Stop<'a>(&'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, SeqCst);
    }
}

impl Run {
    fn start(rng: &mut Rng) -> Run {
        let settings = format!(
            "cluster_id = \"chaos\"\nmin_session_timeout_ms = 1000\nsnapshot_bytes = 16384\nretained_entries = {RETAINED_ENTRIES}\n{}",
            recording::SETTING
        );
        let mut cluster = Cluster::configure(SERVERS, 0, &settings);
        let network = Network::interpose(&cluster);
        cluster.start_all();
        let mut session = |timeout_ms| Session::new(&cluster, timeout_ms, rng.fork());
        let contenders = (0..SERVERS).map(|_| session(1_500)).collect();
        let mut workers: Vec<Worker> = (0..3 * SERVERS).map(|id| Worker::new(id, session(30_000))).collect();
        let probes = workers.split_off(2 * SERVERS);
        let (lock, audit) = (Lock::create(&cluster), Audit::default());
        Run { cluster, network, workers, probes, contenders, lock, audit, tally: Tally::new() }
    }

    fn play(&mut self, number: usize, plan: Plan) {
        let Run { cluster, network, workers, probes, contenders, lock, .. } = self;
        let (round, is_over) = (&Round::create(cluster, number), &AtomicBool::new(false));
        let lock = &*lock;
        probes.iter_mut().enumerate().for_each(|(at, probe)| probe.begin_round(at));
        std::thread::scope(|scope| {
            let _stop = Stop(is_over);
            for (at, worker) in workers.iter_mut().enumerate() {
                worker.begin_round(at);
                scope.spawn(move || worker.work(round, is_over));
            }
            for session in contenders {
                scope.spawn(move || lock.contend(session, is_over));
            }
            wait_for_writes(round, "before the fault");
            let victim = plan.victim(cluster);
            if plan.abandons_lock {
                lock.abandon_next_grant();
            }
            plan.fault.inject(victim, cluster, network);
            endure(plan, victim, cluster, round);
            probes.iter_mut().for_each(|probe| probe.send_synced_reads(round));
            plan.fault.heal(victim, cluster, network);
            if let Some(at) = plan.restarts {
                cluster[at].kill();
                cluster[at].start();
            }
            probes.iter_mut().for_each(|probe| _ = probe.receive_all(round));
            cluster.start_all();
            wait_for_writes(round, "after the fault");
            lock.wait_for_grant();
        });
        self.audit.check(&self.cluster, round);
        round.check_linearizability();
        self.lock.check_tokens();
        round.count(&mut self.tally);
    }

    fn finish(mut self) -> Tally {
        let logs: String = self.cluster.servers.iter().map(|server| server.log()).collect();
        let workers = self.workers.iter().map(|worker| &worker.session);
        self.tally.extend([
            ("installed snapshots", logs.matches("installed a snapshot").count() as u64),
            ("expired sessions", logs.matches("session expired").count() as u64),
            ("broken connections", workers.chain(&self.contenders).map(|session| session.breaks).sum()),
            ("lock grants", self.lock.grants() as u64),
        ]);

        // These clients create no containers.
        assert_eq!(recording::validate(&mut self.cluster.servers).never_taken, [Kind("Reap")]);
        self.tally
    }
}

#[track_caller]
fn wait_for_writes(round: &Round, when: &str) {
    let goal = round.acknowledged_writes() + PROGRESS;
    wait_until(&format!("writes {when}"), || round.acknowledged_writes() >= goal);
}

/// Waits for as long as the fault is to last. Meanwhile the other two servers must make progress.
fn endure(plan: Plan, victim: usize, cluster: &Cluster, round: &Round) {
    if plan.length == Length::Instant || plan.fault == Fault::KillAll {
        return;
    }
    wait_for_writes(round, "during the fault");
    if plan.length == Length::Long {
        // If only one link is cut, the server at either end may be the one that is left behind.
        let first = usize::from(!matches!(plan.fault, Fault::Separate(_)));
        let others = || (first..SERVERS).map(|offset| &cluster[(victim + offset) % SERVERS]);
        let zxid = others().filter_map(|server| server.metric("quorate_zxid")).max().unwrap();
        wait_until("snapshots beyond the victim's log", || {
            let slots = others().map(|server| server.metric("quorate_snapshot_slot"));
            slots.filter(|slot| *slot > Some(zxid + 2 * RETAINED_ENTRIES)).count() >= 2
        });
        if let Fault::Isolate(..) = plan.fault {
            wait_until("the isolated server to notice", || {
                cluster[victim].metric("quorate_ready") == Some(0)
            });
        }
    }
}

#[test]
fn kills_pauses_and_partitions_under_load_lose_no_write_and_keep_histories_linearizable() {
    let mut rng = seeded();
    let is_full = is_full_tier();
    let plans = if is_full { Plan::random(100, &mut rng) } else { Plan::short() };
    let mut run = Run::start(&mut rng);
    for (number, plan) in plans.into_iter().enumerate() {
        println!("round {number}: {plan:?}");
        run.play(number, plan);
    }
    let tally = run.finish();
    println!("{tally:#?}");
    assert!(tally.values().all(|count| *count > 0), "expected each of these to happen: {tally:#?}");
}
