//! The initial states.

use crate::error::{Error, Result};
use crate::eval::{Context, Evaluator, Trail, Walk};
use crate::expr::Ref;
use crate::value::Sequence;
use std::collections::HashSet;

/// Beyond this many states, they are counted before more are built. So a refusal is quick, and takes no memory.
const MAX_UNCOUNTED: usize = 1_000_000;

pub(super) fn states(init: &Ref, evaluator: &Evaluator) -> Result<Vec<Sequence>> {
    let mut states = Vec::new();
    let mut seen = HashSet::new();
    let mut add = |context: &Context<'_>, _: &Trail<'_>| {
        let state = context.reached_state()?;
        if seen.insert(state.digest()) {
            states.push(state);
            if states.len() == MAX_UNCOUNTED {
                evaluator
                    .without_state(|start| Walk::new(&mut |_, _| Ok(false)).counting().run(init, start))?;
            }
        }
        Ok(false)
    };

    let walked = evaluator.without_state(|context| Walk::new(&mut add).run(init, context));
    walked.map_err(|fault| Error(format!("cannot evaluate the initial predicate: {fault}")))?;
    Ok(states)
}
