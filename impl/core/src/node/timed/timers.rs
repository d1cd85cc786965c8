//! Decides when the node's timers fire: its tick, and the election, heartbeat and resend timers of Paxos.
//!
//! The election timeout is long while the node hears from a leader, so that a slow disk or a long-running
//! step of the event loop causes no election. It becomes short once the node suspects that there is no
//! leader. The short timeout cannot depose a healthy leader: a campaign needs pre-votes from a quorum, and a
//! voter grants a pre-vote only if its own election timer has fired since it last heard from the leader.

use crate::node::{Config, Node, Notice, Timer, Timing};
use crate::paxos::{self, ReplicaRole, TimerKind};
use quorate_machine::NodeId;
use std::hash::BuildHasher;
use std::ops::Range;

const QUICK_ELECTION_MS: Range<u64> = 20..100;
/// The number of election attempts after which the short election timeout doubles. It doubles at most
/// `MAX_DOUBLINGS` times.
const ATTEMPTS_PER_DOUBLING: u32 = 5;
const MAX_DOUBLINGS: u32 = 3;
/// If a timer is overdue by at least this many milliseconds, the process is considered to have stalled.
const STALL_MS: u64 = 250;
/// After a stall, the election timer is postponed by this many milliseconds, so that messages from the leader
/// (or, on a leader, from its followers) can arrive first.
const GRACE_MS: u64 = 500;

const ELECTION: Timer = Timer::Log(TimerKind::Election);
const RESEND: Timer = Timer::Log(TimerKind::Resend);

/// The timers of one [`Node`]. The program that runs the node must tell `Timers` when a peer connects or
/// disconnects, and when the node publishes a `Notice`. These events can shorten the election timeout.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Timers {
    /// The armed timers with their deadlines.
    armed: Vec<(Timer, u64)>,
    tick_ms: u64,
    timing: Timing,
    seed: u64,
    draws: u64,
    /// The time at which the election timer was armed, and the random factor (in thousandths) by which
    /// `election_ms` was multiplied. `None` once the timer has been shortened because the leader is suspected
    /// to be down.
    election: Option<(u64, u64)>,
    /// The deadline with which the tick timer was last armed.
    last_tick: u64,
    /// The number of times that the short election timeout has been used. That timeout backs off
    /// exponentially as this count grows. The count is reset when the node hears from a leader, and by
    /// `retry_election`.
    attempts: u32,
    /// Whether the tick and the election timer were postponed after a stall, and no tick has fired since.
    is_recovering: bool,
    /// Whether the node is hearing from a leader or a candidate. An election timeout or a lost connection to
    /// the leader clears this flag.
    hears_leader: bool,
    /// Whether the node has armed its election timer since the last call of `before_messages`.
    has_armed_election: bool,
}

impl Timers {
    /// Timers whose jitter derives from `seed`.
    pub fn new(config: &Config, seed: u64, now: u64) -> Timers {
        Timers {
            armed: Vec::new(),
            tick_ms: config.tick_ms.into(),
            timing: config.timing,
            seed,
            draws: 0,
            election: None,
            last_tick: now,
            attempts: 0,
            is_recovering: false,
            hears_leader: false,
            has_armed_election: false,
        }
    }

    /// Arms a timer. The election timer gets its normal timeout, a random duration between `election_ms` and
    /// twice `election_ms`.
    pub fn set(&mut self, timer: Timer, now: u64) {
        let deadline = match timer {
            Timer::Tick => {
                // Ticks follow a fixed schedule, but missed ticks are skipped. Firing them in a burst would
                // expire sessions early.
                let scheduled = self.last_tick + self.tick_ms;
                self.last_tick = if scheduled > now { scheduled } else { now + self.tick_ms };
                self.last_tick
            }
            ELECTION => {
                let factor = self.draw(1_000..2_000);
                self.has_armed_election = true;
                self.election = Some((now, factor));
                now + election_ms(self.timing, factor)
            }
            RESEND => now + u64::from(self.timing.resend_ms),
            _ => now + u64::from(self.timing.heartbeat_ms),
        };
        self.cancel(timer);
        self.armed.push((timer, deadline));
    }

    /// Switches to the timer durations that the node has derived from its measured latencies. A running
    /// election timer is rescheduled to the new duration, unless it was shortened because the leader is
    /// suspected to be down. A running resend timer fires within the new resend timeout.
    pub fn adapt(&mut self, timing: Timing, now: u64) {
        let previous = std::mem::replace(&mut self.timing, timing);

        if let Some((_, deadline)) = self.armed.iter_mut().find(|(timer, _)| *timer == RESEND) {
            *deadline = (now + u64::from(timing.resend_ms)).min(*deadline);
        }

        if previous.election_ms != timing.election_ms
            && let Some((armed_at, factor)) = self.election
            && let Some((_, deadline)) = self.armed.iter_mut().find(|(timer, _)| *timer == ELECTION)
        {
            // When the deadline moves closer, keep it at least `GRACE_MS` in the future. A deadline in the
            // past would make `absorb_stall` conclude that the process had stalled, and a deadline that was
            // postponed after a stall must stay postponed.
            let earliest = (now + GRACE_MS).min(*deadline);
            *deadline = earliest.max(armed_at + election_ms(timing, factor));
        }
    }

    /// Disarms a timer.
    pub fn cancel(&mut self, timer: Timer) {
        self.armed.retain(|(armed, _)| *armed != timer);
    }

    /// When the next timer is due.
    pub fn next_deadline(&self) -> Option<u64> {
        self.armed.iter().map(|(_, deadline)| *deadline).min()
    }

    /// Detects that the process has stalled, and returns the stall's length. After a stall, the tick and the
    /// election timer are postponed. The server can then read the input that piled up in its sockets before
    /// it times out any peer or session. Further stalls are ignored until a tick has fired, because an
    /// overloaded server would otherwise postpone its tick for ever.
    pub fn absorb_stall(&mut self, now: u64) -> Option<u64> {
        let late = now.saturating_sub(self.next_deadline()?);
        if late < STALL_MS || self.is_recovering {
            return None;
        }

        self.is_recovering = true;
        self.last_tick = now + self.tick_ms;
        for (timer, deadline) in &mut self.armed {
            match *timer {
                Timer::Tick => *deadline = self.last_tick,
                ELECTION => *deadline = (now + GRACE_MS).max(*deadline),
                _ => {}
            }
        }
        Some(late)
    }

    /// Disarms and returns a timer that is due.
    pub fn pop_due(&mut self, now: u64) -> Option<Timer> {
        let index = self.armed.iter().position(|(_, deadline)| *deadline <= now)?;
        let (timer, _) = self.armed.remove(index);
        if timer == Timer::Tick {
            self.is_recovering = false;
        }
        Some(timer)
    }

    /// Restarts every timer after the node has replayed its log, so that the replay time does not count as a
    /// stall. Also shortens the first election timeout, because no leader is known yet.
    pub fn started(&mut self, node: &Node, now: u64) {
        self.last_tick = now;
        for (timer, _) in std::mem::take(&mut self.armed) {
            self.set(timer, now);
        }
        self.suspect_leader(node, now);
    }

    /// Whether the node is hearing from a leader or a candidate.
    pub fn hears_leader(&self) -> bool {
        self.hears_leader
    }

    /// Call this before delivering a peer's messages to the node.
    pub fn before_messages(&mut self) {
        self.has_armed_election = false;
    }

    /// Call this after delivering a peer's messages to the node. If the node restarted its election timer
    /// meanwhile, the messages came from a leader or a candidate.
    pub fn after_messages(&mut self) {
        if self.has_armed_election {
            self.hears_leader = true;
            self.attempts = 0;
        }
    }

    /// Call this after the node has handled a timer. After an election timeout, a follower's next election
    /// timeout is short.
    pub fn fired(&mut self, timer: Timer, node: &Node, now: u64) {
        if timer != ELECTION {
            return;
        }
        self.suspect_leader(node, now);

        // A sole voter stays a follower if it is stopping or its disk is full. Its timer would then fire without end.
        if let Some((_, deadline)) = self.armed.iter_mut().find(|(timer, _)| *timer == ELECTION) {
            *deadline = (now + QUICK_ELECTION_MS.start).max(*deadline);
        }
    }

    /// Call this when a peer has connected. If the node is not hearing from a leader, it soon starts an
    /// election.
    pub fn peer_connected(&mut self, node: &Node, now: u64) {
        self.retry_election(node, now);
    }

    /// Call this when the connection to a peer is lost. If the peer was the current leader, shortens the
    /// election timeout and returns true.
    pub fn peer_lost(&mut self, peer: NodeId, node: &Node, now: u64) -> bool {
        let was_leader = self.hears_leader && node.leader() == Some(peer);
        if was_leader {
            self.suspect_leader(node, now);
        }
        was_leader
    }

    /// Call this for each notice that the node publishes. A membership change always shortens a follower's
    /// election timeout. The notice `Admitted`, which says that the node may now vote, shortens it only if
    /// the node is not hearing from a leader or a candidate.
    pub fn noticed(&mut self, notice: &Notice, node: &Node, now: u64) {
        match notice {
            Notice::Log(paxos::Notice::Admitted) => self.retry_election(node, now),
            Notice::Reconfigured(_) => {
                self.hears_leader = false;
                self.retry_election(node, now);
            }
            _ => {}
        }
    }

    /// Resets the election backoff and shortens the election timeout, unless the node is hearing from a
    /// leader.
    fn retry_election(&mut self, node: &Node, now: u64) {
        if !self.hears_leader {
            self.attempts = 0;
            self.suspect_leader(node, now);
        }
    }

    /// Shortens a follower's election timeout. A candidate or a leader keeps the long timeout, because its
    /// peers must sync their disks before they reply to it.
    fn suspect_leader(&mut self, node: &Node, now: u64) {
        let replica = node.replica();
        if replica.standing() != ReplicaRole::Follower {
            return;
        }

        self.hears_leader = false;
        // A sole voter has no rival, and needs no random delay.
        if replica.config().replicas == 1 {
            self.fire_election_by(now);
        } else {
            self.hasten_election(now);
        }
    }

    /// Moves the election deadline to a short random delay from now. The normal election timeout applies
    /// again when the node next arms the timer.
    fn hasten_election(&mut self, now: u64) {
        let doublings = (self.attempts / ATTEMPTS_PER_DOUBLING).min(MAX_DOUBLINGS);
        self.attempts = self.attempts.saturating_add(1);

        let wait_ms = self.draw(QUICK_ELECTION_MS) << doublings;
        self.fire_election_by(now + wait_ms);
    }

    fn fire_election_by(&mut self, latest: u64) {
        self.election = None;
        if let Some((_, deadline)) = self.armed.iter_mut().find(|(timer, _)| *timer == ELECTION) {
            *deadline = latest.min(*deadline);
        }
    }

    fn draw(&mut self, range: Range<u64>) -> u64 {
        self.draws += 1;
        let random = foldhash::quality::FixedState::default().hash_one((self.seed, self.draws));
        range.start + random % (range.end - range.start)
    }
}

/// The normal election timeout: `timing.election_ms` multiplied by the random `factor`, which is given in
/// thousandths.
fn election_ms(timing: Timing, factor: u64) -> u64 {
    u64::from(timing.election_ms) * factor / 1_000
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Timers with a tick of 100 ms that was armed at 0 ms.
    fn ticking() -> Timers {
        let mut timers = Timers::new(&Config::new(3), 7, 0);
        timers.set(Timer::Tick, 0);
        timers
    }

    /// Handles the timers as the server's event loop does when it wakes at `now`. Returns the timers that
    /// fire.
    fn wake(timers: &mut Timers, now: u64) -> Vec<Timer> {
        timers.absorb_stall(now);
        let fire = || timers.pop_due(now).inspect(|timer| timers.set(*timer, now));
        std::iter::from_fn(fire).collect()
    }

    #[test]
    fn late_ticks_keep_their_schedule() {
        let mut timers = ticking();
        for tick in 1..100 {
            assert_eq!(wake(&mut timers, tick * 100 + 30), [Timer::Tick]);
            assert_eq!(timers.next_deadline(), Some(tick * 100 + 100));
        }
    }

    #[test]
    fn missed_ticks_are_not_made_up_for() {
        let mut timers = ticking();
        assert_eq!(wake(&mut timers, 340), [Timer::Tick]);
        assert_eq!(timers.next_deadline(), Some(440));
    }

    #[test]
    fn after_a_stall_heartbeats_go_out_at_once_but_ticks_and_elections_wait_for_input() {
        let mut timers = ticking();
        let heartbeat = Timer::Log(TimerKind::Heartbeat);
        timers.set(heartbeat, 0);
        timers.set(ELECTION, 0);
        assert_eq!(wake(&mut timers, 60_000), [heartbeat]);
        timers.cancel(heartbeat);
        for ms in [60_100, 60_200, 60_300, 60_400] {
            assert_eq!(wake(&mut timers, ms), [Timer::Tick]);
        }
        assert!(wake(&mut timers, 60_500).contains(&ELECTION));
    }

    #[test]
    fn a_server_that_always_stalls_still_ticks() {
        let mut timers = ticking();
        assert_eq!((1..=10).map(|second| wake(&mut timers, second * 1000).len()).sum::<usize>(), 5);
    }

    #[test]
    fn a_running_election_timer_adapts_unless_it_was_hastened() {
        let mut timers = ticking();
        let slow = Timing { election_ms: 5_000, ..Timing::default() };

        timers.set(ELECTION, 0);
        timers.adapt(slow, 50);
        assert_eq!(timers.pop_due(100), Some(Timer::Tick), "the tick never adapts");
        assert!((5_000..=10_000).contains(&timers.next_deadline().unwrap()));

        timers.adapt(Timing::default(), 100);
        assert!((1_000..=2_000).contains(&timers.next_deadline().unwrap()));

        timers.hasten_election(100);
        timers.adapt(slow, 100);
        assert_eq!(timers.pop_due(200), Some(ELECTION));
    }

    #[test]
    fn a_running_resend_timer_is_shortened_only_when_the_links_become_faster() {
        let mut timers = Timers::new(&Config::new(3), 7, 0);
        let slow = Timing { resend_ms: 10_000, ..Timing::default() };

        timers.adapt(slow, 0);
        timers.set(RESEND, 0);
        timers.adapt(slow, 100);
        assert_eq!(timers.next_deadline(), Some(10_000));

        timers.adapt(Timing::default(), 200);
        assert_eq!(timers.next_deadline(), Some(450));
    }

    #[test]
    fn a_hastened_election_comes_within_100_ms_and_then_backs_off() {
        let now = 0;
        let mut timers = Timers::new(&Config::new(3), 7, now);
        let wait_ms = |timers: &Timers| timers.next_deadline().unwrap() - now;
        for attempt in 0..100 {
            timers.set(ELECTION, now);
            assert!((1000..2000).contains(&wait_ms(&timers)));
            timers.hasten_election(now);
            let expected = if attempt < 5 {
                20..100
            } else if attempt < 15 {
                40..400
            } else {
                160..800
            };
            assert!(expected.contains(&wait_ms(&timers)), "attempt {attempt}: {} ms", wait_ms(&timers));
        }
        timers.attempts = 0;
        timers.hasten_election(now);
        assert!(wait_ms(&timers) < 100);
    }
}
