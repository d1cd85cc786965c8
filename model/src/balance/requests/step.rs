//! The guard and the effect of every action.

use super::Requests;
use super::action::Action;
use super::planted::Defect;
use super::state::{Attempt, Client, Fate, Host, RETRY_COST, Request, State};
use crate::guard::require;

impl Requests {
    /// The state after `action`; `None` if it is not enabled. Search bounds do not apply here.
    pub(super) fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Begin { request, is_safe } => {
                let request = next.requests.get_mut(usize::from(request))?;
                require(request.client == Client::Absent)?;
                request.client = Client::Waiting;
                request.is_safe = is_safe;
            }
            Action::Try { request, host } => self.begin_attempt(&mut next, request.into(), host)?,
            Action::End { request, fate } => {
                let request = next.requests.get_mut(usize::from(request))?;
                require(request.running().is_some() && fate != Fate::Running)?;
                request.tries.last_mut().expect("a running request must have an attempt").fate = fate;
            }
            Action::Reply { request } => {
                let client = self.reply(state, state.requests.get(usize::from(request))?)?;
                next.requests[usize::from(request)].client = client;
            }
            Action::Expire { request } => self.close(&mut next, request, Client::Failed, Fate::Late)?,
            Action::Leave { request } => self.close(&mut next, request, Client::Gone, Fate::Abandoned)?,
        }
        Some(next)
    }

    /// Sends a request to `host`. A first attempt adds to the retry budget. A retry is paid from it, unless
    /// the attempt before it did not reach its host.
    fn begin_attempt(&self, state: &mut State, id: usize, host: Host) -> Option<()> {
        require(self.may_try(state, state.requests.get(id)?, host))?;

        let request = &mut state.requests[id];
        if request.tries.is_empty() {
            state.left = (state.left + u16::from(self.percent)).min(self.max_budget());
        } else if self.planted != Some(Defect::Unbounded) && !request.is_unreached() {
            state.left = state.left.saturating_sub(RETRY_COST);
        }

        request.tries.push(Attempt { host, fate: Fate::Running });
        Some(())
    }

    /// The cap of the retry budget, in hundredths of a retry.
    fn max_budget(&self) -> u16 {
        u16::from(self.burst.max(1)) * RETRY_COST
    }

    /// Whether the request may go to this host now. A first attempt always may. A retry needs a failure after
    /// which repeating is safe, an untried host, enough budget, and an attempt left.
    fn may_try(&self, state: &State, request: &Request, host: Host) -> bool {
        if request.client != Client::Waiting || host.0 >= self.hosts {
            return false;
        }
        let Some(last) = request.tries.last() else { return true };

        let may_repeat = match last.fate {
            Fate::Unreached => true,
            Fate::Broken | Fate::Late => request.is_safe || self.planted == Some(Defect::Executed),
            Fate::Running | Fate::Answered | Fate::Abandoned => false,
        };

        let is_untried = !request.has_tried(host) || self.planted == Some(Defect::B15);
        let has_budget =
            state.left >= RETRY_COST || request.is_unreached() || self.planted == Some(Defect::Unbounded);
        may_repeat && is_untried && has_budget && request.reached() < usize::from(self.tries)
    }

    /// Whether there is some host to which the request may be sent now.
    pub(super) fn may_try_any_host(&self, state: &State, request: &Request) -> bool {
        (0..self.hosts).any(|host| self.may_try(state, request, Host(host)))
    }

    /// The client's state after its reply: served, or failed once no further attempt is allowed. `None` if no
    /// reply is due.
    pub(super) fn reply(&self, state: &State, request: &Request) -> Option<Client> {
        if request.client != Client::Waiting {
            return None;
        }

        let last = request.tries.last()?;
        match last.fate {
            Fate::Running | Fate::Abandoned => None,
            Fate::Answered => Some(Client::Served),
            _ if self.planted != Some(Defect::Hasty) && self.may_try_any_host(state, request) => None,
            _ if self.planted == Some(Defect::Forgotten) => None,
            _ => Some(Client::Failed),
        }
    }

    /// Sets the final state of a request's client, and ends any attempt in flight with the outcome `fate`.
    fn close(&self, state: &mut State, request: u8, client: Client, fate: Fate) -> Option<()> {
        let request = state.requests.get_mut(usize::from(request))?;
        if request.client != Client::Waiting {
            return None;
        }

        request.client = client;
        if request.running().is_some() && self.planted != Some(Defect::B11) {
            request.tries.last_mut().expect("a running request must have an attempt").fate = fate;
        }
        Some(())
    }
}
