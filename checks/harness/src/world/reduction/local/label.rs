//! Labels: summaries of the events that must have happened before a local state or a message can exist.
//!
//! A label summarizes a causal past. It counts the timer firings and crashes of each replica, and records
//! which replica received which request. A delivery joins the labels of the receiver and of the message. A
//! label that exceeds the scope's budgets is impossible. Labels only prune: a smaller label allows more
//! steps.
//!
//! A *local state* is the state of one replica. A label's one-byte *fields* are first the *counters*, then the *choices*,
//! which are fixed for a run and 0 while unknown: the crashes *foretold* for each replica (assigned in advance, its
//! *prophecy*), and the receiver of each request.

use crate::world::{Checkable, Ghost, RemainingBudgets, Scope};
use quorate_machine::NodeId;

/// The number of fields in a label. If a scope needs more, the dead-message reduction is disabled.
const FIELDS: usize = 64;

/// The maximum number of labels per local state or message. Beyond this limit, two labels are replaced by a
/// weaker one that covers both.
const MAX_LABELS: usize = 24;

/// A summary of a causal past: the timer firings, crashes and requests that precede a local state or a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Label([u8; FIELDS]);

/// A label, and the logical time at which it was added to its set.
pub(super) type Dated = (Label, u64);

/// A scope's budgets, and the layout of the label fields that count them.
#[derive(Debug)]
pub(crate) struct Budgets {
    replicas: usize,
    timers: Vec<u32>,
    crashes: u8,
    foretold: bool,
    /// The number of label fields in use. The remaining fields are always 0.
    fields: usize,
}

impl Budgets {
    /// The budgets of `scope`, in which clients send `requests` requests in total; `None` if they do not fit
    /// into a label.
    pub(crate) fn of<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>, requests: usize) -> Option<Budgets> {
        let timers: Vec<u32> = scope.timer_totals().values().copied().collect();
        let replicas = usize::from(scope.replicas);
        let mut budgets =
            Budgets { replicas, timers, crashes: scope.crashes, foretold: scope.foretold, fields: 0 };
        budgets.fields = budgets.request_field(requests);

        // A field is one byte, and must hold a replica's id plus 1, or its crashes plus 1.
        let fits = budgets.fields <= FIELDS && replicas < 255 && scope.crashes < u8::MAX;
        fits.then_some(budgets)
    }

    /// The field that counts how often a kind of timer has fired at `replica`.
    #[inline]
    fn timer_field(&self, replica: usize, kind: usize) -> usize {
        replica * self.timers.len() + kind
    }

    /// The field that counts the crashes of `replica`.
    #[inline]
    fn crash_field(&self, replica: usize) -> usize {
        self.replicas * self.timers.len() + replica
    }

    /// The field that holds 1 plus the number of crashes chosen in advance for `replica`, or 0.
    #[inline]
    fn prophecy_field(&self, replica: usize) -> usize {
        self.first_choice() + replica
    }

    /// The field that holds 1 plus the id of the replica that received `request`, or 0.
    #[inline]
    fn request_field(&self, request: usize) -> usize {
        self.first_choice() + self.replicas + request
    }

    /// The index of the first label field that holds a fixed choice instead of a counter. These fields record
    /// the crashes chosen in advance, and the receiver of each request. Two labels are compatible only if each
    /// of these fields is equal in both, or unset in one.
    fn first_choice(&self) -> usize {
        self.replicas * (self.timers.len() + 1)
    }

    /// The initial label of replica `id`. `left` holds the crashes chosen in advance, if any.
    pub(super) fn start(&self, id: NodeId, left: &RemainingBudgets) -> Label {
        let mut label = Label([0; FIELDS]);
        if self.foretold {
            label.0[self.prophecy_field(usize::from(id.0))] = 1 + left.crashes.of(id);
        }
        label
    }

    /// The empty label, which allows every step.
    pub(super) fn empty_label(&self) -> Label {
        Label([0; FIELDS])
    }

    /// Joins two labels into one that includes both causal pasts, for a replica that may crash `crashes_left`
    /// more times. Returns `None` if both cannot occur in the same run.
    pub(super) fn join(&self, one: &Label, other: &Label, crashes_left: u8) -> Option<Label> {
        let mut joined = *one;
        let first_choice = self.first_choice();
        // Choices must agree, unless one of them is unset (0). Counters take the maximum.
        for field in first_choice..self.fields {
            let mine = one.0[field];
            let theirs = other.0[field];
            if mine != 0 && theirs != 0 && mine != theirs {
                return None;
            }
            joined.0[field] = mine.max(theirs);
        }

        for (mine, theirs) in joined.0[..first_choice].iter_mut().zip(&other.0) {
            *mine = (*mine).max(*theirs);
        }
        self.fits(&joined, crashes_left).then_some(joined)
    }

    /// The label after replica `id` uses the budgets in `used`; `None` if that exceeds them.
    pub(super) fn spend(&self, label: &Label, id: NodeId, used: &Used, crashes_left: u8) -> Option<Label> {
        let mut label = *label;
        let replica = usize::from(id.0);
        if let Some(kind) = used.timer {
            let fired = &mut label.0[self.timer_field(replica, kind)];
            *fired = fired.saturating_add(1);
        }
        if used.crash {
            label.0[self.crash_field(replica)] += 1;
        }

        if let Some(request) = used.request {
            let receiver = label.0[..self.fields].get_mut(self.request_field(request))?;
            // Each request is sent only once.
            if *receiver != 0 {
                return None;
            }
            *receiver = replica as u8 + 1;
        }
        self.fits(&label, crashes_left).then_some(label)
    }

    /// Whether the timer firings and crashes in `label`, and `crashes_left` further crashes, are within the budgets.
    fn fits(&self, label: &Label, crashes_left: u8) -> bool {
        for (kind, budget) in self.timers.iter().enumerate() {
            let fired = (0..self.replicas).map(|replica| u32::from(label.0[self.timer_field(replica, kind)]));
            if fired.sum::<u32>() > *budget {
                return false;
            }
        }

        let mut crashes = 0;
        for replica in 0..self.replicas {
            let suffered = label.0[self.crash_field(replica)];
            let foretold = label.0[self.prophecy_field(replica)].saturating_sub(1);
            crashes += u32::from(suffered.max(foretold));
        }

        // Crashes that were chosen in advance already include the remaining ones.
        let left = if self.foretold { 0 } else { u32::from(crashes_left) };
        crashes + left <= u32::from(self.crashes)
    }

    /// The greatest lower bound of two labels. It allows every step that either label allows.
    fn common(&self, one: &Label, other: &Label) -> Label {
        let mut common = *one;
        let first_choice = self.first_choice();
        for (field, (mine, theirs)) in common.0.iter_mut().zip(&other.0).enumerate() {
            let is_conflicting_choice = field >= first_choice && mine != theirs;
            *mine = if is_conflicting_choice { 0 } else { (*mine).min(*theirs) };
        }
        common
    }

    /// Adds `new` to a set of minimal labels. Returns `false` if a label in the set already allows every step
    /// that `new` allows.
    pub(super) fn add(&self, labels: &mut Vec<Dated>, new: Label, now: u64) -> bool {
        if labels.iter().any(|(label, _)| self.allows(label, &new)) {
            return false;
        }

        labels.retain(|(label, _)| !self.allows(&new, label));
        if labels.len() < MAX_LABELS {
            labels.push((new, now));
            return true;
        }

        // The set is full: merge the new label with the most similar one.
        let weight = |label: &Label| label.0.iter().filter(|field| **field != 0).count();
        let common =
            labels.iter().map(|(label, _)| self.common(label, &new)).max_by_key(weight).unwrap_or(new);
        self.add(labels, common, now)
    }

    /// Whether `one` allows every step that `other` allows.
    fn allows(&self, one: &Label, other: &Label) -> bool {
        let first_choice = self.first_choice();
        let (mine, _) = one.0.as_chunks::<8>();
        let (theirs, _) = other.0.as_chunks::<8>();

        // Few fields differ, so compare eight at a time.
        for word in 0..self.fields.div_ceil(8) {
            let mut different = u64::from_le_bytes(mine[word]) ^ u64::from_le_bytes(theirs[word]);
            while different != 0 {
                let byte = different.trailing_zeros() as usize / 8;
                let field = word * 8 + byte;
                // A counter that differs must be lower, and a choice that differs must be unset.
                let max = if field < first_choice { other.0[field] } else { 0 };
                if one.0[field] > max {
                    return false;
                }
                different &= !(0xff << (byte * 8));
            }
        }
        true
    }
}

/// The budgets that one local step uses.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Used {
    pub(super) timer: Option<usize>,
    pub(super) request: Option<usize>,
    pub(super) crash: bool,
}
