//! Guard and effect of every request.

use super::Native;
use super::action::Action;
use super::planted::Defect;
use super::state::{Client, Hold, Patience, Reply, State, Token, Wait};

impl Native {
    /// Grants the lock if there is enough capacity and the queue is empty. Otherwise the client may wait, and
    /// `grant` serves it later. A repeated request returns the client's current status.
    fn acquire(&self, state: &mut State, wait: Wait, patience: Patience) -> Reply {
        let Wait { client, share, is_delayed, .. } = wait;
        let standing = state.standing(client);
        if standing != Reply::Free {
            let is_same_share = state.share(client) == Some(share) || self.planted == Some(Defect::Misled);
            return if is_same_share { standing } else { Reply::Unfit };
        }

        let fits = state.taken() + share <= self.capacity || self.planted == Some(Defect::Taken);
        let is_grantable = fits && (state.queue.is_empty() || self.planted == Some(Defect::Barging));
        if is_grantable {
            state.holders.push(Hold { client, token: state.now, share, is_delayed });
        } else if patience != Patience::None {
            state.queue.push(Wait { is_limited: patience == Patience::Limited, ..wait });
        }
        state.standing(client)
    }

    /// Grants the lock to waiters in queue order, until the first waiter's share does not fit.
    fn grant(&self, state: &mut State) {
        while let Some(next) = state.queue.first().copied() {
            if state.taken() + next.share > self.capacity {
                return;
            }

            state.queue.remove(0);
            let Wait { client, share, is_delayed, .. } = next;
            let token = match self.planted {
                Some(Defect::L11) => Token(state.now.0 - 1),
                _ => state.now,
            };
            state.holders.push(Hold { client, token, share, is_delayed });
        }
    }

    /// The state after a request. Every request takes a log position and gets a reply.
    pub fn apply(&self, state: &State, action: Action) -> State {
        let mut next = state.clone();
        next.now.0 += 1;
        let reply = match action {
            Action::Acquire { client, .. } | Action::Release { client, .. } | Action::Cancel { client }
                if !next.open.contains(&client) =>
            {
                Reply::Expired
            }
            Action::Acquire { client, share, patience, is_delayed } => {
                self.acquire(&mut next, Wait { client, share, is_limited: false, is_delayed }, patience)
            }
            Action::Release { client, token } => {
                let is_own = next.standing(client) == Reply::Holds(token);
                if self.planted == Some(Defect::L08) {
                    next.holders.retain(|hold| hold.token != token);
                }
                if is_own {
                    leave(&mut next, client);
                }
                next.standing(client)
            }
            Action::Cancel { client } => {
                if next.standing(client) == Reply::Waits {
                    leave(&mut next, client);
                }
                next.standing(client)
            }
            Action::Close { client } | Action::Expire { client } => {
                let is_delayed =
                    matches!(action, Action::Expire { .. }) != (self.planted == Some(Defect::Swapped));
                let held = next.holders.iter().filter(|hold| hold.client == client && hold.is_delayed);
                let held: u8 = held.map(|hold| hold.share).sum();
                next.delayed += if is_delayed { held } else { 0 };
                next.open.retain(|other| *other != client);
                if self.planted != Some(Defect::L13) {
                    leave(&mut next, client);
                }
                Reply::Nothing
            }
            Action::Elapsed { is_over } => {
                if is_over || self.planted == Some(Defect::Hasty) {
                    next.queue.retain(|wait| !wait.is_limited);
                    next.delayed = 0;
                }
                Reply::Nothing
            }
        };

        let is_forgotten = match self.planted {
            Some(Defect::C03) => matches!(action, Action::Cancel { .. } | Action::Elapsed { .. }),
            Some(Defect::L09) => matches!(action, Action::Close { .. } | Action::Expire { .. }),
            _ => false,
        };

        if !is_forgotten {
            self.grant(&mut next);
        }
        next.reply = Some(reply);
        next
    }
}

fn leave(state: &mut State, client: Client) {
    state.holders.retain(|hold| hold.client != client);
    state.queue.retain(|wait| wait.client != client);
}
