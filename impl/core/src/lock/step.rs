//! The effect of each entry of the log.

use super::{
    message::{Answer, Change, Command, Output, ReadRequest, Zxid},
    snapshot::Chunk,
    state::Tree,
    write::{Moment, Noted},
};
use quorate_machine::Replicated;

impl Replicated for Tree {
    type Command = Command;
    type Output = Output;
    type Query = ReadRequest;
    type Answer = Answer;
    /// A snapshot view is a clone of the tree. Cloning is cheap, because the tree is copy-on-write.
    type View = Tree;
    type Chunk = Chunk;
    type Change = Change;

    fn apply(&mut self, index: u64, command: &Command) -> Output {
        self.apply_noting(index, command, &mut Vec::new())
    }

    /// Applies the command chosen at `index`, and appends the changes for watchers to `changes`, in order.
    ///
    /// ```
    /// use quorate_machine::Replicated;
    /// use quorate_core::lock::{Change, Command, Create, Grant, Lifetime, Operation, Operations, Output, Caller, Tree};
    ///
    /// let mut tree = Tree::default();
    /// let mut changes = Vec::new();
    /// let open = Command::Open { timeout_ms: 10_000, password: [7; 16] };
    /// let Output::Opened(session) = tree.apply_noting(0, &open, &mut changes) else { panic!("expected a session") };
    ///
    /// let lock = Create {
    ///     path: "/lock-".to_owned(),
    ///     data: Vec::new().into(),
    ///     acl: Grant::open(),
    ///     lifetime: Lifetime::Ephemeral,
    ///     sequential: true,
    /// };
    /// let caller = Caller { session, connection: 0, identities: Vec::new() };
    /// let operations = Operations::One(Operation::Create(lock));
    /// tree.apply_noting(1, &Command::Write { caller, at_ms: 0, operations }, &mut changes);
    /// assert_eq!(changes, [Change::Created("/lock-0000000000".to_owned()), Change::Children("/".to_owned())]);
    ///
    /// // Closing the session deletes its ephemeral node.
    /// tree.apply_noting(2, &Command::Close { session }, &mut changes);
    /// assert!(tree.node("/lock-0000000000").is_none());
    /// ```
    fn apply_noting(&mut self, index: u64, command: &Command, changes: &mut Vec<Change>) -> Output {
        let mut noted = Vec::new();
        let output = self.perform_entry(index, command, &mut noted);
        changes.extend(noted.into_iter().map(|(change, _)| change));
        output
    }

    fn query(&self, request: &ReadRequest) -> Answer {
        self.answer(request).unwrap_or_else(Answer::Refused)
    }

    fn view(&self) -> Tree {
        self.clone()
    }

    fn chunks(view: &Tree) -> u32 {
        view.chunk_count() as u32
    }

    fn chunk(view: &Tree, at: u32) -> Chunk {
        view.chunk_at(at as usize)
    }

    fn restore(chunks: &[Chunk]) -> Option<Tree> {
        Tree::from_chunks(chunks)
    }
}

impl Tree {
    /// Applies a command, and records each change with the access list of its node.
    pub(super) fn perform_entry(
        &mut self,
        index: u64,
        command: &Command,
        changes: &mut Vec<Noted>,
    ) -> Output {
        let now = Zxid(index + 1);
        match command {
            Command::Open { timeout_ms, password } => self.open(now, *timeout_ms, *password),
            Command::Attach { session, password } => self.attach(*session, password),
            Command::Close { session } => self.end(now, *session, changes),
            Command::Write { caller, at_ms, operations } => match self.admit(caller) {
                Ok(()) => self.write(Moment { zxid: now, ms: *at_ms }, caller, operations, changes),
                Err(error) => Output::Refused(error),
            },
            Command::Reap { path, at_ms } => self.reap(Moment { zxid: now, ms: *at_ms }, path, changes),
            Command::Lead { term, leader } => self.lead(*term, *leader),
            Command::Expire { session, term, touches, .. } => {
                self.expire(now, *session, *term, *touches, changes)
            }
            Command::Limit(limits) => {
                self.limits = *limits;
                Output::Done
            }
        }
    }
}
