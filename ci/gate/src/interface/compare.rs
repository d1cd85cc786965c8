//! Compares the recorded public interface with the current one. Each is a set of facts about public items.

use super::record::{AND, EXHAUSTIVE, Fact, Facts, IF, SELF};
use anyhow::{Result, ensure};
use std::collections::BTreeSet;

pub(crate) struct Comparison<'a> {
    current: &'a Facts,
    /// The recorded facts that no longer hold.
    broken: Vec<&'a Fact>,
    /// The current facts that are not recorded.
    pub(crate) added: Facts,
}

impl<'a> Comparison<'a> {
    pub(crate) fn new(recorded: &'a Facts, current: &'a Facts) -> Self {
        let holds = |fact: &Fact| about(current, &fact.owner, &fact.member).any(|now| implies(now, fact));
        let broken = recorded.difference(current).filter(|fact| !holds(fact)).collect();
        Comparison { current, broken, added: current - recorded }
    }

    pub(crate) fn ensure_compatible(&self) -> Result<()> {
        // If a whole item was removed, report only the item and not each of its members.
        let is_removed = |owner: &str| about(self.current, owner, SELF).next().is_none();
        let listed = self.broken.iter().filter(|fact| fact.member == SELF || !is_removed(&fact.owner));
        let breaks: Vec<String> = listed.map(|fact| self.explain(fact)).collect();
        ensure!(
            breaks.is_empty(),
            "these changes break the released interface:\n{}\
             Keep each released item as it is, and add what is new beside it.",
            breaks.concat()
        );
        Ok(())
    }

    /// Fails if a new enum, or a new struct with only public fields, lacks `#[non_exhaustive]`. Such a type
    /// could never be extended.
    pub(crate) fn ensure_new_types_can_grow(&self) -> Result<()> {
        let exhaustive = self.added.iter().filter(|fact| fact.member == EXHAUSTIVE);
        let list: String = exhaustive.map(|fact| format!("exhaustive: {}\n", fact.owner)).collect();
        ensure!(
            list.is_empty(),
            "these types could never get another variant or field:\n{list}Mark them `#[non_exhaustive]`."
        );
        Ok(())
    }

    fn explain(&self, Fact { owner, member, text }: &Fact) -> String {
        let now: String =
            about(&self.added, owner, member).map(|now| format!("    now: {}\n", now.text)).collect();
        let verb = if now.is_empty() { "removed" } else { "changed" };
        let place = if member == SELF { owner.clone() } else { format!("{owner}, {member}") };
        let hint = match now.is_empty() && member == EXHAUSTIVE {
            true => "    now: `#[non_exhaustive]`, or with a private field\n",
            false => "",
        };
        format!("{verb}: {place}\n    was: {text}\n{now}{hint}")
    }
}

/// The facts about one member of `owner`. There can be several, if impls for different type arguments each
/// have a member of that name.
fn about<'f>(facts: &'f Facts, owner: &str, member: &str) -> impl Iterator<Item = &'f Fact> {
    let first = Fact { owner: owner.to_owned(), member: member.to_owned(), text: String::new() };
    facts.range(first..).take_while(move |fact| fact.owner == owner && fact.member == member)
}

/// Whether the fact `now` implies the fact `before`: it has the same text, and no additional condition.
fn implies(now: &Fact, before: &Fact) -> bool {
    fn split(fact: &Fact) -> (&str, BTreeSet<&str>) {
        let (statement, conditions) = fact.text.split_once(IF).unwrap_or((&fact.text, ""));
        (statement, conditions.split_terminator(AND).collect())
    }
    let ((statement, conditions), (earlier, earlier_conditions)) = (split(now), split(before));
    statement == earlier && conditions.is_subset(&earlier_conditions)
}
