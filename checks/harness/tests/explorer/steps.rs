//! A trace shows what the code said and did: its labels, logs and panics, and the causes in a timed run.

use quorate::foreign::caught;
use quorate::prelude::*;
use quorate::trace::{CheckInfo, Harness, Recorder, Trace, replay, verify};
use quorate::world::timed::{Incident, Plan, Timed};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::time::Duration;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Order {
    Put(String, String),
    Vote { term: u8, granted: bool },
    Lose(Box<Order>),
    Forward(Box<Order>),
    Unwrap,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Shop {
    peer: NodeId,
    starts: u8,
    orders: u8,
    is_active: bool,
}

impl Machine for Shop {
    type Config = ();
    type Message = Order;
    type Write = u8;
    type Durable = u8;
    type Request = Order;
    type Response = u8;
    type Notice = ();
    type TimerKind = ();

    fn recover(_: &(), id: NodeId, disk: &u8) -> Self {
        Shop { peer: NodeId(1 - id.0), starts: disk + 1, orders: 0, is_active: false }
    }

    fn persist(disk: &mut u8, starts: &u8) {
        *disk = *starts;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {
                tracing_log::log::warn!("start {}", self.starts);
                effects.persist(self.starts);
                effects.set_timer(());
            }
            Input::Timer(()) => {
                self.is_active = true;
                effects.send(NodeId(1), Order::Vote { term: 0, granted: true });
                effects.set_timer(());
            }
            Input::Request { request: Order::Unwrap, .. } | Input::Message { message: Order::Unwrap, .. } => {
                tracing::debug!("last words");
                self.orders = self.orders.checked_sub(9).unwrap();
            }
            Input::Request { request: Order::Forward(order), .. } => effects.send(self.peer, *order),
            Input::Request { id, .. } => {
                self.orders += 1;
                tracing::info!(number = self.orders, "an order");
                effects.reply(id, self.orders);
            }
            Input::Message { .. } => {}
        }
    }
}

pub(super) fn shop(nodes: u16, orders: Vec<Order>) -> Scope<Shop> {
    World::of::<Shop>(nodes).requests(orders).timer((), 0).claim(|claims| {
        claims.always("few", "there are few orders and starts", |_, world| {
            world.machine(NodeId(0)).is_none_or(|shop| shop.orders < 4 && shop.starts < 3)
        });
    })
}

fn four_orders() -> Scope<Shop> {
    let vote = |term| Order::Vote { term, granted: false };
    shop(
        1,
        vec![Order::Put("Cart".into(), "Milk (2 L)".into()), vote(1), vote(2), Order::Lose(vote(3).into())],
    )
}

/// The message with which `test` fails, and its trace.
pub(crate) fn failure<T>(test: impl FnOnce() -> T) -> (String, Trace) {
    let message = caught(|| drop(test())).unwrap_err();
    let (_, page) = message.split_once("open:   ").expect(&message);
    let file = format!("{}.itf.json", page.split_once(".html").unwrap().0);
    (message, Trace::load(file.as_ref()).unwrap())
}

/// The line of source that a log line, an effect or a panic points to.
pub(super) fn source<'h>(harness: &'h Harness, item: &Value) -> &'h str {
    let place = item["place"].as_str().unwrap();
    let line: u64 = place.rsplit_once(':').unwrap().1.parse().unwrap();
    let excerpt = &harness.extra["excerpts"][place];
    excerpt["lines"][(line - excerpt["first"].as_u64().unwrap()) as usize].as_str().unwrap().trim()
}

#[test]
fn a_default_label_is_the_debug_text_with_its_reply() {
    let steps = failure(|| quorate::test::complete(four_orders())).1.harness.unwrap().steps;
    assert_eq!(
        Vec::from_iter(
            steps.iter().filter_map(|step| step.label.strip_prefix("replica 0 gets the request "))
        ),
        [
            r#"Put("Cart", "Milk (2 L)"); replies 1"#,
            "Vote { term: 1, granted: false }; replies 2",
            "Vote { term: 2, granted: false }; replies 3",
            "Lose(Vote { term: 3, granted: false }); replies 4",
        ]
    );
}

#[test]
fn a_line_is_logged_once_at_its_step_and_the_users_subscriber_sees_no_search() {
    tracing_log::LogTracer::init().unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    let _own = tracing::subscriber::set_default(
        tracing_subscriber::fmt().with_writer(file.reopen().unwrap()).finish(),
    );

    let (message, mut trace) = failure(|| quorate::test::complete(four_orders()));
    assert_eq!(message.matches("an order number=4").count(), 1, "{message}");

    let request = Input::Request { id: RequestId(0), request: Order::Vote { term: 0, granted: true } };
    Shop::recover(&(), NodeId(0), &0).handle(request, &mut Effects::default());
    assert_eq!(std::fs::read_to_string(file.path()).unwrap().matches("an order").count(), 1);

    let harness = trace.harness.as_mut().unwrap();
    assert!(source(harness, &harness.steps[0].extra["logs"][0]).starts_with("tracing_log::log::warn!"));
    assert!(source(harness, &harness.steps[4].extra["logs"][0]).starts_with("tracing::info!"));

    harness.steps[4].extra["logs"] = json!([{ "text": "other words", "place": "moved.rs:1" }]);
    let verified = verify(&four_orders(), &Form::debug(), &trace);
    assert_eq!(verified.map(|verified| verified.steps), Ok(4));
}

#[test]
fn a_panic_is_a_step_with_its_place_and_its_logs() {
    let forwarded = Order::Forward(Order::Unwrap.into());
    let mut plan = Plan::new(0, SECOND);
    plan.request(SECOND / 2, NodeId(0), forwarded.clone());

    for (label, (message, trace)) in [
        (
            "replica 0 gets the request Unwrap",
            failure(|| quorate::test::complete(shop(1, vec![Order::Unwrap]))),
        ),
        ("replica 1 receives Unwrap", failure(|| quorate::test::complete(shop(2, vec![forwarded])))),
        ("replica 1 receives Unwrap", failure(|| quorate::test::timed_runs(&timed(), [plan]))),
    ] {
        let harness = trace.harness.unwrap();
        let panic = &harness.extra["panic"];
        assert!(source(&harness, panic).ends_with("checked_sub(9).unwrap();"), "{panic}");
        assert_eq!((&panic["logs"][0]["text"], &panic["logs"][1]), (&json!("last words"), &Value::Null));
        assert!(message.starts_with(file!()), "{message}");
        assert!(message.contains(&format!("{label}: panics at {}:", file!())), "{message}");
        assert!(harness.alternatives.iter().flatten().all(|other| other.effect));
    }
}

pub(super) const SECOND: Duration = Duration::from_secs(1);

pub(super) fn timed() -> Timed<Shop> {
    Timed::new(shop(2, Vec::new())).timers(|_, (), _| SECOND / 8)
}

#[test]
fn a_timed_trace_keeps_its_causes() {
    let mut plan = Plan::new(0, 700 * SECOND);
    plan.add(5 * SECOND, SECOND, Incident::Crash(NodeId(0)));
    plan.add(600 * SECOND, SECOND, Incident::Crash(NodeId(0)));
    let harness = failure(|| quorate::test::timed_runs(&timed(), [plan])).1.harness.unwrap();

    let shown = |label: &str| {
        let steps =
            harness.steps.iter().filter(|step| step.label == label && !step.extra.contains_key("idle"));
        Vec::from_iter(steps.map(|step| step.extra["time"].as_u64().unwrap() / 1_000_000))
    };
    assert_eq!(shown("replica 0 crashes"), [5_000, 600_000]);
    assert_eq!(shown("replica 0: the timer fires"), [125, 6_125], "only these change its memory");
    assert_eq!(
        harness.extra["incidents"][0],
        json!({ "label": "replica 0 is down", "from": 5e9 as u64, "to": 6e9 as u64 })
    );

    assert!(harness.steps.len() < 100, "{} steps", harness.steps.len());
    assert!(harness.messages.iter().all(|message| message.sent > 0 && message.recv.is_some()));
    assert_eq!(harness.check.model, "explorer-steps-a_timed_trace_keeps_its_causes");
}

/// A model that is its own first state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Tagged<T> {
    tag: T,
    value: u8,
}

impl<T: Clone> Model for Tagged<T> {
    type State = Self;
    type Action = ();

    fn init_states(&self) -> Vec<Self> {
        vec![self.clone()]
    }

    fn actions(&self, _: &Self, _: &mut Vec<()>) {}

    fn next_state(&self, _: &Self, (): ()) -> Option<Self> {
        None
    }
}

impl<T: Clone> Spec for Tagged<T> {
    fn kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("step")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

#[test]
fn tag_and_value_are_two_variables_and_their_old_shape_replays() {
    fn test<T: Clone + std::hash::Hash + std::fmt::Debug + Serialize>(tag: T) {
        let model = Tagged { tag, value: 1 };
        for form in [Form::serde(), Form::debug()] {
            let mut trace = Recorder::new(&model, form).trace(&model, &[], CheckInfo::default());
            assert_eq!(trace.vars[..2], ["tag", "value"]);

            trace.states = [json!({ "state": form.vars(&model, &model) })].into_iter().collect();
            assert!(replay(&model, &form, &trace).is_ok());
            assert!(replay(&Tagged { value: 2, ..model.clone() }, &form, &trace).is_err());
        }
    }
    test(7);
    test("Cart");
    test("milk");
}

#[test]
fn a_refused_call_has_its_source_and_the_calls_that_overlap_it() {
    let (_, trace) = failure(|| {
        let run = Oracle::new(Tagged { tag: 0, value: 0 }).start();
        let [first, second] = ["first", "second"].map(|caller| run.call(caller));
        first.returned(());
        second.returned(());
        run.call("later").returned(());
    });

    let harness = trace.harness.unwrap();
    let refused = &harness.steps[1].extra;
    assert_eq!(source(&harness, &json!({ "place": refused["src"] })), "first.returned(());");
    assert_eq!(refused["overlaps"], json!(["second"]));
}
