//! The few users and networks that the access lists of these checks name.

use quorate_core::lock::Holder;
use quorate_core::node::Identity;
use serde::{Deserialize, Serialize};

pub(crate) const IPV4: [u8; 4] = [10, 1, 2, 3];
pub(crate) const IPV6: [u8; 16] = [0xfd, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1];

/// Whom an entry of an access list names.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Principal {
    /// Every client.
    Anyone,
    /// The users as which the writer of the list has authenticated.
    Caller,
    /// A user with a password.
    Digest,
    /// Another such user.
    OtherDigest,
    /// A user of SASL.
    Sasl,
    /// The subject of a certificate.
    Certificate,
    /// The IPv4 network of the clients.
    Ipv4,
    /// An IPv4 address next to theirs.
    OtherIpv4,
    /// Their IPv6 network.
    Ipv6,
    /// Another IPv6 network.
    OtherIpv6,
    /// The super user with a password.
    SuperDigest,
    /// A super user of SASL.
    SuperSasl,
    /// The subject of a super user's certificate.
    SuperCertificate,
}

use Principal::{
    Anyone, Caller, Certificate, Digest, Ipv4, Ipv6, OtherDigest, OtherIpv4, OtherIpv6, Sasl,
    SuperCertificate, SuperDigest, SuperSasl,
};

impl Principal {
    /// Those to which clients grant permissions.
    pub const GRANTEES: [Principal; 10] =
        [Anyone, Caller, Digest, OtherDigest, Sasl, Certificate, Ipv4, OtherIpv4, Ipv6, OtherIpv6];

    /// Those as which a client can authenticate.
    pub const USERS: [Principal; 4] = [Digest, OtherDigest, Sasl, Certificate];

    /// The further users, to whom no access list applies.
    pub const SUPER_USERS: [Principal; 3] = [SuperDigest, SuperSasl, SuperCertificate];

    /// The scheme and the id, as a client writes them.
    pub fn written(self) -> (&'static str, &'static str) {
        match self {
            Anyone => ("world", "anyone"),
            Caller => ("auth", ""),
            Digest => ("digest", "reader:aGFzaA=="),
            OtherDigest => ("digest", "writer:aGFzaA=="),
            Sasl => ("sasl", "reader"),
            Certificate => ("x509", "CN=reader"),
            Ipv4 => ("ip", "10.0.0.0/8"),
            OtherIpv4 => ("ip", "10.1.2.2"),
            Ipv6 => ("ip", "fd00::/8"),
            OtherIpv6 => ("ip", "fe80::/10"),
            SuperDigest => ("digest", "super:aGFzaA=="),
            SuperSasl => ("sasl", "admin"),
            SuperCertificate => ("x509", "CN=admin"),
        }
    }

    /// The holder that the tree stores. The form is part of the stored format.
    pub fn stored(self) -> Holder {
        let (scheme, id) = self.written();
        match self {
            Anyone => Holder::Anyone,
            Caller => Holder::Caller,
            Digest | OtherDigest | SuperDigest | Ipv4 | OtherIpv4 => Holder::Digest(id.to_owned()),
            Sasl | SuperSasl | Certificate | SuperCertificate | Ipv6 | OtherIpv6 => {
                Holder::Digest(format!("{scheme}::{id}"))
            }
        }
    }

    pub fn of(holder: &Holder) -> Option<Principal> {
        let mut all = Principal::GRANTEES.into_iter().chain(Principal::SUPER_USERS);
        all.find(|principal| principal.stored() == *holder)
    }

    /// The user who has this identity; `None` for an address.
    pub fn user(identity: &Identity) -> Option<Principal> {
        let mut users = Principal::USERS.into_iter().chain(Principal::SUPER_USERS);
        users.find(|user| user.identity().as_ref() == Some(identity))
    }

    pub fn is_super(self) -> bool {
        Principal::SUPER_USERS.contains(&self)
    }

    /// The only identity of these checks that this principal covers, if there is one.
    pub fn identity(self) -> Option<Identity> {
        let name = self.written().1.to_owned();
        Some(match self {
            Digest | OtherDigest => Identity::Digest(name),
            SuperDigest => Identity::Super(name),
            Sasl | SuperSasl => Identity::Sasl { user: name, is_super: self.is_super() },
            Certificate | SuperCertificate => Identity::X509 { subject: name, is_super: self.is_super() },
            Ipv4 => Identity::Ip(IPV4),
            Ipv6 => Identity::Ipv6(IPV6),
            Anyone | Caller | OtherIpv4 | OtherIpv6 => return None,
        })
    }
}
