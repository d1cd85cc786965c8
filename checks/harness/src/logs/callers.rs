//! The functions through which code reaches an effect. The defect is often in one that decides and makes no effect.
//!
//! They come from a backtrace, which offers its frames only as text. A frame has a line only if the program has debug
//! information; without that, an inlined function has no frame.

use crate::user_code::source;
use serde::Serialize;
use std::backtrace::Backtrace;

/// Only this many innermost callers are kept.
pub(super) const MAX_CALLERS: usize = 6;

/// The frames from here outwards belong to the code that runs the machine.
const DRIVERS: [&str; 2] = ["quorate_machine::driver::", "quorate::world::step::"];

/// The crates whose frames tell a user nothing.
const INTERMEDIARIES: [&str; 5] = ["std::", "core::", "alloc::", "quorate::", "quorate_machine::"];

/// The further crates that lie between a simulated program and the C library.
const SYSTEM_LAYERS: [&str; 23] = [
    "quorate_tokio::",
    "tokio::",
    "mio::",
    "socket2::",
    "rustix::",
    "parking_lot::",
    "parking_lot_core::",
    "lock_api::",
    "futures_core::",
    "futures_util::",
    "tracing::",
    "tokio_util::",
    "tokio_rustls::",
    "rustls::",
    "h2::",
    "hyper::",
    "hyper_util::",
    "tower::",
    "tower_http::",
    "tower_service::",
    "axum::",
    "reqwest::",
    "tonic::",
];

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Caller {
    pub(super) function: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) place: Option<String>,
}

struct Frame<'a> {
    path: &'a str,
    /// A line such as `at ./src/main.rs:12:9`.
    location: Option<&'a str>,
}

impl Frame<'_> {
    fn is_in(&self, modules: &[&str]) -> bool {
        // A method belongs to its type, or to its trait if the type has no path, as in `<&mut W as Write>::write`.
        let mut words = self.path.split(['<', '&', ' ']);
        let owner = words.find(|word| word.contains("::")).unwrap_or_default();
        modules.iter().any(|module| owner.starts_with(module))
    }

    /// Whether tokio polls a task here. The frames further out only run its runtime.
    fn is_task_boundary(&self) -> bool {
        self.is_in(&["tokio::runtime::task::"]) && name_in(self.path) == Some("poll")
    }

    fn caller(&self) -> Option<Caller> {
        let function = name_in(self.path)?.to_owned();
        Some(Caller { function, place: self.location.and_then(place_in) })
    }
}

/// The frames of a printed backtrace, innermost first.
fn frames(backtrace: &str) -> Vec<Frame<'_>> {
    let mut frames = Vec::new();
    let mut lines = backtrace.lines().map(str::trim).peekable();
    while let Some(line) = lines.next() {
        let location = lines.next_if(|line| line.starts_with("at "));
        if let Some((_, path)) = line.split_once(": ") {
            frames.push(Frame { path, location });
        }
    }
    frames
}

/// The machine's functions on this thread's stack, innermost first.
pub(super) fn capture() -> Vec<Caller> {
    of_machine(&Backtrace::force_capture().to_string())
}

fn of_machine(backtrace: &str) -> Vec<Caller> {
    let frames = frames(backtrace);
    // Without a driver, it is not known where the machine's frames end.
    let end = frames.iter().position(|frame| frame.is_in(&DRIVERS)).unwrap_or(0);
    let own = frames[..end].iter().filter(|frame| !frame.is_in(&INTERMEDIARIES));
    own.filter_map(Frame::caller).take(MAX_CALLERS).collect()
}

fn program_frames(backtrace: &str) -> impl Iterator<Item = Frame<'_>> {
    let is_own = |frame: &Frame<'_>| !frame.is_in(&INTERMEDIARIES) && !frame.is_in(&SYSTEM_LAYERS);
    frames(backtrace).into_iter().take_while(|frame| !frame.is_task_boundary()).filter(is_own)
}

/// All functions of a simulated program and of its libraries, innermost first.
pub(super) fn of_program(backtrace: &str) -> Vec<Caller> {
    let mut callers = Vec::from_iter(program_frames(backtrace).filter_map(|frame| frame.caller()));
    // A closure has the name of the function around it.
    callers.dedup();
    callers
}

/// Whether a runtime makes the call while its `block_on` polls no code of the program. `#[tokio::main]` gives
/// that frame the line of an unrelated statement.
pub(super) fn is_between_polls(backtrace: &str) -> bool {
    let is_layer = |frame: &Frame<'_>| {
        name_in(frame.path).is_none() || frame.is_in(&INTERMEDIARIES) || frame.is_in(&SYSTEM_LAYERS)
    };
    let mut inner = frames(backtrace).into_iter().take_while(is_layer);
    inner.any(|frame| frame.is_in(&["tokio::runtime::runtime::"]) && name_in(frame.path) == Some("block_on"))
}

/// The functions that have spawned a blocking job. There are none unless `job` is the stack of such a job,
/// and `spawn` that of a spawn.
pub(super) fn of_spawn(job: &str, spawn: &str) -> Vec<Caller> {
    let is_in_pool = |frame: &Frame<'_>| frame.is_in(&["tokio::runtime::blocking::"]);

    // The workers of a runtime are blocking jobs too, and poll other tasks.
    let job = frames(job);
    let is_job =
        job.iter().any(is_in_pool) && !job.iter().any(|frame| frame.is_in(&["tokio::runtime::scheduler::"]));

    let spawns = |frame: &Frame<'_>| {
        is_in_pool(frame) && name_in(frame.path).is_some_and(|name| name.starts_with("spawn"))
    };
    // Each thread of the pool begins in a closure of such a function.
    let is_spawn = frames(spawn).iter().any(|frame| spawns(frame) && !frame.path.ends_with('}'));
    if is_job && is_spawn { of_program(spawn) } else { Vec::new() }
}

/// The path of a simulated program's innermost function on `stack`, with its line if that is known.
pub fn caller(stack: &Backtrace) -> Option<String> {
    let text = stack.to_string();
    let frame = program_frames(&text).find(|frame| name_in(frame.path).is_some())?;

    let function = function_in(frame.path)?;
    Some(match frame.location.and_then(place_in) {
        Some(place) => format!("{function} at {place}"),
        None => function.to_owned(),
    })
}

/// The last name of a path, without closures and type arguments.
fn name_in(path: &str) -> Option<&str> {
    function_in(path)?.rsplit_once("::").map(|(_, name)| name)
}

/// A path up to the name of its function. Type arguments may hold paths and closures too, so those do not count.
fn function_in(path: &str) -> Option<&str> {
    let mut function = None;
    for start in outer_separators(path).map(|separator| separator + 2) {
        let rest = &path[start..];
        if rest.starts_with('{') {
            break;
        }
        let length = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
        if length > 0 {
            function = Some(&path[..start + length]);
        }
    }
    // The compiler writes the `call` methods of a closure, which has a frame of its own.
    function.filter(|function| !is_closure_call(function))
}

fn is_closure_call(function: &str) -> bool {
    function.contains(" as core::ops::function::Fn")
        && [">::call", ">::call_mut", ">::call_once"].iter().any(|method| function.ends_with(method))
}

/// The position of each `::` that is outside angle brackets.
fn outer_separators(path: &str) -> impl Iterator<Item = usize> {
    let mut depth = 0;
    path.char_indices().filter_map(move |(index, character)| {
        match character {
            '<' => depth += 1,
            '>' if !path[..index].ends_with('-') => depth -= 1,
            _ => {}
        }
        (depth == 0 && path[index..].starts_with("::")).then_some(index)
    })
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
            of_machine(&format!("{INNER}   7: quorate_machine::driver::Driver<M>::step\n   8: app::main"));
        let callers = Vec::from_iter(callers.iter().map(|it| (it.function.as_str(), it.place.as_deref())));
        assert_eq!(
            callers,
            [("count_vote", Some("checks/harness/tests/src/lib.rs:7")), ("receive", None), ("handle", None)]
        );
    }

    #[test]
    fn a_name_does_not_come_from_type_arguments() {
        for (path, name) in [
            ("<tokio::runtime::runtime::Runtime>::block_on::<app::main::{closure#0}>", Some("block_on")),
            ("<app::Log<app::open::{closure#1}>>::append::{closure#0}", Some("append")),
            ("app::retry::<fn() -> u8, alloc::vec::Vec<u8>>::{closure#0}::{closure#2}", Some("retry")),
            ("app::Log<T>::append", Some("append")),
            ("<app::main::{closure#0} as core::ops::function::FnOnce<()>>::call_once::{shim:vtable#0}", None),
            ("start_thread", None),
        ] {
            assert_eq!(name_in(path), name, "{path}");
        }
    }

    #[test]
    fn a_stack_without_a_driver_has_no_callers() {
        assert_eq!(of_machine(INNER), []);
    }

    #[test]
    fn the_callers_of_a_simulated_call_are_the_frames_of_the_program() {
        let backtrace = "   0: quorate_tokio::simulation::linux::calls::simulate
   1: write
   2: <&std::fs::File as std::io::Write>::write
   3: <&mut W as std::io::Write>::write_all
   4: <u8 as app::Record>::append
             at ./src/lib.rs:7:9
   5: app::serve::{{closure}}
   6: tokio::runtime::runtime::Runtime::block_on
   7: app::serve
   8: start_thread
";
        let callers = of_program(backtrace);
        let callers = Vec::from_iter(callers.iter().map(|it| (it.function.as_str(), it.place.as_deref())));
        assert_eq!(callers, [("append", Some("checks/harness/tests/src/lib.rs:7")), ("serve", None)]);
    }
}
