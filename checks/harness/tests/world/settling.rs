//! `settles` fires no timer that a more frequent one keeps restarting.

use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::world::{LivenessTimers, Scope};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Timer {
    Beat,
    Suspect,
    Unused,
}

/// Node 0 sends a number of heartbeats, or `None` without end. Each restarts the timer with which node 1 suspects it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Watch {
    id: NodeId,
    beats: Option<u8>,
    suspects: bool,
}

impl Machine for Watch {
    type Config = Option<u8>;
    type Message = ();
    type TimerKind = Timer;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();

    fn recover(beats: &Option<u8>, id: NodeId, (): &()) -> Self {
        Watch { id, beats: *beats, suspects: false }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == NodeId(0) => effects.set_timer(Timer::Beat),
            Input::Timer(Timer::Beat) if self.beats != Some(0) => {
                self.beats = self.beats.map(|beats| beats - 1);
                effects.send(NodeId(1), ());
                effects.set_timer(Timer::Beat);
            }
            Input::Start | Input::Message { .. } => effects.set_timer(Timer::Suspect),
            Input::Timer(Timer::Suspect) => self.suspects = true,
            _ => {}
        }
    }
}

fn suspects(scope: Scope<Watch>, seldom: Timer) -> bool {
    let model = scope.timer(Timer::Beat, 1).timer(Timer::Suspect, 1);
    let is_settled = |_: &_, world: &World<Watch>| world.machine(NodeId(1)).unwrap().suspects;
    model.settles(
        &model.init_states()[0],
        &LivenessTimers { rounds: 12, seldom, links_stay_down: false, is_settled },
    )
}

#[test]
fn heartbeats_hold_off_a_slower_timer_only_while_they_last() {
    for (beats, is_suspected) in [(None, false), (Some(5), true), (Some(0), true)] {
        let scope = || Scope::<Watch>::new("watch", 2, beats);
        for network in [scope(), scope().lossy(0, 0), scope().fifo(0)] {
            assert_eq!(suspects(network.clone(), Timer::Suspect), is_suspected, "{beats:?}: {network}");

            let ordered = network.outlasts(Timer::Suspect, Timer::Beat);
            assert_eq!(suspects(ordered.clone(), Timer::Unused), is_suspected, "{beats:?}: {ordered}");
        }
    }
}

#[test]
fn a_result_says_which_schedule_settles_has_tried() {
    let model = Scope::<Watch>::new("watch", 2, Some(1))
        .timer(Timer::Beat, 1)
        .timer(Timer::Suspect, 1)
        .claim(|claims| {
            claims.always("settles", "the world settles", |model, world| {
                let timers = LivenessTimers {
                    rounds: 12,
                    seldom: Timer::Suspect,
                    links_stay_down: false,
                    is_settled: |_, _| true,
                };
                model.settles(world, &timers)
            });
        });

    let lines = search(&model, &Options::single()).remarks.lines();
    assert!(
        lines.iter().any(|line| line
            .contains("than that of `settles`, in which each timer fires once in each of up to 12 rounds")),
        "{lines:?}"
    );
}
