//! The claims about the picks in a fleet. Each function that takes `claims` adds one of them.

use super::fleet::{Fleets, Profile, balancer, picks};
use quorate_core::balance::{
    Change, Condition, Config, Dispatcher, Host, PickReason, PickRequest, Policy, open,
};
use quorate_spec::Claims;
use quorate_spec::words::{list, named};
use std::collections::BTreeSet;

impl Fleets {
    fn holds(
        &self,
        fleet: &[Profile],
        claim: fn(Config, &[Profile]) -> Result<(), String>,
    ) -> Result<(), String> {
        (0..).zip(&self.configs).try_for_each(|(at, config)| {
            claim(*config, fleet).map_err(|why| format!("in configuration {at}, {why}"))
        })
    }
}

fn is_mixed(fleet: &[Profile]) -> bool {
    fleet.iter().any(|host| *host != fleet[0])
}

fn having(fleet: &[Profile], wanted: impl Fn(&Profile) -> bool) -> BTreeSet<usize> {
    (0..fleet.len()).filter(|host| wanted(&fleet[*host])).collect()
}

fn uses(used: BTreeSet<usize>, due: BTreeSet<usize>) -> Result<(), String> {
    if used == due {
        return Ok(());
    }
    Err(format!("requests should go to {}, but go to {}", named("host", due), named("host", used)))
}

pub(super) fn zones(claims: &mut Claims<Fleets>) {
    let says = "zones: requests stay in the zone exactly while enough of its hosts are up and one has room";
    claims
        .always("RB-S24", says, |model, fleet| model.holds(fleet, prefers_the_zone))
        .when(|_, fleet| fleet.iter().any(|host| host.zone != fleet[0].zone));
}

fn prefers_the_zone(config: Config, fleet: &[Profile]) -> Result<(), String> {
    let near = config.near.expect("the scope has a preferred zone");
    let zone = having(fleet, |host| host.zone == near.zone);
    let up = &zone & &having(fleet, |host| host.is_healthy);
    let free = having(fleet, |host| host.is_healthy && host.requests < config.limit);
    let stays = 100 * up.len() >= near.threshold as usize * zone.len() && !zone.is_disjoint(&free);
    let (mut picker, _running) = balancer(config, fleet);
    let used: BTreeSet<_> = picks(&mut picker, 32).flatten().map(|(host, _)| host).collect();
    uses(used, if stays { &zone & &free } else { free })
}

pub(super) fn limits(claims: &mut Claims<Fleets>) {
    let says = "request limits: a pick takes a host below its limit, and is refused only if there is none";
    claims
        .always("RB-S25", says, |model, fleet| model.holds(fleet, keeps_the_limit))
        .when(|model, fleet| fleet.iter().any(|host| host.requests == model.configs[0].limit));
}

fn keeps_the_limit(config: Config, fleet: &[Profile]) -> Result<(), String> {
    let free = having(fleet, |host| host.is_healthy && host.requests < config.limit);
    let (mut picker, _running) = balancer(config, fleet);
    let mut picked = picks(&mut picker, 32).map(|pick| pick.ok().map(|(host, _)| host));
    let Some(wrong) = picked.find(|host| !host.map_or(free.is_empty(), |host| free.contains(&host))) else {
        return Ok(());
    };
    Err(format!(
        "a pick takes {}, but the limit of {} leaves room at {}",
        named("host", wrong),
        config.limit,
        named("host", free)
    ))
}

pub(super) fn shares(claims: &mut Claims<Fleets>) {
    let says = "shares: picks follow weights and slow start within 1 point (ring: 6), and weight 0 gets none";
    claims
        .always("RB-S26", says, |model, fleet| model.holds(fleet, follows_the_weights))
        .when(|_, fleet| is_mixed(fleet));
}

fn follows_the_weights(config: Config, fleet: &[Profile]) -> Result<(), String> {
    const PICKS: u64 = 1_024;
    let weight = |host: &Profile| {
        let weight = if config.policy == Policy::RoundRobin { host.weight.min(1) } else { host.weight };
        f64::from(weight) * f64::from(if host.is_new { 1 } else { config.slow_start + 1 })
    };
    let ((mut picker, _running), mut counts) = (balancer(config, fleet), vec![0_u32; fleet.len()]);
    picks(&mut picker, PICKS).flatten().for_each(|(host, _)| counts[host] += 1);
    let total: f64 = fleet.iter().map(weight).sum();
    let tolerance = if matches!(config.policy, Policy::Hash { .. }) { 0.06 } else { 0.01 };
    for (at, (host, count)) in fleet.iter().zip(counts).enumerate() {
        let (share, due) =
            (f64::from(count) / PICKS as f64, if host.weight == 0 { 0.0 } else { weight(host) / total });
        let is_fair = if host.weight == 0 { count == 0 } else { (share - due).abs() < tolerance };
        if !is_fair {
            return Err(format!("host {at} gets {share:.3} of the picks, but has {due:.3} of the weight"));
        }
    }
    Ok(())
}

pub(super) fn loads(claims: &mut Claims<Fleets>) {
    let says = "least load: a pick costs no more than as many hosts as its policy compares";
    claims
        .always("RB-S8", says, |model, fleet| model.holds(fleet, takes_the_least))
        .when(|_, fleet| is_mixed(fleet));
}

/// All weights are equal, and the half-life is a second.
fn takes_the_least(config: Config, fleet: &[Profile]) -> Result<(), String> {
    let cost =
        |host: &Profile| u64::from(host.requests + 1) * (u64::from(host.latency_us) >> (host.age_ms / 1_000));
    let up = having(fleet, |host| host.is_healthy).len();
    let compared = up.min(if config.policy == Policy::LeastRequests { 5 } else { 2 });
    let (mut picker, _running) = balancer(config, fleet);
    picks(&mut picker, 32).try_for_each(|pick| {
        let Ok((picked, why)) = pick else {
            return if up == 0 {
                Ok(())
            } else {
                Err(format!("a pick is refused, with {up} of the hosts up"))
            };
        };
        let beaten = having(fleet, |host| host.is_healthy && cost(host) >= cost(&fleet[picked]));
        if beaten.len() < compared {
            return Err(format!(
                "the hosts cost {}, so host {picked} cannot be the best of {compared}",
                list(fleet.iter().map(cost))
            ));
        }
        match matches!(why, PickReason::Sampled { .. }) == (compared < up) {
            true => Ok(()),
            false => Err(format!(
                "a pick compares {compared} of {up} hosts, but misreports whether that is a sample"
            )),
        }
    })
}

pub(super) fn ring(claims: &mut Claims<Fleets>) {
    let says = "idle balancers that see the same health agree on every key, and a new host only takes keys";
    claims
        .always("RB-S27", says, |model, fleet| model.holds(fleet, agrees_on_keys))
        .when(|_, fleet| having(fleet, |host| host.is_healthy).len() > 1);
}

/// The second balancer discovers only the healthy hosts, one at a time and in reverse, and has other random numbers.
fn agrees_on_keys(config: Config, fleet: &[Profile]) -> Result<(), String> {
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
                return Err(format!("host {new} joins, but key {key} moves to {}", named("host", now)));
            }
        }
    }
    let mut first = balancer(config, fleet);
    let picked = picks(&mut first.0, KEYS).map(|pick| pick.ok().map(|(host, _)| host));
    let Some((key, (one, other))) = picked.zip(owners).enumerate().find(|(_, it)| it.0 != it.1) else {
        return Ok(());
    };
    Err(format!(
        "one balancer sends key {key} to {}, and the other to {}",
        named("host", one),
        named("host", other)
    ))
}

pub(super) fn maintenance(claims: &mut Claims<Fleets>) {
    let says = "instances in maintenance or not yet checked neither cause panic mode nor get requests in it";
    claims
        .always("RB-S28", says, |model, fleet| model.holds(fleet, spares_withheld_instances))
        .when(|_, fleet| fleet.iter().any(|host| host.is_maintained || host.is_new));
}

/// The condition of a host, from the checks that Consul's API lists for it.
fn condition(host: &Profile) -> Condition {
    let status = if host.is_healthy { "passing" } else { "critical" };
    let output = if host.is_new { "" } else { "the result of a probe" };
    let own = Condition::of_check("service:web", status, output);
    if host.is_maintained {
        own.max(Condition::of_check("_service_maintenance:web", "critical", "an upgrade"))
    } else {
        own
    }
}

fn spares_withheld_instances(config: Config, fleet: &[Profile]) -> Result<(), String> {
    let listed = (0..).zip(fleet).map(|(id, host)| (Host::new(id, host.weight), condition(host)));
    let mut dispatcher = Dispatcher::new(config).expect("expected a valid configuration");
    dispatcher.set_hosts(&Vec::from_iter(listed));
    let mut picker = dispatcher.publisher().picker();

    let members = having(fleet, |host| !host.is_maintained && !host.is_new);
    let up = &members & &having(fleet, |host| host.is_healthy);
    let used: BTreeSet<_> = picks(&mut picker, 32).flatten().map(|(host, _)| host).collect();
    uses(used, if 2 * up.len() < members.len() { members } else { up })
}
