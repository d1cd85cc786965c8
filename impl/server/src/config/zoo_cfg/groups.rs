//! ZooKeeper's hierarchical quorums, which are accepted if they are exactly the majorities of the voters.
//!
//! A quorum has more than half of the weight in more than half of the groups. A group without weight does not count.

use super::{File, parse_value};
use crate::config::options::MemberOptions;
use anyhow::{Result, ensure};
use std::collections::BTreeMap;

impl File {
    pub(super) fn take_groups(&mut self, members: &[MemberOptions]) -> Result<()> {
        let group_keys = self.keys_with_prefix("group.");
        let weight_keys = self.keys_with_prefix("weight.");
        let Some(first_key) = group_keys.first().or(weight_keys.first()) else { return Ok(()) };
        let location = self.location(&self.properties[first_key]);

        let mut weights = BTreeMap::new();
        for member in members {
            let weight: u32 = self.take(&format!("weight.{}", member.id))?.unwrap_or(1);
            if !member.observer {
                weights.insert(member.id, u64::from(weight));
            }
        }

        let mut groups = Vec::new();
        for key in &group_keys {
            let mut group = Vec::new();
            for id in self.take_with(key, parse_ids)?.unwrap_or_default() {
                let is_observer = members.iter().any(|member| member.id == id && member.observer);
                match weights.remove(&id) {
                    Some(weight) => group.push(weight),
                    None => ensure!(
                        is_observer,
                        "{location}: server {id} is no member, or is listed twice in the groups"
                    ),
                }
            }
            groups.push(group);
        }

        if groups.is_empty() {
            groups.push(weights.into_values().collect());
        } else {
            ensure!(weights.is_empty(), "{location}: the servers {:?} are in no group", weights.keys());
        }
        ensure!(
            is_plain_majority(groups),
            "{location}: quorated has only majority quorums, and these groups and weights give others. Remove them, and make \
             a server that must not vote an observer"
        );
        Ok(())
    }
}

fn parse_ids(text: &str) -> Result<Vec<u64>> {
    text.split(':').map(|id| parse_value(id.trim())).collect()
}

/// Whether no minority is a quorum, and every majority is one. Each group has the weights of its voters.
fn is_plain_majority(mut groups: Vec<Vec<u64>>) -> bool {
    let voters: usize = groups.iter().map(Vec::len).sum();
    groups.retain(|group| group.iter().any(|weight| *weight > 0));

    let smallest_quorum = fewest_voters(&groups, |total| total / 2 + 1);
    let fewest_to_block = fewest_voters(&groups, |total| total.div_ceil(2));
    smallest_quorum == voters / 2 + 1 && fewest_to_block == voters.div_ceil(2)
}

/// The fewest voters that hold a `share` of the weight in a `share` of the groups.
fn fewest_voters(groups: &[Vec<u64>], share: fn(u64) -> u64) -> usize {
    let mut counts = Vec::new();
    for group in groups {
        let mut unused = group.clone();
        unused.sort_unstable();

        let mut missing = share(group.iter().sum());
        while missing > 0
            && let Some(heaviest) = unused.pop()
        {
            missing = missing.saturating_sub(heaviest);
        }
        counts.push(group.len() - unused.len());
    }

    counts.sort_unstable();
    counts.iter().take(share(groups.len() as u64) as usize).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The definition. Each bit of `voters` selects one, in the order of the groups.
    fn is_quorum(groups: &[Vec<u64>], mut voters: u64) -> bool {
        let mut lead = 0;
        for group in groups {
            let mut held = 0;
            for weight in group {
                held += weight * (voters & 1);
                voters >>= 1;
            }

            let total: u64 = group.iter().sum();
            if total > 0 {
                lead += if 2 * held > total { 1 } else { -1 };
            }
        }
        lead > 0
    }

    #[test]
    fn the_verdict_agrees_with_the_definition_for_up_to_five_voters() {
        for count in 1..=5 {
            // Each digit in base 9 gives a voter one of three groups and one of three weights.
            for code in 0..9_u64.pow(count) {
                let mut groups = vec![Vec::new(); 3];
                for voter in 0..count {
                    let digit = code / 9_u64.pow(voter) % 9;
                    groups[digit as usize / 3].push(digit % 3);
                }

                let is_as_majority =
                    |voters: u64| is_quorum(&groups, voters) == (voters.count_ones() > count / 2);
                assert_eq!(
                    is_plain_majority(groups.clone()),
                    (0..1 << count).all(is_as_majority),
                    "{groups:?}"
                );
            }
        }
    }
}
