//! Runs a [`Program`] as a node of a world.

use crate::client::Client;
use crate::host::Host;
use crate::io::{HostFiles, Io, Note, Order, Packet, Program, Record};
use crate::locker::Locker;
use crate::server::Server;
use crate::setup::Setup;
use quorate::simulate::Random;
use quorate::world::Role;
use quorate_core::node::{Durable, Node};
use quorate_machine::{Effects, Input, Labelled, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Computer {
    id: NodeId,
    pub(crate) software: Software,
    /// The clock at the last input, and when the timer fires.
    now: u64,
    wakes_at: u64,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Software {
    Server(Box<Server>),
    Host(Box<Host>),
    Locker(Box<Locker>),
    Client(Box<Client>),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Disk {
    server: Durable,
    host: HostFiles,
}

impl Computer {
    pub(crate) fn role(setup: &Setup, id: NodeId) -> Role {
        let name = match id {
            _ if setup.hosts().contains(&id) => "host",
            _ if setup.lockers().contains(&id) => "locker",
            _ if setup.client() == id => "client",
            _ => "server",
        };
        Role { name, ..Role::SERVER }
    }

    pub(crate) fn timer(&self) -> Duration {
        Duration::from_millis(self.wakes_at.saturating_sub(self.now))
    }
}

impl Machine for Computer {
    type Config = Setup;
    type Message = Packet;
    type Write = Record;
    type Durable = Disk;
    type Request = Order;
    type Response = ();
    type Notice = Note;
    type TimerKind = ();

    fn recover(&setup: &Setup, id: NodeId, disk: &Disk) -> Computer {
        let software = match id {
            _ if setup.hosts().contains(&id) => Software::Host(Host::new(setup, disk.host.clone()).into()),
            _ if setup.lockers().contains(&id) => Software::Locker(Locker::new(setup).into()),
            _ if setup.client() == id => Software::Client(Client::new(setup).into()),
            _ => Software::Server(Server::new(setup, id, disk.server.clone()).into()),
        };
        Computer { id, software, now: 0, wakes_at: u64::MAX }
    }

    fn handle(&mut self, input: Input<Computer>, effects: &mut Effects<Computer>) {
        self.now = effects.now().as_millis() as u64;
        let mut io = Io {
            id: self.id,
            now: self.now,
            random: Random::new(effects.choose(usize::MAX) as u64),
            packets: Vec::new(),
            records: Vec::new(),
            notes: Vec::new(),
        };
        let program: &mut dyn Program = match &mut self.software {
            Software::Server(server) => &mut **server,
            Software::Host(host) => &mut **host,
            Software::Locker(locker) => &mut **locker,
            Software::Client(client) => &mut **client,
        };

        match input {
            Input::Message { from, message } => program.receive(from, message, &mut io),
            Input::Request { request, .. } => program.obey(request, &mut io),
            Input::Start | Input::Timer(()) => self.wakes_at = u64::MAX,
        }

        let due = program.advance(&mut io);
        if due < self.wakes_at {
            self.wakes_at = due;
            effects.set_timer(());
        }

        for note in io.notes {
            effects.publish(note);
        }
        for (to, packet) in io.packets {
            effects.send(to, packet);
        }

        let count = io.records.len();
        for record in io.records {
            effects.persist(record);
        }
        if count > 0 {
            effects.barrier();
            effects.send(self.id, Packet::Synced(count));
        }
    }

    fn trace_label(item: Labelled<'_, Computer>, _: &dyn Fn(NodeId) -> String) -> Option<String> {
        match item {
            Labelled::Request(order) => Some(order.label()),
            Labelled::Notice(note) => note.label(),
            _ => None,
        }
    }

    fn persist(disk: &mut Disk, record: &Record) {
        match record {
            Record::Server(write) => Node::persist(&mut disk.server, write),
            Record::Host(files) => disk.host.clone_from(files),
        }
    }
}
