//! The CI gate. Its code is in `ci/gate`, which plain `cargo test` does not build.

fn main() -> std::process::ExitCode {
    quorate_gate::main()
}
