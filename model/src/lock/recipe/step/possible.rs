//! The actions that a search tries. `step.rs` decides which of them are enabled.

use crate::lock::recipe::Recipe;
use crate::lock::recipe::action::Action;
use crate::lock::recipe::state::{Phase, Server, State};

impl Recipe {
    /// Every action worth trying, in a fixed order.
    pub(in crate::lock::recipe) fn possible(&self, state: &State, actions: &mut Vec<Action>) {
        for (client, member) in state.members() {
            actions.extend(match member.phase {
                Phase::Idle => vec![Action::Create(client)],
                Phase::Asked(_) if self.losses > 0 => vec![Action::List(client), Action::Lose(client)],
                Phase::Asked(_) => vec![Action::List(client)],
                Phase::Unsure => vec![Action::Retry(client)],
                Phase::Queued(_) => vec![Action::List(client)],
                Phase::Waiting { .. } => vec![Action::Notify(client)],
                Phase::Holding(_) => vec![Action::Write(client), Action::Release(client)],
                Phase::Done | Phase::Lost => Vec::new(),
            });
            if self.expiries > 0 {
                actions.extend([Action::Expire(client), Action::Learn(client)]);
            }

            if self.moves > 0 {
                let others = (0..self.servers).map(Server).filter(|server| *server != member.server);
                actions.extend(others.map(|server| Action::Move(client, server)));
            }
        }

        if self.servers > 1 {
            actions.extend((0..self.servers).map(|server| Action::Apply(Server(server))));
        }
        if self.failovers > 0 {
            actions.push(Action::Failover);
        }
    }
}
