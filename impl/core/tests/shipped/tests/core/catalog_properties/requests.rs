//! Reads, writes, watches and timers on three servers, with partitions, elections, restarts and snapshots.

use crate::catalog_properties::cluster::{READY_TICKS, Servers, TICK_MS};
use crate::catalog_properties::generate::{KEYS, prelude, queries, request};
use quorate_core::catalog::{Catalog, Countdown, Entry, Operation, Query, Timer};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency, Message};
use quorate_core::paxos::ReplicaRole;
use quorate_core_tests::runner::{Draw, Record, Verdict, check, ensure, same, variant, words};
use quorate_machine::{Connection, NodeId, Replicated};
use std::collections::BTreeMap;

const MODES: [Consistency; 3] = [Consistency::Consistent, Consistency::Default, Consistency::Stale];
const REPLIES: &str =
    "Execute-Executed Execute-Interrupted Read-Found Read-Unchanged Watch-Found Watch-Interrupted";
const SITUATIONS: &str = "Session LockDelay Ttl Critical Server Installed cancelled lagging-read";

#[derive(Debug)]
struct Pending {
    server: u16,
    request: CatalogRequest,
    /// The reply must reflect at least this many entries.
    least: usize,
    /// Whether its server had restarted, and not been ready since.
    is_early: bool,
}

struct Run<'r> {
    record: &'r Record,
    servers: Servers,
    pending: BTreeMap<Connection, Pending>,
    /// The servers that have not been ready since their restart.
    restarted: Vec<u16>,
}

impl Run<'_> {
    fn draw_request(&self, server: u16, mode: Consistency, draw: &mut Draw) -> CatalogRequest {
        let (query, newest) = (draw.pick(&queries()), self.servers.newest());
        let own = self.servers.catalog(server).index(&query);
        match draw.below(8) {
            0..=1 => CatalogRequest::Execute(vec![request(draw, newest)].into(), mode),
            2 => {
                let put = Operation::put(Entry::new(draw.pick(KEYS), &[draw.below(200) as u8]));
                CatalogRequest::Execute(vec![put, request(draw, newest)].into(), mode)
            }
            3..=5 => {
                let seen = draw.pick(&[0, 0, newest.index(&query), u64::MAX]);
                CatalogRequest::Read { query, consistency: mode, seen, cached: draw.pick(&[0, own]) }
            }
            _ => CatalogRequest::Watch(query, mode, own - u64::from(draw.one_in(8))),
        }
    }

    fn call(&mut self, server: u16, draw: &mut Draw) {
        let (mode, node) = (draw.pick(&MODES), self.servers.cluster.machine(server));
        let request = self.draw_request(server, mode, draw);
        let leads = node.is_ready() && node.replica().standing() == ReplicaRole::Leader;
        let may_lag = matches!(request, CatalogRequest::Watch(..))
            || mode == Consistency::Stale
            || (mode == Consistency::Default && leads);
        let (own, all) = (node.zxid().0 as usize, self.servers.cluster.history.versions.len());
        self.record
            .reach("lagging-read", !may_lag && own < all && matches!(request, CatalogRequest::Read { .. }));
        let on = self.servers.call(server, request.clone());
        self.record.log(format_args!("{}: {request:?}", on.number));
        let least = if may_lag { own } else { all };
        let is_early = self.restarted.contains(&server);
        self.pending.insert(on, Pending { server, request, least, is_early });
    }

    fn step(&mut self, draw: &mut Draw) {
        let kinds = [(18, "call"), (4, "tick"), (2, "cut"), (1, "elect"), (1, "restart"), (1, "cancel")];
        let (kind, server) = (draw.weighted(&kinds), draw.below(3) as u16);
        self.record.log(format_args!("{kind} at server {server}"));
        match kind {
            "call" => self.call(server, draw),
            "tick" => self.servers.tick(draw.pick(&[1, 1, READY_TICKS])),
            "cut" => {
                // The server's last proposal may still be chosen.
                self.call(server, draw);
                self.servers.deliver(1);
                self.servers.isolated = self.servers.isolated.xor(Some(server));
            }
            "elect" => self.servers.elect(server),
            "restart" => {
                self.pending.retain(|_, pending| pending.server != server);
                self.servers.restart(server);
                self.restarted.push(server);
            }
            _ => {
                let Some(on) = draw.among(self.pending.keys().copied()) else { return };
                let server = NodeId(self.pending.remove(&on).unwrap().server);
                self.servers.cluster.deliver((on.client, server, Message::Closed(on)));
                self.record.reach("cancelled", true);
            }
        }
        self.servers.deliver(draw.pick(&[1000, 1000, 0, 2, 4]));
    }

    fn judge(&mut self) -> Verdict {
        self.restarted.retain(|server| !self.servers.cluster.machine(*server).is_ready());
        for (on, reply) in self.servers.replies() {
            let pending = self.pending.remove(&on).ok_or(format!("{on} is closed, but gets a reply"))?;
            self.record.reach(&format!("{}-{}", variant(&pending.request), variant(&reply)), true);
            let history = &self.servers.cluster.history;
            let is_explained = match (&pending.request, &reply) {
                (CatalogRequest::Watch(_, mode, _), CatalogReply::Interrupted) => *mode != Consistency::Stale,
                (CatalogRequest::Execute(..), CatalogReply::Interrupted) => {
                    history.reached.contains("Installed")
                }
                _ => (pending.least.saturating_sub(1)..history.versions.len())
                    .any(|slot| explains(&history.versions, slot, &pending.request, &reply)),
            };
            ensure(
                "a reply matches a state that is fresh enough",
                is_explained,
                format_args!("{pending:?}: {reply:?}"),
            )?;
        }
        for it in self.pending.values() {
            let (catalog, details) = (self.servers.catalog(it.server), format_args!("{it:?}"));
            match &it.request {
                CatalogRequest::Watch(query, _, index) => {
                    ensure("a watch misses no change", catalog.index(query) == *index, details)?
                }
                CatalogRequest::Read { consistency: Consistency::Stale, seen: 0, .. } => {
                    // The second entry is the first one of the catalog. A restarted server may have had a newer result.
                    ensure("a stale read does not wait", it.least < 2 || it.is_early, details)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Once the faults end, every request is answered, every short timer elapses, and the servers agree.
    fn recover(&mut self) -> Verdict {
        self.servers.isolated = None;
        let mut waiting = Vec::new();
        for round in 0..30 {
            if round % 2 == 1 && (0..3).any(|it| !self.servers.cluster.machine(it).is_ready()) {
                self.servers.elect(round % 3);
            }
            self.servers.tick(3);
            self.judge()?;
            let (servers, newest) = (&self.servers, self.servers.newest());
            let calls = self.pending.values().filter(|it| !matches!(it.request, CatalogRequest::Watch(..)));
            waiting = calls.map(|it| format!("{it:?}")).collect();
            waiting.extend(newest.countdowns().filter(|it| must_elapse(it)).map(|it| format!("{it:?}")));
            waiting.extend(
                (0..3)
                    .filter(|it| !servers.is_alive(*it) || servers.catalog(*it) != newest)
                    .map(|it| format!("server {it}")),
            );
            if waiting.is_empty() {
                break;
            }
        }
        same("nothing waits for ever", waiting, Vec::new())
    }
}

/// Whether the state after this slot gives the reply.
fn explains(
    versions: &[(u64, Catalog)],
    slot: usize,
    request: &CatalogRequest,
    reply: &CatalogReply,
) -> bool {
    let mut catalog = versions[slot].1.clone();
    let found = |query| CatalogReply::Found(catalog.index(query), catalog.query(query).into());
    match request {
        CatalogRequest::Read { query, seen, cached, .. } => {
            let index = catalog.index(query);
            (index >= *seen || *seen == u64::MAX)
                && *reply == if index == *cached { CatalogReply::Unchanged } else { found(query) }
        }
        CatalogRequest::Watch(query, _, index) => catalog.index(query) > *index && *reply == found(query),
        CatalogRequest::Execute(transaction, _) => {
            *reply == CatalogReply::Executed(catalog.apply(slot as u64, transaction))
                && (transaction.is_read_only()
                    || versions.get(slot + 1).is_some_and(|(_, next)| *next == catalog))
        }
        _ => false,
    }
}

/// Whether the timer is short, and a server waits for it.
fn must_elapse(countdown: &Countdown) -> bool {
    match &countdown.timer {
        Timer::Ttl(node, _) | Timer::Critical(node, _) => node == "a" || node == "b",
        Timer::Server(_) => false,
        _ => countdown.ms < 1000,
    }
}

#[test]
fn replies_and_timers_match_the_log_under_faults() {
    check(40, 70, &[&words(REPLIES), &words(SITUATIONS)], |record, draw, steps| {
        let servers = Servers::joined(3, 400);
        let mut run = Run { record, servers, pending: BTreeMap::new(), restarted: Vec::new() };
        run.servers.write(1, prelude(draw));
        for step in steps {
            run.step(&mut Draw::new(step));
            run.judge()?;
        }
        run.recover()?;
        run.servers.cluster.history.reached.iter().for_each(|kind| record.reach(kind, true));
        Ok(())
    });
}

#[test]
fn without_faults_timers_are_punctual_and_reads_write_nothing() {
    check(8, 30, &[], |_, draw, steps| {
        let mut servers = Servers::joined(3, 400);
        servers.write(2, prelude(draw));
        for mut draw in steps.iter().map(|step| Draw::new(step)) {
            let (server, consistency, written) =
                (draw.below(3) as u16, draw.pick(&MODES), servers.cluster.written.len());
            servers
                .call(server, CatalogRequest::Read { query: Query::Nodes, consistency, seen: 0, cached: 0 });
            servers.call(
                server,
                CatalogRequest::Execute(vec![Operation::GetTree("".into())].into(), consistency),
            );
            let is_local =
                consistency == Consistency::Stale || (server, consistency) == (0, Consistency::Default);
            let at_once = servers.replies().len();
            servers.settle();
            same(
                "only local reads are answered at once",
                [at_once, servers.replies().len()],
                if is_local { [2, 0] } else { [0, 2] },
            )?;
            same("a read writes nothing", servers.cluster.written.len(), written)?;
            servers.tick(1);
            let history = &servers.cluster.history;
            for it in servers.newest().countdowns().filter(|it| must_elapse(it)) {
                let ticks = history.now - history.versions[it.since as usize - 1].0;
                ensure(
                    "a timer is at most one tick late",
                    ticks <= it.ms.div_ceil(TICK_MS),
                    format_args!("{it:?}"),
                )?;
            }
        }
        Ok(())
    });
}

#[test]
fn a_key_wakes_exactly_the_watchers_of_its_prefixes() {
    check(20, 40, &[&["several"]], |record, _, steps| {
        let (mut servers, mut watchers) = (Servers::joined(1, 0), BTreeMap::new());
        for (value, mut draw) in (0..).zip(steps.iter().map(|step| Draw::new(step))) {
            let text: String = (0..draw.below(4)).map(|_| draw.pick(&['a', 'è', 'é'])).collect();
            if text.is_empty() || !draw.one_in(3) {
                let query = Query::Prefix(text.as_str().into());
                let index = servers.newest().index(&query);
                watchers
                    .insert(servers.call(0, CatalogRequest::Watch(query, Consistency::Default, index)), text);
                continue;
            }
            let put = vec![Operation::put(Entry::new(&text, &[value]))];
            let writer = servers.call(0, CatalogRequest::Execute(put.into(), Consistency::Default));
            let woken = watchers.extract_if(.., |_, prefix| text.starts_with(&*prefix)).map(|(on, _)| on);
            let answered: Vec<_> = BTreeMap::from_iter(servers.replies()).into_keys().collect();
            record.reach("several", answered.len() > 3);
            same("a write answers its watchers and its client", answered, woken.chain([writer]).collect())?;
        }
        Ok(())
    });
}
