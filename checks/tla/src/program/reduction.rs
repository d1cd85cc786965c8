//! `SYMMETRY` and `VIEW`: which states a search takes for one.
//!
//! They give each state an *identity*. The search keeps the state itself, so each of its runs is a real one.
//!
//! `SYMMETRY` compares hashes of 128 bits, like the search itself.

use super::load::{Predicate, Program};
use super::orbit::{Orbits, Permutation};
use crate::error::{Error, Result};
use crate::eval::ROOT;
use crate::stack::on_large_stack;
use crate::value::{Sequence, Set, Value};
use std::cmp::Ordering;
use std::collections::BTreeSet;

/// Each state is compared with its image under every permutation. This is 9!.
const MAX_PERMUTATIONS: usize = 362_880;

pub(crate) struct Reduction {
    /// The group that the symmetry generates, without the identity.
    permutations: Vec<Permutation>,
    orbits: Orbits,
    view: Option<Predicate>,
}

impl Reduction {
    pub(crate) fn new(program: &Program) -> Result<Option<Reduction>> {
        let config = &program.sources().config;
        let view = program.predicates(config.view.as_slice())?.pop();
        let permutations = match program.predicates(config.symmetry.as_slice())?.pop() {
            Some(symmetry) => group(&generators(program, &symmetry)?).ok_or_else(|| {
                config.error(&format!("SYMMETRY has more than {MAX_PERMUTATIONS} permutations"))
            })?,
            None => Vec::new(),
        };
        Ok((view.is_some() || !permutations.is_empty()).then(|| Reduction {
            orbits: Orbits::new(&permutations),
            permutations,
            view,
        }))
    }

    /// As in TLC: the view of the least of the state's images. Without a view, any one image serves.
    pub(crate) fn identity(&self, program: &Program, state: &Sequence) -> Result<Sequence> {
        let Some(view) = &self.view else {
            return Ok(self.orbits.identity(&state[..program.evaluator.variables.len()]));
        };

        let mut least = state.clone();
        on_large_stack(|| {
            for permutation in &self.permutations {
                if let Some(image) = image_below(state, permutation, &least) {
                    least = image;
                }
            }
        });
        Ok(Sequence::new([program.value(&view.name, &view.expr, &least)?]))
    }
}

fn generators(program: &Program, symmetry: &Predicate) -> Result<Vec<Permutation>> {
    let name = &symmetry.name;
    let value = program.evaluator.without_state(|context| context.owned(&symmetry.expr, ROOT));
    let value = value.map_err(|fault| Error(format!("cannot evaluate `{name}`: {fault}")))?;

    let permutation = |function: &Value| {
        let mut pairs = function.pairs()?;
        let images = Set::new(pairs.iter().map(|(_, image)| image.clone()));
        let is_valid =
            function.has_domain(&images) && images.iter().all(|image| matches!(image, Value::Model(_)));
        pairs.retain(|(value, image)| value != image);
        is_valid.then_some(pairs)
    };
    let permutations = match &value {
        Value::Set(functions) => functions.iter().map(permutation).collect(),
        _ => None,
    };
    permutations.ok_or_else(|| {
        Error(format!(
            "expected SYMMETRY {name} to be a set of permutations of model values, got {}",
            value.brief()
        ))
    })
}

/// All products of the generators, unless they are too many.
fn group(generators: &[Permutation]) -> Option<Vec<Permutation>> {
    let mut members = BTreeSet::from([Permutation::new()]);
    let mut needed = Vec::new();
    for generator in generators {
        // `Permutations(S)` is a group already, so nearly all of its members are products of the earlier ones.
        if members.contains(generator) {
            continue;
        }
        needed.push(generator);

        let mut unvisited = Vec::from_iter(members.iter().cloned());
        while let Some(member) = unvisited.pop() {
            for product in needed.iter().map(|factor| product(&member, factor)) {
                if members.insert(product.clone()) {
                    unvisited.push(product);
                }
            }
            if members.len() > MAX_PERMUTATIONS {
                return None;
            }
        }
    }
    Some(members.into_iter().skip(1).collect())
}

fn product(first: &Permutation, second: &Permutation) -> Permutation {
    let moved = BTreeSet::from_iter(first.iter().chain(second).map(|(value, _)| value));
    let pairs = moved.into_iter().map(|value| (value.clone(), permuted(&permuted(value, first), second)));
    pairs.filter(|(value, image)| value != image).collect()
}

/// The image of `state`, if it is less than `least`. Most images are given up after a variable or two.
fn image_below(state: &[Value], permutation: &Permutation, least: &[Value]) -> Option<Sequence> {
    for (index, value) in state.iter().enumerate() {
        let image = permuted(value, permutation);
        match image.cmp(&least[index]) {
            Ordering::Equal => {}
            Ordering::Greater => return None,
            Ordering::Less => {
                let rest = state[index + 1..].iter().map(|value| permuted(value, permutation));
                return Some(Sequence::new(Vec::from_iter(
                    least[..index].iter().cloned().chain([image]).chain(rest),
                )));
            }
        }
    }
    None
}

fn permuted(value: &Value, permutation: &Permutation) -> Value {
    changed(value, permutation).unwrap_or_else(|| value.clone())
}

/// The image of a value, unless no part of it moves.
fn changed(value: &Value, permutation: &Permutation) -> Option<Value> {
    match value {
        Value::Model(_) => {
            permutation.iter().find(|(moved, _)| moved == value).map(|(_, image)| image.clone())
        }
        Value::Set(elements) => Some(Value::Set(Set::new(all_changed(elements, permutation)?))),
        Value::Sequence(items) => Some(Value::sequence(all_changed(items, permutation)?)),
        Value::Function(function) => {
            let values = all_changed(function.values(), permutation);
            let Some(keys) = all_changed(function.domain(), permutation) else {
                return Some(Value::function(function.domain(), values?));
            };
            let values = values.unwrap_or_else(|| function.values().to_vec());
            Some(Value::function_of_pairs(keys.into_iter().zip(values).collect()))
        }
        _ => None,
    }
}

fn all_changed(values: &[Value], permutation: &Permutation) -> Option<Vec<Value>> {
    let (index, first) =
        values.iter().enumerate().find_map(|(index, value)| Some((index, changed(value, permutation)?)))?;
    let rest = values[index + 1..].iter().map(|value| permuted(value, permutation));
    Some(values[..index].iter().cloned().chain([first]).chain(rest).collect())
}
