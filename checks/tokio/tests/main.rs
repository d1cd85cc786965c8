//! Tests of hosted async programs.

mod determinism;
mod election;
mod io;
mod script;
mod searches;
mod verdicts;

#[test]
#[cfg(not(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
)))]
#[should_panic = "To leave the test out elsewhere"]
fn a_simulation_fails_on_a_platform_that_cannot_run_it() {
    quorate_tokio::Simulation::new(|sim| sim.client("app", async {})).check();
}
