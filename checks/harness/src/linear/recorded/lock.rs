//! The search rules for a lock with fencing tokens.
//!
//! Tokens increase, so of the acquires that are ready only the one with the least token can be next. An acquire of
//! unknown outcome is tried only if a release that is ready needs it: otherwise it can only get in the way.

use super::call::Call;
use super::object::Lock;
use super::value::Value;
use crate::linear::part::Part;
use crate::linear::rules::{Choice, Rules};
use crate::linear::sets::Done;
use crate::trace::sorting::SharedSort;
use hashbrown::{HashMap, HashSet};

pub(super) struct LockRules<'a, 'h> {
    part: &'a Part<'h, Call, Value>,
    /// The group of each operation of unknown outcome.
    groups: HashMap<&'h Call, usize>,
    /// The results of the answered acquires.
    granted: HashSet<&'h Value>,
}

impl<'a, 'h> LockRules<'a, 'h> {
    pub(super) fn new(part: &'a Part<'h, Call, Value>) -> Self {
        let groups = part.group_heads().map(|head| head.asked).zip(0..).collect();
        let granted = part.answered.iter().map(|operation| operation.response).collect();
        LockRules { part, groups, granted }
    }
}

/// Whether the granted tokens are distinct, and no acquire returns before one with a smaller token is invoked. The
/// search would take long to find that out, because it first tries every order of the earlier operations.
pub(super) fn tokens_increase(part: &Part<'_, Call, Value>) -> bool {
    let mut grants: Vec<_> =
        part.answered.iter().filter(|operation| *operation.response != Value::Nil).collect();
    grants.shared_sort_by_key(|grant| grant.response);
    let mut now = 0;
    grants.windows(2).all(|pair| {
        now = pair[0].invoked.max(now);
        pair[0].response < pair[1].response && now < pair[1].returned
    })
}

impl Rules for LockRules<'_, '_> {
    type State = Lock;

    fn init(&self) -> Lock {
        Lock::NEW
    }

    fn answered(&self, lock: &Lock, index: usize, _: &Done) -> impl IntoIterator<Item = Lock> {
        let operation = &self.part.answered[index];
        lock.after(operation.asked, Some(operation.response))
    }

    fn unknown(&self, lock: &Lock, index: usize, _: &Done) -> impl IntoIterator<Item = Lock> {
        lock.after(self.part.maybe[index].asked, None)
    }

    fn choose(&self, _: &Lock, ready: &mut Vec<usize>) -> Choice {
        let answered = &self.part.answered;
        let token = |index: &usize| Some(answered[*index].response).filter(|token| **token != Value::Nil);
        let least = ready.iter().filter_map(token).min();
        ready.retain(|index| token(index).is_none() || token(index) == least);
        ready.sort_unstable_by_key(|index| answered[*index].returned);
        Choice::Open
    }

    fn useful_groups(&self, lock: &Lock, ready: &[usize], _: u64) -> Vec<usize> {
        let group = |call: Call| self.groups.get(&call).copied();
        if !lock.is_token_known {
            return Vec::new();
        }
        if let Some(holder) = lock.holder {
            return [Call::ReleaseOwn(holder), Call::ReleaseToken(lock.token)]
                .into_iter()
                .filter_map(group)
                .collect();
        }
        let mut groups = Vec::new();
        for index in ready {
            match self.part.answered[*index].asked {
                Call::ReleaseOwn(client) => groups.extend(group(Call::Acquire(*client))),
                Call::ReleaseToken(token) if !self.granted.contains(&Value::Integer(*token)) => {
                    return (0..self.part.groups.len()).collect();
                }
                _ => {}
            }
        }
        groups
    }
}
