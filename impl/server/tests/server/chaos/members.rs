//! Under load, three servers become five and then three others, and a wiped one is replaced. Servers are killed during each change.

use super::registers::{Round, Worker};
use super::{Stop, Tally, audit::Audit, lock::Lock, session::Session, wait_for_writes};
use crate::environment::{is_full_tier, seeded};
use fastrand::Rng;
use quorate_server_fixtures::client::{EPHEMERAL, create, exists};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_for, wait_until};
use quorate_server_fixtures::operator::quorated;
use std::net::SocketAddr;
use std::sync::atomic::AtomicBool;
use std::time::Instant;

const SETTINGS: &str = "snapshot_bytes = 16384\nretained_entries = 16\nmax_session_timeout_ms = 120000\n\
                        trace_events = 'events.jsonl'";

#[derive(Clone, Copy, Debug)]
enum Change {
    Add,
    /// Removes this many of the oldest members.
    Remove(usize),
    Replace,
}

const CYCLE: [Change; 6] =
    [Change::Add, Change::Add, Change::Remove(2), Change::Add, Change::Remove(1), Change::Replace];

struct Operator {
    cluster: Cluster,
    /// The servers that are no members. Their ids and ports are used again.
    spare: Vec<Server>,
    rng: Rng,
    /// The kills before the command had succeeded.
    interruptions: u64,
}

impl Operator {
    fn carry_out(&mut self, change: Change) {
        let leader = self.cluster[self.cluster.leader()].id;
        let (command, done) = self.prepare(change);
        let (addresses, rng) =
            (self.cluster.servers.iter().map(Server::http_addr).collect(), self.rng.fork());
        let (start, attempts) =
            (Instant::now(), std::thread::spawn(move || repeat(&command, done, addresses, rng)));
        // A change takes from tens to hundreds of milliseconds.
        let scale = self.rng.u32(4..10);
        let delay_ms = self.rng.u128(..1 << scale);
        wait_until("the moment of the kill", || start.elapsed().as_millis() >= delay_ms);
        self.interruptions += u64::from(!attempts.is_finished());
        let ids: Vec<u64> = self.cluster.servers.iter().map(|server| server.id).collect();
        let victims = match self.rng.u8(..4) {
            0 => vec![leader],
            1 => vec![ids[ids.len() - 1]],
            2 => self.rng.choose_multiple(ids, 2),
            _ => ids,
        };
        println!("{change:?}: killing {victims:?} after {delay_ms} ms");
        for act in [Server::kill, Server::spawn] {
            self.cluster.servers.iter_mut().filter(|server| victims.contains(&server.id)).for_each(act);
        }
        attempts.join().unwrap();
        if let Change::Remove(count) = change {
            self.cluster.servers[..count].iter_mut().for_each(Server::wipe);
            self.spare.extend(self.cluster.servers.drain(..count));
        }
        let expected = [self.cluster.servers.len() as u64, 1, 1].map(Some);
        for server in &self.cluster.servers {
            let found =
                || ["quorate_voters", "quorate_voting", "quorate_ready"].map(|name| server.metric(name));
            wait_until(&format!("server {} to vote", server.id), || found() == expected);
        }
    }

    /// Returns the command, and its error if an interrupted attempt has already made the change.
    fn prepare(&mut self, change: Change) -> (String, Option<&'static str>) {
        match change {
            Change::Add => {
                let server = self.spare.remove(0);
                let command = format!("add {} --peer-addr {}", server.id, server.peer_addr());
                self.cluster.join(server, SETTINGS);
                (command, None)
            }
            Change::Remove(count) => {
                let ids: Vec<String> =
                    self.cluster.servers[..count].iter().map(|it| it.id.to_string()).collect();
                (format!("remove {}", ids.join(" ")), Some("is not a member"))
            }
            Change::Replace => {
                let mut server = self.cluster.servers.remove(self.rng.usize(..3));
                let command = format!("replace {}", server.id);
                server.wipe();
                self.cluster.join(server, SETTINGS);
                (command, Some("nothing to replace"))
            }
        }
    }
}

fn repeat(command: &str, done: Option<&str>, addresses: Vec<SocketAddr>, mut rng: Rng) {
    wait_until(command, || {
        let args = format!("member {command} --wait-ms 0 --addr {}", rng.choice(&addresses).unwrap());
        let Err(error) = quorated(".".as_ref(), &args) else { return true };
        print!("{command}: {error}");
        done.is_some_and(|done| error.contains(done))
    });
}

#[test]
fn changes_under_load_and_kills_keep_writes_sessions_and_locks() {
    let is_full = is_full_tier();
    let (mut rng, mut cluster) = (seeded(), Cluster::start_with(3, SETTINGS));
    cluster.servers.extend((4..=6).map(Server::new));
    let mut session = || Session::new(&cluster, 120_000, rng.fork());
    let (mut holder, mut contenders) = (session(), [session(), session()]);
    let mut workers: Vec<Worker> = (0..4).map(|id| Worker::new(id, session())).collect();
    let mut operator = Operator { spare: cluster.servers.split_off(3), cluster, rng, interruptions: 0 };
    let (lock, mut audit, mut tally) = (&Lock::create(&operator.cluster), Audit::default(), Tally::new());
    wait_for("the lock that is never released", || holder.call(create("/held", b"", EPHEMERAL)));
    let sessions: Vec<i64> = workers.iter_mut().map(|it| it.session.connect().session.session).collect();

    let (mut rounds, least) = (0, if is_full { 50 } else { 1 });
    while operator.interruptions < least || rounds % CYCLE.len() != 0 {
        assert!(rounds < 300, "the kills come too late");
        let (round, is_over) = (&Round::create(&operator.cluster, rounds), &AtomicBool::new(false));
        std::thread::scope(|scope| {
            let _stop = Stop(is_over);
            for (at, worker) in workers.iter_mut().enumerate() {
                worker.begin_round(at);
                scope.spawn(move || worker.work(round, is_over));
            }
            for session in &mut contenders {
                scope.spawn(move || lock.contend(session, is_over));
            }
            wait_for_writes(round, "before the change");
            operator.carry_out(CYCLE[rounds % CYCLE.len()]);
            wait_for_writes(round, "after the change");
            lock.wait_for_grant();
        });
        audit.check(&operator.cluster, round);
        round.check_linearizability();
        lock.check_tokens();
        assert_eq!(
            wait_for("the holder", || holder.call(exists("/held"))).stat().ephemeral_owner,
            holder.id()
        );
        assert_eq!(workers.iter().map(|it| it.session.id()).collect::<Vec<_>>(), sessions);
        round.count(&mut tally);
        rounds += 1;
    }
    println!("{rounds} rounds, {} with a kill during the change: {tally:#?}", operator.interruptions);

    operator.spare.append(&mut operator.cluster.servers);
    super::recording::validate(&mut operator.spare);
}
