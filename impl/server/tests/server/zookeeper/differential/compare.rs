//! Compares two answers field by field. Zxids must have the same order, and times and session ids must correspond.

use super::draw::Request;
use super::{Both, excuses};
use quorate_server_fixtures::client::Answer;
use quorate_wire::zookeeper::{Connected, Response, Stat, frame, opcode};
use std::collections::BTreeMap;
use std::fmt::Debug;

/// The opcodes whose successful replies carry a zxid of their own.
const WRITES: [i32; 9] = [
    opcode::CREATE,
    opcode::CREATE2,
    opcode::CREATE_CONTAINER,
    opcode::CREATE_TTL,
    opcode::DELETE,
    opcode::SET_DATA,
    opcode::SET_ACL,
    opcode::MULTI,
    opcode::CLOSE_SESSION,
];

/// The most by which the two servers may differ in the time of a write. They execute it one after the other.
const CLOCK_MARGIN_MS: i64 = 120_000;

pub(super) struct Comparison {
    /// Our zxid and ZooKeeper's of each write. Both rise together.
    zxids: BTreeMap<i64, i64>,
    /// The time that we gave to each of our zxids.
    times: BTreeMap<i64, i64>,
    /// Our id and ZooKeeper's of each session.
    sessions: BTreeMap<i64, i64>,
}

fn same<T: PartialEq + Debug>(what: &str, [ours, theirs]: Both<T>) -> Result<(), String> {
    if ours == theirs {
        Ok(())
    } else {
        Err(format!("{what}:\n   quorated: {ours:?}\n  ZooKeeper: {theirs:?}"))
    }
}

impl Comparison {
    pub(super) fn new() -> Comparison {
        let origin = BTreeMap::from([(0, 0)]);
        Comparison { zxids: origin.clone(), times: origin.clone(), sessions: origin }
    }

    pub(super) fn handshakes(&mut self, replies: Both<&Connected>) {
        let [ours, theirs] = replies.map(|it| (it.timeout_ms, it.password.len(), it.read_only));
        assert_eq!(ours, theirs, "the replies to a handshake");
        let [ours, theirs] = replies.map(|it| it.session);
        assert_eq!(
            *self.sessions.entry(ours).or_insert(theirs),
            theirs,
            "ZooKeeper's id of the session {ours}"
        );
        assert_eq!(
            self.sessions.values().filter(|id| **id == theirs).count(),
            1,
            "a session has changed its id"
        );
    }

    /// `request` is `None` if ours is an event.
    pub(super) fn answers(
        &mut self,
        request: Option<&Request>,
        answers: Both<&Answer>,
    ) -> Result<(), String> {
        same("events", answers.map(Answer::event))?;
        let Some(request) = request else {
            let [ours, theirs] = answers;
            return same("the frames of an event", [&excuses::without_event_zxid(ours), theirs]);
        };
        if excuses::is_sasl_refusal(request, answers) {
            return Ok(());
        }
        same("xids and errors", answers.map(|answer| (answer.header.xid, answer.error())))?;
        let (zxids, error) = (answers.map(|answer| answer.header.zxid), answers[0].error());
        if error == 0 && WRITES.contains(&request.code) {
            self.write(zxids)?;
        } else {
            self.position(zxids)?;
        }
        if excuses::is_leftover(request, answers) {
            return Ok(());
        }
        if error != 0 {
            return same("the bodies of an error", answers.map(|answer| &answer.body));
        }
        let [(ours, our_stats), (theirs, their_stats)] = answers.map(|answer| {
            let (mut response, mut stats) = (answer.response(), Vec::new());
            assert_eq!(frame(&response)[4..], answer.body, "the codec must account for every byte");
            excuses::drop_create2_stats(request, &mut response);
            normalise(&mut response, &mut stats);
            (response, stats)
        });
        same("responses", [ours, theirs])?;
        our_stats.into_iter().zip(their_stats).try_for_each(|stats| self.stats(stats.into()))
    }

    pub(super) fn write(&mut self, [ours, theirs]: Both<i64>) -> Result<(), String> {
        let last = self.zxids.last_key_value().unwrap();
        if ours <= *last.0 || theirs <= *last.1 {
            return Err(format!("a write has the zxids {:?}, after {last:?}", (ours, theirs)));
        }
        self.zxids.insert(ours, theirs);
        Ok(())
    }

    /// Any other reply reflects the last write, unless both have a marker in place of a zxid.
    fn position(&self, zxids @ [ours, theirs]: Both<i64>) -> Result<(), String> {
        let last = self.zxids.last_key_value().unwrap();
        match ours >= *last.0 && theirs >= *last.1 {
            true => Ok(()),
            false if ours <= 0 => same("markers in place of zxids", zxids),
            false => Err(format!("a reply has the zxids {zxids:?}, after the write {last:?}")),
        }
    }

    fn stats(&mut self, [ours, theirs]: Both<Stat>) -> Result<(), String> {
        for (zxid, time, their_time) in
            [(ours.czxid, ours.ctime, theirs.ctime), (ours.mzxid, ours.mtime, theirs.mtime)]
        {
            let is_close = (time - their_time).abs() < CLOCK_MARGIN_MS;
            if *self.times.entry(zxid).or_insert(time) != time || !is_close {
                return Err(format!("implausible times in {ours:?}, beside {theirs:?}"));
            }
        }
        let zxid = |ours| self.zxids.get(&ours).copied().unwrap_or(-1);
        let translated = Stat {
            czxid: zxid(ours.czxid),
            mzxid: zxid(ours.mzxid),
            pzxid: zxid(ours.pzxid),
            ephemeral_owner: self.sessions.get(&ours.ephemeral_owner).copied().unwrap_or(-1),
            ctime: theirs.ctime,
            mtime: theirs.mtime,
            ..ours
        };
        same("stats, in ZooKeeper's numbers", [translated, theirs])
    }
}

/// Moves the stats out of a response, and sorts its lists.
fn normalise(response: &mut Response<'_>, stats: &mut Vec<Stat>) {
    excuses::sort_lists(response);
    match response {
        Response::Created(_, stat)
        | Response::Stat(stat)
        | Response::Data(_, stat)
        | Response::Acl(_, stat)
        | Response::Children(_, stat) => stats.push(std::mem::take(stat)),
        Response::Multi(results) => results.iter_mut().flatten().for_each(|(_, part)| normalise(part, stats)),
        _ => {}
    }
}
