//! Decides from the servers' summaries whether to recover, and from which history. It does no I/O.

use super::wire::{Data, Standing, Summary};
use anyhow::{Context, Result, bail};
use quorate_core::node::{State, Survivor};

/// The history from which the cluster resumes.
pub(super) struct Plan<'s> {
    servers: &'s [Summary],
    pub(super) source: u64,
    pub(super) data: &'s Data,
    /// The source's unconfirmed entries, with those that other servers add.
    pub(super) merged: Survivor,
}

fn holders(servers: &[Summary]) -> impl DoubleEndedIterator<Item = (u64, &Data)> {
    servers.iter().filter_map(|server| Some((server.id, server.data.as_ref()?)))
}

fn differ(one: &Data, other: &Data) -> bool {
    one.cluster != other.cluster || one.survivor.differs_from(&other.survivor)
}

fn ids_where(servers: &[Summary], selects: impl Fn(&Data) -> bool) -> Vec<u64> {
    holders(servers).filter(|(_, data)| selects(data)).map(|(id, _)| id).collect()
}

/// One line for each server.
pub(super) fn describe(servers: &[Summary]) -> String {
    let mut text = String::new();
    for Summary { id, data, .. } in servers {
        let Some(data) = data else {
            text += &format!("server {id}: no data\n");
            continue;
        };

        let standing = match data.standing {
            Standing::Serving => "serving",
            Standing::Voting => "votes",
            Standing::NoVote => "has no vote",
            Standing::Quarantined => "quarantined",
        };
        let zxid = data.survivor.zxid().0;
        let unconfirmed = data.survivor.unconfirmed();
        text += &format!(
            "server {id}: {standing}; zxid {zxid:#x}; entries not known to be chosen: {unconfirmed}"
        );

        let others = ids_where(servers, |other| differ(data, other));
        if !others.is_empty() {
            text += &format!("; its history differs from that of servers {others:?}");
        }
        text += "\n";
    }
    text
}

impl<'s> Plan<'s> {
    /// Chooses the newest history, or the newest continuation of that of the server `from`.
    pub(super) fn new(servers: &'s [Summary], from: Option<u64>) -> Result<Plan<'s>> {
        let named = |id| {
            holders(servers)
                .find(|(holder, _)| *holder == id)
                .with_context(|| format!("--from: server {id} has no data"))
        };
        let wanted = from.map(named).transpose()?.map(|(_, data)| data);

        let candidates =
            holders(servers).filter(|(_, data)| wanted.is_none_or(|wanted| !differ(wanted, data)));
        let (source, data) = candidates
            .rev()
            .max_by_key(|(_, data)| (data.survivor.zxid(), data.survivor.unconfirmed()))
            .context("no server has data; stop them, and use `quorated snapshot restore` with a backup")?;

        let serving = ids_where(servers, |other| {
            other.standing == Standing::Serving && (from.is_none() || !differ(data, other))
        });
        if !serving.is_empty() {
            let has_rival = holders(servers).any(|(_, other)| differ(data, other));
            let hint = if has_rival {
                ". To replace their history by that of another server, pass --from ID"
            } else {
                ""
            };
            bail!(
                "servers {serving:?} have a quorum, so nothing was changed; `quorated member list` shows any server that needs repair{hint}"
            );
        }

        let sound = ids_where(servers, |other| other.standing == Standing::Voting && !differ(data, other));
        if from.is_none() && sound.len() * 2 > data.voters.len() {
            bail!(
                "servers {sound:?} are a sound majority, so nothing was changed; `quorated status` says what they wait for. \
                 To recover all the same, pass --from {source}"
            );
        }

        let mut merged = data.survivor.clone();
        for (_, other) in holders(servers).filter(|(_, other)| other.cluster == data.cluster) {
            merged.merge(&other.survivor);
        }
        Ok(Plan { servers, source, data, merged })
    }

    /// How far any server is ahead of the source. Its clients may hold such fencing tokens.
    pub(super) fn lag(&self) -> u64 {
        let newest = holders(self.servers).map(|(_, data)| data.survivor.zxid().0).max();
        newest.unwrap_or(0).saturating_sub(self.data.survivor.zxid().0)
    }

    /// What the operator confirms, if this is the state and so many entries lie behind a gap.
    pub(super) fn describe(&self, state: &State, left_out: usize) -> String {
        let zxid = state.zxid().0;
        let znodes = state.tree().node_count();
        let keys = state.catalog().entries("").count();
        let unconfirmed = match zxid - self.data.survivor.zxid().0 {
            0 => String::new(),
            count => format!(
                " The last {count} entries were not known to be chosen, so their clients may have had no reply."
            ),
        };
        let mut text = format!(
            "\nThe cluster resumes from the history of server {}, at zxid {zxid:#x}, with {znodes} znodes and {keys} Consul keys.\n\
             Included: every earlier entry of that history.{unconfirmed}\n\
             May be lost: later writes that are on none of these disks.\n",
            self.source
        );
        if left_out > 0 {
            text += &format!("Lost: {left_out} entries behind a gap in the log.\n");
        }

        let rivals = ids_where(self.servers, |other| differ(self.data, other));
        if !rivals.is_empty() {
            text += &format!(
                "Lost: the writes that only servers {rivals:?} have, whose history differs. --from ID resumes from that one.\n"
            );
        }
        for voter in
            self.data.voters.iter().filter(|voter| self.servers.iter().all(|server| server.id != **voter))
        {
            text += &format!(
                "Not examined: server {voter}, which the configuration does not list. It must stay stopped.\n"
            );
        }
        text + "All sessions and locks end. Each server keeps its present files in `aside-TIME`, within its data directory.\n"
    }
}
