//! Tests of the state that the lock client shares between threads, in every interleaving.

mod refine {
    mod lock_client;
}
