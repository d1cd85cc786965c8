//! Node 0 runs the tower layer. Each attempt waits for a call to node 1, so the search decides when it ends.

use http::{Request, Response};
use quorate::prelude::NodeId;
use quorate_tokio::{Io, Program};
use quorate_tower::{Check, Config, HostSettings, Hosts, HttpBalance, Replay, core::health};
use serde::{Deserialize, Serialize};
use std::{future::pending, time::Duration};
use tokio::time::Instant;
use tower::{BoxError, ServiceExt, service_fn, util::BoxService};

type Host = BoxService<Request<Replay<String>>, Response<String>, http::Error>;

/// A scope has at most one client of each kind.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Client {
    Reader,
    Writer,
    /// A reader that may leave at any moment.
    Leaver,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Event {
    Arrived,
    Began,
    /// An attempt got this status, or was cancelled.
    Ended(Option<u16>),
    /// The request is over, and the balancer counts `load` attempts on all hosts.
    Done {
        status: Option<u16>,
        ms: u32,
        load: usize,
    },
}

#[derive(Clone, Debug)]
pub(crate) struct Balancer {
    pub(crate) config: Config,
    /// What each host answers.
    pub(crate) statuses: &'static [u16],
    /// Whether the probes of host 0 time out once time passes. The first request then goes to that host.
    pub(crate) has_hang: bool,
}

/// Publishes the end of an attempt.
struct Attempt {
    io: Io<Balancer>,
    client: Client,
    status: Option<u16>,
}

impl Attempt {
    async fn answer(mut self, status: u16) -> http::Result<Response<String>> {
        self.io.call(NodeId(1), ()).await;
        self.status = Some(status);
        Response::builder().status(status).body(String::new())
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        self.io.publish((self.client, Event::Ended(self.status)));
    }
}

fn host(io: Io<Balancer>, status: u16) -> Host {
    let call = move |request: Request<Replay<String>>| {
        let client = *request.extensions().get().unwrap();
        io.publish((client, Event::Began));
        Attempt { io: io.clone(), client, status: None }.answer(status)
    };
    service_fn(call).boxed()
}

/// Only host 0 passes at first, and only the others pass later. A probe takes half a tick.
fn hanging_check() -> Check<Host> {
    let started = Instant::now();
    let config =
        health::Config { interval_ms: 400, timeout_ms: 100, failures: 1, successes: 1, ..Default::default() };
    Check::new(config, move |name, _| {
        let is_first_host = name == "0";
        let is_first_probe = started.elapsed().is_zero();
        async move {
            match (is_first_host, is_first_probe) {
                (true, false) => pending().await,
                // A timeout here would keep copies away from this host.
                (false, true) => Err(BoxError::from("starting")),
                _ => Ok(()),
            }
        }
    })
}

async fn request(io: Io<Balancer>, balance: HttpBalance<Host>, hosts: Hosts<Host>, client: Client) {
    io.publish((client, Event::Arrived));
    let began = Instant::now();
    let method = if client == Client::Writer { "POST" } else { "GET" };
    let request = Request::builder().method(method).extension(client).body(String::new()).unwrap();

    let status = tokio::select! {
        biased;
        result = balance.send(request, drop) => result.ok().map(|response| response.status().as_u16()),
        () = io.call(NodeId(1), ()), if client == Client::Leaver => None,
    };
    let load = hosts.status().iter().map(|host| host.in_flight as usize).sum();
    io.publish((client, Event::Done { status, ms: began.elapsed().as_millis() as u32, load }));
}

impl Program for Balancer {
    type Message = ();
    type Answer = ();
    type Write = ();
    type Durable = ();
    type Request = Client;
    type Response = ();
    type Notice = (Client, Event);

    fn persist((): &mut (), (): &()) {}

    async fn main(self, io: Io<Self>, (): ()) {
        while io.id() == NodeId(1) {
            let (_, (), caller) = io.next_call().await;
            caller.send(());
        }

        fastrand::seed(self.seed());
        // The balancer's own tick wakes all requests, and would hide a lost wake-up.
        let (balance, hosts) = HttpBalance::new(Config { tick: Duration::MAX, ..self.config }).unwrap();
        let names = (0..self.statuses.len()).map(|number| (number.to_string(), HostSettings::default()));
        hosts.replace(names, |name| host(io.clone(), self.statuses[name.parse::<usize>().unwrap()]));
        hosts.set_check(self.has_hang.then(hanging_check));

        loop {
            let (client, _) = io.next_request().await;
            tokio::spawn(request(io.clone(), balance.clone(), hosts.clone(), client));
        }
    }
}
