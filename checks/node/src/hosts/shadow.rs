//! Follows a site with the actions of the model `balance::hosts`.
//!
//! | the site | the model |
//! |---|---|
//! | a report, or a whole TTL without one | `Report` |
//! | a heartbeat is acknowledged, or an inventory is sent | ticks, which get the agent past a failed server |
//! | the catalog reports the host as failed, or the host has been dead for long | ticks, which fail the host exactly if its agent is down |
//! | the catalog revives the host, or stores another result | `Order`, of an inventory in flight |

use quorate::stateright::Model;
use quorate_model::balance::hosts::{Action, Hosts, State, TIMEOUT};

/// What the cluster's catalog shows of the host.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Shown {
    pub(super) is_alive: bool,
    pub(super) passes: bool,
    pub(super) has_session: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Shadow {
    state: State,
    shown: Shown,
    /// The result on the agent's disk.
    pub(super) disk_passes: bool,
    /// The actions of the site's last event.
    pub(super) actions: Vec<Action>,
}

impl Shadow {
    pub(super) fn new() -> Shadow {
        Shadow {
            state: Hosts::default().init_states().remove(0),
            shown: Shown { is_alive: true, passes: true, has_session: true },
            disk_passes: true,
            actions: Vec::new(),
        }
    }

    pub(super) fn fail_server(&mut self, server: u16) {
        self.take(Action::Fail(server as u8, server == 0));
    }

    pub(super) fn start_agent(&mut self) {
        self.take(Action::Start);
    }

    pub(super) fn stop_agent(&mut self) {
        self.take(Action::Stop);
    }

    pub(super) fn report(&mut self, passes: bool) {
        self.take(Action::Report(passes));
    }

    fn take(&mut self, action: Action) {
        self.state = Hosts::default().next_state(&self.state, action).expect("the model has no guards");
        self.actions.push(action);
    }

    pub(super) fn pass_time(&mut self) {
        for _ in 0..TIMEOUT {
            self.take(Action::Tick);
        }
    }

    pub(super) fn observe(&mut self, shown: Shown) {
        let before = std::mem::replace(&mut self.shown, shown);
        if before.is_alive && !shown.is_alive {
            self.pass_time();
        } else if before.is_alive != shown.is_alive || before.passes != shown.passes {
            self.take(self.state.ordering(shown.passes));
        }
    }

    /// The disk and the catalog are those of the production code.
    pub(super) fn abstraction(&self) -> State {
        let Shown { is_alive, passes, has_session } = self.shown;
        self.state.observed(self.disk_passes, is_alive, passes, has_session)
    }
}
