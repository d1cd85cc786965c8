//! The reply that `reconfig` must get, by ZooKeeper's guide to dynamic reconfiguration. Like a client, this reference
//! reads the members from `/zookeeper/config`.

use super::versions::{Version, Versions};
use quorate_checks_node::client::tree_action::Target;
use quorate_checks_node::random::FOUNDERS;
use quorate_core::lock::{self, Zxid};
use quorate_core::node::{Body, Edit, Error, Membership, Progress};
use quorate_machine::NodeId;
use std::collections::BTreeMap;

/// Whether each server votes, by its id.
type Roles = BTreeMap<u64, bool>;

#[derive(PartialEq)]
pub(super) struct Configuration {
    roles: Roles,
    pub(super) version: Zxid,
}

impl Configuration {
    pub(super) fn of(version: &Version) -> Configuration {
        let node = version.tree.node(Target::Members.path()).expect("expected the reserved node");
        Configuration::parse(&node.data).expect("expected the members in ZooKeeper's format")
    }

    fn parse(data: &[u8]) -> Option<Configuration> {
        // The founders of these checks have no ports, so the node does not list them.
        if data.is_empty() {
            let roles = (0..FOUNDERS.into()).map(|id| (id, true)).collect();
            return Some(Configuration { roles, version: Zxid(0) });
        }

        let (servers, version) = str::from_utf8(data).ok()?.split_once("version=")?;
        let mut roles = Roles::new();
        for line in servers.lines() {
            let (id, address) = line.strip_prefix("server.")?.split_once('=')?;
            roles.insert(id.parse().ok()?, address.ends_with(":participant"));
        }
        Some(Configuration { roles, version: Zxid(u64::from_str_radix(version, 16).ok()?) })
    }

    fn edited(&self, edits: &[Edit]) -> Result<Roles, lock::Error> {
        let mut roles = self.roles.clone();
        for edit in edits {
            match edit {
                Edit::Expect(version) if *version != self.version => return Err(lock::Error::BadVersion),
                Edit::Put(server) => _ = roles.insert(server.id, server.is_voter),
                Edit::Remove(id) => _ = roles.remove(id).ok_or(lock::Error::BadArguments)?,
                Edit::Retain(ids) => roles.retain(|id, _| ids.contains(id)),
                _ => {}
            }
        }
        if roles.values().any(|is_voter| *is_voter) { Ok(roles) } else { Err(lock::Error::BadArguments) }
    }
}

/// Whether `body` answers a request that has arrived at the zxid `asked`, and is answered at `now`.
pub(super) fn is_result(edits: &[Edit], body: &Body, versions: &Versions, asked: Zxid, now: Zxid) -> bool {
    let mut meanwhile =
        Vec::from_iter((asked.0..=now.0).map(|zxid| Configuration::of(versions.at(Zxid(zxid)))));
    meanwhile.dedup();

    match body {
        Body::Data(data, _) => {
            let takes_effect = |index: usize| {
                let wanted = meanwhile[index].edited(edits);
                meanwhile[index..].iter().any(|later| wanted.as_ref() == Ok(&later.roles))
            };
            let shown = Configuration::parse(data.as_deref().unwrap_or_default());
            shown.as_ref() == meanwhile.last() && (0..meanwhile.len()).any(takes_effect)
        }
        // Another change has won a race.
        Body::Refused(Error::Tree(lock::Error::BadVersion)) if meanwhile.len() > 1 => true,
        Body::Refused(Error::Tree(error @ (lock::Error::BadVersion | lock::Error::BadArguments))) => {
            meanwhile.iter().any(|configuration| configuration.edited(edits) == Err(*error))
        }
        // These two depend on timing. ND-R93 requires that some change succeeds.
        Body::Refused(Error::NewConfigNoQuorum | Error::ReconfigInProgress) => true,
        // `results.rs` and `admission.rs` judge these.
        Body::Refused(
            Error::Tree(lock::Error::NoAuth) | Error::AuthenticationRequired | Error::NotReadOnly,
        ) => true,
        _ => false,
    }
}

/// Whether an operator's list has the members of the server's version, and only progress that a member can have made.
pub(super) fn is_listing(
    listed: &Membership,
    progress: &[(NodeId, Progress)],
    own: &Version,
    end: Zxid,
) -> bool {
    let roles = listed.members().iter().map(|member| (member.server.id, member.server.is_voter)).collect();
    Configuration::of(own) == Configuration { roles, version: listed.version() }
        && progress.iter().all(|(node, progress)| listed.by_node(*node).is_some() && progress.zxid <= end)
}
