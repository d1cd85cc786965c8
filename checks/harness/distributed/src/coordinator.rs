//! Process 0: sets up the cluster, and runs each check on it.

use crate::handshake::{Build, Caller, Plan, cause, name, receive, send};
use crate::job::{Announcement, Job};
use crate::link::Links;
use crate::local::LocalWorker;
use crate::mesh::Mesh;
use quorate::check::{Check, Context};
use quorate::distributed::{ClusterArgs, Ending, Workers};
use quorate::engine::on_ctrl_c;
use quorate::judge::{Conclusion, Expect, Identity, Outcome, PropertyResult};
use quorate::registry::Registry;
use quorate::verdict::Limit;
use std::cell::RefCell;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::TcpStream;
use std::path::Path;
use std::rc::Rc;
use std::time::{Duration, Instant};

/// The index of a process must fit into a byte.
const MAX_WORKERS: usize = 255;

pub(crate) struct Coordinator {
    mesh: Rc<RefCell<Mesh>>,
    checks: Vec<Identity>,
    _children: Vec<LocalWorker>,
}

impl Coordinator {
    pub(crate) fn connect(registry: &Registry, args: &ClusterArgs) -> Result<Coordinator, String> {
        let timeout = Duration::from_secs(args.peer_timeout.into());
        let children: io::Result<Vec<_>> =
            (1..args.processes.unwrap_or(1)).map(|_| LocalWorker::start()).collect();
        let children = children.map_err(|error| format!("cannot start a worker: {error}"))?;
        let build = Build::of(registry)?;
        let workers = match &args.hosts {
            Some(file) => hosts(file).map_err(|problem| format!("--hosts {}: {problem}", file.display()))?,
            None => children.iter().map(|child| child.address(timeout)).collect::<Result<_, _>>()?,
        };
        let sockets = assemble(&build, &workers, timeout).map_err(|(process, error)| {
            format!("cannot use {}: {}", name(&workers, process), cause(&error))
        })?;
        let sockets = std::iter::once(None).chain(sockets.into_iter().map(Some)).collect();
        let mesh = Links::start(sockets, workers, timeout, on_ctrl_c()).and_then(Mesh::new);
        let mesh = mesh.map_err(|error| format!("cannot start the dataflow: {error}"))?;
        let checks = registry.checks().iter().map(|check| check.identity().clone()).collect();
        Ok(Coordinator { mesh: Rc::new(RefCell::new(mesh)), checks, _children: children })
    }
}

impl Workers for Coordinator {
    fn run(&self, check: &Check, context: &Context, stem: &str) -> Outcome {
        let index = self.checks.iter().position(|known| known == check.identity());
        let announcement = Announcement {
            check: index.expect("expected a check of the connected registry"),
            property: context.property.clone(),
            memory_bytes: context.limits.process,
        };
        let job = Job::new(&self.mesh, Some(announcement));
        let mut outcome = check.run_with(context, stem, Rc::<Job>::clone(&job));
        outcome.statistics.extend(job.line.take());
        if let Some(Ending::Lost(loss)) = job.ending.take() {
            leave_undecided(&mut outcome, check, loss);
        }
        outcome
    }
}

impl Drop for Coordinator {
    fn drop(&mut self) {
        self.mesh.borrow().links.dismiss();
    }
}

/// Makes sure that a check that lost a process does not pass, although every selected property may have been decided before.
fn leave_undecided(outcome: &mut Outcome, check: &Check, loss: String) {
    if outcome.is_pass() {
        let result = PropertyResult::new(
            check.identity(),
            "processes",
            "every process takes part until the end",
            Expect::Holds,
        );
        let conclusion = Conclusion::Bounded { limit: Limit::Lost(loss), frontier: 0 };
        outcome.results.push(PropertyResult { conclusion, ..result }.judge());
    }
}

/// Reads the addresses of the workers.
fn hosts(file: &Path) -> Result<Vec<String>, String> {
    let mut workers = Vec::new();
    for (number, line) in (1..).zip(std::fs::read_to_string(file).map_err(|error| error.to_string())?.lines())
    {
        let address = line.split('#').next().unwrap_or_default().trim().to_owned();
        if address.is_empty() {
            continue;
        }
        if !is_address(&address) {
            return Err(format!("line {number}: expected HOST:PORT, found {address:?}"));
        }
        if workers.contains(&address) {
            return Err(format!("line {number}: {address} is listed twice; each worker needs its own port"));
        }
        if workers.len() == MAX_WORKERS {
            return Err(format!("line {number}: expected at most {MAX_WORKERS} workers"));
        }
        workers.push(address);
    }
    if workers.is_empty() { Err("expected at least one line with HOST:PORT".to_owned()) } else { Ok(workers) }
}

/// Whether `text` is one host name or IP address, and a port.
fn is_address(text: &str) -> bool {
    let Some((host, port)) = text.rsplit_once(':') else { return false };
    !host.is_empty()
        && host.chars().all(|character| character.is_alphanumeric() || "-._:[]%".contains(character))
        && port.parse::<u16>().is_ok_and(|port| port > 0)
}

/// Connects to the workers, and has them connect to each other. An error comes with the index of its process.
fn assemble(
    build: &Build,
    workers: &[String],
    timeout: Duration,
) -> Result<Vec<TcpStream>, (usize, io::Error)> {
    let (deadline, cluster) = (Instant::now() + timeout, RandomState::new().hash_one(workers));
    let mut sockets = Vec::new();
    for (index, address) in (1..).zip(workers) {
        sockets.push(
            build
                .call(address, &Caller::Coordinator { timeout }, deadline)
                .map_err(|error| (index, error))?,
        );
    }
    let with_each = |act: &dyn Fn(usize, &TcpStream) -> io::Result<()>| {
        (1..).zip(&sockets).try_for_each(|(index, socket)| act(index, socket).map_err(|error| (index, error)))
    };
    with_each(&|index, socket| send(socket, &Plan { cluster, index, workers: workers.to_vec() }))?;
    with_each(&|_, socket| match receive::<Option<String>>(socket, timeout * 2)? {
        Some(problem) => Err(io::Error::other(problem)),
        None => Ok(()),
    })?;
    with_each(&|_, socket| send(socket, &()))?;
    Ok(sockets)
}
