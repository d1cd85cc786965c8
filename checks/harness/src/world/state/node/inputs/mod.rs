//! What a node of an [extended world](crate::world::extended) gets besides its event: a clock reading, and choices.

mod clock;
mod disk_faults;

pub use clock::Clock;
pub use disk_faults::DiskFaults;

use crate::steps::random::Random;
use quorate_machine::environment::{self, Entered, Environment};
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// A step that asks for more choices than this is treated as an infinite loop.
const MAX_CHOICES: usize = 64;

/// The inputs are part of a node, so every cache of local steps has them in its key.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Inputs {
    pub(crate) clock: Option<Clock>,
    /// How often the node's clock has ticked in this run.
    pub(crate) ticks: u8,
    /// The value of `ticks` at which the clock read zero.
    pub(crate) origin: u8,
    /// The answers for the step that is being computed. Empty in every state of a run.
    pub(crate) choices: Vec<usize>,
    /// Whether the world lists no outcomes of choices, so that a machine must not ask for one.
    pub(crate) refuses_choices: bool,
    /// The disk faults that may still happen.
    pub(crate) disk_faults: DiskFaults,
    pub(crate) timed: TimedInputs,
}

/// In a timed run: the node's clock, and the seed of its next choice. It adds nothing to the hash of any other node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct TimedInputs(pub(crate) Option<(Duration, u64)>);

impl Hash for TimedInputs {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if let Some(inputs) = &self.0 {
            inputs.hash(state);
        }
    }
}

impl Inputs {
    pub(crate) fn now(&self) -> Option<Duration> {
        if let Some((now, _)) = self.timed.0 {
            return Some(now);
        }
        Some(self.clock?.tick * u32::from(self.ticks - self.origin))
    }

    fn restart(&mut self) {
        if self.clock.is_some_and(|clock| clock.resets) {
            self.origin = self.ticks;
        }
    }
}

/// The inputs of a node; `None` in a plain world, where they add nothing to its hash.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct NodeInputs(pub(crate) Option<Box<Inputs>>);

impl Hash for NodeInputs {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        if let Some(inputs) = &self.0 {
            inputs.hash(state);
        }
    }
}

impl NodeInputs {
    #[inline]
    pub(crate) fn is_timed(&self) -> bool {
        self.0.as_ref().is_some_and(|inputs| inputs.timed.0.is_some())
    }

    pub(crate) fn now(&self) -> Option<Duration> {
        self.0.as_ref()?.now()
    }

    /// The clock as traces show it.
    pub(crate) fn clock_text(&self) -> Option<String> {
        let now = self.now()?;
        Some(match self.0.as_ref()?.origin {
            0 => format!("{now:?}"),
            origin => format!("{now:?} since tick {origin}"),
        })
    }

    pub(crate) fn ticks(&self) -> u8 {
        self.0.as_ref().map_or(0, |inputs| inputs.ticks)
    }

    pub(crate) fn disk_faults(&self) -> DiskFaults {
        self.0.as_ref().map(|inputs| inputs.disk_faults).unwrap_or_default()
    }

    #[inline]
    pub(crate) fn edit(&mut self) -> &mut Inputs {
        self.0.get_or_insert_default()
    }

    /// Answers the machines on this thread from these inputs, until the result is dropped.
    #[inline]
    pub(crate) fn supply(&self) -> Supply {
        Supply(self.0.as_deref().map(|inputs| {
            let script = Arc::new(Script(Mutex::new(Progress { inputs: inputs.clone(), asked: Vec::new() })));
            (Arc::clone(&script), environment::enter(script))
        }))
    }
}

/// The environment of the step that is being computed.
pub(crate) struct Supply(Option<(Arc<Script>, Entered)>);

impl Supply {
    /// Resets the clock, here and in the node, if restarts do that.
    pub(crate) fn restart(&self, node: &mut NodeInputs) {
        if let Some((script, _)) = &self.0 {
            script.progress().inputs.restart();
            node.edit().restart();
        }
    }

    /// The number of options of each choice so far.
    pub(crate) fn asked(&self) -> Vec<usize> {
        self.0.as_ref().map_or_else(Vec::new, |(script, _)| script.progress().asked.clone())
    }

    /// Whether the step asked for more choices than it was given, and so may have other outcomes.
    pub(crate) fn has_open_choice(&self) -> bool {
        let Some((script, _)) = &self.0 else { return false };
        let progress = script.progress();
        progress.asked.len() > progress.inputs.choices.len()
    }
}

struct Script(Mutex<Progress>);

struct Progress {
    inputs: Inputs,
    asked: Vec<usize>,
}

impl Script {
    #[inline]
    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Environment for Script {
    #[inline]
    fn now(&self) -> Duration {
        let now = self.progress().inputs.now();
        now.expect("the machine reads the clock, but the scope has none: add `.clock(…)`")
    }

    /// A missing or impossible answer counts as 0. The caller learns of it from [`Supply::asked`].
    #[inline]
    fn choose(&self, options: usize) -> usize {
        let mut progress = self.progress();
        if let Some((_, seed)) = &mut progress.inputs.timed.0 {
            let mut random = Random::new(*seed);
            *seed = random.bits();
            return random.below(options);
        }

        assert!(
            !progress.inputs.refuses_choices,
            "the machine asks for a choice, but the scope has none: add `.choices()`"
        );
        let index = progress.asked.len();
        assert!(
            index < MAX_CHOICES,
            "one step asks for more than {MAX_CHOICES} choices: choose among the valid options, instead of \
             repeating a choice until it is valid"
        );

        progress.asked.push(options);
        progress.inputs.choices.get(index).copied().filter(|choice| *choice < options).unwrap_or(0)
    }
}
