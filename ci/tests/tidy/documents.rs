//! Tests of the rules about the README, links, the top level, and package descriptions.

use crate::planted::{Planted, plant};

#[test]
fn a_stranger_at_the_top_level_is_found() {
    plant("notes.txt", "x", "documents", "notes.txt:1", "stands at the top level");
}

#[test]
fn a_link_that_leads_nowhere_is_found() {
    let text = "[here](model/src/paxos/mod.rs) [there](https://example.org/x) [part](#part)\n[gone](model/gone.rs)\n";
    plant("README.md", text, "documents", "README.md:2", "model/gone.rs");
}

#[test]
fn a_workspace_without_readme_and_a_readme_without_its_parts_are_found() {
    let manifest = "[package]\nname = \"thing\"\nversion = \"0.1.0\"\nedition = \"2024\"\n";
    let planted = Planted::new();
    planted.write("Cargo.toml", "[workspace]\nresolver = \"3\"\nmembers = [\"model\"]\n");
    planted.write("model/Cargo.toml", manifest).write("model/src/lib.rs", "mod paxos;\n");
    planted.expect("documents", "README.md:1", "is missing");
    planted.expect("documents", "model/Cargo.toml:1", "has no description");
    planted.expect("documents", "model/src/lib.rs:1", "begins with no //! line");
    planted.write("README.md", "cargo test\n");
    planted.expect("documents", "README.md:1", "lacks `cargo run --release --bin quorate -- check`");
    planted.expect("documents", "benches/README.md:1", "lacks `<!-- summary:begin -->`");
    planted.write("README.md", &"cargo test\n".repeat(151));
    planted.expect("documents", "README.md:1", "has 151 lines, the limit is 150");
}

#[test]
fn a_public_module_without_an_example_and_a_hidden_line_are_found() {
    let (planted, module) = (Planted::new(), "checks/harness/src/refine.rs");
    planted.write("checks/harness/src/lib.rs", "//! The harness.\npub mod refine;\n");
    planted.write(module, "//! Refinement.\n//! ```\n//! let one = 1;\n//! ```\n//! # Errors\n");
    planted.expect_clean();
    planted.write(module, "//! Refinement.\n//! ```text\n//! a picture\n//! ```\n");
    planted.expect("examples", &format!("{module}:1"), "has no example");
    planted.write(module, "//! Refinement.\n//! ```\n//! # let one = 1;\n//! ```\n");
    planted.expect("examples", &format!("{module}:3"), "hides a line");
}
