//! Tokens: short names for actions, which remain valid when the model changes.
//!
//! A token is a prefix of the hash of the formatted action. A link made of tokens still finds its run if the order
//! of the enabled actions changes; a link made of indices would silently show another run.

use super::write::digest;
use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};

/// The minimum length of a token, in hex digits (16 bits).
const SHORTEST: usize = 4;

/// The token of initial state `index`.
pub(crate) fn init_token(index: usize) -> String {
    if index == 0 { "init".to_owned() } else { format!("init~{index}") }
}

/// The index of the initial state that a token names.
pub(crate) fn init_index(token: &str) -> Option<usize> {
    match token.strip_prefix("init")? {
        "" => Some(0),
        rest => rest.strip_prefix('~')?.parse().ok(),
    }
}

/// One token per formatted action: the shortest unique hash prefix, with `~1`, `~2` … for repeated texts.
pub(crate) fn tokens(texts: &[String]) -> Vec<String> {
    // For each hash, how many actions have had it so far.
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let hashes: Vec<String> = texts.iter().map(|text| digest(text)).collect();
    let mut ordinals = Vec::with_capacity(hashes.len());
    for hash in &hashes {
        let count = counts.entry(hash).or_default();
        ordinals.push(*count);
        *count += 1;
    }

    let token = |(hash, ordinal): (&String, usize)| {
        // No hash shares a longer prefix with this one than its neighbours in sorted order do.
        let before = counts.range::<str, _>((Unbounded, Excluded(hash.as_str()))).next_back();
        let after = counts.range::<str, _>((Excluded(hash.as_str()), Unbounded)).next();
        let lengths = before.into_iter().chain(after).map(|(other, _)| common_prefix(hash, other) + 1);
        let prefix = &hash[..lengths.fold(SHORTEST, usize::max)];
        if ordinal == 0 { prefix.to_owned() } else { format!("{prefix}~{ordinal}") }
    };
    hashes.iter().zip(ordinals).map(token).collect()
}

/// The token of the formatted action at `index`.
pub(crate) fn token_at(texts: &[String], index: usize) -> String {
    tokens(texts).swap_remove(index)
}

fn common_prefix(one: &str, other: &str) -> usize {
    one.bytes().zip(other.bytes()).take_while(|(one, other)| one == other).count()
}

/// The number after `~` in a token: how many enabled actions with the same text come before this one.
pub(crate) fn ordinal(token: &str) -> usize {
    token.split_once('~').and_then(|(_, number)| number.parse().ok()).unwrap_or(0)
}

/// The index in `texts` of the action that the token `wanted` names; `None` if the token matches no text or
/// several. A prefix of any length is accepted, because a token's length depends on which other actions were
/// enabled when it was created.
pub(crate) fn named(texts: &[String], wanted: &str) -> Option<usize> {
    let begin = wanted.split('~').next().unwrap_or(wanted);
    let fits = |index: &usize| digest(&texts[*index]).starts_with(begin);
    let found: Vec<usize> = (0..texts.len()).filter(fits).collect();
    let first = texts.get(*found.first()?)?;
    let is_one = begin.len() >= SHORTEST && found.iter().all(|index| texts[*index] == *first);
    found.get(ordinal(wanted)).copied().filter(|_| is_one)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_are_unique_and_do_not_depend_on_the_order() {
        let texts: Vec<String> = (0..2000).map(|number| format!("Deliver {number}")).collect();
        let forward = tokens(&texts);
        let mut sorted = forward.clone();
        sorted.sort();
        sorted.dedup();
        assert_eq!(sorted.len(), texts.len());
        assert!(forward.iter().any(|token| token.len() > SHORTEST), "2000 actions clash in 16 bits");
        let backward: Vec<String> = texts.iter().rev().cloned().collect();
        let backward: Vec<String> = tokens(&backward).into_iter().rev().collect();
        assert_eq!(forward, backward);
    }

    #[test]
    fn a_token_is_the_shortest_prefix_that_no_other_hash_has() {
        let texts: Vec<String> = (0..2000).map(|number| format!("Deliver {number}")).collect();
        let hashes: Vec<String> = texts.iter().map(|text| digest(text)).collect();
        let count = |prefix: &str| hashes.iter().filter(|hash| hash.starts_with(prefix)).count();
        for (token, hash) in tokens(&texts).iter().zip(&hashes) {
            assert!(hash.starts_with(token) && count(token) == 1, "{token}");
            assert!(token.len() == SHORTEST || count(&token[..token.len() - 1]) > 1, "{token}");
        }
    }

    #[test]
    fn actions_with_the_same_text_get_numbered_tokens() {
        let twice = tokens(&["tick".to_owned(), "tick".to_owned()]);
        assert_eq!(twice[1], format!("{}~1", twice[0]));
    }

    #[test]
    fn a_token_resolves_to_its_action_unless_it_is_ambiguous() {
        let texts: Vec<String> =
            ["tick", "tock", "tick", "tick"].iter().map(|text| (*text).to_owned()).collect();
        for (index, token) in tokens(&texts).iter().enumerate() {
            assert_eq!(named(&texts, token), Some(index), "{token}");
            assert_eq!(token_at(&texts, index), *token);
        }
        let longer = &digest("tock")[..9];
        assert_eq!(named(&texts, longer), Some(1), "a longer prefix must match too");
        let few = [digest("tick")[..4].to_owned() + "~3", digest("tick")[..3].to_owned(), String::new()];
        assert_eq!(few.map(|token| named(&texts, &token)), [None; 3]);
        let many: Vec<String> = (0..2000).map(|number| format!("Deliver {number}")).collect();
        let long: Vec<String> = tokens(&many).into_iter().filter(|token| token.len() > 4).collect();
        let clash = |text: &&String| long.iter().any(|token| digest(text).starts_with(token));
        let clashing = many.iter().find(clash).expect("expected a 16-bit hash collision among 2000 actions");
        assert_eq!(named(&many, &digest(clashing)[..4]), None, "an ambiguous token must match nothing");
    }

    #[test]
    fn initial_state_tokens_round_trip() {
        assert_eq!(init_index(&init_token(0)), Some(0));
        assert_eq!(init_index(&init_token(7)), Some(7));
        assert_eq!(init_index("9d31"), None);
        assert_eq!(init_index("init~x"), None);
    }
}
