//! The model of the lock service's tree, which takes one action for each entry that concerns it.

use crate::event::{Step, Write, impossible};
use crate::versions::Versions;
use quorate::validate::{Objection, Rules, Taken};
use quorate_model::lock::tree::Tree;
use quorate_model::lock::tree::action::{Action, Operation};
use quorate_model::lock::tree::state::{Outcome, Point, Reply, Session, State, parent};
use std::collections::BTreeMap;

/// The session to which the servers' own changes are ascribed.
const SERVERS: Session = Session(Point(0));

pub(crate) struct LockService {
    rules: Rules<Tree>,
    /// The model's state, with only the nodes that the latest event concerned.
    state: State,
    pub(crate) versions: Versions,
    /// The step of each slot. The model has confirmed their results.
    steps: Vec<Step>,
}

impl Default for LockService {
    fn default() -> LockService {
        let mut state = State::new();
        state.sessions.insert(SERVERS, 0);
        LockService {
            rules: Rules::new(Tree::new(0)),
            state,
            versions: Versions::default(),
            steps: Vec::new(),
        }
    }
}

impl LockService {
    pub(crate) fn state(&self) -> &State {
        &self.state
    }

    /// Adds the nodes that exist before the first entry. Their digests differ from cluster to cluster.
    pub(crate) fn begin(&mut self, paths: &[String]) -> Result<(), Objection> {
        if self.versions.node("/", 0).is_none() {
            let root = self.state.nodes.get("/");
            let all = paths.iter().cloned().chain(["/".to_owned()]);
            self.versions.store(0, all.map(|path| (path, root.cloned())).collect());
        }

        if paths.iter().any(|path| self.versions.node(path, 0).is_none()) {
            return Err(Objection::Invalid(
                "this server belongs to another cluster than the first one".to_owned(),
            ));
        }
        Ok(())
    }

    /// The step of the entry with this zxid, which is its slot plus one.
    pub(crate) fn step(&self, zxid: u64) -> Option<&Step> {
        self.steps.get(zxid.checked_sub(1)? as usize)
    }

    /// Takes the step of a slot when it is first executed. Every other execution must do the same.
    pub(crate) fn execute(
        &mut self,
        slot: u64,
        step: Option<Step>,
        taken: &mut Taken,
    ) -> Result<(), Objection> {
        match (self.step(slot + 1), step) {
            (Some(first), Some(step)) if *first != step => Err(Objection::new(
                first,
                format!("slot {slot} had another effect when it was first executed"),
            )),
            (Some(_), _) => Ok(()),
            (None, None) => Err(impossible(format!("slot {slot} is replayed, but was never executed"))),
            (None, Some(step)) => {
                if let Some(action) = self.action(&step) {
                    self.take(slot, action, &step, taken)?;
                }
                self.steps.push(step);
                Ok(())
            }
        }
    }

    /// Whether an expiry is due depends on clocks, which are not recorded. So it gets the conditions that make it valid.
    pub(crate) fn action(&self, step: &Step) -> Option<Action> {
        let term = self.state.term;
        Some(match step {
            Step::Nothing => return None,
            Step::Open => Action::Open,
            Step::Lead => Action::Lead { term: term + 1 },
            Step::Close(session) => Action::Close { session: *session },
            Step::Expire(session) => {
                let known = self.state.sessions.get(session).copied().unwrap_or_default();
                Action::Expire { session: *session, term, known }
            }
            Step::Reap(path) => Action::Reap { path: path.clone() },
            Step::Write(write) => {
                Action::Write { session: write.session, operations: write.operations.clone() }
            }
            Step::Changes { owner, operations } => {
                Action::Write { session: owner.unwrap_or(SERVERS), operations: operations.clone() }
            }
        })
    }

    /// Puts these nodes and their ancestors into the model's state, as they are at `zxid`.
    pub(crate) fn focus_on(&mut self, paths: &[String], zxid: u64) {
        self.state.now = Point(zxid);
        self.state.reply = None;
        self.state.nodes.clear();

        for path in paths {
            let lineage =
                std::iter::successors(Some(path.as_str()), |path| (*path != "/").then(|| parent(path)));
            for path in lineage {
                if let Some(node) = self.versions.node(path, zxid) {
                    self.state.nodes.insert(path.to_owned(), node.clone());
                }
            }
        }
    }

    fn take(&mut self, slot: u64, action: Action, step: &Step, taken: &mut Taken) -> Result<(), Objection> {
        self.focus_on(&self.footprint(&action), slot);
        let mut nodes: BTreeMap<_, _> = self.state.nodes.keys().map(|path| (path.clone(), None)).collect();
        self.rules.take(&mut self.state, action.clone(), taken)?;

        let mut result = self.state.reply.clone().expect("every action has a reply");
        let agrees = match step {
            Step::Write(write) => {
                self.rename_sequential(write, &mut result);
                result == write.result
            }
            _ => !matches!(result, Reply::Void | Reply::Refused(..)),
        };
        if !agrees {
            return Err(Objection::new(&action, format!("in the model its result is {result:?}")));
        }

        nodes.extend(self.state.nodes.iter().map(|(path, node)| (path.clone(), Some(node.clone()))));
        self.versions.store(slot + 1, nodes);
        Ok(())
    }

    /// The nodes that an action reads or writes, apart from their ancestors.
    fn footprint(&self, action: &Action) -> Vec<String> {
        let named: Vec<&String> = match action {
            Action::Open | Action::Lead { .. } => Vec::new(),
            Action::Close { session } | Action::Expire { session, .. } => {
                self.versions.ephemerals(*session).collect()
            }
            Action::Reap { path } => vec![path],
            Action::Write { operations, .. } => operations.iter().map(path_of).collect(),
        };

        // One child that the action does not name shows that a node is not empty.
        let mut paths = Vec::new();
        for &path in &named {
            paths.push(path.clone());
            paths.extend(self.versions.children(path).find(|child| !named.contains(child)).cloned());
        }
        paths
    }

    /// The model appends a number to the digest of a sequential node. If that is the server's number, the digest becomes the name.
    fn rename_sequential(&mut self, write: &Write, result: &mut Reply) {
        let Reply::Done(outcomes) = result else { return };
        let mut numbers = write.numbers.iter();

        for (operation, outcome) in write.operations.iter().zip(outcomes) {
            if let Operation::Create { path, sequential: true, .. } = operation
                && let Some(number) = numbers.next()
                && let Some(node) = self.state.nodes.remove(&format!("{path}{number:010}"))
            {
                self.state.nodes.insert(path.clone(), node);
                *outcome = Outcome::Created(path.clone());
            }
        }
    }
}

fn path_of(operation: &Operation) -> &String {
    match operation {
        Operation::Create { path, .. }
        | Operation::Delete { path, .. }
        | Operation::Set { path, .. }
        | Operation::Check { path, .. } => path,
    }
}
