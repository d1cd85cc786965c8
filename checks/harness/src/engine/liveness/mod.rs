//! Checks liveness claims under fairness.
//!
//! If a model has a liveness claim, the search also records its state graph, at about four bytes per step. A
//! counterexample is a fair run that misses the goal forever. In a finite graph such a run ends up inside one strongly
//! connected component, so it suffices to look for a component in which a run can satisfy every fairness assumption
//! (Emerson and Lei, *Modalities for model checking*, 1987).
//!
//! | file | what it does |
//! |---|---|
//! | `constraints.rs` | splits the fairness assumptions into constraints, and says which constraints a step fulfils |
//! | `../store/edges.rs` | records and stores the graph |
//! | `components.rs` | finds the fair components |
//! | `lasso.rs` | builds a short run into one of them, and a fair loop inside it |
//! | `formula.rs`, `tableau.rs`, `product.rs` | turn a temporal formula and the graph into another graph, with constraints |
//! | `verdict.rs` | decides each claim, and replays its lasso in the model |
//! | `run.rs`, `word.rs` | judge a single run without the graph; traces, exported tests and random runs use this too |
//!
//! For a TLA+ formula, each step also records which of the formula's predicates and actions are true of it. The same
//! search for components then runs on the product of the graph with an automaton for the formula's negation.
//!
//! The algorithm is tested against a brute-force evaluation on 10,000 random graphs. It also reproduces the published
//! verdicts for EWD840, the simple allocator and the dining philosophers.

mod components;
mod constraints;
mod formula;
mod lasso;
mod product;
mod run;
mod tableau;
mod verdict;
mod word;

pub(crate) use constraints::assumptions;
pub(crate) use run::{Refutation, Steps, is_about_ends, may_stop, refutation, truth_at_end};
pub(super) use verdict::{Cycles, Replayer, UNRECORDED};
