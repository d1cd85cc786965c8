//! The functions through which a machine reaches an effect. The defect is often in one that decides and makes no effect.
//!
//! They come from a backtrace, which offers its frames only as text. A frame has a line only if the program has debug
//! information; without that, an inlined function has no frame.

use crate::source;
use serde::Serialize;
use std::backtrace::Backtrace;

/// Only this many innermost callers are kept.
const MAX_CALLERS: usize = 6;

/// The frames from here outwards belong to the code that runs the machine.
const DRIVERS: [&str; 2] = ["quorate_machine::driver::", "quorate::world::step::"];

/// The crates whose frames tell a user nothing.
const INTERMEDIARIES: [&str; 5] = ["std::", "core::", "alloc::", "quorate::", "quorate_machine::"];

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Caller {
    function: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<String>,
}

/// The machine's functions on this thread's stack, innermost first.
pub(super) fn capture() -> Vec<Caller> {
    parse(&Backtrace::force_capture().to_string())
}

fn parse(backtrace: &str) -> Vec<Caller> {
    let mut callers = Vec::new();
    let mut lines = backtrace.lines().map(str::trim).peekable();
    while let Some(line) = lines.next() {
        let location = lines.next_if(|line| line.starts_with("at "));
        let Some((_, path)) = line.split_once(": ") else { continue };
        let is_in =
            |prefixes: &[&str]| prefixes.iter().any(|it| path.trim_start_matches('<').starts_with(it));
        if is_in(&DRIVERS) {
            callers.truncate(MAX_CALLERS);
            return callers;
        }

        if let Some(function) = name_in(path).filter(|_| !is_in(&INTERMEDIARIES)) {
            callers.push(Caller { function: function.to_owned(), place: location.and_then(place_in) });
        }
    }

    // Without a driver, it is not known where the machine's frames end.
    Vec::new()
}

/// The last name of a path, without closures and type arguments.
fn name_in(path: &str) -> Option<&str> {
    let path = path.split("::{").next()?;
    let has_arguments = path.ends_with('>');
    let path = if has_arguments { path.rsplit_once("::<")?.0 } else { path };
    let (_, name) = path.rsplit_once("::")?;
    name.chars().all(|c| c.is_alphanumeric() || c == '_').then_some(name)
}

/// The place in a line such as `at ./src/main.rs:12:9`, if it is in the workspace.
fn place_in(location: &str) -> Option<String> {
    let (place, _column) = location.strip_prefix("at ")?.rsplit_once(':')?;
    let (file, line) = source::split(place)?;
    Some(format!("{}:{line}", source::in_workspace(file)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const INNER: &str = "   0: quorate::logs::callers::capture
   1: quorate_machine::effects::report
             at /rustc/library/std/src/lib.rs:1:1
   2: app::leader::<impl app::Replica<C,S>>::count_vote::{{closure}}
             at ./src/lib.rs:7:9
   3: core::iter::traits::iterator::Iterator::for_each
   4: <unknown>
   5: <app::Replica<u8>>::receive::<app::Vote>
             at /elsewhere/src/lib.rs:3:5
   6: <app::Replica as quorate_machine::Machine>::handle
";

    #[test]
    fn the_callers_are_the_frames_between_the_effect_and_the_driver() {
        let callers =
            parse(&format!("{INNER}   7: quorate_machine::driver::Driver<M>::step\n   8: app::main"));
        let callers = Vec::from_iter(callers.iter().map(|it| (it.function.as_str(), it.place.as_deref())));
        assert_eq!(
            callers,
            [("count_vote", Some("checks/harness/src/lib.rs:7")), ("receive", None), ("handle", None)]
        );
    }

    #[test]
    fn a_stack_without_a_driver_has_no_callers() {
        assert_eq!(parse(INNER), []);
    }
}
