//! A minimal ZooKeeper client, for ZooKeeper and for `quorated`.

use crate::protocol::{Frame, LARGE_VALUE, Protocol, Request, VALUE};
use anyhow::{Context, Result, ensure};
use quorate_wire::zookeeper::{
    Access, Connect, Connected, Header, Operation, Reply, append_frame, opcode, open,
};
use std::collections::VecDeque;

/// The greatest timeout that both servers grant. No session is idle for so long, so none needs pings.
const SESSION_TIMEOUT_MS: i32 = 40_000;

const HANDSHAKE_ID: u32 = 0;

#[derive(Default)]
pub(crate) struct Client {
    has_session: bool,
    last_xid: i32,
    unanswered: VecDeque<Header>,
}

impl Protocol for Client {
    fn open(&mut self, output: &mut Vec<u8>) -> Option<u32> {
        let connect = Connect { timeout_ms: SESSION_TIMEOUT_MS, password: vec![0; 16], ..Connect::default() };
        append_frame(&connect, output);
        Some(HANDSHAKE_ID)
    }

    fn send(&mut self, request: Request, path: &str, output: &mut Vec<u8>) -> Option<u32> {
        let data = Some(&VALUE[..]);
        let create = |mode| {
            let acl = vec![Access { permissions: 31, scheme: "world".to_owned(), id: "anyone".to_owned() }];
            Operation::Create { opcode: opcode::CREATE, path, data, acl, mode, ttl_ms: 0 }
        };
        let operation = match request {
            Request::Create => create(0),
            Request::CreateEphemeral => create(1),
            Request::Write => Operation::SetData { path, data, version: -1 },
            Request::Read => Operation::GetData { path, watch: false },
            Request::WriteLarge(bytes) => {
                Operation::SetData { path, data: Some(&LARGE_VALUE[..bytes]), version: -1 }
            }
            Request::List => Operation::GetChildren { path, watch: false, with_stat: true },
            Request::Close => Operation::CloseSession,
        };
        self.last_xid += 1;
        let header = Header { xid: self.last_xid, code: operation.opcode() };
        self.unanswered.push_back(header);
        append_frame(&(header, operation), output);
        Some(header.xid as u32)
    }

    fn receive(&mut self, input: &[u8], _: &mut Vec<u8>) -> Result<Option<Frame>> {
        let Some((length, rest)) = input.split_first_chunk() else { return Ok(None) };
        let Some(frame) = rest.get(..u32::from_be_bytes(*length) as usize) else { return Ok(None) };
        let bytes = length.len() + frame.len();
        if !std::mem::replace(&mut self.has_session, true) {
            ensure!(open::<Connected>(frame)?.0.timeout_ms > 0, "the server refused the session");
            return Ok(Some(Frame { bytes, reply: Some(HANDSHAKE_ID) }));
        }
        let (reply, _) = open::<Reply>(frame)?;
        let request = self.unanswered.pop_front().context("got a reply without a request")?;
        ensure!(
            (reply.xid, reply.error) == (request.xid, 0),
            "expected a success of {request:?}, got {reply:?}"
        );
        let is_read = matches!(request.code, opcode::GET_DATA | opcode::GET_CHILDREN2);
        ensure!(!is_read || frame.len() > VALUE.len(), "a read returned no value");
        Ok(Some(Frame { bytes, reply: Some(reply.xid as u32) }))
    }
}
