//! The cost of the registry: many services, and clients that wait for a change of one.

use crate::clock::{Lap, ROUNDS, lap, race};
use quorate_benches::picks::ask;
use quorate_core::{
    balance::{
        Config, open,
        queries::{BlockingQuery, Queries, QueryMessage, ServerRequest},
        registry::{Command, Found, Instance, Name, Query, Registry, Set},
        store::Store,
        watch,
    },
    paxos::{
        TimerKind,
        forwarder::{Forwarder, Timer},
        server,
    },
};
use quorate_machine::{Connection, Driver, NodeId, Output, Replicated, RequestId};
use std::{hint::black_box, sync::Arc, time::Instant};

/// The instances of each service.
pub(crate) const INSTANCES: u64 = 10;

/// A tag that a record keeps in itself, and one that is too long for that.
const SHORT: &str = "new";
const LONG: &str = "environment=production-eu-west-1";

fn name(service: u64, id: u64) -> Name {
    Name::new(&format!("service-{service}"), &id.to_string())
}

fn list(service: u64) -> Query {
    Query::Instances(Set { service: name(service, 0).service, tag: None, is_passing: true })
}

/// A registry of this number of services, each with ten instances that have a tag.
fn filled(services: u64, tag: &str) -> Registry {
    let mut registry = Registry::default();
    for at in 0..services * INSTANCES {
        registry.apply(at, &tagged(at / INSTANCES, at % INSTANCES, tag));
    }
    registry
}

/// Changes, each of a random instance: it is taken out of service, or put back.
fn changes(instances: u64, count: u64) -> impl Iterator<Item = Command> {
    let (mut state, mut is_on) = (1, vec![false; instances as usize]);
    (0..count).map(move |_| {
        let instance = ask(&mut state).random % instances;
        let is_on = &mut is_on[instance as usize];
        *is_on = !*is_on;
        Command::Maintain { name: name(instance / INSTANCES, instance % INSTANCES), is_on: *is_on }
    })
}

/// The changes in one round of a measurement.
const CHANGES: u64 = 20_000;

/// The changes of all rounds, made beforehand.
fn prepared(services: u64) -> impl FnMut() -> Command {
    let mut all = changes(services * INSTANCES, (ROUNDS + 1) * CHANGES).collect::<Vec<_>>().into_iter();
    move || all.next().expect("one command for each change")
}

/// A change in the registry alone, in one of the first `changed` services.
fn applying(services: u64, changed: u64, tag: &str) -> Lap<'static> {
    let (mut registry, mut next, mut index) =
        (filled(services, tag), prepared(changed), services * INSTANCES);
    lap(move || {
        index += 1;
        black_box(registry.apply(index, &next()));
    })
}

/// A change that a server brings to its log and applies.
fn serving(services: u64) -> Lap<'static> {
    let (mut server, mut next) = (Server::start(), prepared(services));
    (0..services * INSTANCES).for_each(|at| _ = server.change(register(at / INSTANCES, at % INSTANCES)));
    lap(move || _ = server.change(next()))
}

/// An answer with a list of ten.
fn answering(services: u64) -> Lap<'static> {
    let (registry, question) = (filled(services, SHORT), list(services / 2));
    lap(move || _ = black_box(registry.query(&question)))
}

/// The way from an entry of the log to the first pick that follows it, without a network: the entry is applied, a list is answered, and
/// a balancer publishes its changes. Nine of the ten instances are out of service, and the entry takes the last one out or puts it back.
pub(crate) fn routing(services: u64) -> Lap<'static> {
    let (mut registry, question, mut index) = (filled(services, SHORT), list(0), services * INSTANCES);
    let (mut publisher, mut picker) = open(Config::default()).expect("it makes sense");
    let mut maintain = move |id, is_on| {
        index += 1;
        registry.apply(index, &Command::Maintain { name: name(0, id), is_on });
        registry.query(&question).found
    };
    (1..INSTANCES).for_each(|id| drop(maintain(id, true)));
    let mut is_on = false;
    lap(move || {
        is_on = !is_on;
        let Found::Instances(instances) = maintain(0, is_on) else {
            unreachable!("the question is for instances")
        };
        publisher.publish(&watch::changes(publisher.members(), &instances));
        assert_eq!(picker.peek(0).is_err(), is_on, "the pick follows the entry");
    })
}

fn register(service: u64, id: u64) -> Command {
    tagged(service, id, SHORT)
}

fn tagged(service: u64, id: u64, tag: &str) -> Command {
    let instance = Instance::new(name(service, id), "10.0.0.7", 80).tag(tag);
    Command::Register { instance: Arc::new(instance), seen: u64::MAX }
}

type Machine = Queries<Forwarder<Store>>;

/// A server that is alone, so that it may write to its log at once. Its disk takes no time.
struct Server {
    driver: Driver<Machine>,
    out: Vec<Output<Machine>>,
}

impl Server {
    fn start() -> Server {
        let mut out = Vec::new();
        let mut driver =
            Driver::<Machine>::start(&server::Config::new(1), NodeId(0), &Default::default(), &mut out);
        driver.timer(Timer::Log(TimerKind::Election), &mut out);
        Server { driver, out }
    }

    /// Carries out a command. Returns how many clients it has answered by that.
    fn change(&mut self, command: Command) -> usize {
        self.driver.request(RequestId(1), ServerRequest::Execute(command.into()), &mut self.out);
        let mut answers = 0;
        while !self.out.is_empty() {
            let is_answer =
                |output: &Output<_>| matches!(output, Output::Send { message: QueryMessage::Reply(..), .. });
            answers += self.out.drain(..).filter(is_answer).count();
            self.driver.persisted(self.driver.unsynced(), &mut self.out);
        }
        answers
    }
}

/// One server, with so many clients that wait for one list. Returns the milliseconds from a change to the last answer.
pub(crate) fn wakes(clients: u16) -> f64 {
    let mut server = Server::start();
    for client in (1..=clients).map(NodeId) {
        let ask = BlockingQuery { question: list(0).into(), after: 1, wait_ms: None, max_age_ms: None };
        server.driver.message(
            client,
            QueryMessage::Ask(Connection { client, number: 0 }, ask),
            &mut server.out,
        );
    }
    assert_eq!(server.change(register(1, 0)), 0, "a change of another list wakes nobody");
    let begin = Instant::now();
    let answers = server.change(register(0, 0));
    let ms = begin.elapsed().as_secs_f64() * 1e3;
    assert_eq!(answers, usize::from(clients), "everybody is woken once");
    assert_eq!(server.change(register(1, 0)), 0);
    ms
}

/// The name of a row, and its work in a registry with a number of services.
type Row = (&'static str, fn(u64) -> Lap<'static>);

/// Prints the table.
pub(crate) fn summary() {
    let kept = allocation_counter::measure(|| std::mem::forget(filled(10_000, SHORT)));
    let bytes = kept.bytes_current / (10_000 * INSTANCES as i64);
    println!("\n| the registry | 100 instances | 100,000 instances |\n|---|--:|--:|");
    let rows: [Row; 6] = [
        ("a change of any instance, in the state alone", |services| applying(services, services, SHORT)),
        ("the same with a tag of 32 bytes", |services| applying(services, services, LONG)),
        ("a change of one of the same 100 instances", |services| applying(services, 10, SHORT)),
        ("a change of any instance, through a server", serving),
        ("a list of ten instances", answering),
        ("from an entry to the first pick that follows it", routing),
    ];
    for (row, work) in rows {
        let times = race(CHANGES, vec![work(10), work(10_000)]);
        let (small, large) = (times[0], times[1]);
        println!("| {row} | {small:.0} ns | {large:.0} ns ({:.2}×) |", large / small);
    }
    println!("\nAn instance takes {bytes} bytes.");
    println!(
        "10,000 clients that wait for one list are answered within {:.1} ms of its change.",
        wakes(10_000)
    );
}
