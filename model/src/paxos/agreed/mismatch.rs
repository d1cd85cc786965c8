//! The reasons why a step of the code does not refine the model.

use super::action::Action;
use super::state::State;
use quorate_spec::words::plural;

/// Why the model does not allow `action`, if the cause is a known one.
pub(super) fn refusal(state: &State, action: &Action) -> Option<String> {
    Some(match *action {
        Action::ReadIndex { index, .. } if index > state.end() => {
            format!("a read waits for {}, but the log has only {}", plural(index.0, "entry"), state.end().0)
        }
        Action::ReadIndex { read, index } => {
            // `covers` is the length of the log that replies had revealed when the read began.
            let covers = state.reads.get(&read)?.covers;
            if index >= covers {
                return None;
            }
            format!(
                "the read is served from the state after {} of the log, but a client had been told of {} before \
         it began",
                plural(index.0, "entry"),
                plural(covers.0, "entry")
            )
        }
        Action::Read { read, server } => {
            let upto = state.applied(server)?.upto;
            let index = state.reads.get(&read)?.index?;
            if upto >= index {
                return None;
            }
            format!(
                "server {} answers a read after {}, but must wait for {}",
                server.0,
                plural(upto.0, "entry"),
                index.0
            )
        }
        Action::Order { stamp } => format!(
            "command {} of client {} takes effect again, although it is entry {} of the log",
            stamp.sequence,
            stamp.client.0,
            state.place(stamp)?.0
        ),
        Action::Answer { stamp, server } if state.applied(server)?.knows(stamp).is_none() => format!(
            "server {} answers command {} of client {}, which is not in its client table",
            server.0, stamp.sequence, stamp.client.0
        ),
        _ => return None,
    })
}
