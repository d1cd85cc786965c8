//! Known defects, planted around the clock.

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Defect {
    /// The clock runs twice as fast as the session's timeout was meant for.
    Early,
    /// A client is told that it was heard, although the end of its session is proposed.
    Closing,
}

/// Every planted defect: its name, what is wrong, and the steps of the shortest run that shows it.
pub const ALL: [(Defect, &str, &str, u32); 2] = [
    (Defect::Early, "early", "a clock that is too fast ends a session that lives", 3),
    (Defect::Closing, "closing", "a client is heard, and loses its session", 8),
];
