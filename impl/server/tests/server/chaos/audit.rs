//! The checks of the replicas' state at the end of a round.

use super::lock::{FOLDER, RESOURCE};
use super::registers::{QUEUE, REGISTERS, Round};
use quorate_server_fixtures::client::{Answer, Client, delete, get};
use quorate_server_fixtures::cluster::{Cluster, wait_for};
use quorate_wire::zookeeper::{Operation, Response};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct Audit {
    /// The registers of all rounds so far.
    paths: Vec<String>,
    /// The data and the stat of each at the end of its round, as text.
    settled: Vec<String>,
}

impl Audit {
    /// Also adds the last read of each register to the history, and deletes the queue, which keeps the state small and snapshots frequent.
    pub(super) fn check(&mut self, cluster: &Cluster, round: &Round) {
        for server in &cluster.servers {
            let log = server.log();
            assert!(!log.contains("panicked") && !log.contains("ERROR"), "server {} has failed", server.id);
        }
        self.paths.extend(round.paths.clone());
        let mut clients: Vec<Client> =
            cluster.servers.iter().map(|server| Client::connect(server.zk_addr())).collect();
        let answer = self.read_replicas(&mut clients);
        let Response::Multi(results) = answer.response() else { panic!("expected results, got {answer:?}") };
        let results: Vec<Response<'_>> =
            results.into_iter().map(|result| result.expect("no node is lost").1).collect();
        let (registers, rest) = results.split_at(self.paths.len());
        self.check_registers(registers, round);
        let Response::Names(queue) = &rest[0] else { panic!("expected the queue, got {rest:?}") };
        check_queue(queue.clone(), &round.created());
        for names in queue.chunks(500) {
            let paths: Vec<String> = names.iter().map(|name| format!("{QUEUE}/{name}")).collect();
            clients[0].ok(Operation::Multi(paths.iter().map(|path| delete(path)).collect()));
        }
        clients[0].ok(delete(QUEUE));
        clients.iter_mut().for_each(|client| _ = client.ok(Operation::CloseSession));
    }

    /// Reads the whole tree from every server at one zxid, and expects the same bytes.
    fn read_replicas(&self, clients: &mut [Client]) -> Answer {
        let folders = [QUEUE, FOLDER, "/"];
        let lists = folders.map(|path| Operation::GetChildren { path, watch: false, with_stat: false });
        let registers = self.paths.iter().map(|path| get(path));
        let reads = Operation::MultiRead(
            registers.chain(lists).chain(folders.map(get)).chain([get(RESOURCE)]).collect(),
        );
        let mut answers = wait_for("the servers to be at one zxid", || {
            let read = |client: &mut Client| {
                client.ok(Operation::Sync("/"));
                client.ok(reads.clone())
            };
            let answers: Vec<Answer> = clients.iter_mut().map(read).collect();
            answers.iter().all(|answer| answer.header.zxid == answers[0].header.zxid).then_some(answers)
        });
        for (at, answer) in answers.iter().enumerate() {
            assert!(answer.body == answers[0].body, "the trees of servers 1 and {} differ", at + 1);
        }
        answers.remove(0)
    }

    fn check_registers(&mut self, registers: &[Response<'_>], round: &Round) {
        for ((now, then), path) in registers.iter().zip(&self.settled).zip(&self.paths) {
            assert_eq!(format!("{now:?}"), *then, "{path} has changed after its round");
        }
        for (register, response) in registers[registers.len() - REGISTERS..].iter().enumerate() {
            let Response::Data(data, stat) = response else { panic!("expected data, got {response:?}") };
            round.record_last_read(register, stat.version, *data);
            self.settled.push(format!("{response:?}"));
        }
    }
}

/// Every acknowledged creation is in the queue. Those of one worker took effect at most once, and in the order of their requests.
fn check_queue(mut queue: Vec<&str>, acknowledged: &[String]) {
    let present: BTreeSet<String> = queue.iter().map(|name| format!("{QUEUE}/{name}")).collect();
    let lost: Vec<&String> = acknowledged.iter().filter(|path| !present.contains(*path)).collect();
    assert!(lost.is_empty(), "acknowledged creations are lost: {lost:?}");
    let field = |name: &str, at: usize| name.split('-').nth(at).unwrap().parse::<u64>().unwrap();
    queue.sort_by_key(|name| field(name, 2));
    let mut newest = BTreeMap::new();
    for name in queue {
        if let Some(earlier) = newest.insert(field(name, 0), name) {
            assert!(field(earlier, 1) < field(name, 1), "{name} repeats or should precede {earlier}");
        }
    }
}
