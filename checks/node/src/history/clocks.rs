//! The assumption behind leases: three ticks of a server never take longer than four ticks of another.
//!
//! Under that assumption, an interval with `n` ticks of one server has at least `3 * (n - 1) / 4` ticks of the other, rounded down. With
//! `m` ticks of the other that is `3 * n - 4 * m <= 6`. So it is enough to keep, for each pair of servers, the highest value of
//! `3 * n - 4 * m` over all intervals that end now.

use quorate_machine::NodeId;
use serde::Serialize;

const SERVERS: usize = 5;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct Clocks {
    /// By slow server and then by fast server: that highest value.
    lags: [[u8; SERVERS]; SERVERS],
}

impl Clocks {
    pub(super) fn tick(&mut self, server: NodeId) {
        let ticked = usize::from(server.0);
        for other in (0..SERVERS).filter(|other| *other != ticked) {
            self.lags[other][ticked] = self.lags[other][ticked].saturating_add(3);
            self.lags[ticked][other] = self.lags[ticked][other].saturating_sub(4);
        }
    }

    /// The clock of a server without connections may stand still.
    pub(super) fn excuse(&mut self, is_excused: impl Fn(NodeId) -> bool) {
        for (server, lags) in (0..).map(NodeId).zip(&mut self.lags) {
            if is_excused(server) {
                *lags = [0; SERVERS];
            }
        }
    }

    pub(crate) fn is_drift_bounded(&self) -> bool {
        self.lags.as_flattened().iter().all(|lag| *lag <= 6)
    }
}
