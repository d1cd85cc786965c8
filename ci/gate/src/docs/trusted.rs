//! Writes the table of trusted code into docs/trusted-code.md. Code is trusted if a defect in it could make a
//! failing check pass, or break a guarantee of the server.

use crate::tree::{self, Files};
use anyhow::{Context, Result, ensure};
use std::path::Path;

const PAGE: &str = "docs/trusted-code.md";

struct Part {
    name: &'static str,
    assumption: &'static str,
    /// Modules by their path without `.rs`. `*` stands for any directories.
    code: &'static [&'static str],
    /// Test modules by their path without `.rs`, each with what it tests.
    tests: &'static [(&'static str, &'static str)],
}

const PARTS: &[Part] = &[
    Part {
        name: "Driver",
        assumption: "It holds back outputs until their writes are durable, delivers a node's own messages first, and tracks timers, in the same way in a search and in production.",
        code: &[
            "impl/machine/src/lib",
            "impl/machine/src/driver",
            "impl/machine/src/effects",
            "impl/machine/src/shell",
        ],
        tests: &[
            ("checks/tests/paxos/refinement", "crashes between any two outputs, with unsynced writes"),
            ("checks/tests/paxos/planted", "cores that emit effects in the wrong order"),
        ],
    },
    Part {
        name: "Wire formats",
        assumption: "A written record reads back unchanged, and a torn or corrupt one is rejected.",
        code: &["impl/wire/src"],
        tests: &[
            (
                "impl/wire/tests/garbled",
                "logs torn or corrupted at any byte, and garbage with a valid checksum",
            ),
            ("impl/wire/tests/zookeeper", "round trips, truncated requests and arbitrary bytes"),
        ],
    },
    Part {
        name: "Properties",
        assumption: "They state what the papers state.",
        code: &["model/src/*/property"],
        tests: &[(
            "checks/tests/models",
            "every property is triggered, and a planted variant of its model violates it",
        )],
    },
    Part {
        name: "Models",
        assumption: "Their actions cover everything that can happen.",
        code: &["model/src/*/state", "model/src/*/action", "model/src/*/step"],
        tests: &[
            ("checks/tests/models", "known state counts, and comparison with stateright's checker"),
            ("checks/tests/paxos/refinement", "a model action that the core never takes fails the check"),
        ],
    },
    Part {
        name: "Refinement mappings",
        assumption: "The model state that they derive from disks and messages reflects what the core did.",
        code: &[
            "checks/paxos/src/refine",
            "checks/lock/src/refine",
            "checks/balance/src/refine",
            "checks/models/src/paxos/agreed",
        ],
        tests: &[
            (
                "checks/tests/quick",
                "defects planted in all three protocols are detected through the mappings",
            ),
            ("checks/tests/paxos/lockstep", "the core follows runs generated from the model"),
        ],
    },
    Part {
        name: "Bounds",
        assumption: "No defect needs more replicas, ballots, slots or faults than the scopes allow.",
        code: &[
            "checks/paxos/src/*/scopes",
            "checks/paxos/src/log/dead",
            "checks/lock/src/*/scopes",
            "checks/balance/src/*/scopes",
            "checks/node/src/scopes",
        ],
        tests: &[
            ("checks/tests/paxos/dead", "a message dropped as dead could never change a state"),
            ("checks/tests/paxos/planted", "each scope detects defects that a smaller one misses"),
            ("checks/tests/paxos/simulation", "random runs beyond the bounds"),
        ],
    },
    Part {
        name: "Search engine",
        assumption: "It visits every state, and no two states share a fingerprint.",
        code: &["checks/harness/src/engine"],
        tests: &[(
            "checks/tests/calibration",
            "models with known state counts, compared with stateright, on one and two threads",
        )],
    },
    Part {
        name: "Distributed search",
        assumption: "With `--processes` or `--hosts`, every new state is assigned to one process.",
        code: &["checks/distributed/src"],
        tests: &[("checks/distributed-tests/tests/distributed", "real processes, compared with one process")],
    },
    Part {
        name: "World",
        assumption: "The simulated network and disks can do everything that real ones do.",
        code: &["checks/harness/src/world"],
        tests: &[
            (
                "checks/tests/paxos/planted",
                "defects that only loss, duplication, reordering or a crash reveals",
            ),
            (
                "checks/harness-tests/tests/world/interning",
                "searches that intern, compared with audits, which do not",
            ),
        ],
    },
    Part {
        name: "Client sessions on the log",
        assumption: "A command takes effect once, a snapshot includes the client table, and a read waits for its index.",
        code: &["impl/core/src/paxos/server"],
        tests: &[
            (
                "impl/core-tests/tests/paxos/server",
                "leader changes, restarts and snapshots at critical moments",
            ),
            (
                "checks/tests/paxos/server",
                "linearizability of client histories under network and disk faults",
            ),
        ],
    },
    Part {
        name: "Znodes and access lists",
        assumption: "Data, access lists, versions and limits, which the tree model omits, behave as in ZooKeeper.",
        code: &["impl/core/src/lock", "impl/core/src/pages"],
        tests: &[
            (
                "checks/tests/lock/zookeeper",
                "random operations, compared field by field with a real ZooKeeper",
            ),
            ("checks/tests/lock/paper", "one test for each of ZooKeeper's guarantees"),
        ],
    },
    Part {
        name: "Linearizability checker",
        assumption: "A history that it accepts is linearizable.",
        code: &["checks/harness/src/linear"],
        tests: &[(
            "checks/harness-tests/tests/linear",
            "brute force over all short histories, and comparison with stateright's tester",
        )],
    },
    Part {
        name: "Third-party adapters",
        assumption: "Replaying the recorded inputs of a system reproduces its state.",
        code: &["checks/harness/src/foreign"],
        tests: &[
            (
                "checks/harness-tests/tests/foreign",
                "lossy projections, copies that share state, and nondeterministic systems",
            ),
            (
                "checks/foreign/tests/replication",
                "unmodified raft and omnipaxos, on correct and on faulty disks",
            ),
        ],
    },
    Part {
        name: "Refinement and lockstep",
        assumption: "A step of the code that the model does not allow is reported.",
        code: &["checks/harness/src/refine", "checks/harness/src/lockstep", "checks/harness/src/simulate"],
        tests: &[("checks/tests/paxos/planted", "defects planted in the core")],
    },
    Part {
        name: "Traces",
        assumption: "A trace replays the run that was found.",
        code: &["checks/harness/src/trace"],
        tests: &[("checks/tests/cli", "corrupted traces fail to replay, and other ITF readers accept ours")],
    },
    Part {
        name: "Reports",
        assumption: "A cut, vacuous or failed check is never reported as green.",
        code: &["checks/harness/src/registry", "checks/harness/src/cli", "checks/harness/src/test"],
        tests: &[("checks/tests/cli", "cut, empty, untriggered and failed checks, each with its exit code")],
    },
    Part {
        name: "Thread-safe handles",
        assumption: "Concurrent calls behave like some sequential order of the same calls.",
        code: &["impl/core/src/channel", "impl/core/src/balance/choose", "impl/core/src/sync"],
        tests: &[
            ("checks/tests/paxos/threads", "the request channel under loom, within its stated bound"),
            ("checks/tests/balance/threads", "the balancer under loom"),
        ],
    },
    Part {
        name: "Tower layer and proxy",
        assumption: "It performs the effects of the request state machine promptly and in order, and reports each host's result.",
        code: &["impl/tower/src", "impl/proxy/src"],
        tests: &[
            ("impl/tower/tests/balance", "hosts that hang, fail or refuse, in virtual time"),
            ("impl/proxy/tests/proxy", "the same faults over HTTP"),
        ],
    },
    Part {
        name: "Filters",
        assumption: "A filter selects exactly what its expression says.",
        code: &["impl/filter/src", "impl/core/src/balance/filter", "impl/core/src/balance/registry/select"],
        tests: &[
            ("impl/filter/tests/consul", "one test for each statement of Consul's documentation"),
            ("impl/filter/tests/random", "random and malicious filters and messages"),
        ],
    },
    Part {
        name: "The node's history",
        assumption: "It judges every reply by the chosen log, as the node's properties say.",
        code: &["checks/node/src/history", "checks/node/src/property", "checks/node/src/disk"],
        tests: &[("checks/mutants/src/bin/node", "source mutants of the node")],
    },
    Part {
        name: "Consul's API",
        assumption: "It translates requests, DNS queries and probes faithfully, and reuses an encoded result only at its index.",
        code: &["impl/server/src/consul", "impl/server/src/dns", "impl/server/src/probes"],
        tests: &[
            ("impl/server/tests/server/consul", "comparison with Consul, stock clients, malformed requests"),
            (
                "impl/server/tests/server/chaos/catalog",
                "blocking queries and locks under kills, pauses and partitions",
            ),
        ],
    },
    Part {
        name: "Server shell",
        assumption: "It translates frames faithfully, keeps each connection's order, and fires ticks no faster than real time.",
        code: &[
            "impl/server/src/engine",
            "impl/server/src/peers",
            "impl/server/src/zookeeper",
            "impl/server/src/config",
            "impl/server/src/server",
        ],
        tests: &[
            (
                "impl/server/tests/server/zookeeper",
                "comparison with ZooKeeper, stock clients, malformed requests",
            ),
            ("impl/server/tests/server/replication", "real processes that are killed, paused and restarted"),
            (
                "impl/server/tests/server/chaos",
                "linearizability and fencing tokens under kills, pauses and partitions",
            ),
            ("impl/server/fuzz/src", "fuzzers for the bytes of clients, peers and disks"),
        ],
    },
    Part {
        name: "Server storage",
        assumption: "Recovery returns every record that was reported durable, or refuses the directory.",
        code: &["impl/server/src/storage"],
        tests: &[
            ("impl/server/src/storage/tests/failures", "simulated power losses and failing disks"),
            ("impl/server/src/storage/tests/damage", "flipped bits and missing files"),
        ],
    },
    Part {
        name: "TLS and admin access",
        assumption: "Only holders of a certificate or token get past the ports that require one.",
        code: &["impl/server/src/tls", "impl/server/src/admin"],
        tests: &[
            ("impl/server/tests/server/tls", "stock clients, foreign certificates, reloading"),
            ("impl/server/tests/server/admin", "missing and wrong tokens"),
        ],
    },
    Part {
        name: "Backup and import",
        assumption: "All servers of a new cluster begin with the same state, which has the data of its source.",
        code: &["impl/server/src/backup", "impl/server/src/import", "impl/server/src/seeding"],
        tests: &[
            ("impl/server/tests/server/backup", "backups under load, damaged files, mismatched servers"),
            ("impl/server/tests/server/import", "comparison with the ZooKeeper that wrote the data"),
        ],
    },
    Part {
        name: "Gate",
        assumption: "Each rule detects its violations.",
        code: &["ci/gate/src"],
        tests: &[("ci/gate/src/tidy/tests", "each violation, planted in a small workspace")],
    },
];

pub(crate) fn write(root: &Path) -> Result<()> {
    super::replace(root, PAGE, [("trusted", table(&tree::read(root)?, PARTS)?.as_str())])
}

/// Builds the table. Fails if a row names a module or a test that does not exist.
fn table(files: &Files, parts: &[Part]) -> Result<String> {
    let mut table = "| part | assumption | lines | tested by |\n|---|---|--:|---|\n".to_owned();
    for Part { name, assumption, code, tests } in parts {
        let mut lines = 0;
        for module in *code {
            let count: usize =
                files.iter().filter(|(path, _)| is_in(path, module)).map(|(_, text)| code_lines(text)).sum();
            ensure!(count > 0, "{name}: there is no code in {module}");
            lines += count;
        }
        let link = |(module, what): &(&str, &str)| {
            let first = files.keys().find(|path| {
                path.starts_with(&format!("{module}.rs")) || path.starts_with(&format!("{module}/"))
            });
            let first = first.with_context(|| format!("{name}: there is no test {module}"))?;
            let target = if first[module.len()..].starts_with('/') { module } else { first.as_str() };
            Ok(format!("[{}](../{target}): {what}", module.rsplit("/tests/").next().unwrap_or(module)))
        };
        let tests = tests.iter().map(link).collect::<Result<Vec<_>>>()?.join("<br>");
        table += &format!("| {name} | {assumption} | {lines} | {tests} |\n");
    }
    Ok(table)
}

/// Whether the file `path` belongs to `module` or one of its submodules. Test modules do not count.
fn is_in(path: &str, module: &str) -> bool {
    let Some(path) = path.strip_suffix(".rs").map(|path| format!("{path}/")) else { return false };
    let (start, end) = module.split_once("/*").unwrap_or((module, ""));
    path.starts_with(&format!("{start}/")) && path.contains(&format!("{end}/")) && !path.contains("/tests/")
}

/// Counts the lines of a file, excluding comments, blank lines and the inline test module.
fn code_lines(text: &str) -> usize {
    let lines: Vec<&str> =
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("//")).collect();
    lines.windows(2).position(|pair| pair[1] == "mod tests {").unwrap_or(lines.len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{assert_fails, repository};

    #[test]
    fn every_module_in_the_table_exists() {
        table(&tree::read(repository()).unwrap(), PARTS).unwrap();
    }

    #[test]
    fn line_counts_exclude_comments_and_tests_and_a_missing_module_is_an_error() {
        let source = "//! Text.\n\nfn f() {\n    // Why.\n    g();\n}\n#[cfg(test)]\nmod tests {\n}\n";
        let paths = ["a/src/x/step.rs", "a/src/y/step/vote.rs", "a/src/y/stepper.rs", "a/tests/t.rs"];
        let files = paths.map(|path| (path.to_owned(), source.to_owned())).into();
        let part = |code, tests| table(&files, &[Part { name: "A", assumption: "B", code, tests }]);
        let text = part(&["a/src/*/step"], &[("a/tests/t", "C")]).unwrap();
        assert!(text.ends_with("| A | B | 6 | [t](../a/tests/t.rs): C |\n"), "{text}");
        assert_fails(part(&["a/src/z"], &[]), "no code in a/src/z");
        assert_fails(part(&[], &[("a/tests/u", "C")]), "no test a/tests/u");
    }
}
