//! The documented differences from ZooKeeper 3.8.0, each with the least that the comparison must overlook.
//!
//! These requests are not drawn, because ZooKeeper 3.8.0 has no sound answer to them, or ours is that of 3.9:
//!
//! * two classes of watch on one path of one connection (ZOOKEEPER-4466), and the watch types 4 and 5;
//! * a `check` outside a multi that succeeds, which ZooKeeper never answers;
//! * `createTTL` with another mode and a negative TTL; within a multi, a TTL mode under another opcode;
//! * a read of the empty path, which is an alias of the root there; null paths; texts that are not UTF-8; a truncated `auth` or `sasl`;
//! * `checkWatches` on a relative path, which ZooKeeper refuses as malformed while any client has a recursive watch;
//! * a sync or a watch on a path with a character above U+FFFF, which ZooKeeper sends back in invalid UTF-8;
//! * permissions above 255, and the opcode `createSession` within a session.

use super::draw::Request;
use quorate_server_fixtures::client::{Answer, EVENT_XID};
use quorate_wire::zookeeper::{Operation, Response, frame, opcode};

/// The batch as ZooKeeper gets it, given our errors. Where we refuse what ZooKeeper 3.8.0 answers, it gets a request that it refuses
/// exactly if we are right.
pub(super) fn for_zookeeper(batch: &[Request], errors: &[i32]) -> Vec<Request> {
    let mut errors = errors.iter();
    let translate = |request: &Request| {
        let error = if request.code == opcode::PING { 0 } else { *errors.next().unwrap() };
        let code = match (request.code, error) {
            // `exists` needs the right to read, as in 3.8.4.
            (opcode::EXISTS, -102) => opcode::GET_DATA,
            // `checkWatches` looks only at the caller's watches. ZooKeeper 3.8.0 finds those of any client.
            (opcode::CHECK_WATCHES, -121) => opcode::REMOVE_WATCHES,
            (code, _) => code,
        };
        Request { code, body: request.body.clone() }
    };
    batch.iter().map(translate).collect()
}

/// Whether ZooKeeper may get the second request before it has answered the first. We always do.
pub(super) fn may_pipeline(first: &Request, second: &Request) -> bool {
    // ZooKeeper judges the writes in flight by the old access list, and by the mode of a creation whose opcode overrides it.
    let misleads = matches!(
        first.operation(),
        Some(
            Operation::SetAcl { .. }
                | Operation::Create { opcode: opcode::CREATE_CONTAINER, mode: 1 | 3, .. }
        )
    );
    // It handles these ahead of the requests before them.
    let overtakes = matches!(
        second.operation(),
        Some(Operation::Auth { .. } | Operation::Sasl(_) | Operation::Unknown(_))
    );
    !misleads && !overtakes
}

/// We refuse SASL. A ZooKeeper without SASL reports success, and sends the same null token.
pub(super) fn is_sasl_refusal(request: &Request, [ours, theirs]: [&Answer; 2]) -> bool {
    request.code == opcode::SASL && (ours.error(), theirs.error()) == (-115, 0) && ours.body == theirs.body
}

/// When ZooKeeper refuses a multiRead of writes, an empty list of results follows the error. No client reads it.
pub(super) fn is_leftover(request: &Request, [ours, theirs]: [&Answer; 2]) -> bool {
    let empty_list = &frame(&Response::Multi(Vec::new()))[4..];
    (request.code, ours.error()) == (opcode::MULTI_READ, -5)
        && ours.body.is_empty()
        && theirs.body == empty_list
}

/// An event has the zxid of its write, as in 3.9.
pub(super) fn without_event_zxid(ours: &Answer) -> Answer {
    let mut event = ours.clone();
    event.header.zxid = -1;
    event
}

/// Within a multi, `create2` is answered with a stat, as in 3.9. ZooKeeper 3.8.0 has one only for a container.
pub(super) fn drop_create2_stats(request: &Request, response: &mut Response<'_>) {
    let Some(Operation::Multi(operations)) = request.operation() else { return };
    let Response::Multi(results) = response else { return };

    for (operation, result) in operations.iter().zip(results) {
        if let Operation::Create { opcode: opcode::CREATE2, mode: 0..=3, .. } = operation
            && let Ok((opcode::CREATE2, Response::Created(path, _))) = *result
        {
            *result = Ok((opcode::CREATE, Response::Path(path)));
        }
    }
}

/// `setWatches` reports no missed change of a node that the client may not read.
pub(super) fn drop_unreadable_events(theirs: &mut Vec<Answer>, unreadable: &[&String]) {
    theirs.retain(|answer| answer.event().is_none_or(|event| !unreadable.contains(&&event.path)));
}

/// ZooKeeper deletes the ephemeral nodes of a session in the order of a hash table. These events precede the last reply.
pub(super) fn sort_last_events(answers: &mut [Answer]) {
    let (_, before) = answers.split_last_mut().unwrap();
    let first = before.iter().rposition(|answer| answer.header.xid != EVENT_XID).map_or(0, |at| at + 1);
    before[first..].sort_by_key(Answer::event);
}

/// ZooKeeper lists names and identities in the order of a hash table. That order also decides how it expands the scheme `auth`, and it
/// keeps the duplicates that the expansion causes.
pub(super) fn sort_lists(response: &mut Response<'_>) {
    match response {
        Response::Names(names) | Response::Children(names, _) => names.sort_unstable(),
        Response::Identities(identities) => identities.sort_unstable(),
        Response::Acl(entries, _) => {
            for digests in entries.chunk_by_mut(|a, b| a.scheme == "digest" && b.scheme == "digest") {
                digests.sort_unstable();
            }
            let mut seen = Vec::new();
            entries.retain(|entry| {
                let is_duplicate = entry.scheme == "digest" && seen.contains(entry);
                seen.push(entry.clone());
                !is_duplicate
            });
        }
        _ => {}
    }
}
