//! A further fault hides no defect, in whichever order the scope names it.

use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::test::complete;
use quorate::world::NetworkKind;

const PAYER: NodeId = NodeId(0);
const PAYEE: NodeId = NodeId(1);

/// Node 0 sends one payment. Node 1 credits each copy of it, up to a maximum.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Bank {
    id: NodeId,
    credits: u64,
    max_credits: u64,
}

impl Machine for Bank {
    type Config = u64;
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(max_credits: &u64, id: NodeId, (): &()) -> Self {
        Bank { id, credits: 0, max_credits: *max_credits }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == PAYER => effects.send(PAYEE, ()),
            Input::Message { .. } if self.credits < self.max_credits => self.credits += 1,
            _ => {}
        }
    }
}

fn banks(max_credits: u64) -> Scope<Bank> {
    World::of::<Bank>(2).config(max_credits).claim(|claims| {
        claims.always("once", "the payment is credited at most once", |_, world| {
            world.machine(PAYEE).is_none_or(|bank| bank.credits <= 1)
        });
    })
}

/// Asserts that these faults show the double credit, and that a bank which credits once passes with them.
#[track_caller]
fn assert_finds_double_credit(with_faults: fn(Scope<Bank>) -> Scope<Bank>) {
    let report = search(&with_faults(banks(2)), &Options::single());
    assert!(report.finding("once").unwrap().verdict.run().is_some(), "{report:?}");
    complete(with_faults(banks(1)));
}

#[test]
fn a_partition_keeps_the_duplicates_of_the_default_network() {
    assert_finds_double_credit(|scope| scope);
    assert_finds_double_credit(|scope| scope.links(1));
    assert_finds_double_credit(|scope| scope.partitions(0));
    assert_finds_double_credit(|scope| scope.partitions(1));
    assert_finds_double_credit(|scope| scope.partitions(2).covering_after(0));
}

#[test]
#[should_panic(
    expected = "`.partitions` keeps the default network, on which the state space may be infinite"
)]
fn partitions_are_refused_at_once_where_each_redelivery_has_a_new_effect() {
    complete(banks(u64::MAX).partitions(1));
}

#[test]
fn partitions_of_a_lossy_network_repeat_no_message() {
    complete(banks(u64::MAX).partitions(1).lossy(0, 0));
    complete(banks(u64::MAX).lossy(0, 0).partitions(1));
}

#[test]
fn fifo_links_have_duplicates_in_either_order_of_the_calls() {
    assert_finds_double_credit(|scope| scope.fifo(0).lossy(0, 1));
    assert_finds_double_credit(|scope| scope.lossy(0, 1).fifo(0));
}

#[test]
fn fifo_links_have_the_larger_budget_of_losses_and_each_method_replaces_its_own() {
    let lossy = |drops, duplicates| NetworkKind::Lossy { drops, duplicates };
    assert_eq!(banks(1).fifo(2).lossy(0, 1).network, lossy(2, 1));
    assert_eq!(banks(1).lossy(3, 1).fifo(2).network, lossy(3, 1));
    assert_eq!(banks(1).lossy(3, 1).fifo(2).lossy(0, 0).fifo(1).network, lossy(1, 0));
}

#[test]
fn crashes_between_outputs_need_a_budget_of_crashes() {
    assert!(!search(&banks(1).crashes_between_outputs(), &Options::single()).is_green());
    complete(banks(1).crashes_between_outputs().crashes(1));
    complete(banks(1).crashes_between_outputs().crashes(0));
}

#[test]
fn clients_without_a_budget_need_send_no_request() {
    complete(banks(1).clients(0, |_, requests| requests.push(())));
}
