//! Outside a check, the shell's environment answers a machine.

use super::{Handler, Probe, SECOND};
use quorate_machine::cluster::Cluster;
use quorate_machine::environment::{Environment, enter};
use std::{sync::Arc, time::Duration};

struct Fixed(u8);

impl Environment for Fixed {
    fn now(&self) -> Duration {
        SECOND * 10 * self.0.into()
    }

    fn choose(&self, _: usize) -> usize {
        self.0.into()
    }
}

fn time_plus_choice() -> u64 {
    let handler =
        Handler(|probe, _, effects| probe.value = effects.now().as_secs() + effects.choose(3) as u64);
    Cluster::<Probe>::new(handler, 1).machine(0).value
}

#[test]
fn the_innermost_environment_answers() {
    let _outer = enter(Arc::new(Fixed(1)));
    let inner = enter(Arc::new(Fixed(2)));
    assert_eq!(time_plus_choice(), 22);
    drop(inner);
    assert_eq!(time_plus_choice(), 11);
}

#[test]
#[should_panic(expected = "reads the clock, but has no environment")]
fn a_machine_gets_no_answer_without_an_environment() {
    drop(enter(Arc::new(Fixed(1))));
    time_plus_choice();
}

#[test]
#[should_panic(expected = "a number below 3, got 3")]
fn an_answer_out_of_range_is_refused() {
    let _entered = enter(Arc::new(Fixed(3)));
    time_plus_choice();
}
