//! Searches of the models alone, compared with stateright's checker and with published counts.

mod balance;
mod expected;
mod lock;
mod paxos;
