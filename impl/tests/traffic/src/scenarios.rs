//! The scenarios.

/// What is wrong with host 0.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Fault {
    None,
    /// Its work takes this many times as long.
    Slow(u64),
    /// It answers this share of its requests with this status at once. Its check passes.
    Status(u16, f64),
    /// It answers everything with 500 during every other period of four seconds.
    Flaps,
    /// It answers nothing after five seconds.
    Hangs,
}

/// Hosts with a fixed number of workers, and the requests that arrive at random times.
#[derive(Clone, Copy, Debug)]
pub struct Scenario {
    /// A phrase for tables.
    pub name: &'static str,
    /// The number of balancers that share the hosts.
    pub balancers: usize,
    pub(crate) hosts: usize,
    pub(crate) workers: usize,
    /// The number of waiting requests beyond which a host answers 503.
    pub(crate) queue: usize,
    /// Whether a probe needs a worker.
    pub(crate) do_probes_wait: bool,
    pub(crate) fault: Fault,
    pub(crate) method: &'static str,
    /// The mean work of a request. Half of it is fixed, and half is exponentially distributed.
    pub(crate) work_ms: f64,
    /// The seconds of each phase, and its requests a second.
    pub(crate) phases: &'static [(f64, f64)],
    /// The share of the requests for a URL that gives 500 everywhere. They do not count in the results.
    pub(crate) bad_share: f64,
    /// The work of one further request, which arrives after two seconds.
    pub(crate) long_request_ms: Option<u64>,
    /// Earlier requests do not count in the results.
    pub(crate) counted_from_s: f64,
}

const FIVE_HOSTS: Scenario = Scenario {
    name: "",
    balancers: 1,
    hosts: 5,
    workers: 4,
    queue: 10_000,
    do_probes_wait: false,
    fault: Fault::None,
    method: "GET",
    work_ms: 100.0,
    phases: &[(60.0, 50.0)],
    bad_share: 0.0,
    long_request_ms: None,
    counted_from_s: 0.0,
};

/// Six equal hosts at 75 % load.
pub const BAD_URL: Scenario = Scenario {
    name: "40 % go to a URL that fails everywhere",
    hosts: 6,
    workers: 2,
    work_ms: 300.0,
    bad_share: 0.4,
    ..FIVE_HOSTS
};

/// Four hosts shed twice their capacity for 20 s. The load then falls to 70 %.
pub const AFTER_BURST: Scenario = Scenario {
    name: "after a burst that was shed with 503",
    hosts: 4,
    workers: 2,
    queue: 2,
    work_ms: 200.0,
    phases: &[(20.0, 80.0), (40.0, 28.0)],
    counted_from_s: 20.0,
    ..FIVE_HOSTS
};

/// Three hosts with one worker each, for which their probes wait too.
pub const SLOW_GET: Scenario = Scenario {
    name: "one GET of 10 s blocks the probes",
    hosts: 3,
    workers: 1,
    do_probes_wait: true,
    phases: &[],
    long_request_ms: Some(10_000),
    ..FIVE_HOSTS
};

/// The same hosts get a backlog of about six seconds.
pub const BUSY_HOSTS: Scenario = Scenario {
    name: "a burst of POSTs blocks all probes",
    method: "POST",
    work_ms: 300.0,
    phases: &[(3.0, 5.0), (3.0, 30.0), (30.0, 7.0)],
    long_request_ms: None,
    ..SLOW_GET
};

/// A host that fails fast, without a server error.
pub const THROTTLING: Scenario =
    Scenario { name: "one host of five answers 429", fault: Fault::Status(429, 1.0), ..FIVE_HOSTS };

/// Three equal hosts under light load.
pub const LATENCY_PEAK: Scenario = Scenario {
    name: "one request of 5 s among short ones",
    hosts: 3,
    phases: &[(25.0, 20.0)],
    long_request_ms: Some(5_000),
    ..FIVE_HOSTS
};

/// The other four hosts can carry the load.
pub const SLOW_HOST: Scenario = Scenario {
    name: "one host of five is 20 times slower",
    fault: Fault::Slow(20),
    work_ms: 50.0,
    ..FIVE_HOSTS
};

/// Any pick of a busy host makes a request wait.
pub const SINGLE_WORKERS: Scenario = Scenario {
    name: "ten hosts with one worker, at 78 % load",
    hosts: 10,
    workers: 1,
    work_ms: 200.0,
    phases: &[(60.0, 39.0)],
    ..FIVE_HOSTS
};

/// Each balancer sees a quarter of the load, which is 75 %.
pub const SHARED_HOSTS: Scenario = Scenario {
    name: "four proxies share eight hosts",
    balancers: 4,
    hosts: 8,
    phases: &[(60.0, 30.0)],
    ..SINGLE_WORKERS
};

/// The host's check passes.
pub const BROKEN_HOST: Scenario =
    Scenario { name: "one host of five answers 500", fault: Fault::Status(500, 1.0), ..FIVE_HOSTS };

/// The host's failures are seldom consecutive.
pub const FLAKY_HOST: Scenario =
    Scenario { name: "one host of five fails 30 %", fault: Fault::Status(500, 0.3), ..FIVE_HOSTS };

/// The host's check follows with a delay.
pub const FLAPPING_HOST: Scenario =
    Scenario { name: "one host of three flaps every 4 s", hosts: 3, fault: Fault::Flaps, ..FIVE_HOSTS };

/// The clients give up before an attempt times out.
pub const HUNG_HOST: Scenario =
    Scenario { name: "one host of five hangs", fault: Fault::Hangs, ..FIVE_HOSTS };

/// Every scenario.
pub const ALL: [Scenario; 13] = [
    BAD_URL,
    AFTER_BURST,
    SLOW_GET,
    BUSY_HOSTS,
    THROTTLING,
    LATENCY_PEAK,
    SLOW_HOST,
    SINGLE_WORKERS,
    SHARED_HOSTS,
    BROKEN_HOST,
    FLAKY_HOST,
    FLAPPING_HOST,
    HUNG_HOST,
];
