//! The label of each action. It names the effect of its step, so that a run can be read without its states.

use crate::lock::recipe::Recipe;
use crate::lock::recipe::state::{Client, Entry, Member, Phase, Server, State, Token};
use quorate_spec::words::{named, plural};

/// A step from `before` to `after`.
pub(super) struct Step<'a> {
    pub(super) model: &'a Recipe,
    pub(super) before: &'a State,
    pub(super) after: &'a State,
}

impl Step<'_> {
    pub(super) fn create(&self, client: Client) -> String {
        match member(self.after, client).phase {
            Phase::Asked(node) => format!("joins the queue with node {}", node.0),
            _ => "tries to join the queue, and finds that its session has ended".to_owned(),
        }
    }

    pub(super) fn retry(&self, client: Client) -> String {
        let created = match member(self.after, client).phase {
            Phase::Queued(node) => return format!("reconnects and finds its node {}", node.0),
            Phase::Asked(node) => node.0,
            _ => return "reconnects and finds that its session has ended".to_owned(),
        };

        let view = self.after.view(client);
        match node_of(self.before, client) {
            None => format!("reconnects and creates node {created}"),
            Some(node) if self.after.exists(node, view) => {
                format!("reconnects and creates node {created}, although its node {} is in the queue", node.0)
            }
            Some(node) => format!(
                "reconnects and creates node {created}, because server {} has applied {view} of {} and does not show its \
                 node {}",
                member(self.after, client).server.0,
                plural(self.before.end(), "entry"),
                node.0
            ),
        }
    }

    /// What the client concludes from the queue.
    pub(super) fn list(&self, client: Client) -> String {
        let conclusion = match member(self.after, client).phase {
            Phase::Holding(node) => self.grant(client, node),
            Phase::Waiting { before, .. } => format!("watches node {}", before.0),
            _ => "finds that its session has ended".to_owned(),
        };
        format!("lists the queue and {conclusion}")
    }

    pub(super) fn notify(&self, client: Client) -> String {
        let Phase::Waiting { before: watched, .. } = member(self.before, client).phase else {
            return "is notified".to_owned();
        };

        let label = format!("is notified that node {} was deleted", watched.0);
        match member(self.after, client).phase {
            Phase::Holding(node) => {
                format!("{label}; without listing the queue, it {}", self.grant(client, node))
            }
            _ => label,
        }
    }

    /// The clause for a client that takes the lock through `node`, with whatever speaks against that.
    fn grant(&self, client: Client, node: Token) -> String {
        let token = self.model.token(node);
        let clause = format!("holds the lock, with token {}", token.0);

        let view = self.after.view(client);
        if !self.after.exists(node, view) {
            return format!("{clause}, although its node {} is deleted", node.0);
        }
        if let Some((first, _)) = self.after.queue(view).find(|(other, _)| *other < node) {
            return format!("{clause}, although node {} is still ahead", first.0);
        }

        match self.before.granted.filter(|granted| *granted >= token) {
            Some(granted) => {
                format!("{clause} for node {}, although token {} was granted before", node.0, granted.0)
            }
            None => clause,
        }
    }

    pub(super) fn write(&self) -> String {
        let Some(token) = self.after.accepted else { return "writes to the guarded resource".to_owned() };

        let label = format!("writes to the guarded resource with token {}", token.0);
        match self.before.accepted.filter(|earlier| *earlier > token) {
            Some(earlier) => format!("{label}, which the resource accepts after token {}", earlier.0),
            None => label,
        }
    }

    pub(super) fn release(&self, client: Client) -> String {
        if member(self.after, client).phase == Phase::Lost {
            return "tries to release the lock, and learns that its session has ended".to_owned();
        }
        if self.before.has_ended(client, self.before.end()) {
            return "releases the lock, and is not told that its session has ended".to_owned();
        }

        match member(self.before, client).phase {
            Phase::Holding(node) if self.after.exists(node, self.after.end()) => {
                format!("releases the lock, but its node {} stays in the queue", node.0)
            }
            Phase::Holding(node) => format!("releases the lock, and deletes node {}", node.0),
            _ => "releases the lock".to_owned(),
        }
    }

    pub(super) fn expire(&self, client: Client) -> String {
        let label = format!("ends the session of client {}", client.0);
        let owned = self.before.queue(self.before.end()).filter(|(_, owner)| *owner == client);
        let nodes = Vec::from_iter(owned.map(|(node, _)| node.0));
        if nodes.is_empty() { label } else { format!("{label}, and deletes {}", named("node", nodes)) }
    }

    pub(super) fn relocate(&self, client: Client, server: Server) -> String {
        let old = member(self.before, client);
        let mut label = format!("connects to server {}", server.0);

        let applied = self.after.view(client);
        if applied < old.seen {
            label += &format!(
                ", which has applied {}, although the client has seen {}",
                plural(applied, "entry"),
                old.seen
            );
        }
        if let Phase::Waiting { before: watched, .. } = old.phase
            && member(self.after, client).phase != old.phase
        {
            label += &format!(", and loses its watch on node {}", watched.0);
        }
        label
    }

    pub(super) fn apply(&self, server: Server) -> String {
        let index = self.before.servers[usize::from(server.0)];
        match self.before.log.get(usize::from(index)) {
            Some(Entry::Create(_)) => format!("applies the creation of node {index}"),
            Some(Entry::Delete(node)) => format!("applies the deletion of node {}", node.0),
            Some(Entry::End(client)) => format!("applies the end of the session of client {}", client.0),
            None => "applies the next entry".to_owned(),
        }
    }
}

fn member(state: &State, client: Client) -> Member {
    state.clients[usize::from(client.0)]
}

/// The client's oldest node in the queue.
fn node_of(state: &State, client: Client) -> Option<Token> {
    state.queue(state.end()).find(|(_, owner)| *owner == client).map(|(node, _)| node)
}
