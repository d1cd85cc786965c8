//! A simulation of tokio code against a specification. It intercepts system calls, and so is a program of its own.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

include!("../snippets/simulation.rs");

/// A model in Rust that allows its one action.
struct Anything;

impl Model for Anything {
    type State = ();
    type Action = ();

    fn init_states(&self) -> Vec<()> {
        vec![()]
    }

    fn actions(&self, (): &(), actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, (): &(), (): ()) -> Option<()> {
        Some(())
    }
}

impl Spec for Anything {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("step")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("step")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

/// The server holds a run, writes a file and is killed. Returns whether the test fails for having checked nothing.
fn is_vacuous<S: quorate::refine::Specification + Send>(model: S, action: fn() -> Option<S::Action>) -> bool {
    let oracle = Oracle::new(model);
    let simulation = Simulation::new(move |sim| {
        let run = oracle.start();
        sim.host("db", move || {
            let run = run.clone();
            async move {
                std::fs::write(quorate_tokio::folder("db").join("file"), "").unwrap();
                if let Some(action) = action() {
                    run.take(action);
                }
                std::future::pending::<()>().await;
            }
        });
        sim.client("app", async { tokio::time::sleep(std::time::Duration::from_secs(3)).await });
    });

    let check = std::panic::AssertUnwindSafe(move || drop(simulation.deviations(1).kills(1).check()));
    let Err(panic) = std::panic::catch_unwind(check) else { return false };
    let message = panic.downcast::<String>().unwrap();
    assert!(message.contains("no run took an action"), "{message}");
    true
}

#[test]
fn a_killed_host_does_not_silence_the_oracle() {
    let register = || Tla::open("tests/specs/Register.tla").unwrap().mapped();
    assert!(is_vacuous(register(), || None));
    assert!(is_vacuous(Anything, || None));

    assert!(!is_vacuous(register(), || Some(step!("Put(1)"))));
    assert!(!is_vacuous(Anything, || Some(())));
}

#[test]
fn a_run_that_outlives_its_oracle_is_counted() {
    let run = Oracle::new(Anything).start();
    run.take(());
}
