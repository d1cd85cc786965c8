//! Known defects, injected by a wrapper of the production code for session expiry.

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Defect {
    /// The clock ticks twice as fast as it should.
    Early,
    /// The leader accepts a heartbeat after it has proposed the session's expiry.
    Closing,
}

/// Every planted defect, with its name, its description, and the length of its shortest counterexample.
pub const ALL: [(Defect, &str, &str, u32); 2] = [
    (Defect::Early, "early", "a clock that runs too fast expires a live session", 3),
    (Defect::Closing, "closing", "a heartbeat is counted, and the session expires anyway", 8),
];
