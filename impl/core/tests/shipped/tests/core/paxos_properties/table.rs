//! The client table agrees with a map that keeps every reply.

use quorate_core::paxos::server::clients::{
    ClientId, CommandId, CommandStatus, Limits, Opened, Refusal, Sequence, Table,
};
use quorate_core_tests::laws::{assert_plain, edited};
use quorate_core_tests::runner::{Draw, check, variant, words};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
struct Session {
    last_command: Option<u64>,
    acknowledged: u64,
    replies: BTreeMap<u64, usize>,
}

#[derive(Debug)]
pub(crate) struct Model {
    limits: Limits,
    sessions: BTreeMap<u64, Session>,
}

pub(crate) fn command_id(client: u64, sequence: u64, acknowledged: u64) -> CommandId {
    CommandId { client: ClientId(client), sequence: Sequence(sequence), acknowledged: Sequence(acknowledged) }
}

impl Model {
    pub(crate) fn new(limits: Limits) -> Model {
        Model { limits, sessions: (0..limits.residents.into()).map(|id| (id, Session::default())).collect() }
    }

    pub(crate) fn open(&mut self, slot: u64) -> Result<Opened, Refusal> {
        let (first, limit) = (u64::from(self.limits.residents), self.limits.sessions as usize);
        let mut by_age = Vec::from_iter(self.sessions.range(first..).map(|(id, it)| (it.last_command, *id)));
        by_age.sort_unstable();
        let (unused, mut evicted) = (by_age.iter().filter(|(last, _)| last.is_none()).count(), None);
        if by_age.len() == limit {
            let (_, id) =
                by_age.get(if unused >= limit / 8 { 0 } else { unused }).ok_or(Refusal::NoSession)?;
            evicted = self.sessions.remove(id).map(|_| ClientId(*id));
        }
        self.sessions.insert(first + slot, Session::default());
        Ok(Opened { client: ClientId(first + slot), evicted })
    }

    pub(crate) fn execute(
        &mut self,
        slot: u64,
        id: &CommandId,
        run: impl FnOnce() -> usize,
    ) -> Result<usize, Refusal> {
        let session = self.sessions.get_mut(&id.client.0).ok_or(Refusal::NoSession)?;
        session.last_command = Some(slot);
        session.acknowledged = session.acknowledged.max(id.acknowledged.min(id.sequence).0);
        match id.sequence.0 {
            number if number < session.acknowledged => Err(Refusal::Stale),
            number if number >= session.acknowledged + u64::from(self.limits.pipeline) => {
                Err(Refusal::TooFar)
            }
            number => Ok(*session.replies.entry(number).or_insert_with(run)),
        }
    }

    fn known(&self, id: &CommandId) -> CommandStatus<'_, usize> {
        match self.sessions.get(&id.client.0) {
            Some(session) if id.sequence.0 < session.acknowledged => CommandStatus::Stale,
            session => session
                .and_then(|it| it.replies.get(&id.sequence.0))
                .map_or(CommandStatus::New, CommandStatus::Executed),
        }
    }

    /// Mostly the id of a new command or of a retry, and otherwise one that is refused.
    pub(crate) fn draw_id(&self, draw: &mut Draw<'_>) -> CommandId {
        let newest = draw.pick(&[2, 1_000]);
        let known = draw.among(self.sessions.iter().rev().take(newest)).filter(|_| !draw.one_in(16));
        let (client, base) =
            known.map_or_else(|| (draw.below(9) as u64, 0), |(id, it)| (*id, it.acknowledged));
        let sequence = (base + draw.below(self.limits.pipeline as usize + 3) as u64).saturating_sub(1);
        command_id(client, sequence, base + draw.pick(&[0, 0, 1, 2, 3, 9]))
    }
}

fn restored(table: &Table<usize>, limits: Limits) -> Table<usize> {
    Table::restore(limits, (0..table.chunks()).flat_map(|at| table.chunk(at)))
}

#[test]
fn the_client_table_agrees_with_its_model() {
    check(60, 150, &[&words("Stale NoSession TooFar Executed eviction")], |record, settings, steps| {
        let (residents, sessions) =
            (settings.pick(&[0, 2, 64, 131]), settings.pick(&[0, 1, 3, 16, 24, 1_100]));
        let limits = Limits { residents, sessions, pipeline: settings.pick(&[1, 2, 5]) };
        let (mut table, mut model) = (Table::new(limits), Model::new(limits));
        for (slot, step) in (0..).zip(steps) {
            let draw = &mut Draw::new(step);
            let id = model.draw_id(draw);
            record.reach(&variant(&model.known(&id)), true);
            assert_eq!(table.known(&id), model.known(&id), "PX-S14 a retry finds the first reply");
            match draw.below(32) {
                0..8 => {
                    let expected = model.open(slot);
                    record.reach("eviction", sessions > 15 && expected.is_ok_and(|it| it.evicted.is_some()));
                    assert_eq!(table.open(slot), expected, "a full table evicts as `Limits::sessions` says");
                }
                8 => table = restored(&table, limits),
                9 => assert_eq!(edited(&table.view(), |_| {}).as_ref(), Some(&table)),
                _ => {
                    let expected = model.execute(slot, &id, || slot as usize);
                    expected.err().inspect(|refusal| record.reach(&variant(refusal), true));
                    assert_eq!(
                        table.execute(slot, &id, || slot as usize).copied(),
                        expected,
                        "PX-S14 for {id:?}"
                    );
                }
            }
            assert_eq!((table.len(), table.is_empty()), (model.sessions.len(), model.sessions.is_empty()));
        }
        assert!(BTreeSet::from_iter(table.clients().map(|id| id.0)).iter().eq(model.sessions.keys()));
        let (mut next, lower) = (table.clone(), Limits { sessions: sessions / 2, ..limits });
        let is_refused = next.open(999).is_err();
        assert_plain(&table, &next, is_refused);
        assert_eq!(restored(&table, lower).len(), table.len().min((residents + lower.sessions) as usize));
        Ok(())
    });
}

/// Replicas must agree on the chunks, since a snapshot may come from several of them.
#[test]
fn a_chunk_holds_the_clients_of_sixteen_shards() {
    check(10, 0, &[], |_, draw, _| {
        let (fixed, hashed) = (draw.pick(&[0, 1, 3]), draw.pick(&[16, 32, 64]));
        let limits = Limits { residents: 64 * fixed, sessions: 64 * hashed, pipeline: 3 };
        let mut table = Table::new(limits);
        assert_eq!(table.chunks(), (fixed + hashed).div_ceil(16));
        for slot in 0..40 {
            let client = table.open(slot).expect("the table has room").client;
            let shard = fixed + (client.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) as u32 % hashed;
            let part = Table::restore(limits, table.chunk(shard / 16));
            assert!(part.clients().any(|other| other == client), "client {client} is in shard {shard}");
            let before = table.clone();
            assert_eq!(table.execute(slot + 1, &command_id(client.0, slot % 3, 0), || 0), Ok(&0));
            if slot == 0 {
                assert_plain(&table, &before, false);
            }
        }
        let kept = restored(&table, Limits { pipeline: 2, ..limits }).len();
        assert_eq!(kept, table.len() - 13, "a client with more replies than its pipeline is left out");
        Ok(())
    });
}
