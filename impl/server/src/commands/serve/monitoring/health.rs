//! The judgement of health as metrics.

use crate::engine::{Cause, Health};
use quorate_net::metrics::Page;

pub(super) fn add_health(page: &mut Page, health: &Health) {
    page.scalars("healthy", "Whether /readyz succeeds.").add(&[], health.not_ready_reason().is_none().into());

    let own_cause = health.problem.as_ref().map(|problem| problem.cause);
    let mut problems = page.scalars("problem", "1 for the cause of this server's most serious problem.");
    for cause in Cause::OWN {
        problems.add(&[("cause", cause.name())], u64::from(own_cause == Some(cause)));
    }

    let spare = health.tolerance().spare().unwrap_or(0);
    page.scalars("tolerated_failures", "The voters that may still fail without a loss of the quorum.")
        .add(&[], spare as u64);

    let mut peers = page.scalars("peer_healthy", "Whether the peer has no problem other than a warning.");
    for peer in &health.peers {
        peers.add(&[("peer", &peer.id.to_string())], peer.is_healthy().into());
    }
}
