//! The balancer: its picker, the messages of its machines, and its tower layer.

#![allow(deprecated, reason = "superseded modules keep their formats")]

use quorate_core::balance::health::{self, Incarnation, Status};
use quorate_core::balance::{
    self, Ask, Change, Config, Host, HostId, Near, Outcome, Panic, Policy, Retries, Turns, Why,
};
use quorate_core::balance::{queries, registry, requests, store};
use quorate_machine::{Plain, Replicated};
use std::time::Duration;
use tower::{ServiceExt, discover::ServiceList, service_fn};

fn config() -> Config {
    Config {
        policy: Policy::RoundRobin,
        panic_threshold: 50,
        panic: Panic::Spread,
        slow_start: 0,
        ejection: None,
        retries: Retries { burst: 3, percent: 20 },
        limit: 8,
        near: None::<Near>,
    }
}

#[test]
fn hosts_take_turns() {
    let (mut publisher, mut picker) = balance::open(config()).unwrap();
    publisher.publish(&[Change::Hosts([1, 2].map(|id| Host { id: HostId(id), weight: 1, zone: 0 }).into())]);
    let mut picked = [0, 1].map(|random| {
        let pick = picker.pick(Ask { key: 0, random, now_ms: 0 }).unwrap();
        let host = match pick.why() {
            Why::Turn => pick.host(),
            why @ (Why::Chance | Why::Only | Why::Room) => panic!("{why:?}"),
            Why::Least { cost: _ } | Why::Ring { passed: _ } | Why::Sampled { cost: _, of: _ } => {
                panic!("not a turn")
            }
        };
        pick.end(Outcome::Answered);
        host
    });
    picked.sort();
    assert_eq!(picked, [HostId(1), HostId(2)]);
    assert_eq!(Turns::new(&[2, 1]).cycle(), 3);
    assert!(Config { slow_start: Config::SLOWEST_START + 1, ..config() }.validate().is_err());
}

fn through_wire<T: Plain>(value: T) -> T {
    let mut bytes = Vec::new();
    quorate_wire::encode(&value, &mut bytes);
    quorate_wire::decode(&bytes).unwrap()
}

#[test]
fn orders_and_words_cross_the_wire() {
    match through_wire(health::Order::Report(Incarnation(4), Status::Warning)) {
        health::Order::Report(incarnation, status) => {
            assert_eq!((incarnation.0, status), (4, Status::Warning))
        }
        health::Order::Registered { incarnation: _, probe: _, status: _ } | health::Order::Removed(_) => {
            panic!("no report")
        }
    }
    let attempt = requests::Try { host: HostId(3), number: 1 };
    match through_wire(requests::Word::Sent(attempt)) {
        requests::Word::Sent(sent) => assert_eq!(sent, attempt),
        requests::Word::Answered(_)
        | requests::Word::Failed(_, _)
        | requests::Word::Over { number: _, outcome: _ }
        | requests::Word::Refused { number: _, why: _ }
        | requests::Word::Try { number: _, tried: _ } => panic!("not sent"),
    }
}

#[test]
fn a_registration_changes_the_answer_to_a_question() {
    let instance = registry::Instance::new(registry::Name::new("web", "web-1"), "10.0.0.1", 80).into();
    let order = queries::Order::Execute(registry::Command::Register { instance, seen: 0 }.into());
    let question = store::Question::Registry(registry::Question::Services);
    let mut store = store::Store::default();
    let ask = queries::Ask { after: store.index(&question), question, wait_ms: None, max_age_ms: None };
    match order {
        queries::Order::Execute(command) => _ = store.apply(5, &command),
        queries::Order::Time(_) => panic!("no command"),
    }
    assert!(store.query(&ask.question).index() > ask.after);
}

#[tokio::test]
async fn a_tower_service_reaches_its_host() {
    let host = service_fn(|_| async { std::io::Result::Ok(http::Response::new("first")) });
    let tick = Duration::from_secs(1);
    let config = quorate_tower::Config { balancer: config(), requests: requests::Config::default(), tick };
    let (balance, discovery) =
        quorate_tower::balance(ServiceList::new::<http::Request<()>>([host]), config).unwrap();
    tokio::spawn(discovery.run(|error| panic!("{error}")));
    match balance.oneshot(http::Request::new(())).await {
        Ok(response) => assert_eq!(*response.body(), "first"),
        Err(
            quorate_tower::Error::Host(_, _)
            | quorate_tower::Error::Late(_)
            | quorate_tower::Error::Refused(_),
        ) => {
            panic!("no response")
        }
    }
}
