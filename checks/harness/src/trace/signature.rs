//! Computes a signature of a failure, so that the same failure is recognized when several checks find it.
//!
//! The signature is the hash of the property and of the causal skeleton: the kinds of steps with the roles of their
//! actors, in causal order. If messages are recorded, steps outside the causal past of the failing step are left out.

use super::format::{Harness, TraceStep};
use super::write::digest;
use crate::trace::sorting::SharedSort;
use std::collections::BTreeMap;

/// The signature of a run: 12 hex digits.
pub fn signature(harness: &Harness) -> String {
    let end = harness.check.at.unwrap_or(harness.steps.len().saturating_sub(1));
    let kept = cone(&harness.steps, end);
    let mut levels: Vec<(usize, String)> = Vec::new();
    let mut depth_of: BTreeMap<usize, usize> = BTreeMap::new();
    for &index in &kept {
        let step = &harness.steps[index];
        let depth = step.causes.iter().filter_map(|cause| depth_of.get(cause)).max().map_or(0, |d| d + 1);
        depth_of.insert(index, depth);
        if index > 0 {
            levels.push((depth, format!("{} {}", role(harness, step), step.kind)));
        }
    }
    levels.shared_sort();
    let skeleton: Vec<String> = levels.into_iter().map(|(depth, text)| format!("{depth} {text}")).collect();
    digest(&format!("{}\n{}", harness.check.property, skeleton.join("\n")))[..12].to_owned()
}

/// The steps in the causal past of step `end`, in order. If the trace records no causes, returns all steps up
/// to `end`.
pub fn cone(steps: &[TraceStep], end: usize) -> Vec<usize> {
    if steps.iter().all(|step| step.causes.is_empty()) {
        return (0..steps.len().min(end + 1)).collect();
    }
    let mut inside = vec![false; steps.len()];
    let mut open = vec![end];
    while let Some(index) = open.pop() {
        let Some(seen) = inside.get_mut(index) else { continue };
        if !std::mem::replace(seen, true) {
            open.extend(&steps[index].causes);
        }
    }
    (0..steps.len()).filter(|&index| inside[index]).collect()
}

fn role<'a>(harness: &'a Harness, step: &'a TraceStep) -> &'a str {
    let actor = step.actor.as_deref().unwrap_or_default();
    let lane = harness.actors.iter().find(|lane| lane.id == actor);
    lane.map_or(actor, |lane| lane.role.as_str())
}
