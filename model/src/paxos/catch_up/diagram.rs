//! Sequence diagrams, with one arrow per message. Positions are shown as they are before the step is normalised.

use super::CatchUp;
use super::action::Action;
use super::state::{Message, State};
use crate::paxos::arrow::arrow;
use quorate_spec::{Actor, Diagram, DiagramMessage};

const LEADER: &str = "leader";
const FOLLOWER: &str = "follower";

pub(super) fn actors() -> Vec<Actor> {
    let actor = |role: &str| Actor { id: role.to_owned(), name: role.to_owned(), role: role.to_owned() };
    vec![actor(LEADER), actor(FOLLOWER)]
}

/// The diagram of one step.
pub(super) fn picture(model: &CatchUp, before: &State, action: Action) -> Diagram {
    let mut diagram =
        Diagram { kind: action.kind().to_string(), actor: Some(LEADER.to_owned()), ..Diagram::default() };
    diagram.label = match action {
        Action::Choose => "leader gets more commands chosen".to_owned(),
        Action::Compact => format!("leader takes snapshot {}, and truncates its log", before.end),
        Action::Heartbeat | Action::EarlyHeartbeat => {
            diagram.sends.push(to_arrow(Message::Heartbeat));
            if action == Action::EarlyHeartbeat {
                diagram.fault = Some("timeout".to_owned());
            }
            "leader sends a heartbeat".to_owned()
        }
        Action::Deliver { index } => {
            let message = before.network[usize::from(index)];
            // Deliver the message to a copy of the state, to find the reply.
            if let Some(reply) = model.receive(&mut before.clone(), message) {
                diagram.sends.push(to_arrow(reply));
            }

            let received = diagram.receives.insert(to_arrow(message));
            diagram.actor = Some(received.to.clone());
            let reply = diagram.sends.first().map_or("nothing", |reply| &reply.label);
            format!("{} receives {}, and sends {reply}", received.to, received.label)
        }
        Action::Lose { index } => {
            diagram.drops.push(to_arrow(before.network[usize::from(index)]));
            diagram.actor = None;
            diagram.fault = Some("loss".to_owned());
            format!("{} is lost", diagram.drops[0].label)
        }
        Action::Restart => {
            diagram.fault = Some("restart".to_owned());
            "leader restarts, and forgets its pin".to_owned()
        }
    };

    if model.apply(before, action).is_some_and(|after| after.clone().normalised() != after) {
        diagram.label += "; positions are renumbered";
    }
    diagram
}

/// The arrow of a message between the leader and the follower.
fn to_arrow(message: Message) -> DiagramMessage {
    match message {
        Message::Heartbeat => arrow("Heartbeat", "Heartbeat".to_owned(), LEADER, FOLLOWER),
        Message::CatchUp(from) => arrow("CatchUp", format!("CatchUp from {from}"), FOLLOWER, LEADER),
        Message::Learn(upto) => arrow("Learn", format!("Learn up to {upto}"), LEADER, FOLLOWER),
        Message::FirstChunk(upto) => {
            arrow("FirstChunk", format!("FirstChunk of snapshot {upto}"), LEADER, FOLLOWER)
        }
        Message::Fetch(upto) => arrow("Fetch", format!("Fetch snapshot {upto}"), FOLLOWER, LEADER),
        Message::LastChunk(upto) => {
            arrow("LastChunk", format!("LastChunk of snapshot {upto}"), LEADER, FOLLOWER)
        }
    }
}
