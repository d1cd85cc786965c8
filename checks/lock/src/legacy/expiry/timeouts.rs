//! The conversion of timeouts into ticks, with two sessions whose timeouts need not be multiples of the tick.

use quorate::prelude::Model;
use quorate_core::lock::{Event, Expiry, ExpiryConfig, ExpiryRequest, ExpiryTimer, SessionId};
use quorate_machine::{Driver, NodeId, RequestId};
use quorate_spec::{Claims, Kind, Spec, Violation};
use serde::{Serialize, Serializer};

const TICK_MS: u32 = 70;
/// Less than a tick, and just below, at and above two ticks.
const TIMEOUTS_MS: [u32; 4] = [1, 139, 140, 141];
const SESSIONS: [SessionId; 2] = [SessionId(3), SessionId(8)];
const LEADER: NodeId = NodeId(0);

/// The expiry clock of a leader with two sessions.
pub(super) struct Timeouts;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct State {
    #[serde(serialize_with = "machine")]
    clock: Driver<Expiry>,
    timeouts_ms: [u32; 2],
    /// For each session, the ticks since its last heartbeat.
    ticks: [u32; 2],
}

fn machine<S: Serializer>(driver: &Driver<Expiry>, serializer: S) -> Result<S::Ok, S::Error> {
    driver.machine().serialize(serializer)
}

#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub(super) enum Action {
    Tick,
    Heartbeat(usize),
}

impl State {
    #[inline]
    fn new(timeouts_ms: [u32; 2]) -> State {
        let mut out = Vec::new();
        let mut clock = Driver::start(&ExpiryConfig { tick_ms: TICK_MS }, LEADER, &(), &mut out);
        let opened = [0, 1].map(|at| Event::Opened { session: SESSIONS[at], timeout_ms: timeouts_ms[at] });
        for event in opened.into_iter().chain([Event::Led { reign: 1, leader: LEADER }]) {
            clock.request(RequestId(0), ExpiryRequest::Log(event), &mut out);
        }
        State { clock, timeouts_ms, ticks: [0; 2] }
    }

    #[inline]
    fn is_closing(&self, at: usize) -> bool {
        self.clock.machine().is_closing(SESSIONS[at])
    }

    /// Whether the session's timeout has certainly passed. Its last heartbeat may have come just before a tick.
    #[inline]
    fn is_due(&self, at: usize) -> bool {
        self.ticks[at].saturating_sub(1) * TICK_MS >= self.timeouts_ms[at]
    }
}

impl Model for Timeouts {
    type State = State;
    type Action = Action;

    #[inline]
    fn init_states(&self) -> Vec<State> {
        TIMEOUTS_MS.into_iter().flat_map(|one| TIMEOUTS_MS.map(|other| State::new([one, other]))).collect()
    }

    #[inline]
    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::Tick, Action::Heartbeat(0), Action::Heartbeat(1)]);
    }

    #[inline]
    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        // The run ends with the first expiry, or where that is overdue.
        if (0..2).any(|at| state.is_closing(at) || state.is_due(at)) {
            return None;
        }
        let (mut next, mut out) = (state.clone(), Vec::new());
        match action {
            Action::Tick => {
                next.ticks = state.ticks.map(|ticks| ticks + 1);
                next.clock.timer(ExpiryTimer, &mut out);
            }
            Action::Heartbeat(at) => {
                next.ticks[at] = 0;
                next.clock.request(RequestId(0), ExpiryRequest::Life(SESSIONS[at]), &mut out);
            }
        }
        Some(next)
    }
}

impl Spec for Timeouts {
    #[inline]
    fn runs_code(&self) -> bool {
        true
    }

    #[inline]
    fn bounds(&self) -> String {
        format!("2 sessions, ticks of {TICK_MS} ms, timeouts of {TIMEOUTS_MS:?} ms, until the first expiry")
    }

    #[inline]
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Tick"), Kind("Heartbeat")]
    }

    #[inline]
    fn kind(&self, action: &Action) -> Kind {
        Kind(if *action == Action::Tick { "Tick" } else { "Heartbeat" })
    }

    #[inline]
    fn claims(&self, claims: &mut Claims<Self>) {
        let early = "no premature expiry: the whole ticks since a session's last heartbeat cover its timeout";
        let late = "timely expiry: an expiry is proposed as soon as whole ticks of silence cover the timeout";
        claims
            .always("LK-S10", early, |_, state| (0..2).all(|at| !state.is_closing(at) || state.is_due(at)))
            .because(why_mistimed)
            .when(|_, state| (0..2).any(|at| state.is_closing(at)))
            .always("LK-L2", late, |_, state| (0..2).all(|at| !state.is_due(at) || state.is_closing(at)))
            .because(why_mistimed)
            .when(|_, state| (0..2).any(|at| state.is_due(at)));
    }
}

#[inline]
fn why_mistimed(run: &Violation<Timeouts>) -> Option<String> {
    let state = run.last;
    let at = (0..2).find(|at| state.is_closing(*at) != state.is_due(*at))?;
    let how = if state.is_closing(at) { "already" } else { "not yet" };
    Some(format!(
        "the expiry of a session with a timeout of {} ms is {how} proposed after {} ms of certain \
         silence",
        state.timeouts_ms[at],
        state.ticks[at].saturating_sub(1) * TICK_MS
    ))
}
