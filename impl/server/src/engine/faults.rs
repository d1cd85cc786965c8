//! The words for a server that has forgotten, or whose history differs.

use crate::cluster::peers::PeerStatus;
use quorate_core::node::Fault;

/// The state of a quarantined server and its repair, in one line.
pub(crate) fn describe_fault(fault: Fault) -> &'static str {
    if fault == Fault::Diverged {
        "quarantined: its history has diverged from the majority's; back it up before you empty its data directory"
    } else {
        "quarantined: its data directory has forgotten synced data; restart it with an empty one"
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

/// The reason why this server is quarantined, and what its operator should do.
pub(super) fn explain_fault(fault: Fault, peers: &[PeerStatus]) -> String {
    let evidence = match fault {
        Fault::Diverged => {
            return "this server is quarantined, and neither votes nor serves: its history has diverged from that of a majority \
                    of the voters. It may hold the only copy of acknowledged writes, so back it up with `quorated snapshot save \
                    --stale`. Then stop it, move its data directory away, and start it with an empty one"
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
         It may be an old copy, or truncated. Stop the server, move the directory away, and start it with an empty one"
    )
}
