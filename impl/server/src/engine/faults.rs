//! The words for a server that has forgotten, or whose history differs.

use crate::cluster::peers::PeerStatus;
use quorate_core::node::Fault;

/// The next step while no majority is known to serve.
pub(crate) const WITHOUT_MAJORITY: &str = "Keep every data directory. Start each server that is down, even if it has lost its data. \
     If no quorum returns, run `quorated recover` with the flags of any server";

/// The next step for a quarantined server, once a majority is known to serve without it.
pub(super) fn repair(has_diverged: bool) -> &'static str {
    if has_diverged {
        "A majority serves without it. `quorated recover` compares the histories; to keep the majority's, back this server up, \
         move its data directory away, and start it with an empty one"
    } else {
        "A majority serves without it: stop it, move its data directory away, and start it with an empty one"
    }
}

/// The state of a quarantined server, in one line.
pub(crate) fn describe_fault(fault: Fault) -> &'static str {
    if fault == Fault::Diverged {
        "quarantined: its history has diverged from the majority's"
    } else {
        "quarantined: its data directory has forgotten synced data"
    }
}

/// What is wrong with a peer's disk or history, if anything is.
pub(crate) fn describe_peer(peer: &PeerStatus) -> Option<&'static str> {
    let health = peer.health?;
    match health.fault {
        Some(fault) => Some(describe_fault(fault)),
        None => health.differs.then_some("its history differs from this server's"),
    }
}

/// The reason why this server is quarantined.
pub(super) fn explain_fault(fault: Fault, peers: &[PeerStatus]) -> String {
    let evidence = match fault {
        Fault::Diverged => {
            return "this server is quarantined, and neither votes nor serves: its history has diverged from that of a majority \
                    of the voters. It may hold the only copy of acknowledged writes, so back it up with `quorated snapshot save \
                    --stale`"
                .to_owned();
        }
        Fault::Forgotten(witness) => match peers.iter().find(|peer| peer.node == witness) {
            Some(peer) => format!("server {} remembers more of it", peer.id),
            None => "another server remembers more of it".to_owned(),
        },
        _ => "the cluster's log has commands from a start that it does not record".to_owned(),
    };

    format!(
        "this server is quarantined, and neither votes nor serves: its data directory has forgotten synced data ({evidence}). \
         It may be an old copy, or truncated"
    )
}
