//! Runs the checks of `quorate check paxos` on a mutant.

fn main() -> std::process::ExitCode {
    quorate_mutants::claims::main("mutant-checks-paxos", quorate_checks_paxos::register)
}
