//! When a node may refuse a request for a reason outside the tree: the quota, a limit, a missing login, or a
//! read-only connection.

use super::results::Situation;
use super::rules::{Findings, Rule};
use quorate_checks_node::history::is_out_of_room;
use quorate_core::lock::{Lifetime, Node, Operation, Tree};
use quorate_core::node::{Body, ClientRequest, Error, Identity};

/// More than any request of these checks weighs beside its data.
const OVERHEAD_BYTES: u64 = 512;

/// One reply, and what its connection is.
pub(super) struct Reply<'a> {
    pub(super) request: &'a ClientRequest,
    pub(super) body: &'a Body,
    pub(super) is_read_only: bool,
    pub(super) situation: &'a Situation<'a>,
}

impl Reply<'_> {
    /// The history does not know whether a login is required, so it applies the rule for either setting.
    pub(super) fn judge(&self, findings: &mut Findings, subject: &dyn Fn() -> String) {
        let why = || format!("{} is {:?}", subject(), self.body);

        let demands_login = *self.body == Body::Refused(Error::AuthenticationRequired);
        findings.judge(Rule::NoLoginNeeded, !demands_login, why);
        findings.judge(Rule::LoginNeeded, demands_login == self.lacks_login(), why);
        if demands_login {
            return;
        }

        let is_refused = *self.body == Body::Refused(Error::NotReadOnly);
        findings.judge(Rule::ReadOnly, is_refused == (self.is_read_only && self.needs_quorum()), why);
        findings.judge(Rule::Quota, self.obeys_quota(), why);
    }

    /// Whether a node that requires the scheme `digest` must refuse the request.
    fn lacks_login(&self) -> bool {
        let is_login = matches!(self.request, ClientRequest::Authenticate(_) | ClientRequest::Negotiate);
        !is_login
            && !self
                .situation
                .identities
                .iter()
                .any(|identity| matches!(identity, Identity::Digest(_) | Identity::Super(_)))
    }

    fn needs_quorum(&self) -> bool {
        use ClientRequest::{Multi, Reconfig, Sync, Write};
        matches!(self.request, Write(_) | Multi(_) | Sync | Reconfig(_))
    }

    /// Whether the operation would take `tree` beyond one of its limits.
    fn exceeds_limit(&self, operation: &Operation, tree: &Tree) -> bool {
        let limits = tree.limits();
        match operation {
            Operation::Set { data, .. } => data.len() > limits.data_bytes as usize,
            Operation::Create(create) => {
                let own = tree.nodes().filter(|(_, node)| node.stat().owner == self.situation.session);
                tree.nodes().count() >= limits.nodes as usize
                    || (create.lifetime == Lifetime::Ephemeral && own.count() >= limits.ephemerals as usize)
            }
            _ => false,
        }
    }

    fn obeys_quota(&self) -> bool {
        let Situation { version, previous, .. } = self.situation;
        let ClientRequest::Write(operation) = self.request else { return true };
        let is_written = matches!(self.body, Body::Written(_));
        if self.exceeds_limit(operation.as_ref(), if is_written { &previous.tree } else { &version.tree }) {
            return !is_written;
        }

        let Some(quota) = version.quota else { return !is_out_of_room(self.body) };
        if is_written {
            return version.stored_bytes <= quota.max(previous.stored_bytes);
        }

        let is_longer =
            |path, length| version.tree.node(path).is_some_and(|old: &Node| length > old.data.len());
        let added = match operation.as_ref() {
            Operation::Set { path, data, .. } => is_longer(path, data.len()).then_some(data.len() as u64),
            Operation::Create(_) | Operation::SetAcl { .. } => Some(0),
            Operation::Delete { .. } | Operation::Check { .. } => None,
        };
        !is_out_of_room(self.body)
            || added.is_some_and(|added| version.stored_bytes + added + OVERHEAD_BYTES > quota)
    }
}
