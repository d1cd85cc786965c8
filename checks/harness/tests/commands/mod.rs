//! The command line of a registry: its output and its exit codes.

mod after_cut;
mod deviations;
mod falsify;
mod hostile;
mod other_tools;
mod sampled;
mod searched;
mod stopped;
mod stored_names;
mod summary;
mod tiers;
mod toys;
mod wording;
