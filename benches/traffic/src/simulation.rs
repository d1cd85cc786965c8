//! Runs a scenario through the tower layer, on tokio's paused clock.

use crate::{
    clients::{Outcome, Results, send_all},
    host::Host,
    scenarios::{PROBE_INTERVAL_MS, PROBE_TIMEOUT_MS, Scenario},
};
use http::{Request, Response};
use quorate_tower::{
    Check, Config, HostSettings, Hosts, HttpBalance, Replay,
    core::{self, SkipReason, health},
};
use std::sync::Arc;
use tower::{BoxError, ServiceExt, service_fn, util::BoxService};

type Connection = BoxService<Request<Replay<String>>, Response<String>, BoxError>;

/// What has happened in a simulation.
#[derive(Debug)]
pub struct Simulated {
    /// What the clients saw.
    pub results: Results,
    /// The hosts.
    pub hosts: Vec<Arc<Host>>,
    /// Whether a request has found any host ejected.
    pub has_ejected: bool,
}

/// Runs a scenario with these settings.
pub fn simulate(scenario: &Scenario, config: core::Config, seed: u64) -> Simulated {
    let mut has_ejected = false;
    let (outcomes, hosts) = run(scenario, config, seed, &mut |list| {
        has_ejected |=
            list.status().iter().any(|host| matches!(host.skipped, Some(SkipReason::Ejected { .. })));
    });
    Simulated { results: Results::of(scenario, &outcomes), hosts, has_ejected }
}

/// Runs a scenario with the defaults.
pub(crate) fn outcomes(scenario: &Scenario, seed: u64) -> Vec<Outcome> {
    run(scenario, Config::default().balancer, seed, &mut |_| {}).0
}

/// `inspect` sees a balancer before each of its requests.
fn run(
    scenario: &Scenario,
    config: core::Config,
    seed: u64,
    inspect: &mut dyn FnMut(&Hosts<Connection>),
) -> (Vec<Outcome>, Vec<Arc<Host>>) {
    fastrand::seed(!seed);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();

    runtime.expect("expected a runtime").block_on(async {
        let hosts = Host::all(scenario, seed);
        let balancers: Vec<_> = (0..scenario.balancers).map(|_| balancer(scenario, &hosts, config)).collect();

        let send = |number: usize, method: &str, path: &str| {
            let (balance, list) = &balancers[number];
            inspect(list);

            let request = Request::builder().method(method).uri(path).body(String::new());
            let response = balance.send(request.expect("expected a valid request"), drop);
            async { response.await.is_ok_and(|response| response.status() == 200) }
        };
        (send_all(scenario, seed, send).await, hosts)
    })
}

fn balancer(
    scenario: &Scenario,
    hosts: &[Arc<Host>],
    balancer: core::Config,
) -> (HttpBalance<Connection>, Hosts<Connection>) {
    let (balance, list) =
        HttpBalance::new(Config { balancer, ..Config::default() }).expect("expected valid settings");
    let names = (0..hosts.len())
        .map(|number| (number.to_string(), HostSettings::default().with_weight(scenario.weight(number))));
    let hosts = hosts.to_vec();
    let find = move |name: &str| Arc::clone(&hosts[name.parse::<usize>().expect("expected a number")]);
    list.replace(names, |name| connect(find(name)));

    let config = health::Config {
        interval_ms: PROBE_INTERVAL_MS as u32,
        timeout_ms: PROBE_TIMEOUT_MS,
        ..health::Config::default()
    };
    let check = Check::new(config, move |name, _| {
        let status = find(name).serve("/health");
        async { if matches!(status.await, Ok(200)) { Ok(()) } else { Err("the check fails") } }
    });
    list.set_check(scenario.has_probes.then_some(check));
    (balance, list)
}

fn connect(host: Arc<Host>) -> Connection {
    let call = move |request: Request<Replay<String>>| {
        let status = host.serve(request.uri().path());
        async { Ok(Response::builder().status(status.await?).body(String::new())?) }
    };
    service_fn(call).boxed()
}
