//! The traces of actor models: lanes, labels, faults and the fate of each message.

use super::compare::trace;
use super::courier::{Post, Progress, couriers};
use super::registers::{LocalReads, register};
use quorate::prelude::*;
use quorate::trace::{CheckInfo, Delivery, Harness, Recorder};
use stateright::actor::{Envelope, Id, LossyNetwork, Network};
use stateright::semantics::{LinearizabilityTester, register::Register};

/// The trace of the couriers' run with the actions that have these texts.
fn run(network: Network<Post>, texts: &[&str]) -> Harness {
    let model = Adapter::actors(couriers(network, false).lossy_network(LossyNetwork::Yes).max_crashes(1));
    let init = model.init_states().remove(0);
    let mut steps = Vec::new();
    for text in texts {
        let next = model.next_steps(steps.last().map_or(&init, |(_, state)| state));
        let step = next.into_iter().find(|(action, _)| model.format_action(action) == *text);
        steps.push(step.unwrap_or_else(|| panic!("expected the action {text}")));
    }
    assert_ne!(*steps.last().unwrap().1.actor_states[0], Progress::Choosing);
    Recorder::new(&model, Form::debug()).trace(&init, &steps, CheckInfo::default()).harness.unwrap()
}

/// For each message: its label, the step that sent it, the step that received or lost it, and its fate.
fn messages(harness: &Harness) -> Vec<(&str, usize, Option<usize>, Delivery)> {
    harness.messages.iter().map(|sent| (sent.label.as_str(), sent.sent, sent.recv, sent.fate)).collect()
}

const CHOOSE: &str = "random weight = 2 at 0";
const RETRY: &str = "timeout Retry at 0";
const DELIVER: &str = "deliver Parcel(2) from 0 to 1";
const DROP: &str = "drop Parcel(2) from 0 to 1";

#[test]
fn every_kind_of_step_has_its_lane_label_and_fault() {
    let harness = run(Network::new_ordered([]), &[CHOOSE, DROP, RETRY, DELIVER, "crash 1", "recover 1"]);
    let steps = harness.steps.iter().skip(1);
    let steps: Vec<_> =
        steps.map(|step| (&*step.kind, step.actor.as_deref(), &*step.label, step.fault.as_deref())).collect();
    let expected = [
        ("random", Some("a0"), "sender 0 chooses 2 for weight", None),
        ("drop", None, "the network loses Parcel(2) to depot 1", Some("loss")),
        ("timeout", Some("a0"), "sender 0: Retry timer fires", None),
        ("deliver", Some("a1"), "depot 1 receives Parcel(2)", None),
        ("crash", Some("a1"), "depot 1 crashes", Some("crash")),
        ("recover", Some("a1"), "depot 1 restarts", Some("restart")),
    ];
    assert_eq!(steps, expected);
    let expected = [
        ("Parcel(2)", 1, Some(2), Delivery::Dropped),
        ("Parcel(2)", 3, Some(4), Delivery::Delivered),
        ("Receipt", 4, None, Delivery::InFlight),
    ];
    assert_eq!(messages(&harness), expected);
}

#[test]
fn a_duplicate_and_its_loss_start_at_the_step_that_sent_the_original() {
    let harness = run(Network::new_unordered_duplicating([]), &[CHOOSE, DELIVER, DELIVER, DROP]);
    let parcels: Vec<_> = messages(&harness).into_iter().filter(|sent| sent.0 != "Receipt").collect();
    let fates = [(2, Delivery::Delivered), (3, Delivery::Duplicated), (4, Delivery::Dropped)];
    assert_eq!(parcels, fates.map(|(at, fate)| ("Parcel(2)", 1, Some(at), fate)));
}

#[test]
fn the_initial_network_is_sent_in_the_first_state_and_an_unknown_sender_has_a_lane() {
    let parcel = |src: usize| Envelope { src: Id::from(src), dst: Id::from(1), msg: Post::Parcel(2) };
    let harness = run(Network::new_ordered([parcel(0), parcel(7)]), &[CHOOSE, DELIVER]);
    let lanes: Vec<&str> = harness.actors.iter().map(|lane| lane.name.as_str()).collect();
    assert_eq!(lanes, ["sender 0", "depot 1", "external 7"]);
    let expected = [
        ("Parcel(2)", 0, Some(2), Delivery::Delivered),
        ("Parcel(2)", 0, None, Delivery::InFlight),
        ("Parcel(2)", 1, None, Delivery::InFlight),
    ];
    assert_eq!(messages(&harness)[..3], expected);
}

#[test]
fn a_register_trace_names_clients_servers_and_their_inner_messages() {
    let model = register(LocalReads::All, LinearizabilityTester::new(Register('-')));
    let trace = trace(Adapter::actors(model), "consistent");
    assert_eq!(trace.vars[..3], ["history", "network", "nodes"]);
    let harness = trace.harness.unwrap();
    let lanes: Vec<&str> = harness.actors.iter().map(|lane| lane.name.as_str()).collect();
    assert_eq!(lanes, ["Server 0", "Server 1", "Client 2", "Client 3"]);
    assert!(harness.messages.iter().any(|sent| sent.kind == "Copy" && sent.label == "Copy('A')"));
    assert!(harness.steps.iter().skip(1).all(|step| step.recv.is_some()));
}
