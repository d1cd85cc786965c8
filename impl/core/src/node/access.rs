//! Every access decision for ZooKeeper's clients: who must authenticate, and what an access list allows.

use super::client::{ClientRequest, ConnectRequest, Error};
use super::identity::{Identity, Schemes, is_digest};
use crate::lock::{self, Acl, Authority, Holder, Permissions, SessionId};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The most identities of a connection. Each of its writes carries them all.
const MAX_IDENTITIES: usize = 64;

/// The longest identity, in bytes.
const MAX_IDENTITY_BYTES: usize = 1024;

/// The sender of a request. Stored in the log with each write.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Caller {
    pub(super) session: SessionId,
    /// Counts the connections of the session. A write of an earlier connection is refused.
    pub(super) connection: u32,
    pub(super) identities: Arc<[Identity]>,
}

impl Caller {
    /// The sender on a new connection, with its address and its certificate.
    pub(super) fn new(session: SessionId, connection: u32, request: &ConnectRequest) -> Caller {
        let ipv6 = request.ipv6.as_deref().copied().map(Identity::Ipv6);
        let identities = request.ip.map(Identity::Ip).into_iter().chain(ipv6).collect();
        let mut caller = Caller { session, connection, identities };
        if let Some(identity) = &request.identity {
            // A subject that is too long gives no identity.
            let _ = caller.authenticate(Identity::clone(identity));
        }
        caller
    }

    /// The server itself, to which no access list applies.
    pub(super) fn server() -> Caller {
        Caller { session: SessionId(0), connection: 0, identities: [Identity::Super(String::new())].into() }
    }

    /// Adds an identity, unless it is malformed or the connection has too many.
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

    /// The caller without the identities that a log in this format cannot store.
    pub(super) fn in_format(&self, format: u32) -> Caller {
        if self.identities.iter().all(|identity| identity.first_format() <= format) {
            return self.clone();
        }

        let storable = self.identities.iter().filter(|identity| identity.first_format() <= format);
        Caller { identities: storable.cloned().collect(), ..*self }
    }

    /// Whether the caller has an identity in one of the `required` schemes, if there are any.
    pub(super) fn satisfies(&self, required: Schemes) -> bool {
        required == Schemes::default()
            || self.identities.iter().any(|identity| required.contains(identity.scheme()))
    }

    /// The request, or its refusal if the caller must authenticate first.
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

/// A caller under the settings of its cluster. Reads, writes, watch events and `reconfig` all ask this.
pub(super) struct Rights<'a> {
    pub(super) caller: &'a Caller,
    pub(super) skips_acl: bool,
}

impl Authority for Rights<'_> {
    fn session(&self) -> SessionId {
        self.caller.session
    }

    /// Succeeds if one entry grants all of `needed` to the caller, or if access lists do not apply to it.
    fn permit(&self, acl: &Acl, needed: Permissions) -> Result<(), lock::Error> {
        let identities = &self.caller.identities;
        let is_caller = |holder: &Holder| match holder {
            Holder::Anyone => true,
            Holder::Digest(id) => identities.iter().any(|identity| identity.matches(id)),
            // `resolve` replaces this holder, so no stored list has it.
            Holder::Caller => false,
        };

        let is_granted = acl.iter().any(|grant| grant.permissions.contain(needed) && is_caller(&grant.to));
        let is_exempt = || self.skips_acl || identities.iter().any(Identity::is_super);
        if is_granted || is_exempt() { Ok(()) } else { Err(lock::Error::NoAuth) }
    }

    fn resolve(&self, acl: &Acl) -> Result<Acl, lock::Error> {
        let users: Vec<String> = self.caller.identities.iter().filter_map(Identity::stored_id).collect();
        lock::expand_acl(acl, &users)
    }
}

impl Weigh for Caller {
    fn weight(&self) -> u64 {
        self.identities.iter().map(Weigh::weight).sum()
    }
}
