//! The claims about the picks in a fleet. Each function that takes `claims` adds one of them.

use super::fleet::{Fleets, Profile, balancer, picks};
use quorate_core::balance::{
    Change, Config, Host, PickReason, PickRequest, Policy,
    health::{Incarnation, Status},
    open,
    registry::{Checked, Instance, Name, Record},
    watch,
};
use quorate_spec::Claims;
use std::collections::BTreeSet;

impl Fleets {
    fn holds(&self, fleet: &[Profile], claim: fn(Config, &[Profile]) -> bool) -> bool {
        self.configs.iter().all(|config| claim(*config, fleet))
    }
}

fn is_mixed(fleet: &[Profile]) -> bool {
    fleet.iter().any(|host| *host != fleet[0])
}

fn having(fleet: &[Profile], wanted: impl Fn(&Profile) -> bool) -> BTreeSet<usize> {
    (0..fleet.len()).filter(|host| wanted(&fleet[*host])).collect()
}

pub(super) fn zones(claims: &mut Claims<Fleets>) {
    let says = "zones: requests stay in the zone exactly while enough of its hosts are up and one has room";
    claims
        .always("RB-S24", says, |model, fleet| model.holds(fleet, prefers_the_zone))
        .when(|_, fleet| fleet.iter().any(|host| host.zone != fleet[0].zone));
}

fn prefers_the_zone(config: Config, fleet: &[Profile]) -> bool {
    let near = config.near.expect("the scope has a preferred zone");
    let zone = having(fleet, |host| host.zone == near.zone);
    let up = &zone & &having(fleet, |host| host.is_healthy);
    let free = having(fleet, |host| host.is_healthy && host.requests < config.limit);
    let stays = 100 * up.len() >= near.threshold as usize * zone.len() && !zone.is_disjoint(&free);
    let (mut picker, _running) = balancer(config, fleet);
    let used: BTreeSet<_> = picks(&mut picker, 32).flatten().map(|(host, _)| host).collect();
    used == if stays { &zone & &free } else { free }
}

pub(super) fn limits(claims: &mut Claims<Fleets>) {
    let says = "request limits: a pick takes a host below its limit, and is refused only if there is none";
    claims
        .always("RB-S25", says, |model, fleet| model.holds(fleet, keeps_the_limit))
        .when(|model, fleet| fleet.iter().any(|host| host.requests == model.configs[0].limit));
}

fn keeps_the_limit(config: Config, fleet: &[Profile]) -> bool {
    let free = having(fleet, |host| host.is_healthy && host.requests < config.limit);
    let (mut picker, _running) = balancer(config, fleet);
    picks(&mut picker, 32).all(|pick| pick.map_or(free.is_empty(), |(host, _)| free.contains(&host)))
}

pub(super) fn shares(claims: &mut Claims<Fleets>) {
    let says = "shares: picks follow weights and slow start within 1 point (ring: 6), and weight 0 gets none";
    claims
        .always("RB-S26", says, |model, fleet| model.holds(fleet, follows_the_weights))
        .when(|_, fleet| is_mixed(fleet));
}

fn follows_the_weights(config: Config, fleet: &[Profile]) -> bool {
    const PICKS: u64 = 1_024;
    let weight = |host: &Profile| {
        let weight = if config.policy == Policy::RoundRobin { host.weight.min(1) } else { host.weight };
        f64::from(weight) * f64::from(if host.is_new { 1 } else { config.slow_start + 1 })
    };
    let ((mut picker, _running), mut counts) = (balancer(config, fleet), vec![0_u32; fleet.len()]);
    picks(&mut picker, PICKS).flatten().for_each(|(host, _)| counts[host] += 1);
    let total: f64 = fleet.iter().map(weight).sum();
    let tolerance = if matches!(config.policy, Policy::Hash { .. }) { 0.06 } else { 0.01 };
    fleet.iter().zip(counts).all(|(host, count)| match host.weight {
        0 => count == 0,
        _ => (f64::from(count) / PICKS as f64 - weight(host) / total).abs() < tolerance,
    })
}

pub(super) fn loads(claims: &mut Claims<Fleets>) {
    let says = "least load: a pick costs no more than as many hosts as its policy compares";
    claims
        .always("RB-S8", says, |model, fleet| model.holds(fleet, takes_the_least))
        .when(|_, fleet| is_mixed(fleet));
}

/// All weights are equal, and the half-life is a second.
fn takes_the_least(config: Config, fleet: &[Profile]) -> bool {
    let cost =
        |host: &Profile| u64::from(host.requests + 1) * (u64::from(host.latency_us) >> (host.age_ms / 1_000));
    let up = having(fleet, |host| host.is_healthy).len();
    let compared = up.min(if config.policy == Policy::LeastRequests { 5 } else { 2 });
    let (mut picker, _running) = balancer(config, fleet);
    picks(&mut picker, 32).all(|pick| {
        let Ok((picked, why)) = pick else { return up == 0 };
        let beaten = having(fleet, |host| host.is_healthy && cost(host) >= cost(&fleet[picked]));
        beaten.len() >= compared && matches!(why, PickReason::Sampled { .. }) == (compared < up)
    })
}

pub(super) fn ring(claims: &mut Claims<Fleets>) {
    let says = "idle balancers that see the same health agree on every key, and a new host only takes keys";
    claims
        .always("RB-S27", says, |model, fleet| model.holds(fleet, agrees_on_keys))
        .when(|_, fleet| having(fleet, |host| host.is_healthy).len() > 1);
}

/// The second balancer discovers only the healthy hosts, one at a time and in reverse, and has other random numbers.
fn agrees_on_keys(config: Config, fleet: &[Profile]) -> bool {
    const KEYS: u64 = 128;
    let (mut publisher, mut second) = open(config).expect("expected a valid configuration");
    let (mut known, mut owners) = (Vec::new(), [None; KEYS as usize]);
    for new in having(fleet, |host| host.is_healthy).into_iter().rev() {
        known.push(Host::new(new as u64, fleet[new].weight));
        publisher.publish(&[Change::Hosts(known.clone())]);
        for (key, owner) in (0..).zip(&mut owners) {
            let now =
                second.peek(PickRequest { random: !key, key, now_ms: 0 }).ok().map(|host| host.0 as usize);
            if std::mem::replace(owner, now) != now && now != Some(new) {
                return false;
            }
        }
    }
    picks(&mut balancer(config, fleet).0, KEYS).map(|pick| pick.ok().map(|(host, _)| host)).eq(owners)
}

pub(super) fn maintenance(claims: &mut Claims<Fleets>) {
    let says = "instances in maintenance or not yet checked neither cause panic mode nor get requests in it";
    claims
        .always("RB-S28", says, |model, fleet| model.holds(fleet, spares_withheld_instances))
        .when(|_, fleet| fleet.iter().any(|host| host.is_maintained || host.is_new));
}

fn spares_withheld_instances(config: Config, fleet: &[Profile]) -> bool {
    let record = |(id, host): (u64, &Profile)| Record {
        instance: Instance::new(Name::new("web", &id.to_string()), "host", 80).check("http").into(),
        incarnation: Incarnation(id),
        described: id,
        is_maintained: host.is_maintained,
        checks: vec![Checked {
            status: if host.is_healthy { Status::Passing } else { Status::Critical },
            number: (!host.is_new).into(),
        }],
    };
    let (mut publisher, mut picker) = open(config).expect("expected a valid configuration");
    publisher.publish(&watch::changes(publisher.members(), &Vec::from_iter((0..).zip(fleet).map(record))));
    let members = having(fleet, |host| !host.is_maintained && !host.is_new);
    let up = &members & &having(fleet, |host| host.is_healthy);
    let used: BTreeSet<_> = picks(&mut picker, 32).flatten().map(|(host, _)| host).collect();
    used == if 2 * up.len() < members.len() { members } else { up }
}
