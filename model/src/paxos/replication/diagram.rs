//! Sequence diagrams, with one arrow per message.

use super::action::Action;
use super::state::{Client, FOLLOWERS, Message, Slot, State};
use crate::paxos::arrow::arrow;
use quorate_spec::{Actor, Diagram, DiagramMessage};

/// The lanes. The id of each is its name.
pub(super) fn actors() -> Vec<Actor> {
    let single = |role: &str| Actor { id: role.to_owned(), name: role.to_owned(), role: role.to_owned() };
    let followers = (0..FOLLOWERS).map(|number| Actor::new(lane(number), "follower", number));
    [single("client"), single("leader")].into_iter().chain(followers).collect()
}

fn lane(follower: u8) -> String {
    format!("follower {follower}")
}

/// The diagram of one step.
pub(super) fn picture(before: &State, action: Action, after: &State) -> Diagram {
    let sends = after.network.difference(&before.network).copied().map(to_arrow).collect();
    let mut diagram = Diagram { kind: action.kind().to_string(), sends, ..Diagram::default() };

    let (actor, what) = match action {
        Action::Recover => {
            let slots = (0..).zip(&after.log).filter(|(_, slot)| **slot == Slot::Proposed);
            let slots: Vec<String> = slots.map(|(slot, _): (u8, _)| format!("slot {slot}")).collect();
            ("leader".to_owned(), format!("ends phase 1, and proposes {}", slots.join(" and ")))
        }
        Action::Request if before.client == Client::Idle => {
            ("client".to_owned(), "sends its command".to_owned())
        }
        Action::Request => ("client".to_owned(), "retries its command".to_owned()),
        Action::Resend => ("leader".to_owned(), "repeats its first unchosen proposal".to_owned()),
        Action::Deliver(message) => {
            let received = diagram.receives.insert(to_arrow(message));
            let outcome = match message {
                Message::Accepted { .. } => ", so the slot is chosen",
                Message::Request | Message::Accept { .. } if diagram.sends.is_empty() => {
                    ", and sends nothing new"
                }
                _ => "",
            };
            (received.to.clone(), format!("receives {}{outcome}", received.label))
        }
        Action::Lose(message) => {
            let lost = to_arrow(message);
            let label = format!("{} from {} to {} is lost", lost.label, lost.from, lost.to);
            return Diagram { label, drops: vec![lost], fault: Some("loss".to_owned()), ..diagram };
        }
        Action::Crash => {
            diagram.fault = Some("crash".to_owned());
            // The last follower crashes, so its number is the count of those that remain.
            (lane(after.live_followers), "crashes and stays down".to_owned())
        }
    };
    Diagram { label: format!("{actor} {what}"), actor: Some(actor), ..diagram }
}

/// The arrow of a message. Its key includes the slot, because messages for several slots may be in flight on
/// one link.
fn to_arrow(message: Message) -> DiagramMessage {
    let of_slot = |kind: &str, slot: u8, from: &str, to: &str| {
        let sent = arrow(kind, format!("{kind} slot {slot}"), from, to);
        DiagramMessage { key: format!("{} {slot}", sent.key), ..sent }
    };

    match message {
        Message::Request => arrow("Request", "Request".to_owned(), "client", "leader"),
        Message::Reply => arrow("Reply", "Reply".to_owned(), "leader", "client"),
        Message::Accept { follower, slot } => of_slot("Accept", slot, "leader", &lane(follower)),
        Message::Accepted { follower, slot } => of_slot("Accepted", slot, &lane(follower), "leader"),
    }
}
