//! Guard and effect of every write.

use super::Tree;
use super::action::{Action, Lifetime, Operation};
use super::planted::Defect;
use super::state::{Kind, Node, Outcome, Refusal, Reply, Session, State, parent};

impl Tree {
    /// The state after a write. Every write takes a log position, even one that is refused.
    pub fn apply(&self, state: &State, action: &Action) -> State {
        let mut next = state.clone();
        next.now.0 += 1;

        let reply = match action {
            Action::Open => {
                let session = Session(next.now);
                // A session's value is its number of writes.
                next.sessions.insert(session, 0);
                Reply::Opened(session)
            }
            Action::Close { session } => self.end_session(&mut next, *session),
            Action::Write { session, operations } => self.write(&mut next, *session, operations),
            Action::Reap { path } => self.reap(&mut next, path),
            Action::Lead { term } if *term > next.term => {
                next.term = *term;
                Reply::Over
            }
            Action::Lead { .. } => Reply::Void,
            // An expiry is void if a term has begun, or the session has written, since it was proposed.
            Action::Expire { session, term, known } => {
                let is_current_term = *term == next.term || self.planted == Some(Defect::L15Reign);
                let is_silent =
                    next.sessions.get(session) == Some(known) || self.planted == Some(Defect::L15Touch);
                if is_current_term && is_silent { self.end_session(&mut next, *session) } else { Reply::Void }
            }
        };

        next.reply = Some(reply);
        next
    }

    /// Ends a session and deletes its ephemeral nodes.
    fn end_session(&self, state: &mut State, session: Session) -> Reply {
        if state.sessions.remove(&session).is_none() {
            return Reply::Void;
        }

        let belongs = |(_, node): &(&String, &Node)| node.kind == Kind::Ephemeral(session);
        let paths: Vec<String> = state.nodes.iter().filter(belongs).map(|(path, _)| path.clone()).collect();
        let forgotten = if self.planted == Some(Defect::L13Close) { 1 } else { 0 };
        for path in paths.iter().skip(forgotten) {
            remove(state, path);
        }
        Reply::Over
    }

    /// Performs all operations, or none if one is refused.
    fn write(&self, state: &mut State, session: Session, operations: &[Operation]) -> Reply {
        // Even a refused write shows that the client is alive, so it is counted outside the rollback. A
        // refusal names the index of its operation; an ended session fails at the first.
        match state.sessions.get_mut(&session) {
            Some(writes) => *writes += 1,
            None if self.planted == Some(Defect::L13) => {}
            None => return Reply::Refused(0, Refusal::SessionExpired),
        }

        let before = state.clone();
        let mut outcomes = Vec::new();
        for operation in operations {
            match self.perform(state, session, operation) {
                Ok(outcome) => outcomes.push(outcome),
                Err(refusal) => {
                    if self.planted != Some(Defect::Partial) {
                        *state = before;
                    }
                    return Reply::Refused(outcomes.len() as u64, refusal);
                }
            }
        }
        Reply::Done(outcomes)
    }

    /// Performs one operation of a transaction. A refused operation changes nothing.
    fn perform(
        &self,
        state: &mut State,
        session: Session,
        operation: &Operation,
    ) -> Result<Outcome, Refusal> {
        let check_version = |path: &str, expected: &Option<u64>| {
            let node = state.nodes.get(path).ok_or(Refusal::NoNode)?;
            if expected.is_some_and(|expected| expected != node.version) {
                return Err(Refusal::BadVersion);
            }
            Ok(())
        };

        match operation {
            Operation::Create { path, lifetime, sequential } => {
                self.create(state, session, path, *lifetime, *sequential)
            }
            Operation::Delete { path, expected } => {
                check_version(path, expected)?;
                if state.children(path).next().is_some() {
                    return Err(Refusal::NotEmpty);
                }
                remove(state, path);
                Ok(Outcome::Deleted)
            }
            Operation::Set { path, expected } => {
                check_version(path, expected)?;
                let now = state.now;
                let node = state.nodes.get_mut(path).ok_or(Refusal::NoNode)?;
                node.version += 1;
                node.changed = now;
                Ok(Outcome::Set(node.version))
            }
            Operation::Check { path, expected } => check_version(path, expected).map(|_| Outcome::Checked),
        }
    }

    /// Creates a node. The path of a sequential node gets a ten-digit suffix: `births`, the number of
    /// children that its parent has ever had.
    fn create(
        &self,
        state: &mut State,
        session: Session,
        path: &str,
        lifetime: Lifetime,
        sequential: bool,
    ) -> Result<Outcome, Refusal> {
        let parent_node = state.nodes.get(parent(path)).ok_or(Refusal::NoNode)?;
        let number = match self.planted {
            // The defect lets the number wrap around.
            Some(Defect::L07) => parent_node.births % 2,
            _ => parent_node.births,
        };
        let path = if sequential { format!("{path}{number:010}") } else { path.to_owned() };

        if state.nodes.contains_key(&path) {
            return Err(Refusal::NodeExists);
        }
        if matches!(parent_node.kind, Kind::Ephemeral(_)) {
            return Err(Refusal::NoChildrenForEphemerals);
        }

        let now = state.now;
        let kind = match lifetime {
            Lifetime::Persistent => Kind::Persistent,
            Lifetime::Ephemeral => Kind::Ephemeral(session),
            Lifetime::Container => Kind::Container,
        };

        let mut node =
            Node { kind, created: now, changed: now, children_changed: now, version: 0, births: 0 };
        // The defect derives the fencing token from the count of children, instead of the log position.
        if self.planted == Some(Defect::L11) {
            node.created.0 = parent_node.births + 1;
        }

        if let Some(parent_node) = state.nodes.get_mut(parent(&path)) {
            parent_node.births += 1;
            parent_node.children_changed = now;
        }

        state.nodes.insert(path.clone(), node);
        Ok(Outcome::Created(path))
    }

    /// Removes a container only if it is empty now, whatever the leader saw when it proposed this.
    fn reap(&self, state: &mut State, path: &str) -> Reply {
        // A new container is empty too, but must stay until it has had a child.
        let is_used_container =
            state.nodes.get(path).is_some_and(|node| node.kind == Kind::Container && node.births > 0);
        let has_children = state.children(path).next().is_some() && self.planted != Some(Defect::Reap);
        if !is_used_container || has_children {
            return Reply::Void;
        }

        remove(state, path);
        Reply::Over
    }
}

/// Removes a node and updates its parent's `children_changed`.
fn remove(state: &mut State, path: &str) {
    state.nodes.remove(path);
    let now = state.now;
    if let Some(parent_node) = state.nodes.get_mut(parent(path)) {
        parent_node.children_changed = now;
    }
}
