//! Runs the Rust examples of the README and the manual as doc tests.
//!
//! They need a package of their own, because a published crate cannot include a file from outside its directory.

// The crates that the examples use.
#[cfg(doctest)]
use {
    http as _, http_body_util as _, hyper as _, hyper_util as _, quorate as _, quorate_core as _,
    quorate_distributed as _, quorate_machine as _, quorate_tokio as _, quorate_tower as _, serde as _,
    tempfile as _, tokio as _, tower as _, tracing as _, tracing_subscriber as _,
};

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

#[cfg(doctest)]
#[doc = include_str!("async.md")]
struct Async;

#[cfg(doctest)]
#[doc = include_str!("balancing.md")]
struct Balancing;

#[cfg(doctest)]
#[doc = include_str!("concepts.md")]
struct Concepts;

#[cfg(doctest)]
#[doc = include_str!("distributed.md")]
struct Distributed;

#[cfg(doctest)]
#[doc = include_str!("liveness.md")]
struct Liveness;

#[cfg(doctest)]
#[doc = include_str!("locks.md")]
struct Locks;

#[cfg(doctest)]
#[doc = include_str!("properties.md")]
struct Properties;

#[cfg(doctest)]
#[doc = include_str!("paxos.md")]
struct Paxos;

#[cfg(doctest)]
#[doc = include_str!("scopes.md")]
struct Scopes;

#[cfg(doctest)]
#[doc = include_str!("reductions.md")]
struct Reductions;

#[cfg(doctest)]
#[doc = include_str!("stateright.md")]
struct Stateright;

#[cfg(doctest)]
#[doc = include_str!("third-party.md")]
struct ThirdParty;

#[cfg(doctest)]
#[doc = include_str!("time-and-chance.md")]
struct TimeAndChance;

#[cfg(doctest)]
#[doc = include_str!("timed-runs.md")]
struct TimedRuns;

#[cfg(doctest)]
#[doc = include_str!("tutorial.md")]
struct Tutorial;

#[cfg(doctest)]
#[doc = include_str!("tutorial-part-2.md")]
struct TutorialPart2;

#[cfg(doctest)]
#[doc = include_str!("validation.md")]
struct Validation;

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    #[test]
    fn every_page_with_a_rust_example_is_a_doc_test() {
        for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR"))).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_string_lossy();
            if name.ends_with(".md") && fs::read_to_string(&path).unwrap().contains("```rust") {
                let line = format!("#[doc = include_str!(\"{name}\")]");
                assert!(include_str!("lib.rs").contains(&line), "expected {line} in docs/lib.rs");
            }
        }
    }

    /// The tests of the harness find the planted defects in these files.
    #[test]
    fn the_manual_shows_the_election_and_the_lease_that_are_tested() {
        let page = include_str!("time-and-chance.md");
        assert!(page.contains(include_str!("../checks/harness/snippets/election.rs")));
        assert!(page.contains(include_str!("../checks/harness/snippets/timed_lease.rs")));
    }

    #[test]
    fn the_manual_shows_the_example_of_validation() {
        assert!(include_str!("validation.md").contains(include_str!("../checks/examples/lease.rs")));
    }

    #[test]
    fn the_async_tutorial_shows_the_code_that_its_examples_include() {
        let page = include_str!("async.md");
        assert!(page.contains(include_str!("../checks/tokio/snippets/seats.rs")));
        assert!(page.contains(include_str!("../checks/tokio/snippets/glue.rs")));
    }

    /// The tutorial prints this code once, and its later steps include the file.
    #[test]
    fn the_tutorial_shows_the_server_that_its_examples_include() {
        let server = include_str!("../checks/harness/snippets/tickets.rs");
        assert!(
            include_str!("tutorial.md").contains(server),
            "expected a copy of tickets.rs in the tutorial"
        );
    }
}
