//! The requests that follow the connection handshake.

use super::{
    input::{Input, Malformed},
    record::{Access, Decode, Encode, put_buffer, put_int, put_list, put_long},
};

/// A node to be created.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Creation {
    /// The node's path, or the path's prefix if the node is sequential.
    pub path: String,
    /// The node's data.
    pub data: Vec<u8>,
    /// The node's access list.
    pub acl: Vec<Access>,
    /// ZooKeeper's create mode: 0 is persistent, 1 ephemeral, 2 persistent and sequential, 3 ephemeral and
    /// sequential, 4 container, 5 with a time to live, and 6 sequential with a time to live.
    pub mode: i32,
    /// The time to live, in milliseconds, if the mode is 5 or 6.
    pub ttl_ms: i64,
    /// Whether the reply includes the node's metadata. It always does if the mode is 4 or higher.
    pub with_stat: bool,
}

/// The watches that a client restores after reconnecting. The server immediately sends the events that the
/// client missed.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Watches {
    /// The zxid of the newest write that the client has seen.
    pub seen: i64,
    /// The nodes whose data is watched.
    pub data: Vec<String>,
    /// The paths that are watched for a creation.
    pub exist: Vec<String>,
    /// The nodes whose children are watched.
    pub children: Vec<String>,
    /// The paths with persistent watches, which stay until they are removed.
    pub lasting: Vec<String>,
    /// The paths with persistent recursive watches, which also cover all descendants.
    pub below: Vec<String>,
}

/// A request. An expected version of -1 matches any version.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Request {
    /// Creates a node.
    Create(Creation),
    /// Deletes a node.
    Delete {
        /// The path.
        path: String,
        /// The expected version of the node.
        version: i32,
    },
    /// Reads the metadata of a node.
    Exists {
        /// The path.
        path: String,
        /// Whether to set a one-shot watch.
        watch: bool,
    },
    /// Reads the data of a node.
    GetData {
        /// The path.
        path: String,
        /// Whether to set a one-shot watch.
        watch: bool,
    },
    /// Replaces the data of a node.
    SetData {
        /// The path.
        path: String,
        /// The new data.
        data: Vec<u8>,
        /// The expected version of the node.
        version: i32,
    },
    /// Reads the access list of a node.
    GetAcl {
        /// The path.
        path: String,
    },
    /// Replaces the access list of a node.
    SetAcl {
        /// The path.
        path: String,
        /// The new list.
        acl: Vec<Access>,
        /// The expected version of the access list.
        version: i32,
    },
    /// Reads the names of a node's children.
    GetChildren {
        /// The path.
        path: String,
        /// Whether to set a one-shot watch.
        watch: bool,
        /// Whether the reply includes the node's metadata.
        with_stat: bool,
    },
    /// Waits until the server has applied every write that the leader had when the request arrived.
    Sync {
        /// The path.
        path: String,
    },
    /// A heartbeat, which keeps the session alive.
    Ping,
    /// Tests the version of a node. Only valid within [`Request::Multi`].
    Check {
        /// The path.
        path: String,
        /// The expected version of the node.
        version: i32,
    },
    /// Several writes that take effect together or not at all.
    Multi(Vec<Request>),
    /// Authenticates the client.
    Auth {
        /// The authentication scheme: `digest`.
        scheme: String,
        /// The credentials: `user:password`.
        auth: Vec<u8>,
    },
    /// Restores watches after a reconnection.
    SetWatches(Watches),
    /// Watches a node until the watch is removed.
    AddWatch {
        /// The path.
        path: String,
        /// Whether the watch also covers all descendants.
        below: bool,
    },
    /// Ends the session.
    Close,
}

/// The opcode that marks the end of the operations or results of a multi request.
pub(super) const END: i32 = -1;

impl Request {
    /// The opcode of this request.
    pub fn code(&self) -> i32 {
        match self {
            Request::Create(Creation { mode: 5 | 6, .. }) => 21,
            Request::Create(Creation { mode: 4, .. }) => 19,
            Request::Create(Creation { with_stat: true, .. }) => 15,
            Request::Create(_) => 1,
            Request::Delete { .. } => 2,
            Request::Exists { .. } => 3,
            Request::GetData { .. } => 4,
            Request::SetData { .. } => 5,
            Request::GetAcl { .. } => 6,
            Request::SetAcl { .. } => 7,
            Request::GetChildren { with_stat: false, .. } => 8,
            Request::Sync { .. } => 9,
            Request::Ping => 11,
            Request::GetChildren { with_stat: true, .. } => 12,
            Request::Check { .. } => 13,
            Request::Multi(_) => 14,
            Request::Auth { .. } => 100,
            Request::SetWatches(Watches { lasting, below, .. }) if lasting.is_empty() && below.is_empty() => {
                101
            }
            Request::SetWatches(_) => 105,
            Request::AddWatch { .. } => 106,
            Request::Close => -11,
        }
    }

    /// The opcode of this operation's result within a multi reply. All create requests that return metadata use 15.
    pub fn result_code(&self) -> i32 {
        match self.code() {
            19 | 21 => 15,
            code => code,
        }
    }

    /// Decodes the request with the opcode `code`, from the bytes after the header.
    ///
    /// # Errors
    /// [`Malformed`] if the opcode is unknown or the bytes are not a valid request.
    pub fn decode(code: i32, mut input: Input<'_>) -> Result<Self, Malformed> {
        match code {
            14 => Request::multi(&mut input),
            _ => Request::fields(code, &mut input),
        }
    }

    fn multi(input: &mut Input<'_>) -> Result<Self, Malformed> {
        let mut operations = Vec::new();
        loop {
            let (code, is_end, _) = (input.int()?, input.boolean()?, input.int()?);
            if is_end {
                return Ok(Request::Multi(operations));
            }
            if !matches!(code, 1 | 2 | 5 | 13 | 15 | 19 | 21) {
                return input.malformed("expected a create, delete, setData or check operation in a multi");
            }
            operations.push(Request::fields(code, input)?);
        }
    }

    fn fields(code: i32, input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok(match code {
            1 | 15 | 19 | 21 => Request::Create(Creation {
                path: input.string()?,
                data: input.buffer()?.to_vec(),
                acl: input.list(Access::decode)?,
                mode: mode(code, input)?,
                ttl_ms: if code == 21 { input.long()? } else { 0 },
                with_stat: code != 1,
            }),
            2 => Request::Delete { path: input.string()?, version: input.int()? },
            3 => Request::Exists { path: input.string()?, watch: input.boolean()? },
            4 => Request::GetData { path: input.string()?, watch: input.boolean()? },
            5 => Request::SetData {
                path: input.string()?,
                data: input.buffer()?.to_vec(),
                version: input.int()?,
            },
            6 => Request::GetAcl { path: input.string()? },
            7 => Request::SetAcl {
                path: input.string()?,
                acl: input.list(Access::decode)?,
                version: input.int()?,
            },
            8 | 12 => {
                Request::GetChildren { path: input.string()?, watch: input.boolean()?, with_stat: code == 12 }
            }
            9 => Request::Sync { path: input.string()? },
            11 => Request::Ping,
            13 => Request::Check { path: input.string()?, version: input.int()? },
            100 => {
                input.int()?; // the kind, which is always 0
                Request::Auth { scheme: input.string()?, auth: input.buffer()?.to_vec() }
            }
            101 | 105 => {
                let (seen, mut paths) = (input.long()?, || input.list(Input::string));
                let (data, exist, children) = (paths()?, paths()?, paths()?);
                let (lasting, below) = if code == 105 { (paths()?, paths()?) } else { Default::default() };
                Request::SetWatches(Watches { seen, data, exist, children, lasting, below })
            }
            106 => {
                let (path, at_fault) = (input.string()?, input.clone());
                match input.int()? {
                    mode @ (0 | 1) => Request::AddWatch { path, below: mode == 1 },
                    _ => return at_fault.malformed("expected watch mode 0 or 1"),
                }
            }
            -11 => Request::Close,
            _ => return input.malformed("unknown request opcode"),
        })
    }
}

/// Reads the create mode, which must match the request's opcode.
fn mode(code: i32, input: &mut Input<'_>) -> Result<i32, Malformed> {
    let at_fault = input.clone();
    let mode = input.int()?;
    let fits = match code {
        21 => matches!(mode, 5 | 6),
        19 => mode == 4,
        _ => (0..=3).contains(&mode),
    };
    if fits { Ok(mode) } else { at_fault.malformed("the create mode does not match the request opcode") }
}

impl Encode for Request {
    /// Appends the request's fields, without its opcode.
    fn encode(&self, out: &mut Vec<u8>) {
        let watched = |path: &str, watch: bool, out: &mut Vec<u8>| {
            put_buffer(path.as_bytes(), out);
            out.push(watch.into());
        };
        match self {
            Request::Create(creation) => {
                put_buffer(creation.path.as_bytes(), out);
                put_buffer(&creation.data, out);
                put_list(&creation.acl, out, Access::encode);
                put_int(creation.mode, out);
                if matches!(creation.mode, 5 | 6) {
                    put_long(creation.ttl_ms, out);
                }
            }
            Request::Delete { path, version } | Request::Check { path, version } => {
                put_buffer(path.as_bytes(), out);
                put_int(*version, out);
            }
            Request::Exists { path, watch }
            | Request::GetData { path, watch }
            | Request::GetChildren { path, watch, .. } => watched(path, *watch, out),
            Request::SetData { path, data, version } => {
                put_buffer(path.as_bytes(), out);
                put_buffer(data, out);
                put_int(*version, out);
            }
            Request::GetAcl { path } | Request::Sync { path } => put_buffer(path.as_bytes(), out),
            Request::SetAcl { path, acl, version } => {
                put_buffer(path.as_bytes(), out);
                put_list(acl, out, Access::encode);
                put_int(*version, out);
            }
            Request::Multi(operations) => {
                for operation in operations {
                    part(operation.code(), false, out);
                    operation.encode(out);
                }
                part(END, true, out);
            }
            Request::Auth { scheme, auth } => {
                put_int(0, out);
                put_buffer(scheme.as_bytes(), out);
                put_buffer(auth, out);
            }
            Request::SetWatches(Watches { seen, data, exist, children, lasting, below }) => {
                put_long(*seen, out);
                let mut lists = vec![data, exist, children];
                if self.code() == 105 {
                    lists.extend([lasting, below]);
                }
                let put_path = |path: &String, out: &mut Vec<u8>| put_buffer(path.as_bytes(), out);
                lists.into_iter().for_each(|paths| put_list(paths, out, put_path));
            }
            Request::AddWatch { path, below } => {
                put_buffer(path.as_bytes(), out);
                put_int((*below).into(), out);
            }
            Request::Ping | Request::Close => {}
        }
    }
}

/// Appends the header of one operation of a multi, or the end marker.
fn part(code: i32, is_end: bool, out: &mut Vec<u8>) {
    put_int(code, out);
    out.push(is_end.into());
    put_int(-1, out);
}
