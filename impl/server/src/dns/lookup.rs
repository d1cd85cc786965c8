//! What a name asks for.

use std::net::IpAddr;

pub(super) const DOMAIN: &str = "consul";

pub(super) enum Lookup<'n> {
    /// `[TAG.]NAME.service[.DATACENTER].consul`, or `_NAME._TAG[.service][.DATACENTER].consul` with the tag `tcp` for any.
    Service {
        name: &'n str,
        tag: Option<&'n str>,
    },
    /// `NAME.node[.DATACENTER].consul`
    Node(&'n str),
    /// `HEX.addr[.DATACENTER].consul`, the target of an SRV record for an instance with an address of its own.
    Address(IpAddr),
    /// A name without records that has names below it. A resolver may take NXDOMAIN for it to mean that those do not exist either.
    Parent,
    Unknown,
    /// A name outside the domain.
    Foreign,
}

/// The labels before the last one, and that.
fn split(name: &str) -> (&str, &str) {
    name.rsplit_once('.').unwrap_or(("", name))
}

impl<'n> Lookup<'n> {
    /// `name` is in lower case, and has no final dot.
    pub(super) fn of(name: &'n str, datacenter: &str) -> Lookup<'n> {
        let (rest, DOMAIN) = split(name) else { return Lookup::Foreign };
        let rest = if split(rest).1 == datacenter { split(rest).0 } else { rest };
        match split(rest) {
            ("", "" | "service" | "node" | "addr") => Lookup::Parent,
            (rest, "service") => Lookup::underscored(rest).unwrap_or_else(|| {
                let (tag, name) = split(rest);
                Lookup::Service { name, tag: Some(tag).filter(|tag| !tag.is_empty()) }
            }),
            (name, "node") => Lookup::Node(name),
            (hex, "addr") => match (hex.len(), u128::from_str_radix(hex, 16)) {
                (8, Ok(bits)) => Lookup::Address((bits as u32).to_be_bytes().into()),
                (32, Ok(bits)) => Lookup::Address(bits.to_be_bytes().into()),
                _ => Lookup::Unknown,
            },
            _ => Lookup::underscored(rest).unwrap_or(Lookup::Unknown),
        }
    }

    /// The form of RFC 2782.
    fn underscored(labels: &'n str) -> Option<Lookup<'n>> {
        let (name, tag) = labels.strip_prefix('_')?.split_once("._")?;
        Some(Lookup::Service { name, tag: Some(tag).filter(|tag| *tag != "tcp") })
    }
}
