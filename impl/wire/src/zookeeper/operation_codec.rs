//! The bytes of an [`Operation`].

use super::{
    input::{Input, Malformed},
    opcode,
    operation::Operation,
    record::{Access, Decode, Encode, put_int, put_list, put_long, put_nullable, put_part, put_text},
};

impl<'a> Operation<'a> {
    /// Reads the request that follows a header with this opcode. As in ZooKeeper, bytes behind it are ignored.
    ///
    /// # Errors
    /// [`Malformed`] if the request is truncated, a text is not UTF-8, or a multi holds an operation that it may not.
    pub fn decode(code: i32, mut input: Input<'a>) -> Result<Self, Malformed> {
        let mut parts = |is_allowed: fn(i32) -> bool| {
            input.parts(|code, input| match is_allowed(code) {
                true => Operation::single(code, input),
                false => input.malformed("expected only writes in a multi, and only reads in a multiRead"),
            })
        };
        match code {
            opcode::MULTI => parts(opcode::is_in_multi).map(Operation::Multi),
            opcode::MULTI_READ => parts(|code| matches!(code, opcode::GET_DATA | opcode::GET_CHILDREN))
                .map(Operation::MultiRead),
            _ => Operation::single(code, &mut input),
        }
    }

    /// Reads a request that is no multi.
    fn single(code: i32, input: &mut Input<'a>) -> Result<Self, Malformed> {
        Ok(match code {
            opcode::CREATE | opcode::CREATE2 | opcode::CREATE_CONTAINER | opcode::CREATE_TTL => {
                Operation::create(code, input)?
            }
            opcode::DELETE => Operation::Delete { path: input.text()?, version: input.int()? },
            opcode::DELETE_CONTAINER => Operation::DeleteContainer(input.text()?),
            opcode::EXISTS => Operation::Exists { path: input.text()?, watch: input.boolean()? },
            opcode::GET_DATA => Operation::GetData { path: input.text()?, watch: input.boolean()? },
            opcode::SET_DATA => {
                Operation::SetData { path: input.text()?, data: input.nullable()?, version: input.int()? }
            }
            opcode::GET_ACL => Operation::GetAcl(input.text()?),
            opcode::SET_ACL => {
                let (path, acl) = (input.text()?, input.list(Access::decode)?);
                Operation::SetAcl { path, acl, version: input.int()? }
            }
            opcode::GET_CHILDREN | opcode::GET_CHILDREN2 => {
                let with_stat = code == opcode::GET_CHILDREN2;
                Operation::GetChildren { path: input.text()?, watch: input.boolean()?, with_stat }
            }
            opcode::GET_ALL_CHILDREN_NUMBER => Operation::GetAllChildrenNumber(input.text()?),
            opcode::GET_EPHEMERALS => Operation::GetEphemerals(input.text()?),
            opcode::SYNC => Operation::Sync(input.text()?),
            opcode::PING => Operation::Ping,
            opcode::CHECK => Operation::Check { path: input.text()?, version: input.int()? },
            opcode::RECONFIG => {
                let (joining, leaving, members) = (input.text()?, input.text()?, input.text()?);
                Operation::Reconfig { joining, leaving, members, version: input.long()? }
            }
            opcode::ADD_WATCH => Operation::AddWatch { path: input.text()?, mode: input.int()? },
            opcode::CHECK_WATCHES => Operation::CheckWatches { path: input.text()?, kind: input.int()? },
            opcode::REMOVE_WATCHES => Operation::RemoveWatches { path: input.text()?, kind: input.int()? },
            opcode::SET_WATCHES | opcode::SET_WATCHES2 => Operation::set_watches(code, input)?,
            opcode::AUTH => {
                input.int()?; // The type, which is always 0.
                Operation::Auth { scheme: input.text()?, credentials: input.nullable()? }
            }
            opcode::SASL => Operation::Sasl(input.nullable()?),
            opcode::WHO_AM_I => Operation::WhoAmI,
            opcode::CLOSE_SESSION => Operation::CloseSession,
            _ => Operation::Unknown(code),
        })
    }

    fn create(code: i32, input: &mut Input<'a>) -> Result<Self, Malformed> {
        Ok(Operation::Create {
            opcode: code,
            path: input.text()?,
            data: input.nullable()?,
            acl: input.list(Access::decode)?,
            mode: input.int()?,
            ttl_ms: if code == opcode::CREATE_TTL { input.long()? } else { 0 },
        })
    }

    fn set_watches(code: i32, input: &mut Input<'a>) -> Result<Self, Malformed> {
        let (seen, mut paths) = (input.long()?, || input.list(Input::text));
        let (data, exist, children) = (paths()?, paths()?, paths()?);
        let persistent = if code == opcode::SET_WATCHES2 { Some([paths()?, paths()?]) } else { None };
        Ok(Operation::SetWatches { seen, data, exist, children, persistent })
    }

    /// The path with which the request begins, if it does.
    fn leading_path(&self) -> Option<&'a str> {
        match self {
            Operation::Create { path, .. }
            | Operation::Delete { path, .. }
            | Operation::DeleteContainer(path)
            | Operation::Exists { path, .. }
            | Operation::GetData { path, .. }
            | Operation::SetData { path, .. }
            | Operation::GetAcl(path)
            | Operation::SetAcl { path, .. }
            | Operation::GetChildren { path, .. }
            | Operation::GetAllChildrenNumber(path)
            | Operation::GetEphemerals(path)
            | Operation::Sync(path)
            | Operation::Check { path, .. }
            | Operation::AddWatch { path, .. }
            | Operation::CheckWatches { path, .. }
            | Operation::RemoveWatches { path, .. } => Some(path),
            _ => None,
        }
    }
}

impl Encode for Operation<'_> {
    /// Appends the fields, without the opcode.
    fn encode(&self, out: &mut Vec<u8>) {
        self.leading_path().into_iter().for_each(|path| put_text(path, out));
        match self {
            Operation::Create { opcode, data, acl, mode, ttl_ms, .. } => {
                put_nullable(*data, out);
                put_list(acl, out, Access::encode);
                put_int(*mode, out);
                if *opcode == opcode::CREATE_TTL {
                    put_long(*ttl_ms, out);
                }
            }
            Operation::Delete { version: number, .. }
            | Operation::Check { version: number, .. }
            | Operation::AddWatch { mode: number, .. }
            | Operation::CheckWatches { kind: number, .. }
            | Operation::RemoveWatches { kind: number, .. } => put_int(*number, out),
            Operation::Exists { watch, .. }
            | Operation::GetData { watch, .. }
            | Operation::GetChildren { watch, .. } => out.push((*watch).into()),
            Operation::SetData { data, version, .. } => {
                put_nullable(*data, out);
                put_int(*version, out);
            }
            Operation::SetAcl { acl, version, .. } => {
                put_list(acl, out, Access::encode);
                put_int(*version, out);
            }
            Operation::Multi(operations) | Operation::MultiRead(operations) => put_all(operations, out),
            Operation::Reconfig { joining, leaving, members, version } => {
                [joining, leaving, members].into_iter().for_each(|servers| put_text(servers, out));
                put_long(*version, out);
            }
            Operation::SetWatches { seen, data, exist, children, persistent } => {
                put_long(*seen, out);
                for paths in [data, exist, children].into_iter().chain(persistent.iter().flatten()) {
                    put_list(paths, out, |path, out| put_text(path, out));
                }
            }
            Operation::Auth { scheme, credentials } => {
                put_int(0, out);
                put_text(scheme, out);
                put_nullable(*credentials, out);
            }
            Operation::Sasl(token) => put_nullable(*token, out),
            _ => {}
        }
    }
}

fn put_all(operations: &[Operation<'_>], out: &mut Vec<u8>) {
    for operation in operations {
        put_part(operation.opcode(), false, -1, out);
        operation.encode(out);
    }
    put_part(opcode::ERROR, true, -1, out);
}
