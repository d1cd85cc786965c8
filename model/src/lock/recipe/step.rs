//! The steps of the lock recipe's model. Each action has a guard and an effect, and any enabled action may come next.
//!
//! A client appends a node to the queue (`create`), and lists the queue (`list`). If its node is the first, it holds the
//! lock. Otherwise it waits until its predecessor is gone (`notify`), and lists again.
//!
//! A `Defect` is a deliberate mistake, which a search must find. `self.require(condition, defect)` is a guard that the
//! defect waives. Without a defect, `self.has(..)` is false, and the calls named `plant…` do nothing. `mod.rs` explains
//! what is modelled.

mod possible;

use super::Recipe;
use super::action::Action;
use super::planted::Defect;
use super::state::{Client, Entry, Phase, Server, State, Token};
use crate::guard::require;

/// This file, to which traces link.
pub(super) const FILE: &str = file!();

impl Recipe {
    /// The state after `action`, or `None` if the action is not enabled.
    pub fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Create(client) => {
                require(phase(state, client) == Phase::Idle)?;
                self.create(&mut next, client);
            }
            Action::Lose(client) => self.lose(&mut next, client)?,
            Action::Retry(client) => self.retry(&mut next, client)?,
            Action::List(client) => self.list(&mut next, client)?,
            Action::Notify(client) => self.notify(&mut next, client)?,
            Action::Write(client) => self.write(&mut next, client)?,
            Action::Release(client) => self.release(&mut next, client)?,
            Action::Expire(client) => expire(&mut next, client)?,
            Action::Learn(client) => self.learn(&mut next, client)?,
            Action::Move(client, server) => self.relocate(&mut next, client, server)?,
            Action::Apply(server) => catch_up(&mut next, server)?,
            Action::Failover => failover(&mut next)?,
        }
        (next != *state).then_some(next)
    }

    /// Creates the client's node. The leader checks that the session is open when the write takes effect.
    fn create(&self, state: &mut State, client: Client) {
        if state.has_ended(client, state.end()) {
            set_phase(state, client, Phase::Lost);
        } else {
            let token = append(state, Entry::Create(client));
            set_phase(state, client, Phase::Asked(token));
        }
    }

    /// Lists the queue and watches the predecessor in one step: ZooKeeper sets the watch with the read.
    fn list(&self, state: &mut State, client: Client) -> Option<()> {
        let node = match phase(state, client) {
            // A server sends the reply only after it has applied the node's creation.
            Phase::Asked(node) if state.view(client) > node.0 => node,
            Phase::Queued(node) => node,
            _ => return None,
        };

        let upto = state.view(client);
        let queue: Vec<Token> = state.queue(upto).map(|(token, _)| token).collect();
        state.clients[usize::from(client.0)].seen = upto;

        let predecessor = queue.iter().copied().filter(|other| *other < node).max();
        let exists = queue.contains(&node) || self.has(Defect::HoldsWithoutNode);
        // The client has not deleted its node, so a missing node means that its session has ended.
        if !exists {
            set_phase(state, client, Phase::Lost);
        } else if let Some(before) = predecessor {
            set_phase(state, client, Phase::Waiting { node, before });
        } else {
            self.grant(state, client, node);
        }
        Some(())
    }

    fn grant(&self, state: &mut State, client: Client, node: Token) {
        state.granted = state.granted.max(Some(self.token(node)));
        set_phase(state, client, Phase::Holding(node));
    }

    /// Delivers the watch event, after which the client must list the queue again. The deleted node may have
    /// belonged to an expired waiter rather than to the holder.
    fn notify(&self, state: &mut State, client: Client) -> Option<()> {
        let Phase::Waiting { node, before } = phase(state, client) else { return None };
        require(!state.exists(before, state.view(client)))?;

        if self.has(Defect::HoldsWithoutListing) {
            self.grant(state, client, node);
        } else {
            set_phase(state, client, Phase::Queued(node));
        }
        Some(())
    }

    /// Loses the reply to the client's create request.
    fn lose(&self, state: &mut State, client: Client) -> Option<()> {
        require(matches!(phase(state, client), Phase::Asked(_)))?;
        state.losses = state.losses.checked_sub(1)?;
        set_phase(state, client, Phase::Unsure);
        Some(())
    }

    /// Looks for the client's node after a lost reply; a node's name identifies its owner. The client first
    /// makes its server catch up with the leader (`sync`). Otherwise a lagging server might not show the node
    /// yet.
    fn retry(&self, state: &mut State, client: Client) -> Option<()> {
        require(phase(state, client) == Phase::Unsure)?;
        if self.has(Defect::CreatesSecondNode) {
            self.create(state, client);
            return Some(());
        }

        let upto = if self.has(Defect::LooksWithoutSync) { state.view(client) } else { sync(state, client) };
        let node = state.queue(upto).find(|(_, owner)| *owner == client);

        match node {
            Some((token, _)) => set_phase(state, client, Phase::Queued(token)),
            None if state.has_ended(client, upto) => set_phase(state, client, Phase::Lost),
            None => self.create(state, client),
        }
        Some(())
    }

    /// The fencing token of a client that holds the lock through `node`.
    pub(super) fn token(&self, node: Token) -> Token {
        self.planted_token(node).unwrap_or(node)
    }

    /// Writes to the guarded resource, which refuses a token smaller than one that it has already accepted.
    fn write(&self, state: &mut State, client: Client) -> Option<()> {
        let Phase::Holding(node) = phase(state, client) else { return None };
        let token = self.token(node);
        self.require(state.accepted.is_none_or(|accepted| accepted <= token), Defect::AcceptsAnyToken)?;

        state.accepted = Some(token);
        Some(())
    }

    /// Releases the lock. A holder whose session has ended gets an error, and so knows that others may have
    /// held the lock since.
    fn release(&self, state: &mut State, client: Client) -> Option<()> {
        let Phase::Holding(node) = phase(state, client) else { return None };
        let has_ended = state.has_ended(client, state.end());
        if !has_ended && !self.has(Defect::ReleaseLeavesNode) {
            append(state, Entry::Delete(node));
        }

        let is_notified = has_ended && !self.has(Defect::HidesExpiry);
        set_phase(state, client, if is_notified { Phase::Lost } else { Phase::Done });
        Some(())
    }

    /// The client learns from its server that its session has ended.
    fn learn(&self, state: &mut State, client: Client) -> Option<()> {
        let is_over = matches!(phase(state, client), Phase::Done | Phase::Lost);
        require(!is_over && state.has_ended(client, state.view(client)))?;

        set_phase(state, client, Phase::Lost);
        Some(())
    }

    /// Moves a client to another server. The server refuses the client if it lags behind what the client has
    /// seen. Otherwise the client registers its watches again, and is notified at once of the changes that it
    /// missed.
    fn relocate(&self, state: &mut State, client: Client, server: Server) -> Option<()> {
        let member = &mut state.clients[usize::from(client.0)];
        self.require(state.servers[usize::from(server.0)] >= member.seen, Defect::MovesToLaggingServer)?;

        state.moves = state.moves.checked_sub(1)?;
        member.server = server;
        self.plant_in_move(member);
        Some(())
    }
}

fn phase(state: &State, client: Client) -> Phase {
    state.clients[usize::from(client.0)].phase
}

pub(super) fn set_phase(state: &mut State, client: Client, phase: Phase) {
    state.clients[usize::from(client.0)].phase = phase;
}

/// Appends an entry to the log, and returns its index as a token. The leader applies it at once.
pub(super) fn append(state: &mut State, entry: Entry) -> Token {
    state.log.push(entry);
    let leader = usize::from(state.leader.0);
    state.servers[leader] = state.end();
    Token(state.end() - 1)
}

/// Makes the client's server apply the whole log, and returns the log's end.
fn sync(state: &mut State, client: Client) -> u8 {
    let end = state.end();
    let server = state.clients[usize::from(client.0)].server;
    state.servers[usize::from(server.0)] = end;
    state.clients[usize::from(client.0)].seen = end;
    end
}

/// Expires a session. The leader cannot tell whether the client has crashed, is paused, or is cut off.
fn expire(state: &mut State, client: Client) -> Option<()> {
    require(!state.has_ended(client, state.end()))?;
    state.expiries = state.expiries.checked_sub(1)?;
    append(state, Entry::End(client));
    Some(())
}

/// Applies the next entry of the log at `server`.
fn catch_up(state: &mut State, server: Server) -> Option<()> {
    let end = state.end();
    let applied = &mut state.servers[usize::from(server.0)];
    require(*applied < end)?;

    *applied += 1;
    Some(())
}

/// Makes the next server the leader; it has the whole log. The old leader's pending replies are lost, and its
/// clients move to the new leader.
fn failover(state: &mut State) -> Option<()> {
    state.failovers = state.failovers.checked_sub(1)?;
    let old = state.leader;
    let end = state.end();
    state.leader = Server((old.0 + 1) % state.servers.len() as u8);
    // A single server has no successor.
    require(state.leader != old)?;

    state.servers[usize::from(state.leader.0)] = end;
    for member in state.clients.iter_mut().filter(|member| member.server == old) {
        member.server = state.leader;
        if matches!(member.phase, Phase::Asked(_)) {
            member.phase = Phase::Unsure;
        }
    }
    Some(())
}
