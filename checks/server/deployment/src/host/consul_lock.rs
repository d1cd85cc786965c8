//! A model of the stock `consul lock` with its defaults, run again and again. It has no lease: only a blocking query tells it of a loss.

use super::agent::Agent;
use crate::io::{Http, Io, Lock, Note};
use crate::setup::node_name;
use quorate_core::catalog::{Entry, Name, Operation, Query, SERVER_CHECK, Session, Target};
use quorate_core::node::timed::RequestKind;
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency};

const KEY: &str = "job/.lock";
const TTL_MS: u64 = 15_000;
const LOCK_DELAY_NS: u64 = 15_000_000_000;
const CONTENDER_WAIT_MS: u64 = 15_000;
const HOLDER_WAIT_MS: u64 = 300_000;
const MONITOR_RETRIES: u8 = 3;
const RETRY_MS: u64 = 1_000;
/// The pause after a refused acquisition, and between two commands.
const PAUSE_MS: u64 = 5_000;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct ConsulLock {
    phase: Phase,
    session: Name,
    seen: u64,
    failures: u8,
    main: Thread,
    renewal: Thread,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
enum Phase {
    #[default]
    Opening,
    Waiting,
    Acquiring,
    Running {
        until: u64,
    },
}

/// It waits for the result with this ticket, or else until its next request is due.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Thread {
    ticket: Option<u64>,
    due: u64,
}

impl Thread {
    fn at(due: u64) -> Thread {
        Thread { ticket: None, due }
    }

    fn is_due(self, now: u64) -> bool {
        self.ticket.is_none() && now >= self.due
    }
}

impl ConsulLock {
    pub(super) fn advance(&mut self, agent: &mut Agent, io: &mut Io) {
        for (ticket, reply) in std::mem::take(&mut agent.results) {
            if self.renewal.ticket == Some(ticket) {
                self.renewal = Thread::at(io.now + if reply.is_some() { TTL_MS / 2 } else { RETRY_MS });
            } else if self.main.ticket == Some(ticket) {
                self.main = Thread::at(io.now);
                self.receive(reply, agent, io);
            }
        }

        if matches!(self.phase, Phase::Running { until } if io.now >= until) {
            self.exit(agent, io);
        }
        if self.main.is_due(io.now) {
            let (kind, request) = self.request(io);
            self.main.ticket = Some(agent.forward(kind, request, io));
        }
        if self.phase != Phase::Opening && self.renewal.is_due(io.now) {
            let renewal = execute(vec![Operation::Renew(self.session.clone())]);
            self.renewal.ticket = Some(agent.forward(RequestKind::Repeatable, renewal, io));
        }
    }

    fn request(&mut self, io: &mut Io) -> (RequestKind, Http) {
        let seen = self.seen;
        let read = |consistency, wait_ms| {
            let wait_ms = if seen == 0 { 0 } else { wait_ms };
            (
                RequestKind::Read,
                Http::Blocking { query: Query::Entry(KEY.into()), consistency, seen, wait_ms },
            )
        };

        let operation = match self.phase {
            Phase::Waiting => return read(Consistency::Default, CONTENDER_WAIT_MS),
            Phase::Running { .. } => return read(Consistency::Consistent, HOLDER_WAIT_MS),
            Phase::Acquiring => Operation::Acquire(Entry::new(KEY, b"").into(), self.session.clone()),
            Phase::Opening => {
                self.session = format!("{:016x}", io.random.bits()).into();
                let mut session = Session::new(&self.session, &node_name(io.id));
                session.node_checks.push(SERVER_CHECK.into());
                session.lock_delay_ns = LOCK_DELAY_NS;
                session.ttl_ms = TTL_MS;
                Operation::put(session)
            }
        };
        (RequestKind::Write, execute(vec![operation]))
    }

    fn receive(&mut self, reply: Option<CatalogReply>, agent: &mut Agent, io: &mut Io) {
        let mut holder = None;
        if let Some(CatalogReply::Found(index, found)) = &reply {
            self.seen = *index;
            holder = Some(found.entries.first().map_or("", |entry| entry.session.as_str()));
        }

        match (self.phase, &reply) {
            (Phase::Opening, Some(CatalogReply::Executed(Ok(_)))) => {
                self.phase = Phase::Waiting;
                self.renewal = Thread::at(io.now + TTL_MS / 2);
            }
            (Phase::Waiting, _) if holder == Some("") => self.phase = Phase::Acquiring,
            (Phase::Waiting, _) if holder.is_some() => {}
            (Phase::Acquiring, Some(CatalogReply::Executed(Ok(_)))) => {
                io.notes.push(Note::JobStarted(Lock::Consul));
                self.phase = Phase::Running { until: io.end_of_job() };
                self.seen = 0;
            }
            (Phase::Running { .. }, _) if holder == Some(self.session.as_str()) => self.failures = 0,
            (Phase::Running { .. }, None) if self.failures < MONITOR_RETRIES => {
                self.failures += 1;
                self.seen = 0;
                self.main.due += RETRY_MS;
            }
            (Phase::Running { .. }, _) => {
                io.notes.push(Note::JobInterrupted);
                self.exit(agent, io);
            }
            _ => self.exit(agent, io),
        }
    }

    fn exit(&mut self, agent: &mut Agent, io: &mut Io) {
        let mut operations = vec![Operation::Delete(Target::Session(self.session.clone()), None)];
        if matches!(self.phase, Phase::Running { .. }) {
            io.notes.push(Note::JobEnded);
            operations.insert(0, Operation::Release(Entry::new(KEY, b"").into(), self.session.clone()));
        }
        if self.phase != Phase::Opening {
            agent.forward(RequestKind::Write, execute(operations), io);
        }
        *self = ConsulLock { main: Thread::at(io.now + PAUSE_MS), ..ConsulLock::default() };
    }
}

fn execute(operations: Vec<Operation>) -> Http {
    Http::Call(CatalogRequest::Execute(operations.into(), Consistency::Default))
}
