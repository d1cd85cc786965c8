//! One server's session timers act at the documented times, for uneven timeouts and ticks, as leader and as follower.

use quorate_core::lock::{
    Command, Entry, Event, Expiry, ExpiryConfig, ExpiryMessage, ExpiryRequest, ExpiryTimer, Notice,
    SessionId, SessionStatus,
};
use quorate_core_tests::lock::generate::{Generator, Mix};
use quorate_core_tests::lock::judge::Pair;
use quorate_core_tests::lock::kinds;
use quorate_core_tests::lock::model::Model;
use quorate_core_tests::runner::{Draw, Record, Verdict, check, same};
use quorate_machine::{Driver, NodeId, Output, RequestId};
use std::collections::BTreeMap;

const ME: NodeId = NodeId(0);
const TIMELY: &str = "LK-S10, LK-L2 the leader proposes an expiry at the first tick after a full timeout of silence, and a follower \
                      drops a client after a third of it without an acknowledgement";
const HEARTBEATS: &str =
    "LK-S11 a heartbeat counts only on the leader of its term, for a session that is not closing";

#[test]
fn session_timers_act_at_their_deadlines() {
    let situations = ["a proposed expiry ends its session", "a proposed expiry is void"];
    check(200, 120, &[kinds::EXPIRY, &[&situations]].concat(), |record, settings, steps| {
        let config = ExpiryConfig { tick_ms: settings.pick(&[500, 333, 1_000, 250, 2_000, 1]) };
        record.log(format_args!("{config:?}"));
        let driver = Driver::start_checked(&config, ME, &(), &mut Vec::new());
        let timers = Timers::new(config);
        let mut run = Run { record, config, pair: Pair::new(), driver, timers, proposed: Vec::new() };
        steps.iter().try_for_each(|step| run.step(&mut Draw::new(step)))
    });
}

struct Timer {
    timeout_ms: u64,
    touches: u64,
    /// The latest time at which the last sign of life can have arrived.
    heard_ms: u64,
    is_closing: bool,
    /// The latest time at which the oldest unacknowledged heartbeat can have been forwarded.
    forwarded_ms: Option<u64>,
}

/// The reference model. Whatever happens between two ticks may have happened just before the second.
struct Timers {
    tick_ms: u64,
    next_tick_ms: u64,
    term: u64,
    leader: Option<NodeId>,
    sessions: BTreeMap<SessionId, Timer>,
}

impl Timers {
    fn new(config: ExpiryConfig) -> Timers {
        Timers {
            tick_ms: config.tick_ms.into(),
            next_tick_ms: 0,
            term: 0,
            leader: None,
            sessions: BTreeMap::new(),
        }
    }

    /// Learns the sessions and the leader of a state. A server that has lost its quorum needs `has_quorum` or a new term to do the latter.
    fn learn(&mut self, model: &Model, has_quorum: bool) {
        let heard_ms = self.next_tick_ms;
        if model.term != self.term || (has_quorum && self.leader != model.leader) {
            for timer in self.sessions.values_mut() {
                (timer.heard_ms, timer.forwarded_ms) = (heard_ms, None);
                timer.is_closing &= model.term == self.term;
            }
            (self.term, self.leader) = (model.term, model.leader);
        }
        self.sessions.retain(|session, _| model.sessions.contains_key(session));
        for (session, open) in &model.sessions {
            let (timeout_ms, touches) = (open.timeout_ms.into(), open.touches);
            let new = Timer { timeout_ms, touches, heard_ms, is_closing: false, forwarded_ms: None };
            let timer = self.sessions.entry(*session).or_insert(new);
            if timer.touches != touches {
                (timer.touches, timer.heard_ms, timer.is_closing) = (touches, heard_ms, false);
            }
        }
    }

    fn tick(&mut self) -> Vec<Output<Expiry>> {
        let (now_ms, mut notices) = (self.next_tick_ms, Vec::new());
        self.next_tick_ms += self.tick_ms;
        for (&session, timer) in &mut self.sessions {
            if self.leader != Some(ME) {
                let late = timer.forwarded_ms.take_if(|sent_ms| 3 * (now_ms - *sent_ms) >= timer.timeout_ms);
                notices.extend(late.map(|_| Notice::Drop(session)));
            } else if !timer.is_closing && now_ms - timer.heard_ms >= timer.timeout_ms {
                timer.is_closing = true;
                notices.push(Notice::Expire { session, reign: self.term, touches: timer.touches });
            }
        }
        notices.into_iter().map(Output::Publish).chain([Output::SetTimer(ExpiryTimer)]).collect()
    }

    fn heartbeat(&mut self, session: SessionId, outputs: &mut Vec<Output<Expiry>>) -> SessionStatus {
        let Some(timer) = self.sessions.get_mut(&session).filter(|timer| !timer.is_closing) else {
            return SessionStatus::Over;
        };
        if self.leader == Some(ME) {
            timer.heard_ms = self.next_tick_ms;
            outputs.push(Output::Publish(Notice::Counted(session)));
        } else {
            timer.forwarded_ms = timer.forwarded_ms.or(Some(self.next_tick_ms));
            let message = ExpiryMessage::Life { session, reign: self.term };
            outputs.extend(self.leader.map(|to| Output::Send { to, message }));
        }
        SessionStatus::Lives
    }

    fn receive(&mut self, from: NodeId, message: ExpiryMessage) -> Vec<Output<Expiry>> {
        let mut outputs = Vec::new();
        match message {
            ExpiryMessage::Life { session, reign } => {
                let is_mine = (reign, Some(ME)) == (self.term, self.leader);
                if is_mine && self.heartbeat(session, &mut outputs) == SessionStatus::Lives {
                    outputs
                        .push(Output::Send { to: from, message: ExpiryMessage::Counted { session, reign } });
                }
            }
            ExpiryMessage::Counted { session, reign } => {
                if let Some(timer) = self.sessions.get_mut(&session).filter(|_| reign == self.term) {
                    timer.forwarded_ms = None;
                }
            }
        }
        outputs
    }
}

struct Run<'r> {
    record: &'r Record,
    config: ExpiryConfig,
    pair: Pair,
    driver: Driver<Expiry>,
    timers: Timers,
    /// The expiries that the server has proposed, and the log has not yet applied.
    proposed: Vec<Notice>,
}

impl Run<'_> {
    fn step(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let session = Generator { draw, model: &self.pair.model }.session();
        match draw.below(32) {
            0..=9 => self.tick()?,
            10..=18 => {
                let entry = Generator { draw, model: &self.pair.model }.entry(Mix { writes: 1, locks: 1 });
                self.apply(&entry)?;
            }
            19..=22 => self.heartbeat(session)?,
            23..=26 => self.receive(draw, session)?,
            27..=28 => self.expire(draw)?,
            29 => {
                self.announce(Event::Alone)?;
                self.timers.leader = None;
            }
            _ => self.catch_up(draw)?,
        }
        let expiry = self.driver.machine();
        let is_closing = self.timers.sessions.get(&session).is_some_and(|timer| timer.is_closing);
        same(
            HEARTBEATS,
            (expiry.leads(), expiry.is_closing(session)),
            (self.timers.leader == Some(ME), is_closing),
        )
    }

    fn tick(&mut self) -> Verdict {
        self.record.log(format_args!("tick"));
        let mut found = Vec::new();
        self.driver.timer(ExpiryTimer, &mut found);
        let expected = self.timers.tick();
        self.compare(TIMELY, found, expected)
    }

    fn heartbeat(&mut self, session: SessionId) -> Verdict {
        let mut expected = Vec::new();
        let response = self.timers.heartbeat(session, &mut expected);
        expected.push(Output::Reply { id: RequestId(7), response });
        self.record.saw(&response);
        self.request(ExpiryRequest::Life(session), expected)
    }

    fn receive(&mut self, draw: &mut Draw<'_>, session: SessionId) -> Verdict {
        let reign = if draw.one_in(3) { draw.around(self.timers.term) } else { self.timers.term };
        let message =
            draw.pick(&[ExpiryMessage::Life { session, reign }, ExpiryMessage::Counted { session, reign }]);
        let (from, mut found) = (NodeId(draw.pick(&[1, 2])), Vec::new());
        self.record.saw(&message);
        self.record.log(format_args!("from {from}: {message:?}"));
        self.driver.message(from, message, &mut found);
        let expected = self.timers.receive(from, message);
        self.compare(HEARTBEATS, found, expected)
    }

    /// Applies the oldest proposed expiry.
    fn expire(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let Some(&notice @ Notice::Expire { session, reign, touches }) = self.proposed.first() else {
            return Ok(());
        };
        self.proposed.remove(0);
        let at_ms = Generator { draw, model: &self.pair.model }.time_ms();
        let command = Command::Expire { session, reign, touches, at_ms };
        same("LK-S18 an expiry carries the leader's clock", notice.command(at_ms).as_ref(), Some(&command))?;
        self.apply(&Entry::Tree(command))?;
        self.record.reach("a proposed expiry ends its session", !self.pair.model.events.is_empty());
        self.record.reach("a proposed expiry is void", self.pair.model.sessions.contains_key(&session));
        Ok(())
    }

    fn apply(&mut self, entry: &Entry) -> Verdict {
        let output = self.pair.apply(self.record, entry)?;
        self.timers.learn(&self.pair.model, false);
        entry.event(&output, &self.pair.service.tree).map_or(Ok(()), |event| self.announce(event))
    }

    /// Skips some entries, as a snapshot does, and may restart the server.
    fn catch_up(&mut self, draw: &mut Draw<'_>) -> Verdict {
        if draw.one_in(4) {
            self.record.log(format_args!("restart"));
            self.driver = Driver::start_checked(&self.config, ME, &(), &mut Vec::new());
            self.timers = Timers::new(self.config);
        }
        self.record.log(format_args!("catch up"));
        for _ in 0..draw.below(4) {
            let entry = Generator { draw, model: &self.pair.model }.entry(Mix { writes: 1, locks: 1 });
            self.pair.apply(self.record, &entry)?;
        }
        self.timers.learn(&self.pair.model, true);
        let events = self.driver.machine().behind(&self.pair.service.tree);
        events.into_iter().try_for_each(|event| self.announce(event))
    }

    fn announce(&mut self, event: Event) -> Verdict {
        self.record.saw(&event);
        self.request(ExpiryRequest::Log(event), Vec::new())
    }

    fn request(&mut self, request: ExpiryRequest, expected: Vec<Output<Expiry>>) -> Verdict {
        self.record.saw(&request);
        self.record.log(format_args!("{request:?}"));
        let mut found = Vec::new();
        self.driver.request(RequestId(7), request, &mut found);
        self.compare(HEARTBEATS, found, expected)
    }

    fn compare(
        &mut self,
        property: &str,
        found: Vec<Output<Expiry>>,
        expected: Vec<Output<Expiry>>,
    ) -> Verdict {
        for output in &found {
            if let Output::Publish(notice) = output {
                self.record.saw(notice);
                self.proposed.extend(matches!(notice, Notice::Expire { .. }).then_some(*notice));
            }
        }
        same(property, found, expected)
    }
}
