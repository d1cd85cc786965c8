//! openraft's log and state machine, on the disk of a hosted node.

use futures_util::{Stream, TryStreamExt};
use openraft::impls::leader_id_std::LeaderId;
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::testing::{log_id, membership_ent};
use openraft::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft::{Entry, EntryPayload, LogState, RaftLogReader, RaftSnapshotBuilder, StoredMembership, Vote};
use quorate_tokio::{Io, Program};
use serde::{Deserialize, Serialize};
use std::io::{ErrorKind::Unsupported, Result};
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

openraft::declare_raft_types!(pub Types: D = u8, R = (), NodeId = u16, Node = (), LeaderId = LeaderId<u64, u16>);

/// A defect that is planted in the storage.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Defect {
    /// The vote is kept only in memory.
    VoteNotStored,
    /// An append is acknowledged before its sync.
    AckBeforeSync,
}

/// A log entry after the first, which is the fixed membership. A leader's blank entry has no value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Record {
    pub index: u64,
    pub term: u64,
    pub value: Option<u8>,
}

impl Record {
    fn of(entry: &EntryOf<Types>) -> Self {
        let value = if let EntryPayload::Normal(value) = entry.payload { Some(value) } else { None };
        Record { index: entry.log_id.index, term: entry.log_id.leader_id.term, value }
    }

    fn entry(&self) -> EntryOf<Types> {
        let payload = self.value.map_or(EntryPayload::Blank, EntryPayload::Normal);
        Entry { log_id: log_id::<Types>(self.term, 0, self.index), payload }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Write {
    Vote { term: u64, node: u16, is_committed: bool },
    Append(Record),
    TruncateAfter(u64),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Disk {
    vote: Option<(u64, u16, bool)>,
    pub log: Vec<Record>,
}

impl Disk {
    pub fn apply(&mut self, write: &Write) {
        match *write {
            Write::Vote { term, node, is_committed } => self.vote = Some((term, node, is_committed)),
            Write::Append(record) => self.log.push(record),
            Write::TruncateAfter(index) => self.log.retain(|record| record.index <= index),
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    Leads { term: u64 },
    Applied(Record),
}

#[derive(Clone)]
pub struct Store<P: Program> {
    pub io: Io<P>,
    pub defect: Option<Defect>,
    /// The disk with its unsynced writes.
    pub cache: Arc<Mutex<Disk>>,
}

impl<P: Program<Write = Write>> Store<P> {
    fn write(&self, write: Write) {
        self.cache.lock().unwrap().apply(&write);
        if !matches!((self.defect, write), (Some(Defect::VoteNotStored), Write::Vote { .. })) {
            self.io.write(write);
        }
    }
}

impl<P: Program> RaftLogReader<Types> for Store<P> {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Result<Vec<EntryOf<Types>>> {
        let mut entries = vec![membership_ent::<Types>(0, 0, 0, vec![[0, 1, 2].into()])];
        entries.extend(self.cache.lock().unwrap().log.iter().map(Record::entry));
        entries.retain(|entry| range.contains(&entry.log_id.index));
        Ok(entries)
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>> {
        let vote = self.cache.lock().unwrap().vote;
        Ok(vote.map(|(term, node, committed)| Vote { committed, ..Vote::new(term, node) }))
    }
}

impl<P: Program<Write = Write>> RaftLogStorage<Types> for Store<P> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let last_log_id = self.try_get_log_entries(..).await?.pop().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<()> {
        let LeaderId { term, voted_for } = vote.leader_id;
        self.write(Write::Vote { term, node: voted_for, is_committed: vote.committed });
        self.io.sync().await;
        Ok(())
    }

    async fn append<I: IntoIterator<Item = EntryOf<Types>>>(
        &mut self,
        entries: I,
        done: IOFlushed<Types>,
    ) -> Result<()> {
        for entry in entries {
            self.write(Write::Append(Record::of(&entry)));
        }

        let Store { io, defect, .. } = self.clone();
        tokio::spawn(async move {
            if defect != Some(Defect::AckBeforeSync) {
                io.sync().await;
            }
            done.io_completed(Ok(()));
        });
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> Result<()> {
        self.write(Write::TruncateAfter(last.map_or(0, |id| id.index)));
        self.io.sync().await;
        Ok(())
    }

    async fn purge(&mut self, _: LogIdOf<Types>) -> Result<()> {
        Err(Unsupported.into())
    }
}

/// The state machine is volatile, and only announces what it applies. A storage error stops openraft, and fails the check.
impl<P: Program<Notice = Notice>> RaftStateMachine<Types> for Store<P> {
    type SnapshotData = ();
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        Ok((None, StoredMembership::default()))
    }

    async fn apply<S: Stream<Item = Result<EntryResponder<Types>>> + Unpin>(
        &mut self,
        mut entries: S,
    ) -> Result<()> {
        while let Some((entry, client)) = entries.try_next().await? {
            self.io.publish(Notice::Applied(Record::of(&entry)));
            if let Some(client) = client {
                client.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, (): ()) -> Result<()> {
        Err(Unsupported.into())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<Types, ()>>> {
        Ok(None)
    }
}

impl<P: Program> RaftSnapshotBuilder<Types> for Store<P> {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, ()>> {
        Err(Unsupported.into())
    }
}
