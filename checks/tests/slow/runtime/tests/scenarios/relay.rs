//! The relay of the tests with real processes, on simulated sockets.

include!("../../../../../../impl/runtime/tests/soak/relay.rs");
