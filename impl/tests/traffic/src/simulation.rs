//! Runs a scenario through the tower layer, on tokio's paused clock.

use crate::{
    clients::{Results, offer},
    host::Host,
    scenarios::Scenario,
};
use http::{Request, Response};
use quorate_tower::{
    Check, Config, HostSettings, Hosts, HttpBalance, Replay,
    core::{self, SkipReason, health},
};
use std::sync::Arc;
use tower::{ServiceExt, service_fn, util::BoxService};

type Connection = BoxService<Request<Replay<String>>, Response<String>, http::Error>;

/// What has happened in a simulation.
#[derive(Debug)]
pub struct Simulated {
    /// What the clients saw.
    pub results: Results,
    /// The hosts. Only the first may have a fault.
    pub hosts: Vec<Arc<Host>>,
    /// Whether a request has found any host ejected.
    pub has_ejected: bool,
}

/// Runs a scenario with these settings, and the proxy's default check.
pub fn simulate(scenario: &Scenario, config: core::Config, seed: u64) -> Simulated {
    fastrand::seed(!seed);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();

    runtime.expect("expected a runtime").block_on(async {
        let hosts = Host::all(scenario);
        let balancers: Vec<_> = (0..scenario.balancers).map(|_| balancer(&hosts, config)).collect();
        let mut has_ejected = false;

        let send = |number: usize, method: &str, path: &str| {
            let (balance, list) = &balancers[number];
            has_ejected |=
                list.status().iter().any(|host| matches!(host.skipped, Some(SkipReason::Ejected { .. })));

            let request = Request::builder().method(method).uri(path).body(String::new());
            let response = balance.send(request.expect("expected a valid request"), drop);
            async { response.await.is_ok_and(|response| response.status() == 200) }
        };
        let results = offer(scenario, seed, send).await;
        Simulated { results, hosts, has_ejected }
    })
}

fn balancer(hosts: &[Arc<Host>], balancer: core::Config) -> (HttpBalance<Connection>, Hosts<Connection>) {
    let (balance, list) =
        HttpBalance::new(Config { balancer, ..Config::default() }).expect("expected valid settings");
    let names = (0..hosts.len()).map(|number| (number.to_string(), HostSettings::default()));
    let hosts = hosts.to_vec();
    let find = move |name: &str| Arc::clone(&hosts[name.parse::<usize>().expect("expected a number")]);
    list.replace(names, |name| connect(find(name)));

    let check = health::Config { interval_ms: 1_000, timeout_ms: 2_000, ..health::Config::default() };
    list.set_check(Some(Check::new(check, move |name, _| {
        let status = find(name).serve("/health".to_owned());
        async { if status.await == 200 { Ok(()) } else { Err("the check fails") } }
    })));
    (balance, list)
}

fn connect(host: Arc<Host>) -> Connection {
    let call = move |request: Request<Replay<String>>| {
        let status = Arc::clone(&host).serve(request.uri().path().to_owned());
        async { Response::builder().status(status.await).body(String::new()) }
    };
    service_fn(call).boxed()
}
