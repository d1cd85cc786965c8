//! Bodies of replies.

use super::{
    input::{Input, Malformed},
    record::{Access, Decode, Encode, Stat, put_buffer, put_int, put_list},
    request::{Creation, END, Request},
};

/// The body of a successful reply.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Body {
    /// The path of the new node.
    Path(String),
    /// The path and metadata of the new node.
    Created(String, Stat),
    /// The metadata of a node.
    Stat(Stat),
    /// The data and metadata of a node.
    Data(Vec<u8>, Stat),
    /// The access list and metadata of a node.
    Acl(Vec<Access>, Stat),
    /// The names of a node's children.
    Names(Vec<String>),
    /// The names of a node's children, and the node's metadata.
    Children(Vec<String>, Stat),
    /// The results of the operations of a [`Request::Multi`].
    Parts(Vec<Part>),
    /// The status code in the reply to [`Request::AddWatch`]; 0 on success.
    Code(i32),
    /// The reply has no body.
    Empty,
}

/// The result of one operation of a [`Request::Multi`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Part {
    /// The operation took effect. The opcode ([`Request::result_code`]) determines the format of the body.
    Done(i32, Body),
    /// The multi request failed. The number is the error code for the operation that failed, 0 for the
    /// operations before it, and -2 for the operations after it.
    Refused(i32),
}

impl Body {
    /// Decodes the body of the reply to `request`, from the bytes after the header.
    ///
    /// # Errors
    /// [`Malformed`] if the bytes are not a valid reply to that request.
    pub fn decode(request: &Request, mut input: Input<'_>) -> Result<Self, Malformed> {
        match request {
            Request::Multi(_) => Body::parts(&mut input),
            other => Body::fields(other.code(), &mut input),
        }
    }

    fn parts(input: &mut Input<'_>) -> Result<Self, Malformed> {
        let mut parts = Vec::new();
        loop {
            let (code, is_end, _) = (input.int()?, input.boolean()?, input.int()?);
            match code {
                _ if is_end => return Ok(Body::Parts(parts)),
                END => parts.push(Part::Refused(input.int()?)),
                code => parts.push(Part::Done(code, Body::fields(code, input)?)),
            }
        }
    }

    fn fields(code: i32, input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok(match code {
            1 | 9 => Body::Path(input.string()?),
            15 | 19 | 21 => Body::Created(input.string()?, Stat::decode(input)?),
            3 | 5 | 7 => Body::Stat(Stat::decode(input)?),
            4 => Body::Data(input.buffer()?.to_vec(), Stat::decode(input)?),
            6 => Body::Acl(input.list(Access::decode)?, Stat::decode(input)?),
            8 => Body::Names(input.list(Input::string)?),
            12 => Body::Children(input.list(Input::string)?, Stat::decode(input)?),
            106 => Body::Code(input.int()?),
            2 | 11 | 13 | 100 | 101 | 105 | -11 => Body::Empty,
            _ => return input.malformed("unknown result opcode"),
        })
    }

    /// The reply to a create request. It includes `stat` only if `creation` asks for the node's metadata.
    pub fn created(creation: &Creation, path: String, stat: Stat) -> Self {
        let has_stat = creation.with_stat || creation.mode >= 4;
        if has_stat { Body::Created(path, stat) } else { Body::Path(path) }
    }
}

impl Encode for Body {
    fn encode(&self, out: &mut Vec<u8>) {
        let put_name = |name: &String, out: &mut Vec<u8>| put_buffer(name.as_bytes(), out);
        match self {
            Body::Path(path) => put_name(path, out),
            Body::Created(path, _) => put_name(path, out),
            Body::Data(data, _) => put_buffer(data, out),
            Body::Acl(acl, _) => put_list(acl, out, Access::encode),
            Body::Names(names) | Body::Children(names, _) => put_list(names, out, put_name),
            Body::Parts(parts) => {
                parts.iter().for_each(|part| part.encode(out));
                header(END, true, END, out);
            }
            Body::Code(code) => put_int(*code, out),
            Body::Stat(_) | Body::Empty => {}
        }
        match self {
            Body::Created(_, stat)
            | Body::Stat(stat)
            | Body::Data(_, stat)
            | Body::Acl(_, stat)
            | Body::Children(_, stat) => stat.encode(out),
            Body::Path(_) | Body::Names(_) | Body::Parts(_) | Body::Code(_) | Body::Empty => {}
        }
    }
}

impl Encode for Part {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Part::Done(code, body) => {
                header(*code, false, 0, out);
                body.encode(out);
            }
            Part::Refused(error) => {
                header(END, false, *error, out);
                put_int(*error, out);
            }
        }
    }
}

fn header(code: i32, is_end: bool, error: i32, out: &mut Vec<u8>) {
    put_int(code, out);
    out.push(is_end.into());
    put_int(error, out);
}
