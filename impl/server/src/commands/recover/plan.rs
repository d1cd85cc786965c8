//! Decides from the servers' summaries whether to recover, and from which history. It does no I/O.

use super::wire::{Contents, Data, Standing, Summary};
use anyhow::{Context, Result, bail, ensure};
use quorate_core::lock::Zxid;
use quorate_core::node::Survivor;
use std::collections::BTreeSet;

/// The history from which the cluster resumes.
pub(super) struct Plan<'s> {
    servers: &'s [Summary],
    pub(super) source: u64,
    pub(super) data: &'s Data,
    /// The source's unconfirmed entries, with those that other servers add.
    pub(super) merged: Survivor,
    /// If that history has a quorum: the servers that lack it. Only they change, and start again empty.
    pub(super) strays: Vec<u64>,
}

fn holders(servers: &[Summary]) -> impl DoubleEndedIterator<Item = (u64, &Data)> {
    servers.iter().filter_map(|server| Some((server.id, server.data.as_ref()?)))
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

        let others = ids_where(servers, |other| data.differs_from(other));
        if !others.is_empty() {
            text += &format!("; its history differs from that of servers {others:?}");
        }
        text += "\n";
    }
    text
}

/// The highest fencing token that any server is known to have issued.
pub(super) fn last_token(servers: &[Summary]) -> Zxid {
    holders(servers).map(|(_, data)| data.survivor.zxid()).max().unwrap_or(Zxid(0))
}

/// The end of what the operator confirms before all servers are replaced.
pub(super) fn consequences(servers: &[Summary]) -> String {
    let mut text = String::new();
    for voter in BTreeSet::from_iter(servers.iter().flat_map(|server| &server.unlisted)) {
        text += &format!(
            "Not examined: server {voter}, which the configuration omits or lists at another address. It must stay stopped.\n"
        );
    }
    text + "All sessions and locks end. Each server keeps its present files in `aside-TIME`, within its data directory.\n"
}

/// Fails if the cluster of any history may still serve elsewhere. A backup replaces them all.
pub(super) fn require_all_histories_examined(servers: &[Summary]) -> Result<()> {
    for server in servers {
        // A server that lags may not know the present members.
        let is_outdated = server.data.as_ref().is_some_and(|data| {
            holders(servers)
                .any(|(_, other)| !data.differs_from(other) && other.survivor.zxid() > data.survivor.zxid())
        });
        if !is_outdated {
            require_voters_examined(server, "--unlisted-are-stopped")?;
        }
    }
    Ok(())
}

/// Fails if the voters that this server knows, and the configuration does not list, are a majority.
fn require_voters_examined(Summary { data, unlisted, .. }: &Summary, overriding_flag: &str) -> Result<()> {
    let voters = data.as_ref().map_or(0, |data| data.voters.len());
    ensure!(
        unlisted.len() * 2 <= voters,
        "most voters were not examined, so nothing was changed: the configuration omits servers {unlisted:?}, or lists them at \
         other addresses. If they are stopped for good, pass {overriding_flag}"
    );
    Ok(())
}

impl<'s> Plan<'s> {
    /// Chooses the newest continuation of the only history, or of that of the server `from`.
    pub(super) fn new(servers: &'s [Summary], from: Option<u64>) -> Result<Plan<'s>> {
        let named = |id| {
            holders(servers)
                .find(|(holder, _)| *holder == id)
                .with_context(|| format!("--from: server {id} has no data"))
        };
        let wanted = from.map(named).transpose()?.map(|(_, data)| data);

        // Even a named history can have two continuations.
        let candidates =
            || holders(servers).filter(|(_, data)| wanted.is_none_or(|wanted| !wanted.differs_from(data)));
        for (id, data) in candidates() {
            if let Some((rival, _)) = candidates().find(|(_, other)| data.differs_from(other)) {
                bail!(
                    "servers {id} and {rival} have different histories, so nothing was changed. To keep that of one server, pass \
                     --from ID. A higher zxid need not mean newer data, because a restore raises it. \
                     An interrupted recovery has printed the ID that finishes it"
                );
            }
        }

        let (source, data) = candidates()
            .rev()
            .max_by_key(|(_, data)| (data.survivor.zxid(), data.survivor.unconfirmed()))
            .context("no server has data; pass --backup FILE")?;
        let mut plan = Plan { servers, source, data, merged: data.survivor.clone(), strays: Vec::new() };
        for (_, other) in candidates() {
            plan.merged.merge(&other.survivor);
        }

        let serving =
            ids_where(servers, |other| other.standing == Standing::Serving && !data.differs_from(other));
        if !serving.is_empty() {
            plan.strays = servers.iter().map(|server| server.id).collect();
            plan.strays.retain(|id| candidates().all(|(holder, _)| holder != *id));
            ensure!(
                from.is_some() && !plan.strays.is_empty(),
                "servers {serving:?} have a quorum, so nothing was changed; `quorated member list` shows any server that needs repair"
            );
        } else if from.is_none() {
            plan.require_lost_quorum()?;
        }
        Ok(plan)
    }

    /// Fails if a majority may still be able to serve, here or elsewhere.
    fn require_lost_quorum(&self) -> Result<()> {
        let Plan { servers, source, data, .. } = *self;
        let sound = ids_where(servers, |other| other.standing == Standing::Voting);
        let summary = servers.iter().find(|server| server.id == source).context("no source")?;

        require_voters_examined(summary, &format!("--from {source}"))?;
        ensure!(
            sound.len() * 2 <= data.voters.len(),
            "servers {sound:?} are a sound majority, so nothing was changed; `quorated status` says what they wait for. \
             To recover all the same, pass --from {source}"
        );
        Ok(())
    }

    /// What the operator confirms.
    pub(super) fn describe(&self, Contents { zxid, znodes, keys, left_out }: Contents) -> String {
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

        let rivals = ids_where(self.servers, |other| self.data.differs_from(other));
        if !rivals.is_empty() {
            text += &format!(
                "Lost: the writes that only servers {rivals:?} have, whose history differs. --from ID resumes from that one.\n"
            );
        }
        text + &consequences(self.servers)
    }
}
