//! The identities of clients, and the entries of access lists that name them.
//!
//! The znode tree stores the ids of four authentication schemes as strings, all in the variant
//! [`Holder::Digest`]. The string shows which scheme it belongs to. Ignoring trailing colons, a digest id has
//! exactly one colon, an IPv4 range has none, and the other forms have at least two.
//!
//! | scheme | stored as | since format |
//! |---|---|---|
//! | `ip` | `a.b.c.d/bits` | 0 |
//! | `digest` | `user:digest` | 0 |
//! | `sasl`, `x509` | `sasl::NAME`, `x509::SUBJECT` | 2 |
//! | `ip`, for IPv6 | `ip::ADDRESS/bits` | 3 |

use crate::lock::{Acl, Grant, Holder, Permissions};
use core::net::Ipv6Addr;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};

/// The name of the SASL super user. As in ZooKeeper, this user matches every access list entry of the scheme
/// `sasl`.
const SASL_SUPER: &str = "super";

/// One entry of an access list, as clients write it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AclEntry {
    /// The permissions that the entry grants.
    pub permissions: Permissions,
    /// `world`, `auth`, `digest`, `ip`, `sasl` or `x509`.
    pub scheme: String,
    /// The user or address that gets the permissions, in the syntax of the scheme.
    pub id: String,
}

impl AclEntry {
    /// Creates an entry, without validating it.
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
            ("ip", id) if parse_ipv6_range(id).is_some() => Holder::Digest(tagged("ip", id)),
            ("sasl", id) if is_principal(id) => Holder::Digest(tagged("sasl", id)),
            ("x509", id) if id.is_empty() || id.contains('=') => Holder::Digest(tagged("x509", id)),
            _ => return None,
        };
        Some(Grant { to, permissions: self.permissions })
    }

    /// Whether a stored entry holds the digest of a password.
    #[doc(hidden)]
    pub fn is_password_digest(grant: &Grant) -> bool {
        matches!(&grant.to, Holder::Digest(id) if untagged(id).is_none() && id.contains(':'))
    }

    /// Converts a stored entry to the form that clients see. If `is_masked`, a password digest is replaced by
    /// `x`, because a digest allows the password to be guessed offline.
    pub(super) fn of(grant: &Grant, is_masked: bool) -> AclEntry {
        let (scheme, id) = match &grant.to {
            Holder::Anyone => ("world", "anyone".to_owned()),
            Holder::Caller => ("auth", String::new()),
            Holder::Digest(id) if let Some((scheme, name)) = untagged(id) => (scheme, name.to_owned()),
            Holder::Digest(id) => match id.split_once(':') {
                Some((user, _)) if is_masked => ("digest", format!("{user}:x")),
                Some(_) => ("digest", id.clone()),
                None => ("ip", id.clone()),
            },
        };
        AclEntry::new(grant.permissions, scheme, id)
    }
}

/// Converts an access list to the form that the tree stores. If any entry is invalid, the result is the empty
/// list, which the tree rejects.
pub(super) fn stored_acl(entries: &[AclEntry]) -> Acl {
    let grants: Option<Vec<Grant>> = entries.iter().map(AclEntry::stored).collect();
    grants.unwrap_or_default().into()
}

/// Builds the stored id `scheme::name`, which is used for SASL users, certificates and IPv6 ranges.
fn tagged(scheme: &str, name: &str) -> String {
    format!("{scheme}::{name}")
}

/// The inverse of [`tagged`]; `None` for a digest id or an IPv4 range.
fn untagged(id: &str) -> Option<(&str, &str)> {
    id.split_once("::").filter(|(scheme, _)| matches!(*scheme, "sasl" | "x509" | "ip"))
}

/// The lowest version of the log format that can store this access list entry.
pub(super) fn first_format(grant: &Grant) -> u32 {
    let Holder::Digest(id) = &grant.to else { return 0 };
    match untagged(id) {
        Some(("ip", _)) => 3,
        Some(_) => 2,
        None => 0,
    }
}

/// Whether ZooKeeper accepts `id` as a SASL principal. A principal with a realm must have the form
/// `name@realm` or `name/host@realm`.
fn is_principal(id: &str) -> bool {
    id.split_once('@')
        .is_none_or(|(name, realm)| name.matches('/').count() <= 1 && !realm.contains(['/', '@']))
}

/// Whether the id has the form `user:digest`. Like ZooKeeper, this ignores colons at the end.
pub(super) fn is_digest(id: &str) -> bool {
    id.trim_end_matches(':').split(':').count() == 2
}

/// The address and the mask of `a.b.c.d` or `a.b.c.d/bits`.
fn parse_ip_range(id: &str) -> Option<(u32, u32)> {
    // An address without a prefix length matches only itself.
    let (address, bits) = id.split_once('/').unwrap_or((id, "32"));

    let bits = bits.parse::<u32>().ok().filter(|bits| *bits <= 32)?;
    // For the prefix length 0, the shift by 32 overflows, and the mask is 0.
    let mask = u32::MAX.checked_shl(32 - bits).unwrap_or(0);

    let octets: Vec<u8> = address.split('.').map(|octet| octet.parse().ok()).collect::<Option<_>>()?;
    let address = u32::from_be_bytes(octets.try_into().ok()?);
    Some((address, mask))
}

/// Like [`parse_ip_range`], for IPv6.
fn parse_ipv6_range(id: &str) -> Option<(u128, u128)> {
    let (address, bits) = id.split_once('/').unwrap_or((id, "128"));
    let bits = bits.parse::<u32>().ok().filter(|bits| *bits <= 128)?;
    Some((address.parse::<Ipv6Addr>().ok()?.to_bits(), u128::MAX.checked_shl(128 - bits).unwrap_or(0)))
}

/// An identity of a client, which access lists can name.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Identity {
    /// The IPv4 address of the client's connection.
    Ip([u8; 4]),
    /// A user, as `user:digest`.
    Digest(String),
    /// The super user, as `user:digest`. Access lists do not apply to it.
    Super(String),
    /// A user who has completed a SASL exchange. Storing this identity in the log needs format 2.
    Sasl {
        /// The user's name.
        user: String,
        /// Whether the user is a super user, to whom access lists do not apply.
        is_super: bool,
    },
    /// The owner of a client certificate. Storing this identity in the log needs format 2.
    X509 {
        /// The certificate's subject, in the form of RFC 2253.
        subject: String,
        /// Whether the certificate's owner is a super user, to whom access lists do not apply.
        is_super: bool,
    },
    /// The IPv6 address of the client's connection. Storing this identity in the log needs format 3.
    Ipv6([u8; 16]),
}

impl Identity {
    pub(super) fn scheme(&self) -> &'static str {
        match self {
            Identity::Ip(_) | Identity::Ipv6(_) => "ip",
            Identity::Digest(_) | Identity::Super(_) => "digest",
            Identity::Sasl { .. } => "sasl",
            Identity::X509 { .. } => "x509",
        }
    }

    /// The identity's name within its scheme; `None` for an IP address, which is not a credential.
    pub(super) fn name(&self) -> Option<&String> {
        match self {
            Identity::Ip(_) | Identity::Ipv6(_) => None,
            Identity::Digest(name)
            | Identity::Super(name)
            | Identity::Sasl { user: name, .. }
            | Identity::X509 { subject: name, .. } => Some(name),
        }
    }

    /// The id under which an access list stores this identity; `None` for an IP address. When a client
    /// submits an access list entry of the scheme `auth`, that entry expands to the stored ids of all the
    /// client's identities.
    pub(super) fn stored_id(&self) -> Option<String> {
        let name = self.name()?;
        Some(if self.first_format() > 0 { tagged(self.scheme(), name) } else { name.clone() })
    }

    /// The first log format that can store this identity.
    pub(super) fn first_format(&self) -> u32 {
        match self {
            Identity::Ip(_) | Identity::Digest(_) | Identity::Super(_) => 0,
            Identity::Sasl { .. } | Identity::X509 { .. } => 2,
            Identity::Ipv6(_) => 3,
        }
    }

    pub(super) fn is_super(&self) -> bool {
        matches!(
            self,
            Identity::Super(_)
                | Identity::Sasl { is_super: true, .. }
                | Identity::X509 { is_super: true, .. }
        )
    }

    /// Whether an access list entry with this id applies to the identity.
    pub(super) fn matches(&self, id: &str) -> bool {
        match self {
            Identity::Digest(digest) | Identity::Super(digest) => digest == id,
            Identity::Sasl { user, .. } => {
                matches!(untagged(id), Some(("sasl", name)) if name == user || user == SASL_SUPER)
            }
            Identity::X509 { subject, .. } => untagged(id) == Some(("x509", subject)),
            Identity::Ip(octets) => {
                let Some((network, mask)) = parse_ip_range(id) else { return false };
                u32::from_be_bytes(*octets) & mask == network & mask
            }
            Identity::Ipv6(octets) => {
                let Some((network, mask)) = id.strip_prefix("ip::").and_then(parse_ipv6_range) else {
                    return false;
                };
                u128::from_be_bytes(*octets) & mask == network & mask
            }
        }
    }
}

impl Weigh for Identity {
    fn weight(&self) -> u64 {
        self.name().map_or(0, Weigh::weight)
    }
}

/// A set of the schemes `ip`, `digest`, `sasl` and `x509`. The default is empty.
///
/// ```
/// let schemes = quorate_core::node::Schemes::default().with("sasl").unwrap();
/// assert!(schemes.contains("sasl") && !schemes.contains("x509"));
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Schemes(u8);

impl Schemes {
    /// Returns the set with `scheme` added; `None` if the scheme is unknown.
    pub fn with(self, scheme: &str) -> Option<Schemes> {
        let index = ["ip", "digest", "sasl", "x509"].iter().position(|known| *known == scheme)?;
        Some(Schemes(self.0 | (1 << index)))
    }

    /// Whether the set has this scheme.
    pub fn contains(self, scheme: &str) -> bool {
        self.with(scheme) == Some(self)
    }
}
