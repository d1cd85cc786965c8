//! The catalog's refusals in Consul's words.

use super::definitions::is_uuid;
use super::reply::Reply;
use quorate_core::catalog::{Node, Refusal, Target};

pub(super) const NOT_A_UUID: &str = "failed session lookup: index error: UUID must be 36 characters";

pub(super) fn text(refusal: &Refusal) -> String {
    match refusal {
        Refusal::Missing(Target::Node(_)) => "Missing node registration".to_owned(),
        Refusal::Missing(Target::Service(..)) => "Missing service registration".to_owned(),
        Refusal::Missing(Target::Check(_, id)) => format!("Missing check '{id}' registration"),
        Refusal::Missing(Target::Session(id)) if id.is_empty() => "missing session".to_owned(),
        Refusal::Missing(Target::Session(id)) if is_uuid(id) => format!("invalid session {id:?}"),
        Refusal::Missing(Target::Session(_)) => NOT_A_UUID.to_owned(),
        Refusal::Critical(id) => format!("Check '{id}' is in critical state"),
        Refusal::Reserved(node) => {
            let Node { name, id, address, .. } = &**node;
            format!("Node name {name} is reserved by node {id} with name {name} ({address})")
        }
        Refusal::Unnamed => "Must provide a name or an ID".to_owned(),
        Refusal::HostFull => "An agent takes at most 4,096 services and checks, and 8 MiB".to_owned(),
        Refusal::HostDisk => "The agent cannot write to its data directory: see its log".to_owned(),
        Refusal::Quota(0) => {
            "Most servers have no disk space for this write: free space, enlarge the disks, or delete data"
                .to_owned()
        }
        Refusal::Quota(bytes) => {
            format!(
                "The cluster has reached its quota of {bytes} bytes, or its disks hold no more than that. If `quorated status` \
                 warns of the disks, free space on them; otherwise raise --quota-bytes, or delete data"
            )
        }
        other => format!("Refused: {other:?}"),
    }
}

impl From<Refusal> for Reply {
    fn from(refusal: Refusal) -> Reply {
        Reply::text(500, text(&refusal))
    }
}
