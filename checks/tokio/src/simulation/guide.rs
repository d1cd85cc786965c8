//! Chooses deviations while a run is executed: at random, or by the cues of an earlier run.

use super::run::{Anchor, Cue, Deviation, Fault, Millis, Site, Sites, Wait};
use super::settings::Settings;
use quorate::simulate::Random;
use std::collections::BTreeMap;

/// Even in a short run, the expected number of deviations may exceed the bound by this many.
const EXTRA_DEVIATIONS: f64 = 8.0;

/// The alternatives of polls are collected in about this many steps of a run.
const WATCHED_STEPS: f64 = 16.0;

/// The deviations that share a rate.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Order,
    Delay,
    Split,
    Survive,
    Fault(Fault),
}

impl Kind {
    pub(super) fn of(deviation: Deviation) -> Kind {
        match deviation {
            Deviation::Delay(Wait::Timer | Wait::For(_)) => Kind::Delay,
            Deviation::Split(_) => Kind::Split,
            Deviation::Survive(..) => Kind::Survive,
            _ => deviation.fault().map_or(Kind::Order, Kind::Fault),
        }
    }

    /// The only sort of place at which it is possible.
    fn site(self) -> Option<Site> {
        match self {
            Kind::Split | Kind::Fault(Fault::Reset | Fault::Loss | Fault::Duplicate | Fault::Partition) => {
                Some(Site::Packet)
            }
            Kind::Fault(Fault::DiskError | Fault::FullDisk | Fault::ReadError) => Some(Site::File),
            Kind::Survive => Some(Site::Outage),
            Kind::Order | Kind::Delay | Kind::Fault(Fault::Kill | Fault::PowerCut | Fault::Pause) => None,
        }
    }
}

#[derive(Clone)]
pub(super) struct Guide {
    source: Source,
    occurrences: BTreeMap<u64, u64>,
    here: Anchor,
}

#[derive(Clone)]
enum Source {
    Random(Sampler),
    Cues(BTreeMap<Anchor, Deviation>),
}

impl Guide {
    /// `sites` are those of the default run. If the guide `watches_polls`, the run collects offers of some polls.
    pub(super) fn random(seed: u64, settings: &Settings, sites: Sites, watches_polls: bool) -> Guide {
        let mut sampler = Sampler::new(seed, settings, sites);
        if watches_polls {
            sampler.poll_rate = WATCHED_STEPS / sites.count(None);
        }
        Guide::new(Source::Random(sampler))
    }

    /// Takes only this `fault`, `eagerness` times as often as would spread its budget over the run.
    pub(super) fn aimed(seed: u64, settings: &Settings, sites: Sites, fault: Fault, eagerness: f64) -> Guide {
        let kind = Kind::Fault(fault);
        let rate = eagerness * f64::from(settings.budget(fault)) / sites.count(kind.site());
        Guide::new(Source::Random(Sampler {
            rates: vec![(kind, rate)],
            ..Sampler::new(seed, settings, sites)
        }))
    }

    /// Takes each deviation that is possible at its anchor.
    pub(super) fn following(cues: &[Cue]) -> Guide {
        Guide::new(Source::Cues(cues.iter().map(|cue| (cue.anchor, cue.deviation)).collect()))
    }

    fn new(source: Source) -> Guide {
        Guide { source, occurrences: BTreeMap::new(), here: Anchor::default() }
    }

    /// Moves to the next place, and returns the kind of deviation that is wanted there.
    pub(super) fn consult(&mut self, site: Site, subject: u64) -> Option<Kind> {
        let occurrence = self.occurrences.entry(subject).or_default();
        *occurrence += 1;
        self.here = Anchor { subject, occurrence: *occurrence };

        match &mut self.source {
            Source::Random(sampler) => sampler.draw_kind(site),
            Source::Cues(cues) => cues.get(&self.here).copied().map(Kind::of),
        }
    }

    /// Chooses among the possible deviations of the wanted kind.
    pub(super) fn pick(&mut self, possible: Vec<Deviation>) -> Option<(Deviation, Cue)> {
        let deviation = match &mut self.source {
            Source::Random(sampler) => sampler.pick(possible)?,
            Source::Cues(cues) => *cues.get(&self.here).filter(|wanted| possible.contains(wanted))?,
        };
        Some((deviation, Cue { anchor: self.here, deviation }))
    }

    /// Decides whether the next step collects the offers of its polls.
    pub(super) fn watches_polls(&mut self) -> bool {
        match &mut self.source {
            Source::Random(sampler) => fraction(&mut sampler.random) < sampler.poll_rate,
            Source::Cues(_) => false,
        }
    }
}

/// Each seed has its own kinds and rates. With one mix for all, some deviations would always mask others.
#[derive(Clone)]
struct Sampler {
    random: Random,
    /// The probability of each kind at a place where it is possible.
    rates: Vec<(Kind, f64)>,
    poll_rate: f64,
    /// Whether only threads are delayed, and no packets.
    spares_packets: bool,
    /// Longer delays are avoided, since they let little else happen.
    longest: Millis,
    /// Deviations other than faults that may still be drawn. The limit lets every run end.
    left: u64,
}

impl Sampler {
    fn new(seed: u64, settings: &Settings, sites: Sites) -> Sampler {
        let mut random = Random::new(seed);
        let places = sites.count(None);
        let fewest = f64::from(settings.deviations) + 1.0;
        let most = (places / 2.0).max(fewest + EXTRA_DEVIATIONS);
        let sparse = (fewest * (most / fewest).powf(fraction(&mut random)) / places).min(0.5);

        let mix = random.below(8);
        let (kinds, rate) = match mix {
            0 => (&[Kind::Delay][..], sparse),
            1 => (&[Kind::Order][..], sparse),
            2 | 3 => (&[Kind::Delay, Kind::Order, Kind::Split][..], sparse),
            // A slow network, on which timeouts are the rule, or slow disks behind a fast one.
            _ => (&[Kind::Delay][..], 0.5 + fraction(&mut random) / 2.0),
        };
        let mut rates = vec![(Kind::Survive, 0.75)];
        rates.extend(kinds.iter().map(|kind| (*kind, rate / kinds.len() as f64)));

        // A fault has a budget, which a rate like those above would spend in the first steps.
        for fault in Fault::ALL.into_iter().filter(|fault| settings.budget(*fault) > 0) {
            let kind = Kind::Fault(fault);
            let expected = f64::from(settings.budget(fault)) * [0.0, 0.5, 1.0, 2.0][random.below(4)];
            rates.insert(0, (kind, (expected / sites.count(kind.site())).min(0.25)));
        }

        let spares_packets = mix >= 6 && sites.has(Site::Thread);
        let longest = settings.longest_delay() >> random.below(8);
        Sampler {
            random,
            rates,
            poll_rate: 0.0,
            spares_packets,
            longest,
            left: 2 * (rate * places).max(fewest).ceil() as u64,
        }
    }

    fn draw_kind(&mut self, site: Site) -> Option<Kind> {
        let mut draw = fraction(&mut self.random);
        for (kind, rate) in &self.rates {
            let is_limited = matches!(kind, Kind::Order | Kind::Delay | Kind::Split);
            let is_spared = *kind == Kind::Delay && self.spares_packets && site != Site::Thread;
            if kind.site().is_some_and(|only| only != site) || is_spared || is_limited && self.left == 0 {
                continue;
            }
            if draw < *rate {
                return Some(*kind);
            }
            draw -= rate;
        }
        None
    }

    fn pick(&mut self, mut possible: Vec<Deviation>) -> Option<Deviation> {
        let shortest = possible.iter().filter_map(|deviation| duration(*deviation)).min();
        let longest = self.longest.max(shortest.unwrap_or(0));
        possible.retain(|deviation| duration(*deviation).is_none_or(|duration| duration <= longest));

        let deviation = *possible.get(self.random.below(possible.len().max(1)))?;
        if deviation.fault().is_none() {
            self.left = self.left.saturating_sub(1);
        }
        Some(deviation)
    }
}

fn duration(deviation: Deviation) -> Option<Millis> {
    match deviation {
        Deviation::Delay(Wait::For(duration)) => Some(duration),
        _ => None,
    }
}

/// A number from 0 to just under 1.
fn fraction(random: &mut Random) -> f64 {
    (random.bits() >> 11) as f64 / (1u64 << 53) as f64
}
