//! Finds the [`Traits`] of each expression. Definitions may be recursive, so this repeats until nothing changes.

use super::primitive::Primitive;
use super::traits::Traits;
use super::tree::{Expr, Kind, Ref};
use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

const CLOSED: u32 = u32::MAX;

impl Expr {
    pub(crate) fn analyse(self: &Ref) {
        let mut unsettled = Vec::new();
        self.collect_unsettled(&mut HashSet::new(), &mut unsettled);

        let mut has_changed = true;
        while has_changed {
            has_changed = false;
            for expr in &unsettled {
                has_changed |= expr.update();
            }
        }
        for expr in &unsettled {
            expr.traits.fetch_and(!Traits::UNSETTLED.0, Relaxed);
        }
    }

    /// Lists each expression after its parts, so that one round suffices unless there is recursion.
    fn collect_unsettled(self: &Ref, seen: &mut HashSet<usize>, unsettled: &mut Vec<Ref>) {
        if !self.has(Traits::UNSETTLED) || !seen.insert(self.address()) {
            return;
        }
        for child in self.children() {
            child.collect_unsettled(seen, unsettled);
        }
        if let Some(definition) = self.definition() {
            definition.body().collect_unsettled(seen, unsettled);
        }
        unsettled.push(Arc::clone(self));
    }

    /// Returns whether anything has changed.
    fn update(&self) -> bool {
        let mut traits = self.own_traits();
        let mut outermost = match self.kind {
            Kind::Local(local) | Kind::CallLocal(local, _) => local.depth,
            _ => CLOSED,
        };

        for child in self.children() {
            traits = traits | child.traits();
            outermost = outermost.min(child.outermost_up_to(self.depth));
        }
        if let Some(definition) = self.definition() {
            traits = traits | definition.body().traits();
            if definition.parameter.is_some() {
                traits = traits | Traits::READS_STATE;
            }
            outermost = outermost.min(definition.body().outermost_up_to(definition.depth));
        }

        if matches!(self.kind, Kind::Enabled(..)) {
            traits = traits.without(Traits::ACTION);
        }
        traits = traits.without(Traits::OPEN) | Traits::UNSETTLED;
        if outermost != CLOSED {
            traits = traits | Traits::OPEN;
        }

        let old_traits = self.traits.swap(traits.0, Relaxed);
        let old_outermost = self.outermost.swap(outermost, Relaxed);
        old_traits != traits.0 || old_outermost != outermost
    }

    /// Frames beyond `depth` are pushed on the way to this expression, and so are not read from outside.
    fn outermost_up_to(&self, depth: u32) -> u32 {
        let outermost = self.outermost.load(Relaxed);
        if outermost <= depth { outermost } else { CLOSED }
    }

    fn own_traits(&self) -> Traits {
        match self.kind {
            Kind::Variable(_) | Kind::Primitive(Primitive::Level | Primitive::Statistic, _) => {
                Traits::READS_STATE
            }
            Kind::Prime(_) | Kind::Unchanged(_) => Traits::ACTION,
            Kind::Always(_) | Kind::Temporal(_) => Traits::TEMPORAL,
            Kind::Unsupported(_) => Traits::UNSUPPORTED,
            Kind::Mark(..) => Traits::MARKED,
            Kind::Primitive(Primitive::Print, _) => Traits::PRINTS,
            _ => Traits::NONE,
        }
    }
}
