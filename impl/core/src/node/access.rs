//! Access control for ZooKeeper clients: which clients must authenticate, and what an access list (ACL)
//! allows.

use super::client::{ClientRequest, ConnectRequest, Error};
use super::identity::{Identity, Schemes, is_digest, stored_acl};
use super::operation::Operation;
use crate::lock::{self, Acl, Authority, Holder, Permissions, SessionId};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The limit on the identities that a connection may add. Every write stores all of the connection's
/// identities in its log entry.
const MAX_IDENTITIES: usize = 64;

/// The maximum length of an identity's name, in bytes.
const MAX_IDENTITY_BYTES: usize = 1024;

/// The most that the entries of the scheme `auth` may add to one request, whose log entry must fit into a message.
const MAX_EXPANSION_BYTES: u64 = 16 << 20;

/// What an entry of an access list weighs beside its identity, at most.
const GRANT_BYTES: u64 = 16;

/// The sender of a request. Stored in the log with each write.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Caller {
    pub(super) session: SessionId,
    /// The sequence number of this connection within its session. Only the session's newest connection may
    /// write.
    pub(super) connection: u32,
    pub(super) identities: Arc<[Identity]>,
}

impl Caller {
    /// Creates the caller for a new connection. Its identities are the client's IP addresses and certificate.
    pub(super) fn new(session: SessionId, connection: u32, request: &ConnectRequest) -> Caller {
        let ipv6 = request.ipv6.as_deref().copied().map(Identity::Ipv6);
        let identities = request.ip.map(Identity::Ip).into_iter().chain(ipv6).collect();
        let mut caller = Caller { session, connection, identities };
        if let Some(identity) = &request.identity {
            // Ignore the error: a certificate whose subject is too long just adds no identity.
            let _ = caller.authenticate(Identity::clone(identity));
        }
        caller
    }

    /// The caller for the server's own operations. It is a super user, so access lists do not apply.
    pub(super) fn server() -> Caller {
        Caller { session: SessionId(0), connection: 0, identities: [Identity::Super(String::new())].into() }
    }

    /// Adds an identity. Fails if the identity is malformed, or the connection already has too many.
    pub(super) fn authenticate(&mut self, identity: Identity) -> Result<(), lock::Error> {
        if self.identities.contains(&identity) {
            return Ok(());
        }

        let is_well_formed = |name: &str| identity.scheme() != "digest" || is_digest(name);
        let is_valid =
            identity.name().is_some_and(|name| is_well_formed(name) && name.len() <= MAX_IDENTITY_BYTES);
        if !is_valid || self.identities.len() > MAX_IDENTITIES {
            return Err(lock::Error::AuthFailed);
        }

        self.identities = self.identities.iter().cloned().chain([identity]).collect();
        Ok(())
    }

    /// Returns a copy of the caller without the identities that version `format` of the log format cannot
    /// store.
    pub(super) fn in_format(&self, format: u32) -> Caller {
        if self.identities.iter().all(|identity| identity.first_format() <= format) {
            return self.clone();
        }

        let storable = self.identities.iter().filter(|identity| identity.first_format() <= format);
        Caller { identities: storable.cloned().collect(), ..*self }
    }

    /// The ids for which the scheme `auth` stands.
    fn users(&self) -> Vec<String> {
        self.identities.iter().filter_map(Identity::stored_id).collect()
    }

    /// An upper bound on the bytes that [`Caller::expand`] adds to an operation.
    pub(super) fn expansion_bytes(&self, operation: &Operation) -> u64 {
        match operation.auth_entries() {
            0 => 0,
            entries => entries * (self.weight() + GRANT_BYTES * self.identities.len() as u64),
        }
    }

    /// Replaces each entry of the scheme `auth` by this caller's identities.
    ///
    /// Execution would do the same, but only after the quota has weighed the shorter list. That order is part of the
    /// stored format, so the log must get the expanded list.
    pub(super) fn expand(&self, operations: &mut [Operation]) {
        let mut added_bytes = 0;
        for operation in operations.iter_mut().filter(|operation| operation.auth_entries() > 0) {
            added_bytes += self.expansion_bytes(operation);
            let Some(acl) = operation.acl_mut() else { continue };

            // The tree rejects the empty list.
            let expanded = if added_bytes <= MAX_EXPANSION_BYTES {
                lock::expand_acl(acl, &self.users()).ok()
            } else {
                None
            };
            *acl = expanded.unwrap_or_else(|| stored_acl(&[]));
        }
    }

    /// Whether the caller has an identity in one of the `required` schemes. Always true if `required` is
    /// empty.
    pub(super) fn satisfies(&self, required: Schemes) -> bool {
        required == Schemes::default()
            || self.identities.iter().any(|identity| required.contains(identity.scheme()))
    }

    /// Returns the request unchanged if the caller has authenticated in one of the `required` schemes, or if
    /// the request is itself part of an authentication. Otherwise returns `ClientRequest::Refuse`.
    pub(super) fn admit(&self, request: ClientRequest, required: Schemes) -> ClientRequest {
        let is_authenticating = matches!(
            request,
            ClientRequest::Authenticate(_)
                | ClientRequest::Negotiate
                | ClientRequest::Refuse(Error::SaslUnsupported | Error::Tree(lock::Error::AuthFailed))
        );
        if is_authenticating || self.satisfies(required) {
            request
        } else {
            ClientRequest::Refuse(Error::AuthenticationRequired)
        }
    }
}

/// The inputs of a permission check: the sender of a request, and the cluster's `skip_acl` setting, which
/// turns the checks off. Reads, writes, watch events and `reconfig` are all checked through this type.
pub(super) struct Rights<'a> {
    pub(super) caller: &'a Caller,
    pub(super) skips_acl: bool,
}

impl Authority for Rights<'_> {
    fn session(&self) -> SessionId {
        self.caller.session
    }

    /// Succeeds if a single entry of `acl` grants the caller all of `needed`. Also succeeds if the caller is
    /// a super user, or access checks are turned off.
    fn permit(&self, acl: &Acl, needed: Permissions) -> Result<(), lock::Error> {
        let identities = &self.caller.identities;
        let is_caller = |holder: &Holder| match holder {
            Holder::Anyone => true,
            Holder::Digest(id) => identities.iter().any(|identity| identity.matches(id)),
            // `Holder::Caller` is a placeholder for the client that sets an access list. It never occurs
            // here, because `resolve` replaces it by that client's identities before the list is stored.
            Holder::Caller => false,
        };

        let is_granted = acl.iter().any(|grant| grant.permissions.contain(needed) && is_caller(&grant.to));
        let is_exempt = || self.skips_acl || identities.iter().any(Identity::is_super);
        if is_granted || is_exempt() { Ok(()) } else { Err(lock::Error::NoAuth) }
    }

    fn resolve(&self, acl: &Acl) -> Result<Acl, lock::Error> {
        lock::expand_acl(acl, &self.caller.users())
    }
}

impl Weigh for Caller {
    fn weight(&self) -> u64 {
        self.identities.iter().map(Weigh::weight).sum()
    }
}
