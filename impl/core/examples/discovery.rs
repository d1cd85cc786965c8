//! Instances of a service come and go, and a balancer follows: `cargo run --example discovery`.
//!
//! One server holds the registry, and one client watches it. Messages and writes stay in memory here; a real
//! program would use a network and a disk.
//!
//! **This example runs on deprecated code**: the superseded registry and its blocking queries, which `quorated`
//! does not run. A new program registers with `quorated`, and follows it with `quorate-tower`, as
//! `docs/libraries/balancing.md` shows.

#![allow(deprecated, reason = "this example runs on superseded modules")]

use quorate_core::{
    balance::{
        self, Config, Outcome, Picker, Publisher,
        health::Status,
        queries::{Queries, ServerRequest},
        registry::{Answer, Command, Found, Instance, Name, Query, Set},
        store::{self, Store},
        watch::{self, Watch},
    },
    paxos::{
        TimerKind,
        forwarder::{Forwarder, Timer},
        server,
    },
};
use quorate_machine::{Driver, Machine, NodeId, Output, RequestId};
use std::{collections::BTreeMap, error::Error, sync::Arc};

type Log = Forwarder<Store>;
type Server = Queries<Log>;
type Client = Watch<<Log as Machine>::Message>;

const SERVER: NodeId = NodeId(0);
const CLIENT: NodeId = NodeId(1);

struct Demo {
    server: Driver<Server>,
    client: Driver<Client>,
    from_server: Vec<Output<Server>>,
    from_client: Vec<Output<Client>>,
    publisher: Publisher,
    picker: Picker,
}

impl Demo {
    /// Starts a cluster of one server, a client that watches all instances of `web`, and a balancer without hosts.
    fn new() -> Result<Demo, Box<dyn Error>> {
        let mut from_server = Vec::new();
        let mut from_client = Vec::new();

        let disk = Default::default();
        let server = Driver::start(&server::Config::new(1), SERVER, &disk, &mut from_server);

        let all = Set { service: "web".into(), tag: None, is_passing: false };
        let question = Query::Instances(all).into();
        let config =
            watch::Config { servers: vec![SERVER], question, wait_ms: 60_000, max_age_ms: None, burst: None };
        let client = Driver::start(&config, CLIENT, &(), &mut from_client);

        let (publisher, picker) = balance::open(Config::default())?;
        Ok(Demo { server, client, from_server, from_client, publisher, picker })
    }

    /// Proposes a registry command, delivers all messages, and prints how the balancer then distributes requests.
    fn apply(&mut self, caption: &str, command: Command) {
        println!("{caption}");
        self.server.request(RequestId(0), ServerRequest::Execute(command.into()), &mut self.from_server);
        self.run();

        let mut picks: BTreeMap<u64, u32> = BTreeMap::new();
        for random in 0..1_000_u64 {
            // The multiplication spreads the counter over all 64 bits, in place of a random generator.
            if let Ok(pick) = self.picker.pick(random.wrapping_mul(0x9E37_79B9_7F4A_7C15)) {
                *picks.entry(pick.host().0).or_default() += 1;
                pick.end(Outcome::Answered);
            }
        }
        println!("  1,000 requests, by host id: {picks:?}\n");
    }

    /// Delivers messages until none is left.
    fn run(&mut self) {
        while !(self.from_server.is_empty() && self.from_client.is_empty()) {
            for output in std::mem::take(&mut self.from_server) {
                match output {
                    Output::Send { message, .. } => {
                        self.client.message(SERVER, message, &mut self.from_client);
                    }
                    Output::Reply { response: Some(output), .. } => println!("  answer: {output:?}"),
                    _ => {}
                }
            }

            for output in std::mem::take(&mut self.from_client) {
                match output {
                    Output::Send { message, .. } => {
                        self.server.message(CLIENT, message, &mut self.from_server);
                    }
                    Output::Publish(answer) => self.update_hosts(&answer),
                    _ => {}
                }
            }

            // There is no disk, so every write is durable at once.
            self.server.persisted(self.server.unsynced(), &mut self.from_server);
        }
    }

    /// Gives the balancer the instances that the watch has reported.
    fn update_hosts(&mut self, answer: &store::Answer) {
        if let store::Answer::Registry(Answer { found: Found::Instances(instances), .. }) = answer {
            let changes = watch::changes(self.publisher.members(), instances);
            self.publisher.publish(&changes);
        }
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut demo = Demo::new()?;
    // Fire the election timer, so that the only server becomes leader.
    demo.server.timer(Timer::Log(TimerKind::Election), &mut demo.from_server);
    demo.run();

    let name = |id| Name::new("web", id);
    let register = |id| Command::Register {
        instance: Arc::new(Instance::new(name(id), "10.0.0.7", 80).check("http")),
        seen: 0,
    };
    demo.apply("Instance one is registered. Its check has not passed yet.", register("one"));

    let registry = &demo.server.machine().log().server().state().registry;
    let incarnation = registry.instance(&name("one")).ok_or("instance one is not registered")?.incarnation;
    let report = |status, number| Command::Report {
        name: name("one"),
        incarnation,
        check: "http".into(),
        status,
        number,
    };

    demo.apply("Its check passes.", report(Status::Passing, 1));
    let two = Arc::new(Instance::new(name("two"), "10.0.0.8", 80));
    demo.apply("Instance two is registered, without a check.", Command::Register { instance: two, seen: 0 });
    demo.apply("The check of instance one fails.", report(Status::Critical, 2));
    demo.apply("Instance one is removed.", Command::Deregister { name: name("one"), incarnation: None });
    demo.apply("A delayed copy of its first registration arrives.", register("one"));
    Ok(())
}
