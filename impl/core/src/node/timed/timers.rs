//! The durations of the node's timers. Callers pass the current time, so tests need no clock.
//!
//! The election timer is long while a leader is heard, so that a slow disk or a long step causes no election. It is short once there is
//! reason to think that nobody leads. That cannot depose a healthy leader: a campaign needs the pre-votes of a quorum, and a voter grants
//! one only if its own timer has fired since it last heard the leader.

use quorate_core::node::{Timer, Timing};
use quorate_core::paxos::TimerKind;
use std::ops::Range;
use std::time::Duration;
use tokio::time::Instant;

const QUICK_ELECTION_MS: Range<u64> = 20..100;
/// The quick timeout doubles after this many attempts, and at most `MAX_DOUBLINGS` times.
const ATTEMPTS_PER_DOUBLING: u32 = 5;
const MAX_DOUBLINGS: u32 = 3;
/// A timer that is this late shows that the process has stalled.
const STALL: Duration = Duration::from_millis(250);
/// After a stall, the time in which the leader, or a leader's quorum, can make itself heard.
const GRACE: Duration = Duration::from_millis(500);

pub(super) const ELECTION: Timer = Timer::Log(TimerKind::Election);

pub(super) struct Timers {
    /// The armed timers with their deadlines.
    armed: Vec<(Timer, Instant)>,
    tick: Duration,
    timing: Timing,
    /// While the election timer runs for its long timeout: when it was armed, and its random factor.
    election: Option<(Instant, f64)>,
    /// The deadline of the last tick that was armed.
    last_tick: Instant,
    /// The quick election timeouts since a leader was last heard, or a peer came up.
    attempts: u32,
    /// Whether timers were put off for a stall, and no tick has fired since.
    is_recovering: bool,
}

impl Timers {
    pub(super) fn new(tick: Duration, timing: Timing, now: Instant) -> Timers {
        Timers {
            armed: Vec::new(),
            tick,
            timing,
            election: None,
            last_tick: now,
            attempts: 0,
            is_recovering: false,
        }
    }

    /// Arms a timer. The election timer gets its long timeout.
    pub(super) fn set(&mut self, timer: Timer, now: Instant) {
        let deadline = match timer {
            Timer::Tick => {
                // Ticks keep their schedule, but those that were missed are not made up for: a burst would expire sessions early.
                let scheduled = self.last_tick + self.tick;
                self.last_tick = if scheduled > now { scheduled } else { now + self.tick };
                self.last_tick
            }
            ELECTION => {
                let factor = 1.0 + fastrand::f64();
                self.election = Some((now, factor));
                now + millis(self.timing.election_ms).mul_f64(factor)
            }
            Timer::Log(TimerKind::Resend) => now + millis(self.timing.resend_ms),
            _ => now + millis(self.timing.heartbeat_ms),
        };
        self.cancel(timer);
        self.armed.push((timer, deadline));
    }

    /// Adopts the node's adapted durations. A running election timer follows them, unless it was hastened.
    pub(super) fn adapt(&mut self, timing: Timing, now: Instant) {
        let previous = std::mem::replace(&mut self.timing, timing);

        if previous.election_ms != timing.election_ms
            && let Some((armed_at, factor)) = self.election
            && let Some((_, deadline)) = self.armed.iter_mut().find(|(timer, _)| *timer == ELECTION)
        {
            // A deadline in the past would look like a stall, and one that was put off for a stall must stay so.
            let earliest = (now + GRACE).min(*deadline);
            *deadline = earliest.max(armed_at + millis(timing.election_ms).mul_f64(factor));
        }
    }

    /// Starts every armed timer anew.
    pub(super) fn restart(&mut self, now: Instant) {
        self.last_tick = now;
        for (timer, _) in std::mem::take(&mut self.armed) {
            self.set(timer, now);
        }
    }

    pub(super) fn cancel(&mut self, timer: Timer) {
        self.armed.retain(|(armed, _)| *armed != timer);
    }

    /// Brings the election timer forward, until the node arms it again.
    pub(super) fn hasten_election(&mut self, now: Instant) {
        let doublings = (self.attempts / ATTEMPTS_PER_DOUBLING).min(MAX_DOUBLINGS);
        self.attempts = self.attempts.saturating_add(1);
        self.fire_election_by(now + Duration::from_millis(fastrand::u64(QUICK_ELECTION_MS) << doublings));
    }

    pub(super) fn fire_election_by(&mut self, latest: Instant) {
        self.election = None;
        if let Some((_, deadline)) = self.armed.iter_mut().find(|(timer, _)| *timer == ELECTION) {
            *deadline = latest.min(*deadline);
        }
    }

    pub(super) fn reset_backoff(&mut self) {
        self.attempts = 0;
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.armed.iter().map(|(_, deadline)| *deadline).min()
    }

    /// After a stall, puts off the timers that judge silence, so that the input that piled up in the sockets is read first. Returns the
    /// length of the stall. A tick fires between two calls that do so, or an overloaded server would never tick.
    pub(super) fn absorb_stall(&mut self, now: Instant) -> Option<Duration> {
        let late = now.saturating_duration_since(self.next_deadline()?);
        if late < STALL || self.is_recovering {
            return None;
        }

        self.is_recovering = true;
        self.last_tick = now + self.tick;
        for (timer, deadline) in &mut self.armed {
            match *timer {
                Timer::Tick => *deadline = self.last_tick,
                ELECTION => *deadline = (now + GRACE).max(*deadline),
                _ => {}
            }
        }
        Some(late)
    }

    /// Disarms and returns a timer that is due.
    pub(super) fn pop_due(&mut self, now: Instant) -> Option<Timer> {
        let index = self.armed.iter().position(|(_, deadline)| *deadline <= now)?;
        let (timer, _) = self.armed.remove(index);
        if timer == Timer::Tick {
            self.is_recovering = false;
        }
        Some(timer)
    }
}

fn millis(ms: u32) -> Duration {
    Duration::from_millis(ms.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Timers with a tick of 100 ms that was armed at 0 ms, and the instant of each millisecond.
    fn ticking() -> (Timers, impl Fn(u64) -> Instant) {
        let start = Instant::now();
        let mut timers = Timers::new(Duration::from_millis(100), Timing::default(), start);
        timers.set(Timer::Tick, start);
        (timers, move |ms| start + Duration::from_millis(ms))
    }

    /// Does what the engine does in a batch, and returns the timers that fire.
    fn wake(timers: &mut Timers, now: Instant) -> Vec<Timer> {
        timers.absorb_stall(now);
        let fire = || timers.pop_due(now).inspect(|timer| timers.set(*timer, now));
        std::iter::from_fn(fire).collect()
    }

    #[test]
    fn late_ticks_keep_their_schedule() {
        let (mut timers, at) = ticking();
        for tick in 1..100 {
            assert_eq!(wake(&mut timers, at(tick * 100 + 30)), [Timer::Tick]);
            assert_eq!(timers.next_deadline(), Some(at(tick * 100 + 100)));
        }
    }

    #[test]
    fn missed_ticks_are_not_made_up_for() {
        let (mut timers, at) = ticking();
        assert_eq!(wake(&mut timers, at(340)), [Timer::Tick]);
        assert_eq!(timers.next_deadline(), Some(at(440)));
    }

    #[test]
    fn after_a_stall_heartbeats_go_out_at_once_but_ticks_and_elections_wait_for_input() {
        let (mut timers, at) = ticking();
        let heartbeat = Timer::Log(TimerKind::Heartbeat);
        timers.set(heartbeat, at(0));
        timers.set(ELECTION, at(0));
        assert_eq!(wake(&mut timers, at(60_000)), [heartbeat]);
        timers.cancel(heartbeat);
        for ms in [60_100, 60_200, 60_300, 60_400] {
            assert_eq!(wake(&mut timers, at(ms)), [Timer::Tick]);
        }
        assert!(wake(&mut timers, at(60_500)).contains(&ELECTION));
    }

    #[test]
    fn a_server_that_always_stalls_still_ticks() {
        let (mut timers, at) = ticking();
        assert_eq!((1..=10).map(|second| wake(&mut timers, at(second * 1000)).len()).sum::<usize>(), 5);
    }

    #[test]
    fn a_running_election_timer_adapts_unless_it_was_hastened() {
        let (mut timers, at) = ticking();
        let mut slow = Timing::default();
        slow.election_ms = 5_000;

        timers.set(ELECTION, at(0));
        timers.adapt(slow, at(50));
        assert_eq!(timers.pop_due(at(100)), Some(Timer::Tick), "the tick never adapts");
        assert!((at(5_000)..=at(10_000)).contains(&timers.next_deadline().unwrap()));

        timers.adapt(Timing::default(), at(100));
        assert!((at(1_000)..=at(2_000)).contains(&timers.next_deadline().unwrap()));

        timers.hasten_election(at(100));
        timers.adapt(slow, at(100));
        assert_eq!(timers.pop_due(at(200)), Some(ELECTION));
    }

    #[test]
    fn a_hastened_election_comes_within_100_ms_and_then_backs_off() {
        let now = Instant::now();
        let mut timers = Timers::new(millis(100), Timing::default(), now);
        let wait_ms = |timers: &Timers| (timers.next_deadline().unwrap() - now).as_millis() as u64;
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
        timers.reset_backoff();
        timers.hasten_election(now);
        assert!(wait_ms(&timers) < 100);
    }
}
