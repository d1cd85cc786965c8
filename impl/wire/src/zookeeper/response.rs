//! The body of every reply of ZooKeeper 3.8.

use super::{
    input::{Input, Malformed},
    opcode,
    record::{Access, Decode, Encode, Stat, put_int, put_list, put_nullable, put_part, put_text},
};

/// What follows a [`Reply`](super::Reply) without an error. It borrows its texts and data.
///
/// ```
/// use quorate_wire::zookeeper::{Malformed, Reply, Response, Stat, frame, opcode, open};
///
/// let null = Response::Data(None, Stat::default());
/// let bytes = frame(&(Reply { xid: 1, zxid: 7, error: 0 }, null.clone()));
///
/// let (_, rest) = open::<Reply>(&bytes[4..])?;
/// assert_eq!(Response::decode(opcode::GET_DATA, rest)?, null);
/// # Ok::<(), Malformed>(())
/// ```
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Response<'a> {
    /// No body.
    Empty,
    /// The path of a created node, or of a sync.
    Path(&'a str),
    /// The path and the stat of a created node.
    Created(&'a str, Stat),
    /// The stat of a node.
    Stat(Stat),
    /// The data of a node, which may be null.
    Data(Option<&'a [u8]>, Stat),
    /// The access list of a node.
    Acl(Vec<Access>, Stat),
    /// The names of children, or the paths of ephemeral nodes.
    Names(Vec<&'a str>),
    /// The names of a node's children, with its stat.
    Children(Vec<&'a str>, Stat),
    /// A number of nodes, or the 0 that answers `addWatch`.
    Number(i32),
    /// The scheme and the user of each identity.
    Identities(Vec<(&'a str, &'a str)>),
    /// The server's SASL token.
    Token(Option<&'a [u8]>),
    /// For each operation of a multi or a multiRead: an opcode with its response, or an error code. In a failed multi the operations
    /// before the one that failed have the code 0, and those behind it -2.
    Multi(Vec<Result<(i32, Response<'a>), i32>>),
}

impl<'a> Response<'a> {
    /// Reads the response to a request with this opcode.
    ///
    /// # Errors
    /// [`Malformed`] if the opcode is unknown, or the bytes are no such response.
    pub fn decode(code: i32, mut input: Input<'a>) -> Result<Self, Malformed> {
        if !matches!(code, opcode::MULTI | opcode::MULTI_READ) {
            return Response::single(code, &mut input);
        }
        let results = input.parts(|code, input| match code {
            opcode::ERROR => input.int().map(Err),
            _ => Response::single(code, input).map(|response| Ok((code, response))),
        });
        results.map(Response::Multi)
    }

    fn single(code: i32, input: &mut Input<'a>) -> Result<Self, Malformed> {
        Ok(match code {
            opcode::CREATE | opcode::SYNC => Response::Path(input.text()?),
            opcode::CREATE2 | opcode::CREATE_CONTAINER | opcode::CREATE_TTL => {
                Response::Created(input.text()?, Stat::decode(input)?)
            }
            opcode::EXISTS | opcode::SET_DATA | opcode::SET_ACL => Response::Stat(Stat::decode(input)?),
            opcode::GET_DATA | opcode::RECONFIG => Response::Data(input.nullable()?, Stat::decode(input)?),
            opcode::GET_ACL => Response::Acl(input.list(Access::decode)?, Stat::decode(input)?),
            opcode::GET_CHILDREN | opcode::GET_EPHEMERALS => Response::Names(input.list(Input::text)?),
            opcode::GET_CHILDREN2 => Response::Children(input.list(Input::text)?, Stat::decode(input)?),
            opcode::GET_ALL_CHILDREN_NUMBER | opcode::ADD_WATCH => Response::Number(input.int()?),
            opcode::WHO_AM_I => Response::Identities(input.list(|input| Ok((input.text()?, input.text()?)))?),
            opcode::SASL => Response::Token(input.nullable()?),
            opcode::DELETE
            | opcode::DELETE_CONTAINER
            | opcode::PING
            | opcode::CHECK
            | opcode::CHECK_WATCHES
            | opcode::REMOVE_WATCHES
            | opcode::AUTH
            | opcode::SET_WATCHES
            | opcode::SET_WATCHES2
            | opcode::CLOSE_SESSION => Response::Empty,
            _ => return input.malformed("unknown result opcode"),
        })
    }

    /// The stat with which the response ends, if it has one.
    pub fn stat(&self) -> Option<&Stat> {
        match self {
            Response::Created(_, stat)
            | Response::Stat(stat)
            | Response::Data(_, stat)
            | Response::Acl(_, stat)
            | Response::Children(_, stat) => Some(stat),
            _ => None,
        }
    }
}

impl Encode for Response<'_> {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Response::Empty | Response::Stat(_) => {}
            Response::Path(path) | Response::Created(path, _) => put_text(path, out),
            Response::Data(bytes, _) | Response::Token(bytes) => put_nullable(*bytes, out),
            Response::Acl(acl, _) => put_list(acl, out, Access::encode),
            Response::Names(names) | Response::Children(names, _) => {
                put_list(names, out, |name, out| put_text(name, out));
            }
            Response::Number(number) => put_int(*number, out),
            Response::Identities(identities) => put_list(identities, out, |(scheme, user), out| {
                put_text(scheme, out);
                put_text(user, out);
            }),
            Response::Multi(results) => {
                results.iter().for_each(|result| put_result(result, out));
                put_part(opcode::ERROR, true, -1, out);
            }
        }
        self.stat().into_iter().for_each(|stat| stat.encode(out));
    }
}

/// Appends the result of one operation of a multi.
fn put_result(result: &Result<(i32, Response<'_>), i32>, out: &mut Vec<u8>) {
    match result {
        Ok((code, response)) => {
            put_part(*code, false, 0, out);
            response.encode(out);
        }
        Err(error) => {
            put_part(opcode::ERROR, false, *error, out);
            put_int(*error, out);
        }
    }
}
