//! Searches of the models alone, compared with stateright's checker and with published counts.
//!
//! By default they cover the quick tier. With `QUORATE_TIER=full`, as in the deep gate, they cover the full
//! tier.

mod balance;
mod expected;
mod guards;
mod lock;
mod paxos;
