//! Who may see ZooKeeper's tree on the page, which bypasses the authentication of ZooKeeper's ports.

use super::Scope;
use quorate_core::lock::{Holder, Node, Permissions};

/// Whether anybody may read the node.
pub(crate) fn is_public(node: &Node) -> bool {
    node.acl.iter().any(|grant| grant.to == Holder::Anyone && grant.permissions.0 & Permissions::READ.0 != 0)
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ZnodePolicy {
    pub(crate) has_opted_in: bool,
    /// Whether a ZooKeeper client needs neither credentials nor a certificate.
    pub(crate) serves_anonymous_clients: bool,
    /// False until the server knows its [origin](crate::storage::origin).
    pub(crate) is_new_cluster: bool,
    /// Whether a refusal also covers the paths of locks, and the sessions.
    pub(crate) hides_locks: bool,
}

impl ZnodePolicy {
    /// The reason why a caller sees neither the tree nor its values, with the remedy.
    pub(crate) fn refusal(&self, scope: &Scope, has_token: bool) -> Option<String> {
        if !scope.reads_operator() {
            return Some("This token may not read ZooKeeper's nodes.".to_owned());
        }

        // Applications share the unrestricted token, so it does not identify an operator.
        let has_operator_token = has_token && !scope.is_unrestricted();
        if has_operator_token || self.has_opted_in {
            return None;
        }

        let cause = if !self.serves_anonymous_clients {
            "this server serves no ZooKeeper client without authentication"
        } else if !self.is_new_cluster {
            "the release that founded this cluster did not show them"
        } else {
            return None;
        };
        Some(format!(
            "ZooKeeper's nodes and their data are hidden, because {cause}. Use a token from --acl-file with \
             operator = \"read\", or start the server with --opt-in ui-znodes."
        ))
    }
}
