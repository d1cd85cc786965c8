//! The records of the catalog. An empty text stands for an absent one, as in Consul.

use crate::balance::health::Status;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A text that is cheap to clone.
pub type Name = smol_str::SmolStr;

/// Texts by name.
pub type Pairs = Vec<(Name, Name)>;

/// The indexes of the transactions that wrote a record. The catalog sets them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Indexes {
    /// The one that created it.
    pub created: u64,
    /// The last one that changed it.
    pub modified: u64,
}

/// A machine.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Node {
    /// Its name, which identifies it.
    pub name: Name,
    /// An optional UUID. Registering it under another name removes the node of the old name.
    pub id: Name,
    /// Its IP address or host name.
    pub address: Name,
    /// Its other addresses.
    pub tagged_addresses: Pairs,
    /// Its metadata.
    pub meta: Pairs,
    /// When it was written.
    pub indexes: Indexes,
}

/// One instance of a service.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Service {
    /// The node on which it runs.
    pub node: Name,
    /// Identifies the instance on that node.
    pub id: Name,
    /// The name of the service.
    pub name: Name,
    /// Its tags, as they were given.
    pub tags: Vec<Name>,
    /// Its address, if that differs from the node's.
    pub address: Name,
    /// Its port.
    pub port: u16,
    /// Its other addresses: tag, address and port.
    pub tagged_addresses: Vec<(Name, Name, u16)>,
    /// Its metadata.
    pub meta: Pairs,
    /// Its weight while all its checks pass.
    pub passing_weight: u16,
    /// Its weight while a check warns.
    pub warning_weight: u16,
    /// Consul's `EnableTagOverride`: a host's agent leaves the tags in the catalog as they are, until the next registration.
    pub tag_override: bool,
    /// When it was written.
    pub indexes: Indexes,
}

/// A health check of a node or of an instance.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Check {
    /// Its node.
    pub node: Name,
    /// Identifies the check on that node.
    pub id: Name,
    /// Its title.
    pub name: Name,
    /// Its status.
    pub status: Status,
    /// A remark, such as the reason for maintenance.
    pub notes: Name,
    /// The text of its last result.
    pub output: Name,
    /// The id of its instance; empty for a check of the node.
    pub service: Name,
    /// The name of that service. The catalog sets it.
    pub service_name: Name,
    /// The tags of that instance. The catalog sets them.
    pub service_tags: Vec<Name>,
    /// Consul's `Type`, such as `http` or `maintenance`.
    pub kind: Name,
    /// How the check is run.
    pub definition: Arc<Definition>,
    /// If a server runs the check: the index at which it got its definition. The catalog sets it.
    pub defined: Option<u64>,
    /// When it was written.
    pub indexes: Indexes,
}

/// How a check gets its results: by probes if it has an interval, and by reports if it has a TTL.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Definition {
    /// The URL of an HTTP probe.
    pub http: Name,
    /// Its method.
    pub method: Name,
    /// Its headers.
    pub headers: Pairs,
    /// Its body.
    pub body: Name,
    /// Whether a redirect is its result, instead of being followed.
    pub ignores_redirects: bool,
    /// The `HOST:PORT` of a TCP probe.
    pub tcp: Name,
    /// The `HOST:PORT[/SERVICE]` of a gRPC probe.
    pub grpc: Name,
    /// Whether that uses TLS.
    pub grpc_tls: bool,
    /// The name that the certificate must have, if not the host's.
    pub tls_name: Name,
    /// Whether any certificate is accepted.
    pub tls_skip_verify: bool,
    /// The time between two probes.
    pub interval_ms: u64,
    /// The time after which a probe fails.
    pub timeout_ms: u64,
    /// The time without a report after which the check becomes critical.
    pub ttl_ms: u64,
    /// The time for which the check may be critical, also through damping, before its instance is removed; 0 for no limit.
    pub deregister_ms: u64,
    /// The consecutive successful probes after which the check passes.
    pub successes: u8,
    /// The consecutive failed probes after which it warns; 0 for never.
    pub warnings: u8,
    /// The consecutive failed probes after which it is critical.
    pub failures: u8,
    /// Damping: after becoming critical this often, it stays so until no probe has failed for `damping_ms`; 0 for never.
    pub flaps: u8,
    /// See `flaps`.
    pub damping_ms: u64,
    /// Whether the interval grows, up to fourfold, while the check stays critical.
    pub backs_off: bool,
}

/// A key with its value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Entry {
    /// The key.
    pub key: Name,
    /// The value.
    #[serde(with = "crate::bytes")]
    pub value: Arc<[u8]>,
    /// A number for the client's own use.
    pub flags: u64,
    /// The acquisitions since the key was created or written without a session. The catalog sets it.
    pub lock_index: u64,
    /// The session that holds the key. The catalog sets it.
    pub session: Name,
    /// When it was written.
    pub indexes: Indexes,
}

/// A session, which can hold keys.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Session {
    /// Identifies it. An id must never be used again.
    pub id: Name,
    /// Its title.
    pub name: Name,
    /// The node with which it ends.
    pub node: Name,
    /// The ids of checks on that node with which it ends. Consul has three such lists.
    pub checks: Vec<Name>,
    /// See `checks`.
    pub node_checks: Vec<Name>,
    /// See `checks`.
    pub service_checks: Vec<Name>,
    /// The time after its end for which nobody can acquire the keys that it held. At most a minute takes effect.
    pub lock_delay_ns: u64,
    /// Whether those keys are deleted, instead of released.
    pub deletes: bool,
    /// The time for which it lasts at least without a renewal; 0 for ever.
    pub ttl_ms: u64,
    /// That time as the client wrote it.
    pub ttl: Name,
    /// When it was written.
    pub indexes: Indexes,
}

/// Any record.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Record {
    /// A node.
    Node(Arc<Node>),
    /// An instance.
    Service(Arc<Service>),
    /// A check.
    Check(Arc<Check>),
    /// A key.
    Entry(Arc<Entry>),
    /// A session.
    Session(Arc<Session>),
}

/// Identifies one record.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Target {
    /// A node, by name.
    Node(Name),
    /// An instance, by node and id.
    Service(Name, Name),
    /// A check, by node and id.
    Check(Name, Name),
    /// A key.
    Entry(Name),
    /// A session, by id.
    Session(Name),
}

impl Node {
    /// A node without metadata.
    pub fn new(name: &str, address: &str) -> Node {
        Node { name: name.into(), address: address.into(), ..Node::default() }
    }
}

impl Service {
    /// An instance with the weight 1.
    pub fn new(node: &str, id: &str, name: &str) -> Service {
        Service {
            node: node.into(),
            id: id.into(),
            name: name.into(),
            passing_weight: 1,
            warning_weight: 1,
            ..Service::default()
        }
    }
}

impl Check {
    /// A check of the instance with the id `service`, or of the node if that is empty.
    pub fn new(node: &str, id: &str, service: &str, status: Status) -> Check {
        Check {
            node: node.into(),
            id: id.into(),
            name: Name::default(),
            status,
            notes: Name::default(),
            output: Name::default(),
            service: service.into(),
            service_name: Name::default(),
            service_tags: Vec::new(),
            kind: Name::default(),
            definition: Arc::default(),
            defined: None,
            indexes: Indexes::default(),
        }
    }
}

impl Entry {
    /// An entry without flags.
    pub fn new(key: &str, value: &[u8]) -> Entry {
        Entry { key: key.into(), value: value.into(), ..Entry::default() }
    }
}

impl Session {
    /// A session without checks, TTL or lock-delay.
    pub fn new(id: &str, node: &str) -> Session {
        Session { id: id.into(), node: node.into(), ..Session::default() }
    }

    /// The ids in all three lists of checks.
    pub fn all_checks(&self) -> impl Iterator<Item = &Name> {
        self.checks.iter().chain(&self.node_checks).chain(&self.service_checks)
    }
}

/// Implements `From`, a getter and the access to the indexes for each variant of [`Record`].
macro_rules! kinds {
    ($($kind:ident $getter:ident),*) => {
        $(impl From<$kind> for Record {
            fn from(record: $kind) -> Record {
                Record::$kind(Arc::new(record))
            }
        })*

        impl Record {
            $(pub(super) fn $getter(&self) -> Option<&Arc<$kind>> {
                if let Record::$kind(record) = self { Some(record) } else { None }
            })*

            /// When the record was written.
            pub fn indexes(&self) -> Indexes {
                match self { $(Record::$kind(record) => record.indexes),* }
            }

            pub(super) fn indexes_mut(&mut self) -> &mut Indexes {
                match self { $(Record::$kind(record) => &mut Arc::make_mut(record).indexes),* }
            }
        }
    };
}

kinds!(Node as_node, Service as_service, Check as_check, Entry as_entry, Session as_session);

impl Record {
    /// What identifies the record.
    pub fn target(&self) -> Target {
        match self {
            Record::Node(node) => Target::Node(node.name.clone()),
            Record::Service(service) => Target::Service(service.node.clone(), service.id.clone()),
            Record::Check(check) => Target::Check(check.node.clone(), check.id.clone()),
            Record::Entry(entry) => Target::Entry(entry.key.clone()),
            Record::Session(session) => Target::Session(session.id.clone()),
        }
    }
}

/// The weight of texts: their bytes, and a few more for each.
pub(super) fn weigh<'t>(texts: impl IntoIterator<Item = &'t Name>) -> u64 {
    texts.into_iter().map(|text| text.len() as u64 + 8).sum()
}

impl Weigh for Record {
    fn weight(&self) -> u64 {
        let pairs = |pairs: &Pairs| weigh(pairs.iter().flat_map(|(name, text)| [name, text]));
        match self {
            Record::Node(node) => {
                weigh([&node.name, &node.id, &node.address])
                    + pairs(&node.tagged_addresses)
                    + pairs(&node.meta)
            }
            Record::Service(service) => {
                let addresses = service.tagged_addresses.iter().flat_map(|(tag, address, _)| [tag, address]);
                weigh([&service.node, &service.id, &service.name, &service.address])
                    + weigh(addresses.chain(&service.tags))
                    + pairs(&service.meta)
            }
            Record::Check(check) => {
                let Definition { http, method, headers, body, tcp, grpc, tls_name, .. } = &*check.definition;
                weigh([
                    &check.node,
                    &check.id,
                    &check.name,
                    &check.notes,
                    &check.output,
                    &check.service,
                    &check.service_name,
                ]) + weigh([&check.kind, http, method, body, tcp, grpc, tls_name])
                    + weigh(&check.service_tags)
                    + pairs(headers)
            }
            Record::Entry(entry) => weigh([&entry.key, &entry.session]) + entry.value.weight(),
            Record::Session(session) => {
                weigh([&session.id, &session.name, &session.node, &session.ttl]) + weigh(session.all_checks())
            }
        }
    }
}
