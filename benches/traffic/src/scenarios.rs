//! The scenarios.

/// Later than the end of any scenario.
pub(crate) const NEVER_MS: u64 = 100_000_000;

/// The proxy's default check.
pub(crate) const PROBE_INTERVAL_MS: u64 = 1_000;
pub(crate) const PROBE_TIMEOUT_MS: u32 = 2_000;

/// What is wrong with a host.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Symptom {
    /// It drops its requests, and refuses connections.
    Restarts,
    /// Its work takes this many times as long.
    Slow(u64),
    /// It answers this share of its requests with this status at once. Its check passes.
    Status(u16, f64),
    /// It answers everything with 500 during every other period of four seconds.
    Flaps,
    /// It never answers its probes, and this share of its requests.
    Hangs(f64),
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Fault {
    pub(crate) host: usize,
    pub(crate) symptom: Symptom,
    pub(crate) from_ms: u64,
    pub(crate) until_ms: u64,
}

impl Symptom {
    const fn on(self, host: usize, from_ms: u64, until_ms: u64) -> Fault {
        Fault { host, symptom: self, from_ms, until_ms }
    }

    /// Host 0 has it throughout.
    const fn always(self) -> Fault {
        self.on(0, 0, NEVER_MS)
    }
}

/// Hosts with a fixed number of workers, and the requests that arrive at random times.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Scenario {
    /// A phrase for tables.
    pub name: &'static str,
    /// The number of balancers that share the hosts.
    pub balancers: usize,
    /// Whether the balancers have an active check.
    pub has_probes: bool,
    pub(crate) hosts: usize,
    /// The hosts' weights repeat this list.
    pub(crate) weights: &'static [u32],
    /// The workers of a host, for each unit of its weight.
    pub(crate) workers: usize,
    /// Whether each host has just `workers`, whatever its weight. Only fixed scenarios set it.
    pub(crate) are_hosts_equal: bool,
    /// The number of waiting requests beyond which a host answers 503.
    pub(crate) queue: usize,
    /// Whether a probe needs a worker.
    pub(crate) do_probes_wait: bool,
    pub(crate) faults: &'static [Fault],
    pub(crate) methods: &'static [&'static str],
    /// The mean work of a request. Half of it is fixed, and half is exponentially distributed.
    pub(crate) work_ms: f64,
    /// The seconds of each phase, and its requests a second.
    pub(crate) phases: &'static [(f64, f64)],
    /// The share of the requests for a URL that gives 500 everywhere. They do not count in the results.
    pub(crate) bad_share: f64,
    pub(crate) bad_urls: usize,
    /// The share of the requests that are long polls.
    pub(crate) poll_share: f64,
    /// How long a client waits, beyond the duration of a long poll.
    pub(crate) timeout_ms: u64,
    /// The work of one further request, which arrives after two seconds.
    pub(crate) long_request_ms: Option<u64>,
    /// Earlier requests do not count in the results.
    pub(crate) counted_from_ms: u64,
    /// Whether a latency is only the wait, without the request's own work.
    pub(crate) omits_work: bool,
}

impl Scenario {
    pub(crate) fn weight(&self, host: usize) -> u32 {
        self.weights[host % self.weights.len()]
    }

    pub(crate) fn total_weight(&self) -> u32 {
        (0..self.hosts).map(|host| self.weight(host)).sum()
    }
}

pub(crate) const FIVE_HOSTS: Scenario = Scenario {
    name: "",
    balancers: 1,
    has_probes: true,
    hosts: 5,
    weights: &[1],
    workers: 4,
    are_hosts_equal: false,
    queue: 10_000,
    do_probes_wait: false,
    faults: &[],
    methods: &["GET"],
    work_ms: 100.0,
    phases: &[(60.0, 50.0)],
    bad_share: 0.0,
    bad_urls: 1,
    poll_share: 0.0,
    timeout_ms: 25_000,
    long_request_ms: None,
    counted_from_ms: 0,
    omits_work: false,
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
    counted_from_ms: 20_000,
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
    methods: &["POST"],
    work_ms: 300.0,
    phases: &[(3.0, 5.0), (3.0, 30.0), (30.0, 7.0)],
    long_request_ms: None,
    ..SLOW_GET
};

/// A host that fails fast, without a server error.
pub const THROTTLING: Scenario = Scenario {
    name: "one host of five answers 429",
    faults: &[Symptom::Status(429, 1.0).always()],
    ..FIVE_HOSTS
};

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
    faults: &[Symptom::Slow(20).always()],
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
pub const BROKEN_HOST: Scenario = Scenario {
    name: "one host of five answers 500",
    faults: &[Symptom::Status(500, 1.0).always()],
    ..FIVE_HOSTS
};

/// The host's failures are seldom consecutive.
pub const FLAKY_HOST: Scenario = Scenario {
    name: "one host of five fails 30 %",
    faults: &[Symptom::Status(500, 0.3).always()],
    ..FIVE_HOSTS
};

/// The host's check follows with a delay.
pub const FLAPPING_HOST: Scenario = Scenario {
    name: "one host of three flaps every 4 s",
    hosts: 3,
    faults: &[Symptom::Flaps.always()],
    ..FIVE_HOSTS
};

/// The clients give up before an attempt times out.
pub const HUNG_HOST: Scenario = Scenario {
    name: "one host of five hangs",
    faults: &[Symptom::Hangs(1.0).on(0, 5_000, NEVER_MS)],
    ..FIVE_HOSTS
};

/// Four hosts at 70 % load, whose clients wait for 5 s.
const LOADED: Scenario =
    Scenario { hosts: 4, workers: 2, phases: &[(60.0, 56.0)], timeout_ms: 5_000, ..FIVE_HOSTS };

/// There are no probes, and the other host cannot carry the load alone.
pub const RESTART: Scenario = Scenario {
    name: "one host of two restarts within 1 s",
    has_probes: false,
    hosts: 2,
    workers: 4,
    faults: &[Symptom::Restarts.on(0, 10_000, 11_000)],
    counted_from_ms: 11_000,
    ..LOADED
};

const BROKEN: Symptom = Symptom::Status(500, 1.0);

/// The checks pass throughout.
pub const STAGGERED_RECOVERY: Scenario = Scenario {
    name: "after four hosts answer 500, and recover in turn",
    faults: &[
        BROKEN.on(0, 5_000, 25_000),
        BROKEN.on(1, 5_000, 28_000),
        BROKEN.on(2, 5_000, 31_000),
        BROKEN.on(3, 5_000, 34_000),
    ],
    counted_from_ms: 34_000,
    ..LOADED
};

/// Likewise, but only one host is broken at a time.
pub const ROLLING_ERRORS: Scenario = Scenario {
    name: "after four hosts answer 500 in turn",
    faults: &[
        BROKEN.on(0, 3_000, 7_000),
        BROKEN.on(1, 7_000, 11_000),
        BROKEN.on(2, 11_000, 15_000),
        BROKEN.on(3, 15_000, 19_000),
    ],
    counted_from_ms: 19_000,
    ..LOADED
};

/// Most requests in flight are polls, which say nothing about a host's queue.
pub const LONG_POLLS: Scenario = Scenario {
    name: "the wait among long polls, after a host was slow for 3 s",
    omits_work: true,
    poll_share: 0.2,
    workers: 4,
    phases: &[(240.0, 140.0)],
    faults: &[Symptom::Slow(10).on(0, 30_000, 33_000)],
    counted_from_ms: 63_000,
    ..LOADED
};

/// The host has lost its database, and the others can carry the load.
pub const PARTLY_HUNG: Scenario = Scenario {
    name: "a host's check and a tenth of its requests hang",
    hosts: 3,
    workers: 4,
    methods: &["GET", "POST"],
    faults: &[Symptom::Hangs(0.1).on(0, 5_000, NEVER_MS)],
    counted_from_ms: 12_000,
    ..LOADED
};

/// The canary is never busy.
pub const REJECTING_CANARY: Scenario = Scenario {
    name: "a canary of 5 % answers 401",
    hosts: 2,
    weights: &[1, 19],
    workers: 1,
    phases: &[(60.0, 140.0)],
    faults: &[Symptom::Status(401, 1.0).always()],
    ..LOADED
};

/// The weights only steer the traffic. The canary's machine could carry all of it, and the slow host cannot.
pub const SLOW_HEAVY_HOST: Scenario = Scenario {
    name: "the host beside a canary of 5 % is 10 times slower",
    hosts: 2,
    weights: &[19, 1],
    workers: 8,
    are_hosts_equal: true,
    work_ms: 20.0,
    phases: &[(30.0, 100.0)],
    faults: &[Symptom::Slow(10).on(0, 5_000, NEVER_MS)],
    timeout_ms: 2_000,
    ..LOADED
};

/// The same hosts without the fault.
pub const SOUND_CANARY: Scenario = Scenario { name: "a canary of 5 %", faults: &[], ..SLOW_HEAVY_HOST };

/// Three requests a second leave both hosts mostly idle.
pub const REJECTING_HOST: Scenario = Scenario {
    name: "one quiet host of two answers 404",
    hosts: 2,
    phases: &[(600.0, 3.0)],
    faults: &[Symptom::Status(404, 1.0).always()],
    ..LOADED
};

/// Few requests must be enough to keep a host out.
pub const QUIET_BROKEN_HOST: Scenario =
    Scenario { name: "one quiet host of two answers 500", faults: &[BROKEN.always()], ..REJECTING_HOST };

/// Its quick errors must not attract requests.
pub const FULL_HOST: Scenario = Scenario {
    name: "one host of two answers 507",
    hosts: 2,
    phases: &[(60.0, 20.0)],
    faults: &[Symptom::Status(507, 1.0).always()],
    ..FIVE_HOSTS
};

/// The scenarios in which the balancer's own safeguards could outlast or hide a fault.
pub const RECOVERIES: [Scenario; 5] = [RESTART, STAGGERED_RECOVERY, ROLLING_ERRORS, LONG_POLLS, PARTLY_HUNG];

/// The scenarios of overload and of lasting faults.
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
