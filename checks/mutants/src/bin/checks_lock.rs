//! Runs the checks of `quorate check lock` on a mutant.

fn main() -> std::process::ExitCode {
    quorate_mutants::claims::main("mutant-checks-lock", quorate_checks_lock::register)
}
