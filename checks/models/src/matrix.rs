//! The matrix of the README and of the explorer's home page: each kind of evidence for each protocol.

use quorate::registry::Registry;

struct Column {
    protocol: &'static str,
    /// The filters that select the searches of the main model, and of the code that refines it.
    model: &'static str,
    refinement: &'static str,
    /// The subject of the loom tests, and whether `quorated` leaves it out because it runs its node on one thread.
    threads: &'static str,
    is_library: bool,
}

const COLUMNS: [Column; 3] = [
    Column {
        protocol: "paxos",
        model: "paxos::log",
        refinement: "core::refinement",
        threads: "server",
        is_library: true,
    },
    Column {
        protocol: "lock",
        model: "lock::recipe",
        refinement: "node::locks::refinement",
        threads: "locks",
        is_library: true,
    },
    Column {
        protocol: "balance",
        model: "balance::choose",
        refinement: "picks::refinement",
        threads: "picks",
        is_library: false,
    },
];

pub(crate) fn describe(registry: &mut Registry) {
    for Column { protocol, model, refinement, threads, is_library } in COLUMNS {
        let proptest = format!("proptest::{protocol}");
        for (stage, filter) in [("model", model), ("refinement", refinement), ("proptest", &proptest)] {
            registry.matrix_cell(
                protocol,
                stage,
                &format!("`cargo test --test quick {filter}`"),
                Some(filter),
            );
        }

        let label = if is_library { " (library code)" } else { "" };
        let loom = format!("`cargo test --test loom refine::{protocol}`{label}");
        registry.matrix_cell(protocol, "loom", &loom, Some(&format!("{protocol}::{threads}::loom")));
        registry.matrix_cell(protocol, "benchmark", &format!("`cargo bench --bench {protocol}`"), None);
    }
}
