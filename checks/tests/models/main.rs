//! Searches of the models alone, compared with stateright's checker and with published counts.
//!
//! By default they cover the quick tier. With `QUORATE_TIER=full`, as in the deep gate, they cover the full
//! tier.

mod balance;
mod expected;
mod lock;
mod paxos;

// Links the optimised instances of the searches.
use quorate_checks as _;
