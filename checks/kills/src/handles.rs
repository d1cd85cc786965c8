//! Searches every short sequence of calls to the publisher and a picker.

use quorate_core::balance::Policy;
use quorate_kills::{balance::refine::choose::handles::Handles, search};
use quorate_spec::Spec;
use std::process::ExitCode;

const SMOOTH: Handles = Handles(Policy::SmoothRoundRobin);

fn main() -> ExitCode {
    search::main(&[("smooth", || (SMOOTH.bounds(), SMOOTH))])
}
