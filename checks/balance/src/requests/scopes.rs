//! The scopes of requests with retries.

use super::{
    diagram::{asked, called},
    history::{Client, History},
    machine::{PROXY, Party},
    planted::{Defect, Setup},
    property,
};
use quorate::world::{Role, Scope, World};
use quorate_core::balance::{
    Retries,
    requests::{self, ClientInput, Config, Repeat},
};

/// One request, which may be tried on three of four hosts.
pub fn retries() -> Scope<Party, History> {
    let retries = Retries { burst: 3, ..setup(3).retries };
    scope("retries", Setup { requests: 1, hosts: 4, retries, ..setup(3) })
}

/// Two requests, which together add one retry to the retry budget.
pub fn budget() -> Scope<Party, History> {
    let retries = Retries { burst: 0, ..setup(2).retries };
    scope("budget", Setup { retries, ..setup(2) })
}

/// The scope of the long random runs.
pub fn wild() -> Scope<Party, History> {
    let retries = Retries { burst: 4, percent: 40 };
    scope("wild", Setup { requests: 4, hosts: 4, retries, ..setup(3) })
}

/// The smallest scope, with a planted defect.
pub fn planted(name: &'static str, defect: Defect) -> Scope<Party, History> {
    scope(name, Setup { requests: 1, hosts: 2, defect: Some(defect), ..setup(2) })
}

fn setup(tries: u8) -> Setup {
    let bounds = Config { tries, ..Config::default() };
    Setup { bounds, requests: 2, hosts: 2, retries: Retries { burst: 1, percent: 50 }, defect: None }
}

fn scope(name: &'static str, setup: Setup) -> Scope<Party, History> {
    let mut scope = Scope::new(name, 2, setup).no_other_timers();
    for request in 0..setup.requests {
        scope.timers.insert((request, requests::Timer::Try), setup.bounds.tries);
        scope.timers.insert((request, requests::Timer::Total), 1);
    }
    scope = scope.roles(|_, id| match id {
        PROXY => Role { name: "proxy", crashes: false, comes_back: false, ..Role::REPLICA },
        _ => Role { name: "hosts", is_asked: false, crashes: false, ..Role::CLIENT },
    });
    scope.call = Some(called);
    scope.ask = Some(asked);
    scope = scope.clients(2 * u16::from(setup.requests), ask);
    scope
}

/// Lists the client inputs that may come next: a new request arrives, or a waiting client disconnects.
fn ask(world: &World<Party, History>, asks: &mut Vec<(u8, ClientInput)>) {
    let requests = &world.ghost().requests;
    let next = requests.len() as u8;
    if world.node(PROXY).driver().is_some_and(|driver| driver.machine().serves(next)) {
        asks.extend([Repeat::Safe, Repeat::Unsafe].map(|repeat| (next, ClientInput::Begin(repeat))));
    }
    let waiting = requests.iter().filter(|(_, asked)| asked.client == Client::Waits);
    asks.extend(waiting.map(|(request, _)| (*request, ClientInput::Leave)));
}

/// The model of the proxy and its hosts within `scope`, with its claims.
#[inline]
pub fn model(scope: Scope<Party, History>) -> Scope<Party, History> {
    scope.claim(property::claims)
}
