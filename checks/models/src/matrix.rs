//! The matrix of the README, of the explorer's home page and of the summary of `cargo test`: each kind of evidence for
//! each protocol.

use quorate::registry::Registry;

struct Column {
    protocol: &'static str,
    /// The file of the production code that a reader should open first.
    code: &'static str,
    /// The filters that select the searches of the main model, and of the code that refines it.
    model: &'static str,
    refinement: &'static str,
    /// The filters of the defects that are planted in that code, and that the refinement catches.
    planted: &'static [&'static str],
    /// The subjects of the loom tests, and whether they ship in the runtime instead of `quorated`, whose node has one thread.
    threads: &'static [&'static str],
    is_in_runtime: bool,
}

const COLUMNS: [Column; 3] = [
    Column {
        protocol: "paxos",
        code: "impl/core/src/paxos/acceptor.rs",
        model: "paxos::log",
        refinement: "core::refinement",
        // The defects with higher numbers break liveness.
        planted: &["core::planted::p0", "core::planted::p1", "core::planted::p2"],
        threads: &["server"],
        is_in_runtime: true,
    },
    Column {
        protocol: "lock",
        code: "impl/core/src/lock/client/recipe.rs",
        model: "lock::recipe",
        refinement: "node::locks::refinement",
        planted: &["node::locks::planted"],
        threads: &["client", "locks"],
        is_in_runtime: true,
    },
    Column {
        protocol: "balance",
        code: "impl/core/src/balance/choose/picker.rs",
        model: "balance::choose",
        refinement: "picks::refinement",
        planted: &["picks::planted"],
        threads: &["picks"],
        is_in_runtime: false,
    },
];

pub(crate) fn describe(registry: &mut Registry) {
    for Column { protocol, code, model, refinement, planted, threads, is_in_runtime } in COLUMNS {
        registry.matrix_cell(protocol, "code", &format!("`{code}`"), None);

        let mut cell = |stage: &str, text: &str, selects: &str| {
            registry.matrix_cell(protocol, stage, text, Some(selects));
        };
        let quick = |filter: &str| format!("`cargo test --test quick {filter}`");

        cell("model", &quick(model), model);
        cell("refinement", &quick(refinement), &[&[refinement], planted].concat().join("|"));

        let proptest = format!("proptest::{protocol}");
        cell("proptest", &quick(&proptest), &proptest);

        let label = if is_in_runtime { " (in the runtime)" } else { "" };
        let subjects = Vec::from_iter(threads.iter().map(|subject| format!("{protocol}::{subject}::loom")));
        cell("loom", &format!("`cargo test --test loom refine::{protocol}`{label}"), &subjects.join("|"));

        cell("benchmark", &format!("`cargo bench --bench {protocol}`"), &format!("{protocol}/shipped/"));
    }
}
