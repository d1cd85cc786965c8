//! The states of a run as text, by the `ALIAS` if there is one.

use super::load::Program;
use crate::error::{Error, Result};
use crate::eval::ROOT;
use crate::value::{Sequence, Value};

impl Program {
    pub(crate) fn show_run(&self, states: &[&Sequence]) -> Vec<Vec<String>> {
        let mut problem = None;
        if let Some(alias) = &self.sources().config.alias {
            match (0..states.len()).map(|index| self.alias_at(alias, states, index)).collect() {
                Ok(lines) => return lines,
                Err(error) => problem = Some(error),
            }
        }

        let mut lines = Vec::from_iter((0..states.len()).map(|index| self.changes_at(states, index)));
        // As in TLC, a faulty alias does not hide the run.
        if let (Some(error), Some(last)) = (problem, lines.last_mut()) {
            last.push(format!("(the variables are shown in place of the ALIAS: {error})"));
        }
        lines
    }

    fn changes_at(&self, states: &[&Sequence], index: usize) -> Vec<String> {
        let mut lines = Vec::new();
        for (variable, name) in self.evaluator.variables.iter().enumerate() {
            let value = &states[index][variable];
            if index == 0 || *value != states[index - 1][variable] {
                lines.push(format!("/\\ {name} = {}", value.shown()));
            }
        }
        lines
    }

    /// As in TLC, a prime refers to the next state of the run, and in the last state to that state itself.
    fn alias_at(&self, name: &str, states: &[&Sequence], index: usize) -> Result<Vec<String>> {
        let with_level = |index: usize| {
            let variables = &states[index][..self.evaluator.variables.len()];
            [variables, &[Value::count(index + 1)]].concat()
        };
        let state = with_level(index);
        let next = with_level((index + 1).min(states.len() - 1));

        let alias = self.formula(name)?;
        let value = self.evaluator.in_step(&state, &next, |context| context.owned(&alias, ROOT));
        let value = value.map_err(|fault| Error(fault.to_string()))?;

        let line =
            |(field, value): (Value, Value)| Some(format!("/\\ {} = {}", field.as_str()?, value.shown()));
        let lines = value.pairs().and_then(|pairs| pairs.into_iter().map(line).collect());
        lines.ok_or_else(|| Error(format!("expected {name} to be a record, got {}", value.brief())))
    }
}
