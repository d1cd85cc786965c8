//! Laws of a simulation, on drawn programs and settings:
//!
//! 1. A further fault never removes a violation.
//! 2. Any order of calls that set different things gives the same runs.
//! 3. Each fault that is named occurs in some run, or the check has a gap.
//! 4. The verdict depends neither on the folder of a store, nor on how a server gives up, nor on the call that lists a
//!    directory.

mod store;

use crate::programs::SECOND;
use crate::{outcome, simulation_of};
use fastrand::Rng;
use quorate::judge::{Conclusion, Outcome};
use quorate::prelude::Tier;
use quorate_tokio::Simulation;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use store::{Design, Manner, Noticed, program};

type Method = fn(Simulation, u8) -> Simulation;

/// The methods that allow faults. The program has no datagrams, and stops at no error of its disk.
const FAULTS: [(&str, Method); 8] = [
    ("faults", Simulation::faults),
    ("resets", Simulation::resets),
    ("losses", Simulation::losses),
    ("duplicates", Simulation::duplicates),
    ("partitions", Simulation::partitions),
    ("kills", Simulation::kills),
    ("power_cuts", Simulation::power_cuts),
    ("pauses", Simulation::pauses),
];

const OTHERS: [(&str, Method); 4] = [
    ("deviations", |simulation, _| simulation.deviations(1)),
    ("max_delay", |simulation, _| simulation.max_delay(SECOND / 4)),
    ("time_limit", |simulation, _| simulation.time_limit(6 * SECOND)),
    ("seed", |simulation, seed| simulation.seed(seed.into())),
];

#[derive(Clone, Debug)]
struct Drawn {
    design: Design,
    manner: Manner,
    /// Each method by its name, with its argument.
    calls: Vec<(&'static str, u8)>,
}

impl Drawn {
    fn draw(random: &mut Rng) -> Drawn {
        let mut calls = Vec::new();
        for (name, _) in FAULTS {
            let is_called = if ["faults", "kills", "power_cuts"].contains(&name) {
                random.bool()
            } else {
                random.u8(..5) == 0
            };
            calls.extend(is_called.then(|| (name, random.u8(..4).min(1))));
        }
        calls.extend(OTHERS.map(|(name, _)| (name, random.u8(..))));
        random.shuffle(&mut calls);
        Drawn { design: Design::draw(random), manner: Manner::draw(random), calls }
    }

    fn argument(&self, method: &str) -> Option<u8> {
        self.calls.iter().find(|(name, _)| *name == method).map(|(_, argument)| *argument)
    }

    /// The reference: whether the defect of the design can show under these settings.
    fn must_fail(&self) -> bool {
        let allows = |fault| self.argument(fault).or(self.argument("faults")) == Some(1);
        match self.design {
            Design::InPlace => allows("kills") || allows("power_cuts"),
            Design::NeverSyncs | Design::ForgetsDirectory => allows("power_cuts"),
            Design::TrustsListing => true,
            Design::Correct => false,
        }
    }

    fn check(&self) -> (Outcome, Arc<Noticed>) {
        let Drawn { design, manner, .. } = *self;
        let noticed = Arc::new(Noticed::default());
        let shared = Arc::clone(&noticed);
        let mut simulation = simulation_of(move |sim| program(sim, design, manner, &shared));
        for (called, argument) in &self.calls {
            let (_, method) = FAULTS.iter().chain(&OTHERS).find(|(name, _)| name == called).unwrap();
            simulation = method(simulation, *argument);
        }
        (outcome(simulation), noticed)
    }

    fn fails(&self) -> bool {
        self.check().0.results[0].conclusion == Conclusion::Violated
    }
}

/// Calls `law` with drawn inputs. It returns whether its premise holds, which some inputs must bring about.
fn for_drawn(law: fn(&Drawn, &mut Rng) -> bool) {
    let first = std::env::var("QUORATE_SEED").map_or(fastrand::u32(..).into(), |seed| seed.parse().unwrap());
    let wanted = if quorate::test::tier() == Tier::Quick { 6 } else { 100 };
    let decided = (first..first + 10 * wanted).filter(|seed| {
        let random = &mut Rng::with_seed(*seed);
        let drawn = Drawn::draw(random);
        println!("QUORATE_SEED={seed}: {drawn:?}");
        law(&drawn, random)
    });
    assert_eq!(decided.take(wanted as usize).count() as u64, wanted);
}

#[test]
fn more_finds_no_less() {
    for_drawn(|drawn, random| {
        let unset = Vec::from_iter(FAULTS.iter().filter(|(name, _)| drawn.argument(name) != Some(1)));
        let Some((further, _)) = random.choice(unset).filter(|_| drawn.fails()) else { return false };

        let mut more = drawn.clone();
        more.calls.retain(|(name, _)| name != further);
        more.calls.insert(random.usize(..=more.calls.len()), (further, 1));
        assert!(more.fails(), "{more:?}");
        true
    });
}

#[test]
fn order_does_not_matter() {
    for_drawn(|drawn, _| {
        let runs = |drawn: &Drawn| {
            let (outcome, _) = drawn.check();
            (outcome.results[0].triggers, outcome.results[0].transitions, outcome.failures())
        };
        let mut reversed = drawn.clone();
        reversed.calls.reverse();
        assert_eq!(runs(drawn), runs(&reversed));
        true
    });
}

#[test]
fn each_fault_acts() {
    for_drawn(|drawn, random| {
        // The program cannot tell the effects of several faults apart.
        let (fault, _) = random.choice(FAULTS).unwrap();
        let mut single = Drawn { design: Design::Correct, ..drawn.clone() };
        single.calls.retain(|(called, _)| FAULTS.iter().all(|(name, _)| name != called));
        let (without, _) = single.check();
        single.calls.push((fault, 1));

        let (outcome, noticed) = single.check();
        let has_occurred = match fault {
            "faults" | "kills" | "power_cuts" => noticed.restart.load(Relaxed),
            "resets" => noticed.reset.load(Relaxed),
            _ => outcome.results[0].triggers > without.results[0].triggers,
        };
        assert_eq!(outcome.is_pass(), has_occurred, "{fault}: {outcome:?}");
        assert_eq!(outcome.gaps().any(|gap| gap.name() == fault), !has_occurred, "{fault}: {outcome:?}");
        true
    });
}

#[test]
fn the_manner_of_a_program_does_not_matter() {
    for_drawn(|drawn, random| {
        for manner in [drawn.manner, Manner::draw(random), Manner::draw(random)] {
            assert_eq!(Drawn { manner, ..drawn.clone() }.fails(), drawn.must_fail(), "{manner:?}");
        }
        true
    });
}
