//! The refinement mapping from the production keys and sessions to the model `keys`.

use super::scopes::{KEY, LATE_MS, SESSIONS, session};
use quorate::{
    engine::fingerprint,
    refine::{Mapping, Refinement, Walk},
    replicated::{Applied, Sequences},
};
use quorate_core::balance::keys::{self, Command, Output, Query, Refused, SessionId};
use quorate_model::balance::keys::{
    Keys,
    action::Action,
    state::{Entry, Holder, Index, Refusal, Reply, State},
};

/// Sequences of requests, with the claim that they refine the model.
pub type Refining = Refinement<RefinesKeys>;

/// The mapping from one key and its sessions to the model.
#[derive(Clone, Debug)]
pub struct RefinesKeys(Keys);

/// The claim that the production store, with one key, refines the model `keys` in these request sequences.
#[inline]
pub fn refining(sequences: Sequences<keys::Keys>) -> Refining {
    let specification = Keys::new(SESSIONS, sequences.longest);
    Refinement::new(sequences, RefinesKeys(specification))
}

impl Mapping for RefinesKeys {
    type Concrete = Sequences<keys::Keys>;
    type Abstract = Keys;

    #[inline]
    fn specification(&self) -> &Keys {
        &self.0
    }

    #[inline]
    fn abstraction(&self, _: &Sequences<keys::Keys>, applied: &Applied<keys::Keys>) -> State {
        let keys = &applied.machine;
        let index = keys.index(&Query::Key(KEY.to_owned()));
        // A key that has never existed has index 1.
        let is_deleted = keys.entry(KEY).is_none() && index > 1;
        State {
            now: Index(applied.index + 1),
            open: (0..SESSIONS).map(|number| keys.session(session(number)).is_some()).collect(),
            entry: keys.entry(KEY).map(entry),
            deleted: Index(if is_deleted { index } else { 0 }),
            is_resting: keys.is_resting(KEY),
            reply: applied.output.as_ref().map(reply),
        }
    }

    #[inline]
    fn view(&self, _: &Sequences<keys::Keys>, applied: &Applied<keys::Keys>) -> u128 {
        fingerprint(applied)
    }

    #[inline]
    fn witness(
        &self,
        _: &Sequences<keys::Keys>,
        _: &Applied<keys::Keys>,
        command: &Command,
        _: &Applied<keys::Keys>,
        walk: &mut Walk<'_, Keys>,
    ) {
        walk.take(action(command));
    }

    #[inline]
    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}

#[inline]
fn number(session: SessionId) -> u8 {
    u8::try_from(session.0 - 2).expect("a session number must fit in a u8")
}

#[inline]
fn entry(entry: &keys::Entry) -> Entry {
    let holder =
        |holder: keys::Holder| Holder { session: number(holder.session), token: Index(holder.token) };
    Entry {
        value: entry.value.first().copied().unwrap_or(0),
        modified: Index(entry.modified),
        holder: entry.holder.map(holder),
    }
}

#[inline]
fn action(command: &Command) -> Action {
    match command {
        Command::Open { .. } => panic!("unexpected Open command: sessions are opened only during setup"),
        Command::Set { value, seen, .. } => {
            Action::Set { value: value.first().copied().unwrap_or(0), seen: seen.map(Index) }
        }
        Command::Delete { seen, .. } => Action::Delete { seen: seen.map(Index) },
        Command::Acquire { session, at_ms, .. } => {
            Action::Acquire { session: number(*session), is_late: *at_ms >= LATE_MS }
        }
        Command::Release { session, .. } => Action::Release { session: number(*session) },
        Command::End { session, .. } => Action::End { session: number(*session) },
    }
}

#[inline]
fn reply(output: &Output) -> Reply {
    match output {
        Output::Done(index) => Reply::Done(Index(*index)),
        Output::Refused(why) => Reply::Refused(match why {
            Refused::Ended => Refusal::Ended,
            Refused::Unknown => Refusal::Unknown,
            Refused::Changed(_) => Refusal::Changed,
            Refused::Taken(_) => Refusal::Taken,
            Refused::Delayed => Refusal::Delayed,
            Refused::NotHeld => Refusal::NotHeld,
            Refused::Long | Refused::Full => panic!("unexpected refusal {why:?}: not in the model"),
        }),
        Output::Opened(_) => panic!("unexpected Opened output: sessions are opened only during setup"),
    }
}
