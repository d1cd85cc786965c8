//! A machine that breaks the contract of connections causes a panic that names the node and the violation.

use crate::world::letters::Order;
use quorate::world::{Event, Ghost, Observation, RestartPolicy, Scope, Streams};
use quorate_machine::{Connected, Connection, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};
use stateright::Model;

/// Node 1 sends one message to node 0, on the connection in its configuration.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Greeter(NodeId, Connection);

impl Machine for Greeter {
    type Config = Connection;
    type Message = Connection;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(on: &Connection, node: NodeId, (): &()) -> Self {
        Greeter(node, *on)
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if matches!(input, Input::Start) && self.0 == NodeId(1) {
            effects.send(NodeId(0), self.1);
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl Connected for Greeter {
    fn connection(on: &Connection) -> Option<Connection> {
        Some(*on)
    }

    fn closed(connection: Connection) -> Connection {
        connection
    }
}

impl Ghost<Greeter> for Order {
    fn observe(&mut self, _: NodeId, _: &Observation<Greeter>) {}
}

fn greeting_on(client: u16) -> Scope<Greeter, Order> {
    let mut scope = Scope::new("greeting", 3, Connection { client: NodeId(client), number: 0 });
    (scope.streams, scope.crashes, scope.comeback) = (Some(Streams::of()), 1, RestartPolicy::AtOnce);
    scope
}

#[test]
#[should_panic(expected = "node 1 sends to node 0 on connection 0 of node 2")]
fn a_node_cannot_send_on_another_nodes_connection() {
    let _ = greeting_on(2).init_states();
}

#[test]
#[should_panic(expected = "node 1 crashed, and uses connection 0 of node 1 again")]
fn a_restarted_client_cannot_reuse_an_old_connection() {
    let model = greeting_on(1);
    let init = model.init_states().remove(0);
    let _ = model.next_state(&init, Event::Crash { node: NodeId(1), keep: 0 });
}
