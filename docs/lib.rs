//! Runs the Rust examples of the README and the manual as doc tests.
//!
//! They need a package of their own, because a published crate cannot include a file from outside its directory.

// The crates that the examples use.
#[cfg(doctest)]
use {
    http as _, http_body_util as _, hyper as _, hyper_util as _, loom as _, quorate as _, quorate_core as _,
    quorate_distributed as _, quorate_machine as _, quorate_tokio as _, quorate_tower as _, serde as _,
    tempfile as _, tokio as _, tower as _, tracing as _, tracing_subscriber as _,
};

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

#[cfg(all(doctest, target_os = "linux"))]
#[doc = include_str!("check/simulation.md")]
struct Simulation;

#[cfg(doctest)]
#[doc = include_str!("check/async-nodes.md")]
struct AsyncNodes;

#[cfg(doctest)]
#[doc = include_str!("check/existing-code.md")]
struct ExistingCode;

#[cfg(doctest)]
#[doc = include_str!("check/large-searches.md")]
struct LargeSearches;

#[cfg(doctest)]
#[doc = include_str!("check/claims.md")]
struct Claims;

#[cfg(doctest)]
#[doc = include_str!("check/mappings.md")]
struct Mappings;

#[cfg(doctest)]
#[doc = include_str!("check/time.md")]
struct Time;

#[cfg(doctest)]
#[doc = include_str!("check/tutorial.md")]
struct Tutorial;

#[cfg(doctest)]
#[doc = include_str!("libraries/balancing.md")]
struct Balancing;

#[cfg(doctest)]
#[doc = include_str!("libraries/locks.md")]
struct Locks;

#[cfg(doctest)]
#[doc = include_str!("libraries/paxos.md")]
struct Paxos;

#[cfg(doctest)]
#[doc = include_str!("libraries/replicas.md")]
struct Replicas;

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    #[test]
    fn every_page_with_a_rust_example_is_a_doc_test() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let folders =
            fs::read_dir(root).unwrap().filter_map(|entry| fs::read_dir(entry.unwrap().path()).ok());
        for entry in folders.flatten() {
            let path = entry.unwrap().path();
            let name = path.strip_prefix(root).unwrap().to_string_lossy().replace('\\', "/");
            // The tests of `checks/tla` run the listings of its guides.
            if name.starts_with("check/tla") {
                continue;
            }
            if name.ends_with(".md") && fs::read_to_string(&path).unwrap().contains("```rust") {
                let line = format!("#[doc = include_str!(\"{name}\")]");
                assert!(include_str!("lib.rs").contains(&line), "expected {line} in docs/lib.rs");
            }
        }
    }

    /// The tests of the harness find the planted defects in this file.
    #[test]
    fn the_manual_shows_the_lease_that_is_tested() {
        let page = include_str!("check/time.md");
        assert!(page.contains(include_str!("../checks/harness/snippets/timed_lease.rs")));
    }

    #[test]
    fn the_manual_shows_the_recipes_that_are_tested() {
        assert!(
            include_str!("check/scopes.md").contains(include_str!("../checks/harness/snippets/clients.rs"))
        );
        let wrapper = include_str!("../checks/harness/snippets/by_debug.rs");
        assert!(include_str!("check/existing-code.md").contains(wrapper));
    }

    #[test]
    fn the_async_tutorial_shows_the_code_that_its_examples_include() {
        let page = include_str!("check/async-nodes.md");
        assert!(page.contains(include_str!("../checks/tokio/snippets/seats.rs")));
        assert!(page.contains(include_str!("../checks/tokio/snippets/glue.rs")));
    }

    #[test]
    fn the_guide_to_mappings_shows_the_mappings_that_are_tested() {
        let page = include_str!("check/mappings.md");
        let backup = include_str!("../checks/harness/snippets/backup.rs");
        assert!(page.contains(&backup[backup.find("/// The mapping.").unwrap()..]));
        assert!(page.contains(include_str!("../checks/harness/snippets/mapping.rs")));
    }

    /// The tutorial prints the server, the guide to claims prints the ghost, and later listings include the file.
    #[test]
    fn the_tutorial_and_the_guide_to_claims_show_the_code_that_their_examples_include() {
        let tutorial = include_str!("check/tutorial.md");
        let guide = include_str!("check/claims.md");
        let tickets = include_str!("../checks/harness/snippets/tickets.rs");
        let (server, ghost) = tickets.split_at(tickets.find("/// Ghost state").unwrap());

        assert!(tutorial.contains(server));
        assert!(tutorial.contains(include_str!("../checks/harness/snippets/tickets_model.rs")));
        assert!(guide.contains(ghost));
    }
}
