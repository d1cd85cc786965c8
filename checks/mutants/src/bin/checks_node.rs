//! Runs the checks of `quorate check node` on a mutant.

fn main() -> std::process::ExitCode {
    quorate_mutants::claims::main("mutant-checks-node", |registry| {
        quorate_checks_server::register(registry);
        quorate_checks_node::register_disk_faults(registry);
    })
}
