//! The requests of clients and their replies, with the same content as ZooKeeper's frames.

use super::change::Edit;
use super::identity::{AclEntry, Identity};
use super::names::Names;
use super::operation::Operation;
use crate::lock::{self, Data, Outcome, Password, SessionId, Stat, Zxid, watches::Interest};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};

/// A client's request to open a new session, or to resume an existing one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ConnectRequest {
    /// The session to resume; `None` for a new one.
    pub session: Option<SessionId>,
    /// The password of the session to resume. For a new session, the program that runs the node must supply a
    /// random password here.
    pub password: Password,
    /// The timeout that the client asks for, in milliseconds.
    pub timeout_ms: u32,
    /// The newest zxid that the client has seen. If it is ahead of this cluster's log, the connection is
    /// closed.
    pub seen: Zxid,
    /// The client's IPv4 address, for access lists.
    pub ip: Option<[u8; 4]>,
    /// Whether the client accepts a read-only connection.
    #[serde(default)]
    pub read_only: bool,
    /// The identity from the client's certificate. The program that runs the node has already verified the
    /// certificate.
    #[serde(default)]
    pub identity: Option<Box<Identity>>,
    /// The client's IPv6 address, for access lists.
    #[serde(default)]
    pub ipv6: Option<Box<[u8; 16]>>,
}

impl ConnectRequest {
    /// Creates the request of a client that has seen no zxid yet, and whose IP address is unknown.
    pub fn new(session: Option<SessionId>, password: Password, timeout_ms: u32) -> ConnectRequest {
        ConnectRequest {
            session,
            password,
            timeout_ms,
            seen: Zxid(0),
            ip: None,
            read_only: false,
            identity: None,
            ipv6: None,
        }
    }
}

/// The answer to a [`ConnectRequest`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ConnectResponse {
    /// The session was opened or resumed, and is now attached to this connection.
    #[non_exhaustive]
    Open {
        /// The session.
        session: SessionId,
        /// The negotiated timeout, in milliseconds.
        timeout_ms: u32,
    },
    /// The session has ended, or the password is wrong. The connection is closed next.
    Expired,
    /// The node has no quorum, and serves only reads. The connection does not keep the session alive.
    #[non_exhaustive]
    ReadOnly {
        /// The session that the client asked to resume. If the client named none, this is a local session,
        /// which is not recorded in the log and is valid only on read-only connections.
        session: SessionId,
        /// The negotiated timeout, in milliseconds.
        timeout_ms: u32,
    },
}

/// A request within a session.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ClientRequest {
    /// One write. Answered by [`Body::Written`].
    Write(Operation),
    /// Writes that take effect together or not at all. Answered by [`Body::Multi`] or [`Body::MultiFailed`].
    Multi(Vec<Operation>),
    /// A read, which also sets a watch if `watch` is true.
    Read {
        /// What is read.
        read: Read,
        /// The path of the znode.
        path: String,
        /// Whether to set a one-time watch.
        watch: bool,
    },
    /// Several reads, each with its path, that are all served from the same state. Answered by
    /// [`Body::MultiRead`].
    MultiRead(Vec<(Read, String)>),
    /// Waits until this node has executed every write that was acknowledged before this request.
    Sync,
    /// Keeps the session alive.
    Ping,
    /// Adds an identity to the connection. The program that runs the node has already verified the client's
    /// credentials.
    Authenticate(Identity),
    /// Lists the connection's identities. Answered by [`Body::Identities`].
    WhoAmI,
    /// Sets a watch without reading.
    AddWatch(String, Interest),
    /// Restores the watches of a client that has reconnected. A one-time watch fires at once if its znode has
    /// changed since the given zxid.
    SetWatches(Zxid, Vec<(String, Interest)>),
    /// Fails with [`Error::NoWatcher`] unless the connection has a watch of this kind on this path.
    CheckWatches(String, WatchKind),
    /// Removes the connection's watches of this kind on this path. Fails with [`Error::NoWatcher`] if there
    /// are none.
    RemoveWatches(String, WatchKind),
    /// Ends the session. The node replies once the session's ephemeral znodes are deleted, and then closes
    /// the connection.
    Close,
    /// Stands in for an unsupported or invalid request, so that its error reply stays in order. The node
    /// replies with this error after it has answered the connection's earlier requests. After an unknown
    /// opcode or a failed authentication, the node also closes the connection.
    Refuse(Error),
    /// Changes the membership. Answered by the [`Body::Data`] of `/zookeeper/config`.
    Reconfig(Vec<Edit>),
    /// An intermediate step of an authentication exchange. It changes nothing, and passes through the node
    /// only to keep the replies in order.
    Negotiate,
}

/// What a read asks for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Read {
    /// The znode's stat: [`Body::Stat`].
    Exists,
    /// The znode's data: [`Body::Data`].
    Data,
    /// The names of the znode's children: [`Body::Children`].
    Children,
    /// The znode's access list: [`Body::Acl`].
    Acl,
    /// The number of the znode's descendants: [`Body::Count`].
    Descendants,
    /// The session's ephemeral znodes whose paths begin with the given text: [`Body::Paths`].
    Ephemerals,
}

/// Selects watches on one path.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WatchKind {
    /// A one-time watch on the znode's children.
    Children,
    /// A one-time watch on the znode's data or on its creation.
    Data,
    /// Every watch.
    Any,
    /// A persistent watch.
    Persistent,
    /// A persistent recursive watch.
    Recursive,
}

/// The result of a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Body {
    /// Success, with nothing to report.
    Done,
    /// The request failed, and changed nothing.
    Refused(Error),
    /// The outcome of a write.
    Written(Outcome),
    /// The outcomes of all operations of a multi.
    Multi(Vec<Outcome>),
    /// The operation at this index of a multi failed, so none took effect.
    MultiFailed(u32, Error),
    /// A znode's stat.
    Stat(Stat),
    /// A znode's data, which may be null.
    Data(Option<Data>, Stat),
    /// The sorted names of a znode's children.
    Children(Vec<String>, Stat),
    /// A znode's access list.
    Acl(Vec<AclEntry>, Stat),
    /// A number of znodes.
    Count(u32),
    /// Paths of znodes.
    Paths(Vec<String>),
    /// The results of several reads.
    MultiRead(Vec<Body>),
    /// The identities of a connection.
    Identities(Vec<Identity>),
    /// The same content as [`Body::Children`], with the names packed into one buffer. The node sends this
    /// form if [`Config::packs_listings`](super::Config::packs_listings) is set.
    Listing(Names, Stat),
}

/// A body's weight is the approximate size of its strings, lists and data, in bytes.
impl Weigh for Body {
    fn weight(&self) -> u64 {
        fn list_weight<T>(items: &[T], weight: impl Fn(&T) -> u64) -> u64 {
            size_of_val(items) as u64 + items.iter().map(weight).sum::<u64>()
        }

        let outcome = |outcome: &Outcome| match outcome {
            Outcome::Created { path, .. } => path.weight(),
            Outcome::Deleted | Outcome::Set(_) | Outcome::Checked => 0,
        };

        match self {
            Body::Written(written) => outcome(written),
            Body::Multi(outcomes) => list_weight(outcomes, outcome),
            Body::Data(data, _) => data.as_ref().map_or(0, Weigh::weight),
            Body::Children(texts, _) | Body::Paths(texts) => list_weight(texts, Weigh::weight),
            Body::Listing(names, _) => names.as_bytes().len() as u64,
            Body::Acl(entries, _) => list_weight(entries, |entry| entry.scheme.weight() + entry.id.weight()),
            Body::MultiRead(bodies) => list_weight(bodies, Body::weight),
            Body::Identities(identities) => list_weight(identities, Weigh::weight),
            Body::Done | Body::Refused(_) | Body::MultiFailed(..) | Body::Stat(_) | Body::Count(_) => 0,
        }
    }
}

/// The reason why a request failed.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
#[non_exhaustive]
pub enum Error {
    /// An error from an operation on the tree of znodes.
    #[error(transparent)]
    Tree(#[from] lock::Error),
    /// The opcode is unknown.
    #[error("the operation is not implemented")]
    Unimplemented,
    /// The connection has no such watch.
    #[error("there is no such watch")]
    NoWatcher,
    /// The membership cannot be changed.
    #[error("reconfiguration is disabled")]
    ReconfigDisabled,
    /// The client began a SASL exchange, but the server has no SASL users. The connection stays open, and
    /// gains no identity.
    #[error("SASL is not supported")]
    SaslUnsupported,
    /// Too few voters of the new membership are available and have caught up.
    #[error("the new membership would have no quorum")]
    NewConfigNoQuorum,
    /// This node is carrying out another change of the membership.
    #[error("another reconfiguration is in progress")]
    ReconfigInProgress,
    /// The request needs a quorum, but the connection is read-only.
    #[error("the connection is read-only")]
    NotReadOnly,
    /// The connection has no identity in any of the [required schemes](super::Config::required_schemes), and
    /// is closed.
    #[error("the client must authenticate first")]
    AuthenticationRequired,
}

impl Error {
    /// ZooKeeper's numeric code for the error.
    pub fn code(self) -> i32 {
        match self {
            Error::Tree(error) => error.code(),
            Error::Unimplemented => -6,
            Error::NoWatcher => -121,
            Error::ReconfigDisabled => -123,
            Error::NewConfigNoQuorum => -13,
            Error::ReconfigInProgress => -14,
            Error::NotReadOnly => -119,
            Error::AuthenticationRequired => -124,
            Error::SaslUnsupported => lock::Error::AuthFailed.code(),
        }
    }

    /// Whether the connection is closed after a reply with this error, as ZooKeeper does.
    pub(super) fn is_fatal(self) -> bool {
        matches!(
            self,
            Error::Unimplemented | Error::AuthenticationRequired | Error::Tree(lock::Error::AuthFailed)
        )
    }
}

impl From<lock::Error> for Body {
    fn from(error: lock::Error) -> Body {
        Body::Refused(error.into())
    }
}
