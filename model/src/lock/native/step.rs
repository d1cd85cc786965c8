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
        let status = state.standing(client);
        if status != Reply::Free {
            let is_same_share = state.share(client) == Some(share) || self.planted == Some(Defect::Misled);
            return if is_same_share { status } else { Reply::Unfit };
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

    /// Releases the client's share, if `token` is its fencing token.
    fn release(&self, state: &mut State, client: Client, token: Token) -> Reply {
        let is_holder = state.standing(client) == Reply::Holds(token);
        // The defect trusts the token, whichever client presents it.
        if self.planted == Some(Defect::L08) {
            state.holders.retain(|hold| hold.token != token);
        }
        if is_holder {
            leave(state, client);
        }
        state.standing(client)
    }

    /// Ends a session. If it has expired, a share that was acquired with a lock-delay stays blocked.
    fn end_session(&self, state: &mut State, client: Client, has_expired: bool) -> Reply {
        let starts_delay = if self.planted == Some(Defect::Swapped) { !has_expired } else { has_expired };
        if starts_delay {
            let holds = state.holders.iter().filter(|hold| hold.client == client && hold.is_delayed);
            state.delayed += holds.map(|hold| hold.share).sum::<u8>();
        }

        state.open.retain(|other| *other != client);
        if self.planted != Some(Defect::L13) {
            leave(state, client);
        }
        Reply::Nothing
    }

    /// Lets time pass. Once the timeout is over, limited waits and lock-delays end.
    fn elapse(&self, state: &mut State, is_over: bool) -> Reply {
        if is_over || self.planted == Some(Defect::Hasty) {
            state.queue.retain(|wait| !wait.is_limited);
            state.delayed = 0;
        }
        Reply::Nothing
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
                // `acquire` derives `is_limited` from `patience`.
                self.acquire(&mut next, Wait { client, share, is_limited: false, is_delayed }, patience)
            }
            Action::Release { client, token } => self.release(&mut next, client, token),
            Action::Cancel { client } => cancel(&mut next, client),
            Action::Close { client } | Action::Expire { client } => {
                let has_expired = matches!(action, Action::Expire { .. });
                self.end_session(&mut next, client, has_expired)
            }
            Action::Elapsed { is_over } => self.elapse(&mut next, is_over),
        };

        // Any request may unblock the first waiter. Two defects forget that for some requests.
        let skips_grant = match self.planted {
            Some(Defect::C03) => matches!(action, Action::Cancel { .. } | Action::Elapsed { .. }),
            Some(Defect::L09) => matches!(action, Action::Close { .. } | Action::Expire { .. }),
            _ => false,
        };
        if !skips_grant {
            self.grant(&mut next);
        }

        next.reply = Some(reply);
        next
    }
}

/// Ends the client's wait. A client that already holds the lock keeps it.
fn cancel(state: &mut State, client: Client) -> Reply {
    if state.standing(client) == Reply::Waits {
        leave(state, client);
    }
    state.standing(client)
}

/// Removes the client from the holders and the queue.
fn leave(state: &mut State, client: Client) {
    state.holders.retain(|hold| hold.client != client);
    state.queue.retain(|wait| wait.client != client);
}
