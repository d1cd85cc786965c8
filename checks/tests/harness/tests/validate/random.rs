//! Compares verdicts with those of a brute-force enumeration of all orders.

use super::*;
use proptest::collection::vec;
use proptest::prelude::{any, prop_assert_eq, proptest};
use serde_json::json;

#[derive(Clone, Debug)]
struct Event {
    process: usize,
    locks: bool,
    client: Option<u8>,
    /// The index of an earlier event whose message this one receives.
    cause: Option<usize>,
}

/// Whether the events that are not `done` can follow in some order.
fn is_explicable(events: &[Event], done: &[usize], holder: Option<u8>, hides_unlocks: bool) -> bool {
    if done.len() == events.len()
        || (hides_unlocks && holder.is_some() && is_explicable(events, done, None, true))
    {
        return true;
    }

    for (index, event) in events.iter().enumerate() {
        let mut causes =
            (0..index).filter(|other| events[*other].process == event.process).chain(event.cause);
        if done.contains(&index) || !causes.all(|cause| done.contains(&cause)) {
            continue;
        }

        for client in (0..2).filter(|client| event.client.is_none_or(|logged| logged == *client)) {
            let (before, after) = if event.locks { (None, Some(client)) } else { (Some(client), None) };
            if holder == before && is_explicable(events, &[done, &[index]].concat(), after, hides_unlocks) {
                return true;
            }
        }
    }
    false
}

proptest! {
    #[test]
    fn a_run_is_accepted_exactly_if_some_order_explains_it(
        draws in vec((0..3_usize, 0..5, 0..4_u8, 0..10_usize), 1..8),
        hides_unlocks in any::<bool>(),
    ) {
        let mut events = Vec::new();
        let mut texts = [String::new(), String::new(), String::new()];
        for (index, (process, kind, client, cause)) in draws.into_iter().enumerate() {
            let client = (client < 2).then_some(client);
            let event = Event { process, locks: kind < 3, client, cause: (cause < index).then_some(cause) };

            let action = if event.locks { "Lock" } else { "Unlock" };
            let mut line = json!({ "action": action, "send": index, "receive": event.cause });
            if let Some(client) = client {
                line["client"] = client.into();
            }
            texts[process] += &format!("{line}\n");
            events.push(event);
        }

        let validator = mutex().unlogged(hides_unlocks.then_some("Unlock"));
        let validation = try_validate(&validator, &[&[&texts[0]], &[&texts[1]], &[&texts[2]]]).unwrap();
        prop_assert_eq!(validation.verdict == Verdict::Accepted, is_explicable(&events, &[], None, hides_unlocks));
    }
}
