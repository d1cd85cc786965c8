//! Each role may have its own budget for a kind of timer.

use quorate::engine::{Options, Report, search};
use quorate::prelude::*;
use quorate::world::Role;

/// A machine that counts its timer ticks. A client reports each tick to the server. The server ignores these
/// reports until its own first tick.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Ticker {
    id: NodeId,
    ticks: u8,
    heard: u8,
}

const SERVER: NodeId = NodeId(0);

impl Machine for Ticker {
    type Config = ();
    type Message = u8;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = char;

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Ticker { id, ticks: 0, heard: 0 }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => effects.set_timer('t'),
            Input::Timer(kind) => {
                self.ticks += 1;
                effects.set_timer(kind);
                if self.id != SERVER {
                    effects.send(SERVER, self.ticks);
                }
            }
            Input::Message { message, .. } if self.ticks > 0 => self.heard = self.heard.max(message),
            Input::Message { .. } | Input::Request { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

/// One server and two clients. The clients' timers fire twice in total.
fn scope() -> Scope<Ticker> {
    let role = |(): &(), id| if id == SERVER { Role::SERVER } else { Role::CLIENT };
    Scope::new("ticks", 3, ()).no_other_timers().roles(role).timer_of(Role::CLIENT, 't', 2)
}

fn searched(scope: Scope<Ticker>) -> Report<Scope<Ticker>> {
    let world = scope.claim(|claims| {
        claims.at_end(
            "spent",
            "the server has ticked once and the clients twice, and it has heard them",
            |_, world| {
                let [server, one, other] = [0, 1, 2].map(|id| {
                    world
                        .machine(NodeId(id))
                        .expect("expected a running node, because the scope has no crashes")
                });
                (server.ticks, one.ticks + other.ticks, server.heard) == (1, 2, one.ticks.max(other.ticks))
            },
        );
    });
    search(&world, &Options::single())
}

#[test]
fn each_role_has_its_own_timer_budget_with_and_without_dead_message_reduction() {
    for scope in [scope().timer_of(Role::SERVER, 't', 1), scope().timer('t', 1)] {
        let (whole, reduced) = (searched(Scope { reduced: false, ..scope.clone() }), searched(scope));
        assert!(whole.is_green() && reduced.is_green(), "{:?}", (whole.failures(), reduced.failures()));
        assert_eq!((whole.unique_states, reduced.unique_states), (19, 19));
    }
}

#[test]
fn the_dead_message_analysis_covers_every_step_that_the_role_budgets_allow() {
    let model = scope().timer('t', 1);
    model.before_search();
    let mut open = model.init_states();
    while let Some(world) = open.pop() {
        open.extend(model.next_states(&world));
    }
    let remarks = model.after_search(true);
    assert!(!remarks.again && !remarks.reductions.is_empty(), "{remarks:?}");
}

#[test]
fn the_scope_prints_each_budget() {
    let text = scope().timer('t', 1).to_string();
    assert!(text.contains(", client 't' fires twice, any other 't' fires once,"), "{text}");
}

#[test]
fn the_result_names_a_role_whose_timer_never_fires() {
    assert_eq!(searched(scope()).outcome().caveats(), ["waived: server 't' (`no_other_timers` disables it)"]);
}

#[test]
#[should_panic(expected = "a budget for the role replica, which no node has")]
fn a_budget_for_a_role_without_nodes_panics() {
    scope().timer_of(Role::REPLICA, 't', 1).init_states();
}
