//! From a client's frame to the node's request.

use super::auth::{Authentication, Login, digest_identity};
use super::table::Fault;
use super::{reconfig, settings::Settings};
use quorate_core::lock::watches::Interest;
use quorate_core::lock::{self, Data, Lifetime, Password, Permissions, SessionId, Zxid};
use quorate_core::node::{self, AclEntry, ClientRequest, ConnectRequest, Error, Read, WatchKind};
use quorate_wire::zookeeper::{Access, Connect, Handshake, Header, Malformed, Operation, opcode, open};
use std::net::IpAddr;

/// ZooKeeper's answer to a request that it cannot read.
const MALFORMED: ClientRequest = ClientRequest::Refuse(Error::Tree(lock::Error::MarshallingError));

/// The numbers of ZooKeeper's `CreateMode`.
mod mode {
    pub(super) const PERSISTENT: i32 = 0;
    pub(super) const EPHEMERAL: i32 = 1;
    pub(super) const PERSISTENT_SEQUENTIAL: i32 = 2;
    pub(super) const EPHEMERAL_SEQUENTIAL: i32 = 3;
    pub(super) const CONTAINER: i32 = 4;
    pub(super) const TTL: i32 = 5;
    pub(super) const TTL_SEQUENTIAL: i32 = 6;
}

/// A translated handshake.
pub(super) struct ClientHandshake {
    pub(super) request: ConnectRequest,
    /// Whether the frame has the read-only flag, set or not. The reply must then have it too.
    pub(super) has_read_only_flag: bool,
}

/// Translates the first frame.
///
/// `fresh` is a random password. A new session gets it, and it replaces a password of the wrong length, which then matches no session.
pub(super) fn handshake(
    frame: &[u8],
    fresh: Password,
    ip: Option<IpAddr>,
) -> Result<ClientHandshake, Malformed> {
    let (Handshake { record, has_flag, .. }, _) = open::<Handshake<Connect>>(frame)?;
    let session = (record.session != 0).then_some(SessionId(record.session as u64));
    let password = match session {
        Some(_) => record.password.try_into().unwrap_or(fresh),
        None => fresh,
    };

    let mut request = ConnectRequest::new(session, password, record.timeout_ms.try_into().unwrap_or(0));
    request.seen = zxid(record.last_zxid);
    match ip {
        Some(IpAddr::V4(ip)) => request.ip = Some(ip.octets()),
        Some(IpAddr::V6(ip)) => request.ipv6 = Some(ip.octets().into()),
        None => {}
    }
    request.read_only = record.read_only;
    Ok(ClientHandshake { request, has_read_only_flag: has_flag })
}

/// A translated request.
pub(super) struct Call {
    pub(super) header: Header,
    pub(super) request: ClientRequest,
    pub(super) echo: Echo,
    /// What the operator should know of the request, with the client's texts escaped.
    pub(super) fault: Option<(Fault, String)>,
    /// Whether the client has asked for another cluster. It gets no reply, so that it tries its next server.
    pub(super) is_misdirected: bool,
}

/// What the reply needs of its request, beyond the header.
pub(super) enum Echo {
    Nothing,
    /// The path of a sync.
    Path(String),
    /// The opcodes under which the operations of a multi are answered.
    Opcodes(Vec<i32>),
    /// The server's next SASL token.
    Token(String),
}

/// Translates a frame after the first. Only a frame without a header is an error: any other is answered.
pub(super) fn translate(frame: &[u8], settings: &Settings, login: &mut Login) -> Result<Call, Malformed> {
    let (header, body) = open::<Header>(frame)?;
    let mut call =
        Call { header, request: MALFORMED, echo: Echo::Nothing, fault: None, is_misdirected: false };
    match Operation::decode(header.code, body) {
        Ok(mut operation) => {
            invalidate_absent_schemes(&mut operation, &settings.authentication);
            call.request = call.translate(operation, settings, login).unwrap_or(MALFORMED);
        }
        Err(error) => {
            let message = format!("refused a malformed request with opcode {}: {error}", header.code);
            call.fault = Some((Fault::Malformed, message));
        }
    }
    Ok(call)
}

/// Empties each access list that names a scheme which is not configured. The node refuses an empty list as invalid.
fn invalidate_absent_schemes(operation: &mut Operation<'_>, settings: &Authentication) {
    match operation {
        Operation::Create { acl, .. } | Operation::SetAcl { acl, .. }
            if acl.iter().any(|entry| settings.lacks_scheme(&entry.scheme)) =>
        {
            acl.clear()
        }
        Operation::Multi(operations) => {
            for operation in operations {
                invalidate_absent_schemes(operation, settings);
            }
        }
        _ => {}
    }
}

impl Call {
    /// Translates one operation. Returns `None` if its watch type or watch mode is unknown.
    fn translate(
        &mut self,
        operation: Operation<'_>,
        settings: &Settings,
        login: &mut Login,
    ) -> Option<ClientRequest> {
        let read = |read, path: &str, watch| ClientRequest::Read { read, path: path.to_owned(), watch };
        Some(match operation {
            Operation::Exists { path, watch } => read(Read::Exists, path, watch),
            Operation::GetData { path, watch } => read(Read::Data, path, watch),
            Operation::GetChildren { path, watch, .. } => read(Read::Children, path, watch),
            Operation::GetAcl(path) => read(Read::Acl, path, false),
            Operation::GetAllChildrenNumber(path) => read(Read::Descendants, path, false),
            Operation::GetEphemerals(prefix) => read(Read::Ephemerals, prefix, false),
            Operation::MultiRead(reads) => {
                ClientRequest::MultiRead(reads.iter().map(read_in_multi).collect::<Option<_>>()?)
            }
            Operation::Create { .. }
            | Operation::Delete { .. }
            | Operation::DeleteContainer(_)
            | Operation::SetData { .. }
            | Operation::SetAcl { .. }
            | Operation::Check { .. } => ClientRequest::Write(write(operation)),
            Operation::Multi(operations) => self.multi(operations),
            Operation::Sync(path) => {
                self.echo = Echo::Path(path.to_owned());
                ClientRequest::Sync
            }
            Operation::AddWatch { path, mode } => {
                ClientRequest::AddWatch(path.to_owned(), persistence(mode)?)
            }
            Operation::CheckWatches { path, kind } => {
                ClientRequest::CheckWatches(path.into(), watch_kind(kind)?)
            }
            Operation::RemoveWatches { path, kind } => {
                ClientRequest::RemoveWatches(path.into(), watch_kind(kind)?)
            }
            Operation::SetWatches { seen, data, exist, children, persistent } => {
                let [persistent, recursive] = persistent.unwrap_or_default();
                let lists = [
                    (Interest::Data, data),
                    (Interest::Birth, exist),
                    (Interest::Children, children),
                    (Interest::Lasting, persistent),
                    (Interest::Below, recursive),
                ];
                set_watches(seen, lists)
            }
            Operation::Auth { scheme: "x509", .. } if login.has_certificate => ClientRequest::Negotiate,
            Operation::Auth { scheme: "ensemble", credentials }
                if let Some(names) = &settings.authentication.ensemble_names =>
            {
                let wanted = credentials.unwrap_or_default();
                self.is_misdirected = !wanted.is_empty()
                    && !names.is_empty()
                    && !names.iter().any(|name| name.as_bytes() == wanted);
                ClientRequest::Negotiate
            }
            Operation::Auth { scheme, credentials } => {
                self.authenticate(scheme, credentials, settings.super_digest.as_deref())
            }
            Operation::WhoAmI => ClientRequest::WhoAmI,
            Operation::Ping => ClientRequest::Ping,
            Operation::CloseSession => ClientRequest::Close,
            Operation::Reconfig { joining, leaving, members, version } => match &settings.reconfig {
                Some(peers) => reconfig::edits(joining, leaving, members, version, peers)
                    .map_or_else(|error| self.refuse_reconfig(&error), ClientRequest::Reconfig),
                None => ClientRequest::Refuse(Error::ReconfigDisabled),
            },
            Operation::Sasl(token) => self.sasl(token.unwrap_or_default(), &settings.authentication, login),
            other => {
                let message = format!("closing a connection that sent the unknown opcode {}", other.opcode());
                self.refuse(Error::Unimplemented, Fault::UnknownOpcode, message)
            }
        })
    }

    fn refuse(&mut self, error: Error, fault: Fault, message: String) -> ClientRequest {
        self.fault = Some((fault, message));
        ClientRequest::Refuse(error)
    }

    /// Answers an invalid `reconfig` with `BadArguments`, and keeps the reason for the log.
    fn refuse_reconfig(&mut self, error: &anyhow::Error) -> ClientRequest {
        // The reason quotes the client's text, so its length is limited.
        let reason = format!("{error:#}");
        self.refuse(
            lock::Error::BadArguments.into(),
            Fault::Malformed,
            format!("refused a reconfig: {reason:.400}"),
        )
    }

    /// Translates one step of a SASL exchange.
    fn sasl(&mut self, token: &[u8], settings: &Authentication, login: &mut Login) -> ClientRequest {
        if settings.users.is_empty() {
            let message = "refused a SASL exchange: this server has no users. Give it --jaas-file, or give a Java client \
                           -Dzookeeper.sasl.client=false";
            return self.refuse(Error::SaslUnsupported, Fault::Sasl, message.to_owned());
        }

        match login.exchange(token, settings) {
            Ok((token, identity)) => {
                self.echo = Echo::Token(token);
                identity.map_or(ClientRequest::Negotiate, ClientRequest::Authenticate)
            }
            Err(reason) => {
                self.fault = Some((Fault::Sasl, format!("a SASL exchange has failed: {reason}")));
                if settings.required.contains("sasl") {
                    ClientRequest::Refuse(Error::AuthenticationRequired)
                } else if settings.tolerates_failed_sasl {
                    ClientRequest::Negotiate
                } else {
                    ClientRequest::Refuse(lock::Error::AuthFailed.into())
                }
            }
        }
    }

    /// Translates an `auth` request. Any scheme but `digest` and `ip` fails.
    fn authenticate(
        &mut self,
        scheme: &str,
        credentials: Option<&[u8]>,
        super_digest: Option<&str>,
    ) -> ClientRequest {
        match (scheme, credentials) {
            ("digest", Some(credentials)) => {
                ClientRequest::Authenticate(digest_identity(credentials, super_digest))
            }
            // A connection has its address as an identity from the start.
            ("ip", _) => ClientRequest::Negotiate,
            _ => {
                let scheme: String = scheme.chars().take(32).collect();
                let message =
                    format!("closing a connection that failed to authenticate with the scheme {scheme:?}");
                self.refuse(lock::Error::AuthFailed.into(), Fault::Authentication, message)
            }
        }
    }

    /// Translates a multi, and keeps the opcodes for its reply. Within a multi, ZooKeeper 3.9 takes
    /// the kind of a creation from its mode, and reports a stat only for `create2`, containers and TTL nodes.
    fn multi(&mut self, mut operations: Vec<Operation<'_>>) -> ClientRequest {
        for operation in &mut operations {
            if let Operation::Create { opcode: code, mode, .. } = operation {
                *code = match (*code, *mode) {
                    (_, mode::CONTAINER) => opcode::CREATE_CONTAINER,
                    (opcode::CREATE_TTL, mode::TTL | mode::TTL_SEQUENTIAL) => opcode::CREATE_TTL,
                    (opcode::CREATE2, _) => opcode::CREATE2,
                    _ => opcode::CREATE,
                };
            }
        }

        let answered_as = |operation: &Operation<'_>| match operation.opcode() {
            opcode::CREATE_CONTAINER | opcode::CREATE_TTL => opcode::CREATE2,
            code => code,
        };
        self.echo = Echo::Opcodes(operations.iter().map(answered_as).collect());
        ClientRequest::Multi(operations.into_iter().map(write).collect())
    }
}

/// Translates a write. A version of -1 matches every version.
fn write(operation: Operation<'_>) -> node::Operation {
    let shared = |data: Option<&[u8]>| data.map(|data| data.iter().copied().collect::<Data>());
    let expected = |version| (version != -1).then_some(version);

    match operation {
        Operation::Create { opcode, path, data, acl, mode, ttl_ms } => {
            let Some(lifetime) = lifetime(opcode, mode, ttl_ms) else { return node::Operation::invalid() };
            let sequential = matches!(
                mode,
                mode::PERSISTENT_SEQUENTIAL | mode::EPHEMERAL_SEQUENTIAL | mode::TTL_SEQUENTIAL
            );
            node::Operation::create(path.into(), shared(data), &entries(acl), lifetime, sequential)
        }
        Operation::Delete { path, version } => node::Operation::delete(path.into(), expected(version)),
        Operation::SetData { path, data, version } => {
            node::Operation::set(path.into(), shared(data), expected(version))
        }
        Operation::SetAcl { path, acl, version } => {
            node::Operation::set_acl(path.into(), &entries(acl), expected(version))
        }
        Operation::Check { path, version } => node::Operation::check(path.into(), expected(version)),
        _ => node::Operation::invalid(),
    }
}

/// The lifetime of a new node; `None` for an invalid combination. As in ZooKeeper, the opcode makes
/// a container, and the container mode with another opcode makes a persistent node.
fn lifetime(code: i32, mode: i32, ttl_ms: i64) -> Option<Lifetime> {
    match (code, mode) {
        (opcode::CREATE_TTL, mode::TTL | mode::TTL_SEQUENTIAL) => ttl_ms.try_into().ok().map(Lifetime::Ttl),
        (opcode::CREATE_TTL, _) => None,
        (opcode::CREATE_CONTAINER, mode::PERSISTENT..=mode::CONTAINER) => Some(Lifetime::Container),
        (_, mode::PERSISTENT | mode::PERSISTENT_SEQUENTIAL | mode::CONTAINER) => Some(Lifetime::Persistent),
        (_, mode::EPHEMERAL | mode::EPHEMERAL_SEQUENTIAL) => Some(Lifetime::Ephemeral),
        _ => None,
    }
}

/// Only five bits of the permissions have a meaning, and the lowest eight are stored.
fn entries(acl: Vec<Access>) -> Vec<AclEntry> {
    let entry =
        |access: Access| AclEntry::new(Permissions(access.permissions as u8), access.scheme, access.id);
    acl.into_iter().map(entry).collect()
}

/// As in ZooKeeper, a read within a multi sets no watch.
fn read_in_multi(operation: &Operation<'_>) -> Option<(Read, String)> {
    match *operation {
        Operation::GetData { path, .. } => Some((Read::Data, path.to_owned())),
        Operation::GetChildren { path, .. } => Some((Read::Children, path.to_owned())),
        _ => None,
    }
}

/// The request that restores a reconnected client's watches. `seen` is the last zxid that the
/// client has seen.
fn set_watches(seen: i64, lists: [(Interest, Vec<&str>); 5]) -> ClientRequest {
    let mut watches = Vec::new();
    for (interest, paths) in lists {
        for path in paths {
            watches.push((path.into(), interest));
        }
    }
    ClientRequest::SetWatches(zxid(seen), watches)
}

/// Translates ZooKeeper's `AddWatchMode`: persistent, or persistent and recursive.
fn persistence(mode: i32) -> Option<Interest> {
    match mode {
        0 => Some(Interest::Lasting),
        1 => Some(Interest::Below),
        _ => None,
    }
}

/// Translates ZooKeeper's `WatcherType`.
fn watch_kind(kind: i32) -> Option<WatchKind> {
    match kind {
        1 => Some(WatchKind::Children),
        2 => Some(WatchKind::Data),
        3 => Some(WatchKind::Any),
        4 => Some(WatchKind::Persistent),
        5 => Some(WatchKind::Recursive),
        _ => None,
    }
}

fn zxid(number: i64) -> Zxid {
    Zxid(number.try_into().unwrap_or(0))
}
