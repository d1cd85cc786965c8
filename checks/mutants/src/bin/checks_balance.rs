//! Runs the checks of `quorate check balance` on a mutant.

fn main() -> std::process::ExitCode {
    quorate_mutants::claims::main("mutant-checks-balance", quorate_checks_balance::register)
}
