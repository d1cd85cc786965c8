//! [`Listing`]: the elements of a set in ascending order, made one at a time where the set has a rule.

use super::context::Context;
use super::fault::{Fault, MAX_ELEMENTS, MAX_VISITED, Outcome};
use super::frame::Frame;
use crate::expr::{Expr, Kind, Primitive};
use crate::value::{Set, Value};
use smallvec::SmallVec;
use std::borrow::Cow;

/// A tentative evaluation gives up at a larger set.
const MAX_TENTATIVE: u128 = 10_000;

pub(super) enum Listing<'a> {
    Listed(Cow<'a, Set>),
    Range(i64, i64),
    Subsets(Set),
    /// The functions on a domain, with a set of values for each key.
    Functions(Set, Vec<Set>),
}

impl<'a> Context<'a> {
    #[inline]
    pub(super) fn listing(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Listing<'a>> {
        if expr.is_constant()
            && let Some(Cow::Borrowed(Value::Set(set))) = self.kept_value(expr, frame)
        {
            return Ok(Listing::Listed(Cow::Borrowed(set)));
        }
        match self.rule(expr, frame).map_err(|fault| fault.at(expr))? {
            Some(listing) => Ok(listing),
            None => self.set(expr, frame).map(Listing::Listed),
        }
    }

    /// Like [`Context::listing`], for a caller that cannot stop early.
    #[inline]
    pub(super) fn whole_listing(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Listing<'a>> {
        let listing = self.listing(expr, frame)?;
        self.check_listing(&listing, MAX_VISITED).map_err(|fault| fault.at(expr))?;
        Ok(listing)
    }

    /// The value of a set that has a rule.
    pub(super) fn listed(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<Value> {
        let listing = self.rule(expr, frame)?.expect("expected a set that has a rule");
        Ok(Value::Set(self.list(listing)?.into_owned()))
    }

    pub(super) fn list<'l>(&self, listing: Listing<'l>) -> Outcome<Cow<'l, Set>> {
        if let Listing::Listed(set) = listing {
            return Ok(set);
        }
        self.check_listing(&listing, MAX_ELEMENTS as u128)?;

        let mut elements = Vec::new();
        listing.any(|element| {
            elements.push(element.clone());
            Ok(false)
        })?;
        Ok(Cow::Owned(Set::of_sorted(elements)))
    }

    #[inline]
    fn check_listing(&self, listing: &Listing<'_>, limit: u128) -> Outcome<()> {
        let limit = if self.is_tentative { MAX_TENTATIVE } else { limit };
        if matches!(listing, Listing::Listed(_)) || listing.size() <= limit {
            return Ok(());
        }
        Err(Fault::too_large())
    }

    fn rule(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<Option<Listing<'static>>> {
        let set = |expr: &Expr| self.set(expr, frame).map(Cow::into_owned);
        Ok(Some(match &expr.kind {
            Kind::Primitive(Primitive::Range, bounds) => {
                Listing::Range(self.integer(&bounds[0], frame)?, self.integer(&bounds[1], frame)?)
            }
            Kind::Primitive(Primitive::Powerset, base) => Listing::Subsets(set(&base[0])?),
            Kind::RecordSet(fields, sets) => {
                Listing::Functions(fields.clone(), sets.iter().map(|each| set(each)).collect::<Outcome<_>>()?)
            }
            Kind::FunctionSet(domain, range) => {
                let domain = set(domain)?;
                let ranges = if domain.is_empty() { Vec::new() } else { vec![set(range)?; domain.len()] };
                Listing::Functions(domain, ranges)
            }
            Kind::Call(call) if call.kept.is_none() => {
                self.unfold(expr, frame, |body, inner| self.listing(body, inner).map(Listing::into_owned))?
            }
            _ => return Ok(None),
        }))
    }
}

impl Listing<'_> {
    fn into_owned(self) -> Listing<'static> {
        match self {
            Listing::Listed(set) => Listing::Listed(Cow::Owned(set.into_owned())),
            Listing::Range(low, high) => Listing::Range(low, high),
            Listing::Subsets(base) => Listing::Subsets(base),
            Listing::Functions(domain, ranges) => Listing::Functions(domain, ranges),
        }
    }

    /// It saturates.
    pub(super) fn size(&self) -> u128 {
        match self {
            Listing::Listed(set) => set.len() as u128,
            Listing::Range(low, high) => (i128::from(*high) - i128::from(*low) + 1).max(0).cast_unsigned(),
            Listing::Subsets(base) => 2_u128.saturating_pow(base.len() as u32),
            Listing::Functions(_, ranges) => product_size(ranges.iter().map(|range| range.len() as u128)),
        }
    }

    /// Visits the elements until `visit` returns true, and returns whether it has.
    #[inline]
    pub(super) fn any(&self, mut visit: impl FnMut(&Value) -> Outcome<bool>) -> Outcome<bool> {
        let Listing::Listed(set) = self else { return self.any_made(&mut visit) };
        for element in set.iter() {
            if visit(element)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn any_made(&self, visit: &mut dyn FnMut(&Value) -> Outcome<bool>) -> Outcome<bool> {
        match self {
            Listing::Listed(_) => unreachable!("expected a set that has a rule"),
            Listing::Range(low, high) => {
                for number in *low..=*high {
                    if visit(&Value::Int(number))? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            Listing::Subsets(base) => any_subset(base, visit),
            Listing::Functions(domain, ranges) => any_function(domain, ranges, visit),
        }
    }
}

pub(super) fn product_size(sizes: impl Iterator<Item = u128>) -> u128 {
    sizes.fold(1, u128::saturating_mul)
}

/// Smaller subsets come first, and those of one size in lexicographic order.
fn any_subset(base: &Set, visit: &mut dyn FnMut(&Value) -> Outcome<bool>) -> Outcome<bool> {
    for size in 0..=base.len() {
        let mut picked = SmallVec::<usize, 8>::from_iter(0..size);
        loop {
            if visit(&Value::Set(Set::of_sorted(picked.iter().map(|index| base[*index].clone()))))? {
                return Ok(true);
            }

            // Move the last pick that has room, and put the later ones right behind it.
            let Some(moved) = (0..size).rfind(|pick| picked[*pick] < base.len() - size + pick) else { break };
            picked[moved] += 1;
            for later in moved + 1..size {
                picked[later] = picked[later - 1] + 1;
            }
        }
    }
    Ok(false)
}

/// The value of the last key changes fastest.
fn any_function(
    domain: &Set,
    ranges: &[Set],
    visit: &mut dyn FnMut(&Value) -> Outcome<bool>,
) -> Outcome<bool> {
    if ranges.iter().any(|range| range.is_empty()) {
        return Ok(false);
    }

    let mut picked: SmallVec<usize, 8> = std::iter::repeat_n(0, ranges.len()).collect();
    loop {
        let values = ranges.iter().zip(&picked).map(|(range, index)| range[*index].clone());
        if visit(&Value::function(domain, values))? {
            return Ok(true);
        }

        let Some(moved) = (0..ranges.len()).rfind(|key| picked[*key] + 1 < ranges[*key].len()) else {
            return Ok(false);
        };
        picked[moved] += 1;
        picked[moved + 1..].fill(0);
    }
}
