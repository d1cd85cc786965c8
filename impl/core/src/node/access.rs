//! Access control with ZooKeeper's schemes `world`, `auth`, `digest` and `ip`, and its super user.
//!
//! The tree stores a digest id and an IPv4 range alike as [`Holder::Digest`]. They cannot be confused: a digest id has a colon, and a range
//! has none.

use crate::lock::{self, Acl, Authority, Grant, Holder, Permissions, SessionId};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The most digest identities of a connection. Each of its writes carries them all.
const MAX_IDENTITIES: usize = 64;

/// The longest digest identity, in bytes.
const MAX_IDENTITY_BYTES: usize = 1024;

/// One entry of an access list, as clients write it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AclEntry {
    /// The rights.
    pub permissions: Permissions,
    /// `world`, `auth`, `digest` or `ip`.
    pub scheme: String,
    /// The holder, in the form of the scheme.
    pub id: String,
}

impl AclEntry {
    /// An entry. It need not be valid.
    pub fn new(permissions: Permissions, scheme: impl Into<String>, id: impl Into<String>) -> AclEntry {
        AclEntry { permissions, scheme: scheme.into(), id: id.into() }
    }

    /// The entry as the tree stores it; `None` if it is invalid.
    fn stored(&self) -> Option<Grant> {
        let to = match (self.scheme.as_str(), self.id.as_str()) {
            ("world", "anyone") => Holder::Anyone,
            ("auth", _) => Holder::Caller,
            ("digest", id) if is_digest(id) => Holder::Digest(id.to_owned()),
            ("ip", id) if parse_ip_range(id).is_some() => Holder::Digest(id.to_owned()),
            _ => return None,
        };
        Some(Grant { to, permissions: self.permissions })
    }

    /// A stored entry as clients see it. `is_masked` hides digests, from which passwords can be guessed.
    pub(super) fn of(grant: &Grant, is_masked: bool) -> AclEntry {
        let (scheme, id) = match &grant.to {
            Holder::Anyone => ("world", "anyone".to_owned()),
            Holder::Caller => ("auth", String::new()),
            Holder::Digest(id) => match id.split_once(':') {
                Some((user, _)) if is_masked => ("digest", format!("{user}:x")),
                Some(_) => ("digest", id.clone()),
                None => ("ip", id.clone()),
            },
        };
        AclEntry::new(grant.permissions, scheme, id)
    }
}

/// The list as the tree stores it. A list with an invalid entry becomes empty, which the tree refuses as invalid.
pub(super) fn stored_acl(entries: &[AclEntry]) -> Acl {
    let grants: Option<Vec<Grant>> = entries.iter().map(AclEntry::stored).collect();
    grants.unwrap_or_default().into()
}

/// Whether the id has the form `user:digest`. Like ZooKeeper, this ignores colons at the end.
fn is_digest(id: &str) -> bool {
    id.trim_end_matches(':').split(':').count() == 2
}

/// The address and the mask of `a.b.c.d` or `a.b.c.d/bits`.
fn parse_ip_range(id: &str) -> Option<(u32, u32)> {
    // An address without a prefix length matches only itself.
    let (address, bits) = id.split_once('/').unwrap_or((id, "32"));

    let bits = bits.parse::<u32>().ok().filter(|bits| *bits <= 32)?;
    // A shift by 32 overflows: the range `/0` has the empty mask.
    let mask = u32::MAX.checked_shl(32 - bits).unwrap_or(0);

    let octets: Vec<u8> = address.split('.').map(|octet| octet.parse().ok()).collect::<Option<_>>()?;
    let address = u32::from_be_bytes(octets.try_into().ok()?);
    Some((address, mask))
}

/// An identity of a client, which access lists can name.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Identity {
    /// The IPv4 address of its connection.
    Ip([u8; 4]),
    /// A user, as `user:digest`.
    Digest(String),
    /// The super user, as `user:digest`. Access lists do not apply to it.
    Super(String),
}

impl Identity {
    pub(super) fn digest(&self) -> Option<&String> {
        match self {
            Identity::Digest(id) | Identity::Super(id) => Some(id),
            Identity::Ip(_) => None,
        }
    }

    /// Whether an access list entry with this id applies to the identity.
    fn matches(&self, id: &str) -> bool {
        match self {
            Identity::Digest(digest) | Identity::Super(digest) => digest == id,
            Identity::Ip(octets) => {
                let Some((network, mask)) = parse_ip_range(id) else { return false };
                u32::from_be_bytes(*octets) & mask == network & mask
            }
        }
    }
}

/// The sender of a request. Stored in the log with each write.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Caller {
    pub(super) session: SessionId,
    /// Counts the connections of the session. A write of an earlier connection is refused.
    pub(super) connection: u32,
    pub(super) identities: Arc<[Identity]>,
}

impl Caller {
    /// The server itself, to which no access list applies.
    pub(super) fn server() -> Caller {
        Caller { session: SessionId(0), connection: 0, identities: [Identity::Super(String::new())].into() }
    }

    /// Adds a digest identity, unless it is malformed or the connection has too many.
    pub(super) fn authenticate(&mut self, identity: Identity) -> Result<(), lock::Error> {
        if self.identities.contains(&identity) {
            return Ok(());
        }

        let is_valid = identity.digest().is_some_and(|id| is_digest(id) && id.len() <= MAX_IDENTITY_BYTES);
        if !is_valid || self.identities.len() > MAX_IDENTITIES {
            return Err(lock::Error::AuthFailed);
        }

        self.identities = self.identities.iter().cloned().chain([identity]).collect();
        Ok(())
    }
}

impl Authority for Caller {
    fn session(&self) -> SessionId {
        self.session
    }

    /// Succeeds if one entry grants all of `needed` to the caller, or if the caller is the super user.
    fn permit(&self, acl: &Acl, needed: Permissions) -> Result<(), lock::Error> {
        let is_caller = |holder: &Holder| match holder {
            Holder::Anyone => true,
            Holder::Digest(id) => self.identities.iter().any(|identity| identity.matches(id)),
            // `resolve` replaces this holder, so no stored list has it.
            Holder::Caller => false,
        };

        let is_granted = acl.iter().any(|grant| grant.permissions.contain(needed) && is_caller(&grant.to));
        let is_super = || self.identities.iter().any(|identity| matches!(identity, Identity::Super(_)));
        if is_granted || is_super() { Ok(()) } else { Err(lock::Error::NoAuth) }
    }

    fn resolve(&self, acl: &Acl) -> Result<Acl, lock::Error> {
        let users: Vec<String> = self.identities.iter().filter_map(Identity::digest).cloned().collect();
        lock::expand_acl(acl, &users)
    }
}

impl Weigh for Caller {
    fn weight(&self) -> u64 {
        self.identities.iter().filter_map(Identity::digest).map(Weigh::weight).sum()
    }
}
