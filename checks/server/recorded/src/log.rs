//! Routes each server's records and messages to the instance of Paxos that they belong to. Each configuration has its own.

use crate::event::{Digest, Message, Record, Start, Voter, impossible};
use crate::instance::Instance;
use quorate::validate::{Objection, Taken};
use quorate_model::paxos::log::state::Acceptor;
use std::fmt::Debug;

/// One run of a server's process.
#[derive(Debug)]
pub(crate) struct Server {
    node: u16,
    disk: u64,
    /// The configuration that its disk has reached.
    configuration: usize,
    /// The number of slots that it has executed.
    pub(crate) executed: u64,
}

#[derive(Default)]
pub(crate) struct ReplicatedLog {
    instances: Vec<Instance>,
    /// The configuration of the latest event.
    focus: usize,
    /// The number of slots that any server has executed.
    learned: u64,
}

impl ReplicatedLog {
    /// The part of the model's state that the latest event concerned.
    pub(crate) fn state(&self) -> &dyn Debug {
        match self.instances.get(self.focus) {
            Some(instance) => &instance.state,
            None => &(),
        }
    }

    /// `earlier` is the previous run in the same file.
    pub(crate) fn start(
        &mut self,
        earlier: Option<&Server>,
        start: &Start,
        taken: &mut Taken,
    ) -> Result<Server, Objection> {
        match earlier.filter(|earlier| earlier.disk == start.disk) {
            None if !start.is_blank => {
                let cause = "expected a recording that begins with an empty data directory";
                return Err(Objection::Invalid(cause.to_owned()));
            }
            Some(Server { configuration, .. }) if *configuration > start.configuration => {
                return Err(impossible(format!(
                    "the server restarts without its synced configuration {configuration}"
                )));
            }
            _ => {}
        }

        if self.instances.is_empty() {
            let voters = (0..start.initial_voters).map(|node| Voter { node, disk: None });
            self.instances.push(Instance::new(0, voters.collect())?);
        }
        self.instance(start.configuration)?.recover(start, taken)?;

        let mut server =
            Server { node: start.node, disk: start.disk, configuration: start.configuration, executed: 0 };
        self.install(&mut server, start.snapshot)?;
        Ok(server)
    }

    pub(crate) fn sync(
        &mut self,
        server: &mut Server,
        records: &[Record],
        taken: &mut Taken,
    ) -> Result<(), Objection> {
        for record in records {
            match record {
                Record::Promise(ballot) => {
                    let (instance, acceptor) = self.acceptor(server, server.configuration)?;
                    instance.promise(acceptor, *ballot, taken)?;
                }
                Record::Votes(batch) => {
                    let (instance, acceptor) = self.acceptor(server, server.configuration)?;
                    instance.vote(acceptor, batch, taken)?;
                }
                Record::Snapshot(upto) => server.configuration = self.configuration_of(*upto),
                Record::Configuration(number) => server.configuration = *number,
            }
        }
        Ok(())
    }

    pub(crate) fn send(
        &mut self,
        server: &Server,
        message: &Message,
        taken: &mut Taken,
    ) -> Result<(), Objection> {
        match message {
            Message::Promise { configuration, ballot } => {
                let (instance, acceptor) = self.acceptor(server, *configuration)?;
                instance.send_promise(acceptor, ballot.number())
            }
            Message::Accept { configuration, floor, batch } => {
                let (instance, acceptor) = self.acceptor(server, *configuration)?;
                instance.send_proposals(acceptor, *floor, batch, taken)
            }
            Message::Accepted { configuration, ballot, upto } => {
                let (instance, acceptor) = self.acceptor(server, *configuration)?;
                instance.send_votes(acceptor, ballot.number(), server.executed, *upto)
            }
            Message::Other => Ok(()),
        }
    }

    /// A snapshot covers only slots that some server has executed.
    pub(crate) fn install(&self, server: &mut Server, upto: u64) -> Result<(), Objection> {
        if upto > self.learned {
            return Err(impossible(format!(
                "the snapshot has {upto} slots, but only {} are learned",
                self.learned
            )));
        }

        server.executed = server.executed.max(upto);
        Ok(())
    }

    pub(crate) fn execute(
        &mut self,
        server: &mut Server,
        slot: u64,
        value: &Digest,
        next_voters: Option<Vec<Voter>>,
        taken: &mut Taken,
    ) -> Result<(), Objection> {
        if slot != server.executed {
            return Err(impossible(format!(
                "the server executes slot {slot}, but its next slot is {}",
                server.executed
            )));
        }
        self.instance(self.configuration_of(slot))?.learn(slot, value, taken)?;
        server.executed += 1;

        if slot == self.learned {
            self.learned += 1;
            if let Some(voters) = next_voters {
                self.instances.push(Instance::new(self.learned, voters)?);
            }
        }
        Ok(())
    }

    /// The configuration that decides a slot.
    fn configuration_of(&self, slot: u64) -> usize {
        self.instances.partition_point(|instance| instance.first <= slot) - 1
    }

    fn instance(&mut self, configuration: usize) -> Result<&mut Instance, Objection> {
        self.focus = configuration;
        let instance = self.instances.get_mut(configuration);
        instance.ok_or_else(|| impossible(format!("no learned entry begins configuration {configuration}")))
    }

    fn acceptor(
        &mut self,
        server: &Server,
        configuration: usize,
    ) -> Result<(&mut Instance, Acceptor), Objection> {
        let instance = self.instance(configuration)?;
        let acceptor = instance.acceptor(server.node, server.disk)?;
        Ok((instance, acceptor))
    }
}
