//! Whether an access list allows a request.
//!
//! Source: `ZooKeeperServer.checkACL` and `PrepRequestProcessor.fixupACL` of ZooKeeper 3.8.

use super::{
    error::Error,
    message::{Acl, Caller, Grant, Holder, Permissions, SessionId},
};
use std::collections::BTreeSet;

/// The sender of a write, as far as the tree needs to know it.
pub(crate) trait Authority {
    /// The session that owns the ephemeral nodes that it creates.
    fn session(&self) -> SessionId;

    /// Checks that the access list grants it `needed`.
    fn permit(&self, acl: &Acl, needed: Permissions) -> Result<(), Error>;

    /// The access list that a node stores if it asks for this one.
    fn resolve(&self, acl: &Acl) -> Result<Acl, Error>;
}

impl Authority for Caller {
    fn session(&self) -> SessionId {
        self.session
    }

    fn permit(&self, acl: &Acl, needed: Permissions) -> Result<(), Error> {
        permit(acl, &self.identities, needed)
    }

    fn resolve(&self, acl: &Acl) -> Result<Acl, Error> {
        // A digest identity has the form `user:digest`.
        let is_invalid =
            |grant: &Grant| matches!(&grant.to, Holder::Digest(id) if id.split(':').count() != 2);
        if acl.iter().any(is_invalid) { Err(Error::InvalidAcl) } else { expand_acl(acl, &self.identities) }
    }
}

/// Checks that the access list grants `needed` to a caller with these identities.
pub(crate) fn permit(acl: &Acl, identities: &[String], needed: Permissions) -> Result<(), Error> {
    let is_caller = |holder: &Holder| match holder {
        Holder::Anyone => true,
        Holder::Digest(id) => identities.contains(id),
        // `expand_acl` replaces this holder, so no stored list has it.
        Holder::Caller => false,
    };
    let allows = |grant: &Grant| grant.permissions.contain(needed) && is_caller(&grant.to);

    if acl.iter().any(allows) { Ok(()) } else { Err(Error::NoAuth) }
}

/// The access list as a node stores it: without duplicates, and with `Holder::Caller` replaced by the caller's
/// identities.
pub(crate) fn expand_acl(acl: &Acl, identities: &[String]) -> Result<Acl, Error> {
    // The most common list needs no expansion, and keeps its allocation.
    if acl.len() == 1 && acl[0].to == Holder::Anyone {
        return Ok(acl.clone());
    }

    // Find duplicates with sets, because a quadratic scan of a long access list would stall the server.
    let mut seen = BTreeSet::new();
    let mut stored = BTreeSet::new();
    let mut grants = Vec::new();

    for grant in acl.iter() {
        if !seen.insert(grant) {
            continue;
        }

        let holders = match &grant.to {
            Holder::Caller if identities.is_empty() => return Err(Error::InvalidAcl),
            Holder::Caller => identities.iter().cloned().map(Holder::Digest).collect(),
            Holder::Anyone | Holder::Digest(_) => vec![grant.to.clone()],
        };
        for to in holders {
            let expanded = Grant { to, permissions: grant.permissions };
            if stored.insert(expanded.clone()) {
                grants.push(expanded);
            }
        }
    }

    if grants.is_empty() { Err(Error::InvalidAcl) } else { Ok(grants.into()) }
}

/// The access list as shown to a caller without `ADMIN` permission. Digests are masked, because passwords can
/// be guessed from them.
pub(super) fn masked(acl: &Acl) -> Acl {
    let mask = |grant: &Grant| match &grant.to {
        Holder::Digest(id) => {
            let user = id.split(':').next().unwrap_or_default();
            Grant { to: Holder::Digest(format!("{user}:x")), permissions: grant.permissions }
        }
        Holder::Anyone | Holder::Caller => grant.clone(),
    };
    acl.iter().map(mask).collect()
}
