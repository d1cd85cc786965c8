//! A breadth-first search on all processes. Each level takes four rounds:
//!
//! 1. Every process expands its range of the level, and proposes the fingerprint of each successor to its owner.
//! 2. The owners reply which proposals won: they were new, and the first in the order of a single thread.
//! 3. All processes exchange their summaries, and decide whether to go on.
//! 4. They even out their ranges of the next level, by handing over paths.

use crate::mesh::{Lost, Mesh};
use crate::paths::{self, Reader};
use crate::visited::{Visited, owner};
use quorate::distributed::{Next, SearchShare};
use std::mem::{replace, take};

/// The number of states that are rebuilt and then expanded together.
const BATCH: usize = 64;
/// The number of batches between two polls of the network.
const POLL: u64 = 16;
/// The size of a message of proposals, in bytes.
const MESSAGE: usize = 1 << 17;
/// A smaller level stays where it is, because a state that moves must be rebuilt from the start of its path.
const MIN_BALANCED: u64 = 32;

/// If paths take more bytes than this on average, they share so little that replaying them is slow. The states of the
/// level are then retained, and their children rebuilt from them.
const MAX_PATH_BYTES: u64 = 8;

/// Some actions for each state in this process's range of a level.
#[derive(Default)]
struct Children {
    counts: Vec<u32>,
    actions: Vec<u32>,
}

/// This process's range of a level.
struct Frontier {
    /// The length of each path.
    length: usize,
    /// The paths, by the process that found them.
    lists: Vec<Vec<u8>>,
    /// The states that this process found and keeps, by parent. `None` unless it has retained the parents.
    own: Option<Children>,
}

/// The proposals of this process in one level, in order.
#[derive(Default)]
struct Proposals {
    /// The number of proposals from each state.
    counts: Vec<u32>,
    /// The owner and the action of each proposal, encoded like the elements of a path.
    log: Vec<u8>,
}

impl Proposals {
    /// The proposals that won, given the bits from each owner.
    fn winners(&mut self, bits: &[Vec<u8>]) -> Children {
        let won: usize = bits.iter().flatten().map(|byte| byte.count_ones() as usize).sum();
        let (mut read, mut log) = (vec![0; bits.len()], &self.log[..]);
        let mut next = || paths::get(&mut log).expect("expected an entry for each proposal");
        let (mut actions, mut end) = (vec![0; won + 1], 0);
        for count in &mut self.counts {
            let start = end;
            for _ in 0..*count {
                let owner = next() as usize;
                // A loser is overwritten, which avoids an unpredictable branch.
                actions[end] = next();
                end += usize::from(bits[owner][read[owner] / 8] >> (read[owner] % 8) & 1);
                read[owner] += 1;
            }
            *count = (end - start) as u32;
        }
        actions.truncate(won);
        self.log.clear();
        Children { counts: take(&mut self.counts), actions }
    }
}

struct Search<'a> {
    mesh: &'a mut Mesh,
    share: &'a mut dyn SearchShare,
    index: usize,
    visited: Visited,
    proposals: Proposals,
    /// The fingerprints that wait to be sent to each process.
    outgoing: Vec<Vec<u8>>,
    queued: usize,
    batches: u64,
    examined: u64,
    is_halted: bool,
}

/// Makes one attempt at a search. Returns why it ended, and the number of states that this process examined.
pub(crate) fn attempt(mesh: &mut Mesh, share: &mut dyn SearchShare) -> Result<(Next, u64), Lost> {
    let (index, processes) = (mesh.links.index, mesh.links.processes());
    let mut visited = Visited::new(processes);
    let mut frontier = Frontier { length: 1, lists: vec![Vec::new()], own: None };
    for (print, number) in &share.begin() {
        if owner(*print, processes) == index {
            visited.propose(0, &print.to_le_bytes());
        }
        if index == 0 {
            paths::push(&mut frontier.lists[0], 0, &[], *number);
        }
    }
    let mut checksum = visited.settle().1;
    let (proposals, outgoing) = (Proposals::default(), vec![Vec::new(); processes]);
    let mut search = Search {
        mesh,
        share,
        index,
        visited,
        proposals,
        outgoing,
        queued: 0,
        batches: 0,
        examined: 0,
        is_halted: false,
    };
    let mut retains = false;
    loop {
        search.expand(&frontier)?;
        search.flush()?;
        let Search { mesh, share, visited, proposals, examined, .. } = &mut search;
        let (bits, next_checksum) = visited.settle();
        let children = proposals.winners(&mesh.exchange(bits)?);
        let (length, list, found) = (frontier.length, frontier.lists.concat(), children.actions.len() as u64);
        drop(frontier);
        let marked = Reader::new(&list, length).select(&share.marked());
        let summary = share.summary(marked, found, replace(&mut checksum, next_checksum));
        let (sizes, summaries): (Vec<u64>, Vec<_>) = mesh.gather(&(found, summary))?.into_iter().unzip();
        let targets = match share.merge(&summaries) {
            Next::Balance if sizes.iter().sum::<u64>() >= MIN_BALANCED => even(&sizes),
            Next::Balance | Next::Stay => sizes.clone(),
            Next::End => {
                let flaws = mesh.gather(&share.flaws())?;
                return Ok((share.merge_flaws(&flaws), *examined));
            }
            other => return Ok((other, *examined)),
        };
        let (mut lists, own) =
            assign(Reader::new(&list, length), children, quotas(&sizes, &targets, index), index);
        if targets != sizes {
            lists = mesh.exchange(lists)?;
        }
        frontier = Frontier { length: length + 1, lists, own: retains.then_some(own) };
        retains = frontier.lists.iter().map(|list| list.len() as u64).sum::<u64>()
            > targets[index] * MAX_PATH_BYTES;
        if retains {
            share.retain();
        }
    }
}

/// Sizes with the same sum that differ by at most 1.
fn even(sizes: &[u64]) -> Vec<u64> {
    let (total, processes) = (sizes.iter().sum::<u64>(), sizes.len() as u64);
    (0..processes).map(|process| (total + process) / processes).collect()
}

/// How many of the states that process `index` found go to each process, if ranges of `sizes` become ranges of `targets`.
fn quotas(sizes: &[u64], targets: &[u64], index: usize) -> Vec<u64> {
    let (first, mut end) = (sizes[..index].iter().sum::<u64>(), 0);
    let within = |rank: u64| rank.clamp(first, first + sizes[index]);
    let overlap = |target: &u64| {
        end += target;
        within(end) - within(end - target)
    };
    targets.iter().map(overlap).collect()
}

/// Lists the paths of `children` for each process, and keeps the children that stay with process `index`.
fn assign(
    mut parents: Reader<'_>,
    mut children: Children,
    mut quotas: Vec<u64>,
    index: usize,
) -> (Vec<Vec<u8>>, Children) {
    let mut lists = vec![Vec::new(); quotas.len()];
    let (mut to, mut shared, mut read, mut kept) = (0, 0, 0, 0);
    for count in &mut children.counts {
        let (with_previous, parent) = parents.next().expect("expected a path for each expanded state");
        shared = with_previous.min(shared);
        for _ in 0..take(count) {
            while quotas[to] == 0 {
                to += 1;
            }
            quotas[to] -= 1;
            let action = children.actions[read];
            paths::push(&mut lists[to], shared, parent, action);
            (shared, read) = (parent.len(), read + 1);
            if to == index {
                children.actions[kept] = action;
                (kept, *count) = (kept + 1, *count + 1);
            }
        }
    }
    (lists, children)
}

impl Search<'_> {
    /// Rebuilds and expands the states of `frontier` in order, until a process reaches a limit.
    fn expand(&mut self, frontier: &Frontier) -> Result<(), Lost> {
        for (finder, list) in frontier.lists.iter().enumerate() {
            if let Some(Children { counts, actions }) = frontier.own.as_ref().filter(|_| finder == self.index)
            {
                let (mut counts, mut rest) = (counts.iter(), &actions[..]);
                while let Some(count) = counts.next().filter(|_| !self.is_halted) {
                    let actions;
                    (actions, rest) = rest.split_at(*count as usize);
                    self.share.push_children(actions);
                    self.queue(actions.len())?;
                }
            } else {
                let mut reader = Reader::new(list, frontier.length);
                while let Some((shared, path)) = reader.next().filter(|_| !self.is_halted) {
                    self.share.push_path(shared, path);
                    self.queue(1)?;
                }
            }
        }
        self.visit()
    }

    #[inline]
    fn queue(&mut self, states: usize) -> Result<(), Lost> {
        self.queued += states;
        if self.queued < BATCH { Ok(()) } else { self.visit() }
    }

    /// Expands the queued states, and proposes their successors.
    fn visit(&mut self) -> Result<(), Lost> {
        let (Proposals { counts, log }, processes) = (&mut self.proposals, self.outgoing.len());
        self.examined += self.queued as u64;
        counts.resize(counts.len() + take(&mut self.queued), 0);
        for (print, link) in self.share.visit(self.visited.fresh()) {
            let owner = owner(*print, processes);
            self.outgoing[owner].extend_from_slice(&print.to_le_bytes());
            counts[(link >> 32) as usize] += 1;
            paths::put(log, owner as u32);
            paths::put(log, *link as u32);
        }
        self.visited.propose(self.index, &self.outgoing[self.index]);
        self.outgoing[self.index].clear();
        for (to, prints) in self.outgoing.iter_mut().enumerate().filter(|(_, prints)| prints.len() >= MESSAGE)
        {
            self.mesh.send(to, replace(prints, Vec::with_capacity(MESSAGE + MESSAGE / 4)));
        }
        if self.share.is_halted() && !replace(&mut self.is_halted, true) {
            // An empty message tells the others to stop too.
            (0..processes).for_each(|to| self.mesh.send(to, Vec::new()));
        }
        self.batches += 1;
        if !self.batches.is_multiple_of(POLL) {
            return Ok(());
        }
        self.mesh.poll(&mut |from, prints| {
            self.is_halted |= prints.is_empty();
            self.visited.propose(from, &prints);
        })
    }

    /// Sends the remaining proposals, and takes those of the others until the round is complete.
    fn flush(&mut self) -> Result<(), Lost> {
        for (to, prints) in self.outgoing.iter_mut().enumerate().filter(|(_, prints)| !prints.is_empty()) {
            self.mesh.send(to, take(prints));
        }
        self.mesh.finish(&mut |from, prints| self.visited.propose(from, &prints))
    }
}
