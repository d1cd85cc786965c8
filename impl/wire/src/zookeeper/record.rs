//! ZooKeeper's records with a fixed list of fields, and the traits that encode and decode them.

use super::input::{Input, Malformed};

/// A value that can be written into a frame.
pub trait Encode {
    /// Appends the value.
    fn encode(&self, out: &mut Vec<u8>);
}

/// A value that can be decoded without context from earlier parts of the frame.
pub trait Decode: Sized {
    /// Reads a value.
    ///
    /// # Errors
    /// [`Malformed`] if the bytes are not a valid encoding.
    fn decode(input: &mut Input<'_>) -> Result<Self, Malformed>;
}

impl<A: Encode, B: Encode> Encode for (A, B) {
    fn encode(&self, out: &mut Vec<u8>) {
        self.0.encode(out);
        self.1.encode(out);
    }
}

/// Encodes a value as a frame with its length prefix.
///
/// # Panics
/// If the value takes 2 GB or more.
pub fn frame(value: &impl Encode) -> Vec<u8> {
    let mut frame = vec![0; 4];
    value.encode(&mut frame);
    let length = i32::try_from(frame.len() - 4).expect("a frame must be shorter than 2 GB");
    frame[..4].copy_from_slice(&length.to_be_bytes());
    frame
}

/// Decodes the first value of a frame, and returns it with the unread rest. `bytes` excludes the length prefix.
///
/// # Errors
/// [`Malformed`] if the bytes do not begin with a valid `T`.
pub fn open<T: Decode>(bytes: &[u8]) -> Result<(T, Input<'_>), Malformed> {
    let mut input = Input::new(bytes);
    Ok((T::decode(&mut input)?, input))
}

pub(super) fn put_buffer(bytes: &[u8], out: &mut Vec<u8>) {
    put_int(bytes.len() as i32, out);
    out.extend_from_slice(bytes);
}

pub(super) fn put_int(number: i32, out: &mut Vec<u8>) {
    out.extend_from_slice(&number.to_be_bytes());
}

pub(super) fn put_long(number: i64, out: &mut Vec<u8>) {
    out.extend_from_slice(&number.to_be_bytes());
}

pub(super) fn put_list<T>(items: &[T], out: &mut Vec<u8>, mut put: impl FnMut(&T, &mut Vec<u8>)) {
    put_int(items.len() as i32, out);
    items.iter().for_each(|item| put(item, out));
}

/// A client's first frame: ZooKeeper's `ConnectRequest`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Connect {
    /// The zxid of the newest write that the client has seen.
    pub last_zxid: i64,
    /// The requested session timeout, in milliseconds.
    pub timeout_ms: i32,
    /// The id of the session to resume; 0 for a new one.
    pub session: i64,
    /// The password of that session.
    pub password: Vec<u8>,
    /// Whether the client accepts a read-only server, which has no quorum.
    pub read_only: bool,
}

/// The answer to [`Connect`].
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Connected {
    /// The negotiated session timeout, in milliseconds; 0 if the session has expired.
    pub timeout_ms: i32,
    /// The session id.
    pub session: i64,
    /// The session's password.
    pub password: Vec<u8>,
    /// Whether the server is read-only, because it has no quorum.
    pub read_only: bool,
}

/// The header of each request.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Header {
    /// The client's id for the request, which the reply echoes. A ping uses -2, and an authentication uses -4.
    pub xid: i32,
    /// The kind of request ([`super::Request::code`]).
    pub code: i32,
}

/// The header of each reply.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Reply {
    /// The `xid` of the request; -1 for a watch event.
    pub xid: i32,
    /// The zxid of the newest write that the server has applied.
    pub zxid: i64,
    /// 0 on success, or an error code. An error reply has no body.
    pub error: i32,
}

/// A watch event. It follows a [`Reply`] whose `xid` is -1.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Event {
    /// The kind of event: 1 is node created, 2 is node deleted, 3 is data changed, and 4 is children changed.
    pub kind: i32,
    /// The connection state; 3 means connected.
    pub state: i32,
    /// The path of the node.
    pub path: String,
}

/// The metadata of a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Stat {
    /// The zxid of the node's creation.
    pub czxid: i64,
    /// The zxid of the last change to the node's data.
    pub mzxid: i64,
    /// The time of the node's creation, in milliseconds since 1970.
    pub ctime: i64,
    /// The time of the last write to the node's data, in milliseconds since 1970.
    pub mtime: i64,
    /// The number of writes to the node's data.
    pub version: i32,
    /// The number of changes to the node's children.
    pub cversion: i32,
    /// The number of changes to the node's access list.
    pub aversion: i32,
    /// The session that owns the node; 0 if it is not ephemeral.
    pub ephemeral_owner: i64,
    /// The length of the node's data in bytes.
    pub data_length: i32,
    /// The number of the node's children.
    pub num_children: i32,
    /// The zxid of the last creation or deletion of a child.
    pub pzxid: i64,
}

/// One entry of an access control list (ACL).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Access {
    /// The permission bits.
    pub permissions: i32,
    /// The kind of identity: `world`, `digest`, `auth`.
    pub scheme: String,
    /// The identity.
    pub id: String,
}

impl Encode for Event {
    fn encode(&self, out: &mut Vec<u8>) {
        put_int(self.kind, out);
        put_int(self.state, out);
        put_buffer(self.path.as_bytes(), out);
    }
}

impl Decode for Event {
    fn decode(input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok(Event { kind: input.int()?, state: input.int()?, path: input.string()? })
    }
}

impl Encode for Connect {
    fn encode(&self, out: &mut Vec<u8>) {
        put_int(0, out); // the version of the protocol
        put_long(self.last_zxid, out);
        put_int(self.timeout_ms, out);
        put_long(self.session, out);
        put_buffer(&self.password, out);
        out.push(self.read_only.into());
    }
}

impl Decode for Connect {
    fn decode(input: &mut Input<'_>) -> Result<Self, Malformed> {
        if input.int()? != 0 {
            return input.malformed("expected protocol version 0");
        }
        Ok(Connect {
            last_zxid: input.long()?,
            timeout_ms: input.int()?,
            session: input.long()?,
            password: input.buffer()?.to_vec(),
            // Clients before ZooKeeper 3.4 do not send the read-only flag.
            read_only: !input.is_empty() && input.boolean()?,
        })
    }
}

impl Encode for Connected {
    fn encode(&self, out: &mut Vec<u8>) {
        put_int(0, out); // the version of the protocol
        put_int(self.timeout_ms, out);
        put_long(self.session, out);
        put_buffer(&self.password, out);
        out.push(self.read_only.into());
    }
}

impl Decode for Connected {
    fn decode(input: &mut Input<'_>) -> Result<Self, Malformed> {
        if input.int()? != 0 {
            return input.malformed("expected protocol version 0");
        }
        Ok(Connected {
            timeout_ms: input.int()?,
            session: input.long()?,
            password: input.buffer()?.to_vec(),
            read_only: !input.is_empty() && input.boolean()?,
        })
    }
}

impl Encode for Header {
    fn encode(&self, out: &mut Vec<u8>) {
        put_int(self.xid, out);
        put_int(self.code, out);
    }
}

impl Decode for Header {
    fn decode(input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok(Header { xid: input.int()?, code: input.int()? })
    }
}

impl Encode for Reply {
    fn encode(&self, out: &mut Vec<u8>) {
        put_int(self.xid, out);
        put_long(self.zxid, out);
        put_int(self.error, out);
    }
}

impl Decode for Reply {
    fn decode(input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok(Reply { xid: input.int()?, zxid: input.long()?, error: input.int()? })
    }
}

impl Encode for Stat {
    fn encode(&self, out: &mut Vec<u8>) {
        [self.czxid, self.mzxid, self.ctime, self.mtime].iter().for_each(|number| put_long(*number, out));
        [self.version, self.cversion, self.aversion].iter().for_each(|number| put_int(*number, out));
        put_long(self.ephemeral_owner, out);
        put_int(self.data_length, out);
        put_int(self.num_children, out);
        put_long(self.pzxid, out);
    }
}

impl Decode for Stat {
    fn decode(input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok(Stat {
            czxid: input.long()?,
            mzxid: input.long()?,
            ctime: input.long()?,
            mtime: input.long()?,
            version: input.int()?,
            cversion: input.int()?,
            aversion: input.int()?,
            ephemeral_owner: input.long()?,
            data_length: input.int()?,
            num_children: input.int()?,
            pzxid: input.long()?,
        })
    }
}

impl Encode for Access {
    fn encode(&self, out: &mut Vec<u8>) {
        put_int(self.permissions, out);
        put_buffer(self.scheme.as_bytes(), out);
        put_buffer(self.id.as_bytes(), out);
    }
}

impl Decode for Access {
    fn decode(input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok(Access { permissions: input.int()?, scheme: input.string()?, id: input.string()? })
    }
}
