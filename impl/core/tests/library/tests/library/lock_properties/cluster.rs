//! Several front ends on one log. The test decides when a proposal is committed, and how far behind each server is.

use quorate_core::lock::{
    Entry, Service, ServiceChunk, ServiceEvent, ServiceOutput, SessionId,
    frontend::{Config, Disk, Frontend, FrontendMessage, Notice},
};
use quorate_core_tests::lock::judge::{Pair, chunks};
use quorate_core_tests::lock::model::Model;
use quorate_core_tests::runner::{Record, Verdict, ensure, same};
use quorate_machine::{
    Agreed, Driver, Effects, Input, LogEvent, Machine, NodeId, Outcome, Output, Replicated, RequestId,
};
use serde::{Deserialize, Serialize};

const RETRIES: &str =
    "a leader change is invisible: the server retries each write under its id, and uses no id twice";

/// The client id and sequence number of a proposal.
pub(crate) type Id = (u64, u64);
pub(crate) type Message = FrontendMessage<Delivery>;
type Server = Frontend<Replica>;

/// What a replica learns from the log in one step.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Delivery {
    snapshot: Option<(u64, Vec<ServiceChunk>)>,
    entries: Vec<Entry>,
    outcomes: Vec<(RequestId, Fate)>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Fate {
    Done(u64, ServiceOutput),
    Lost,
    Refused,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Report {
    Proposed(RequestId, Id, Entry),
    Applied(u64, Vec<ServiceEvent>),
    Installed(u64),
}

/// One server's copy of the log. It keeps nothing across a restart.
#[derive(Default)]
pub(crate) struct Replica {
    service: Service,
    applied: u64,
}

impl Machine for Replica {
    type Config = ();
    type Message = Delivery;
    type Write = ();
    type Durable = ();
    type Request = (Id, Entry);
    type Response = Fate;
    type Notice = Report;
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Replica::default()
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start | Input::Timer(()) => {}
            Input::Request { id, request } => effects.publish(Report::Proposed(id, request.0, request.1)),
            Input::Message { message: Delivery { snapshot, entries, outcomes }, .. } => {
                if let Some((index, parts)) = snapshot {
                    (self.service, self.applied) =
                        (Service::restore(&parts).expect("a snapshot restores"), index);
                    effects.publish(Report::Installed(index));
                }
                for entry in entries {
                    let mut events = Vec::new();
                    self.service.apply_noting(self.applied, &entry, &mut events);
                    if !events.is_empty() {
                        effects.publish(Report::Applied(self.applied, events));
                    }
                    self.applied += 1;
                }
                outcomes.into_iter().for_each(|(id, fate)| effects.reply(id, fate));
            }
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl Agreed for Replica {
    type State = Service;

    fn propose(client: u64, sequence: u64, entry: Entry) -> (Id, Entry) {
        ((client, sequence), entry)
    }

    fn outcome(fate: Fate) -> Outcome<ServiceOutput> {
        match fate {
            Fate::Done(index, output) => Outcome::Done { index, output },
            Fate::Lost => Outcome::Lost,
            Fate::Refused => Outcome::Refused,
        }
    }

    fn news(report: &Report) -> Option<LogEvent<'_, ServiceEvent>> {
        match report {
            Report::Proposed(..) => None,
            Report::Applied(index, changes) => Some(LogEvent::Applied { index: *index, changes }),
            Report::Installed(index) => Some(LogEvent::Installed { index: *index }),
        }
    }

    fn state(&self) -> &Service {
        &self.service
    }

    fn applied(&self) -> u64 {
        self.applied
    }

    fn is_safe_when_applied(&self) -> bool {
        true
    }
}

/// The committed entries, with the model's state after each.
pub(crate) struct History {
    pub(crate) entries: Vec<(Entry, ServiceOutput)>,
    /// The states, by zxid.
    pub(crate) states: Vec<Model>,
}

struct Proposal {
    server: usize,
    request: RequestId,
    id: Id,
    entry: Entry,
    /// The index in the log, once the proposal is committed.
    index: Option<usize>,
    /// Whether the server still expects the outcome.
    is_awaited: bool,
}

/// What servers have sent.
#[derive(Default)]
pub(crate) struct Sent {
    pub(crate) messages: Vec<Message>,
    pub(crate) proposals: Vec<(Id, Entry)>,
    pub(crate) heartbeats: Vec<SessionId>,
    pub(crate) responses: Vec<(RequestId, ServiceOutput)>,
}

pub(crate) struct Cluster<'r> {
    record: &'r Record,
    config: Config<()>,
    servers: Vec<(Driver<Server>, Disk<()>)>,
    /// The state after the whole log.
    pub(crate) tip: Pair,
    pub(crate) history: History,
    proposals: Vec<Proposal>,
    pub(crate) sent: Sent,
}

// The log.
impl Cluster<'_> {
    /// Appends an entry that no server awaits.
    pub(crate) fn append(&mut self, entry: Entry) -> Verdict<ServiceOutput> {
        let output = self.tip.apply(self.record, &entry)?;
        self.history.entries.push((entry, output.clone()));
        self.history.states.push(self.tip.model.clone());
        Ok(output)
    }

    /// The ids of the proposals that are not committed, oldest first.
    pub(crate) fn uncommitted(&self) -> Vec<Id> {
        self.proposals
            .iter()
            .filter(|proposal| proposal.index.is_none())
            .map(|proposal| proposal.id)
            .collect()
    }

    pub(crate) fn commit(&mut self, id: Id) -> Verdict {
        let proposal =
            self.proposals.iter_mut().rfind(|proposal| proposal.id == id).expect("the id was proposed");
        proposal.index = Some(self.history.entries.len());
        let entry = proposal.entry.clone();
        self.append(entry).map(drop)
    }

    /// Brings a server to the zxid `to`, or by a snapshot to the end of the log. With `answers`, the server also learns the outcomes of
    /// its proposals up to there, which are returned with their indices.
    pub(crate) fn advance(
        &mut self,
        server: usize,
        to: Option<usize>,
        answers: bool,
    ) -> Verdict<Vec<(Id, usize)>> {
        let (from, end) = (self.applied(server), to.unwrap_or(self.history.entries.len()));
        let mut delivery = Delivery::default();
        match to {
            Some(to) => {
                delivery.entries.extend(self.history.entries[from..to].iter().map(|(entry, _)| entry.clone()))
            }
            None => delivery.snapshot = Some((end as u64, chunks(&self.tip.service))),
        }
        let mut answered = Vec::new();
        for proposal in self.proposals.iter_mut().filter(|p| answers && p.is_awaited && p.server == server) {
            if let Some(index) = proposal.index.filter(|index| *index < end) {
                proposal.is_awaited = false;
                delivery.outcomes.push((
                    proposal.request,
                    Fate::Done(index as u64, self.history.entries[index].1.clone()),
                ));
                answered.push((proposal.id, index));
            }
        }
        if delivery != Delivery::default() {
            let means = if to.is_some() { "entries" } else { "a snapshot" };
            self.record
                .log(format_args!("server {server} reaches zxid {end} by {means}, and learns {answered:?}"));
            self.deliver(server, delivery)?;
        }
        Ok(answered)
    }

    /// The ids of the proposals whose outcomes a server expects.
    pub(crate) fn awaited(&self, server: usize) -> Vec<Id> {
        let own = self.proposals.iter().filter(|proposal| proposal.is_awaited && proposal.server == server);
        own.map(|proposal| proposal.id).collect()
    }

    /// Tells a server that a leader change has left the outcomes of its proposals open, and checks that it proposes each again.
    pub(crate) fn lose(&mut self, server: usize) -> Verdict {
        self.record.log(format_args!("server {server} loses its leader"));
        let own = self.proposals.iter().filter(|proposal| proposal.is_awaited && proposal.server == server);
        let (outcomes, expected): (Vec<_>, Vec<_>) = own
            .map(|p| ((p.request, Fate::Lost), Report::Proposed(p.request, p.id, p.entry.clone())))
            .unzip();
        self.record.reach("a write is retried after a leader change", !outcomes.is_empty());
        let (message, mut outputs) =
            (FrontendMessage::Log(Delivery { outcomes, ..Delivery::default() }), Vec::new());
        self.servers[server].0.message(NodeId(99), message, &mut outputs);
        let found = outputs.into_iter().map(|output| match output {
            Output::Publish(Notice::Log(report)) => Some(report),
            _ => None,
        });
        same(RETRIES, found.collect::<Vec<_>>(), expected.into_iter().map(Some).collect())
    }

    /// Tells a server that it will never learn the outcome of a proposal. The proposal may still be committed.
    pub(crate) fn refuse(&mut self, id: Id) -> Verdict {
        self.record.log(format_args!("the log forgets {id:?}"));
        let proposal =
            self.proposals.iter_mut().rfind(|proposal| proposal.id == id).expect("the id was proposed");
        proposal.is_awaited = false;
        let (server, outcomes) = (proposal.server, vec![(proposal.request, Fate::Refused)]);
        self.deliver(server, Delivery { outcomes, ..Delivery::default() })
    }

    fn deliver(&mut self, server: usize, delivery: Delivery) -> Verdict {
        self.drive(server, |driver, outputs| {
            driver.message(NodeId(99), FrontendMessage::Log(delivery), outputs)
        })
    }
}

// The servers.
impl<'r> Cluster<'r> {
    pub(crate) fn new(record: &'r Record, config: Config<()>, servers: usize) -> Verdict<Self> {
        record.log(format_args!("{servers} servers with {config:?}"));
        let history = History { entries: Vec::new(), states: vec![Model::new()] };
        let (tip, sent) = (Pair::new(), Sent::default());
        let mut cluster =
            Cluster { record, config, servers: Vec::new(), tip, history, proposals: Vec::new(), sent };
        for server in 0..servers {
            let mut outputs = Vec::new();
            let driver =
                Driver::start_checked(&config, NodeId(server as u16), &Disk::default(), &mut outputs);
            cluster.servers.push((driver, Disk::default()));
            cluster.collect(server, outputs)?;
            cluster.sync(server)?;
        }
        Ok(cluster)
    }

    pub(crate) fn size(&self) -> usize {
        self.servers.len()
    }

    pub(crate) fn server(&self, server: usize) -> &Server {
        self.servers[server].0.machine()
    }

    pub(crate) fn applied(&self, server: usize) -> usize {
        self.server(server).log().applied as usize
    }

    /// Restarts a server, whose first write is not durable until [`Cluster::sync`]. Its earlier proposals may still be committed.
    pub(crate) fn restart(&mut self, server: usize) -> Verdict {
        self.record.log(format_args!("server {server} restarts"));
        self.proposals.iter_mut().for_each(|proposal| proposal.is_awaited &= proposal.server != server);
        let ((driver, disk), mut outputs) = (&mut self.servers[server], Vec::new());
        *driver = Driver::start_checked(&self.config, NodeId(server as u16), disk, &mut outputs);
        self.collect(server, outputs)
    }

    pub(crate) fn is_synced(&self, server: usize) -> bool {
        self.servers[server].0.unsynced() == 0
    }

    pub(crate) fn sync(&mut self, server: usize) -> Verdict {
        self.drive(server, |driver, outputs| driver.persisted(driver.unsynced(), outputs))
    }

    /// Gives a server a client's message.
    pub(crate) fn send(&mut self, server: usize, message: Message) -> Verdict {
        self.record.log(format_args!("server {server} gets {message:?}"));
        let from = message.connection().expect("a client's message has a connection").client;
        self.drive(server, |driver, outputs| driver.message(from, message, outputs))
    }

    fn drive(
        &mut self,
        server: usize,
        input: impl FnOnce(&mut Driver<Server>, &mut Vec<Output<Server>>),
    ) -> Verdict {
        let mut outputs = Vec::new();
        input(&mut self.servers[server].0, &mut outputs);
        self.collect(server, outputs)
    }

    fn collect(&mut self, server: usize, outputs: Vec<Output<Server>>) -> Verdict {
        for output in outputs {
            match output {
                Output::Send { to, message } => {
                    self.record.log(format_args!("    server {server} sends {message:?}"));
                    same(
                        "a message goes to its connection's client",
                        Some(to),
                        message.connection().map(|on| on.client),
                    )?;
                    self.sent.messages.push(message);
                }
                Output::Write(write) => Server::persist(&mut self.servers[server].1, &write),
                Output::Reply { id, response } => self.sent.responses.push((id, response)),
                Output::Publish(Notice::Alive(session)) => self.sent.heartbeats.push(session),
                Output::Publish(Notice::Log(Report::Proposed(request, id, entry))) => {
                    let is_new =
                        self.is_synced(server) && self.proposals.iter().all(|proposal| proposal.id != id);
                    ensure(
                        RETRIES,
                        is_new,
                        format_args!("{id:?} is used again, or before the incarnation is durable"),
                    )?;
                    self.sent.proposals.push((id, entry.clone()));
                    self.proposals.push(Proposal {
                        server,
                        request,
                        id,
                        entry,
                        index: None,
                        is_awaited: true,
                    });
                }
                Output::Publish(Notice::Log(_)) | Output::SetTimer(()) | Output::CancelTimer(()) => {}
            }
        }
        Ok(())
    }
}
