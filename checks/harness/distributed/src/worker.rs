//! The command `worker`: joins one coordinator's cluster, and runs the checks that it announces.

use crate::handshake::{Build, Caller, Plan, RETRY, cause, name, receive, send};
use crate::job::{Announcement, Job};
use crate::link::{Links, log, park_forever};
use crate::mesh::Mesh;
use quorate::check::Context;
use quorate::distributed::WorkerArgs;
use quorate::engine::Limits;
use quorate::registry::Registry;
use std::cell::RefCell;
use std::convert::Infallible;
use std::io;
use std::net::{TcpListener, TcpStream};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A worker prints this and its address.
pub(crate) const LISTENING: &str = "worker listening on ";
/// How long a caller may take to say who it is.
const HANDSHAKE: Duration = Duration::from_secs(5);

/// The process ends when the coordinator says so or is lost (`link.rs`).
pub(crate) fn serve(registry: &Registry, args: &WorkerArgs) -> Result<Infallible, String> {
    if args.supervised {
        std::thread::spawn(|| {
            drop(io::copy(&mut io::stdin(), &mut io::sink()));
            std::process::exit(3);
        });
    }
    let build = Build::of(registry)?;
    let links = listen(&args.listen, &build).map_err(|error| match error.kind() {
        io::ErrorKind::InvalidInput => format!("--listen: expected HOST:PORT, found {:?}", args.listen),
        _ => format!("cannot listen on {}: {error}", args.listen),
    })?;
    let mesh =
        Mesh::new(Arc::clone(&links)).map_err(|error| format!("cannot start the dataflow: {error}"))?;
    let mesh = Rc::new(RefCell::new(mesh));
    loop {
        let announced = mesh.borrow_mut().gather(&None).ok().and_then(|mut all| all.swap_remove(0));
        let Some(Announcement { check, property, memory_bytes }) = announced else { park_forever() };
        let limits = Limits { process: memory_bytes, ..Limits::default() };
        let interrupt = Some(Arc::clone(&links.interrupt));
        let context = Context { threads: 1, traces: None, property, limits, interrupt, ..Context::default() };
        let (check, job) = (&registry.checks()[check], Job::new(&mesh, None));
        log(&format!("checking {}", registry.stem(check)));
        check.run_with(&context, "", Rc::<Job>::clone(&job));
        if job.ending.borrow().is_none() {
            return Err(format!("the check {} did not start in this worker", registry.stem(check)));
        }
    }
}

/// Accepts callers until one of them has set up a cluster.
fn listen(address: &str, build: &Build) -> io::Result<Arc<Links>> {
    let listener = TcpListener::bind(address)?;
    println!("{LISTENING}{}", listener.local_addr()?);
    loop {
        listener.set_nonblocking(false)?;
        let (socket, caller) = listener.accept()?;
        match join(&listener, socket, build) {
            Ok(links) => return Ok(links),
            Err(error) => eprintln!("did not join {caller}, and keeps waiting: {}", cause(&error)),
        }
    }
}

fn identify(socket: &TcpStream, build: &Build) -> io::Result<Caller> {
    build.compare(socket, HANDSHAKE)?;
    receive(socket, HANDSHAKE)
}

fn join(listener: &TcpListener, coordinator: TcpStream, build: &Build) -> io::Result<Arc<Links>> {
    let Caller::Coordinator { timeout } = identify(&coordinator, build)? else {
        return Err(io::Error::other("it is a worker of another cluster"));
    };
    let plan: Plan = receive(&coordinator, timeout * 2)?;
    listener.set_nonblocking(true)?;
    let sockets = meet(listener, build, &plan, Instant::now() + timeout);
    send(&coordinator, &sockets.as_ref().err())?;
    let mut sockets = sockets.map_err(io::Error::other)?;
    // The coordinator confirms that all workers are ready.
    receive::<()>(&coordinator, timeout * 2)?;
    log(&format!("joined as process {} of {}", plan.index, sockets.len()));
    sockets[0] = Some(coordinator);
    Links::start(sockets, plan.workers, timeout, Arc::default())
}

/// Connects to all other workers. Returns the connections by process.
fn meet(
    listener: &TcpListener,
    build: &Build,
    plan: &Plan,
    deadline: Instant,
) -> Result<Vec<Option<TcpStream>>, String> {
    let mut sockets = vec![None];
    let caller = Caller::Worker { cluster: plan.cluster, index: plan.index };
    for (peer, address) in (1..plan.index).zip(&plan.workers) {
        let unreachable = |error| format!("it cannot reach {}: {}", name(&plan.workers, peer), cause(&error));
        sockets.push(Some(build.call(address, &caller, deadline).map_err(unreachable)?));
    }
    sockets.resize_with(plan.workers.len() + 1, || None);
    let later = plan.index + 1..sockets.len();
    while let Some(missing) = later.clone().find(|peer| sockets[*peer].is_none()) {
        if Instant::now() >= deadline {
            return Err(format!("{} did not connect to it", name(&plan.workers, missing)));
        }
        match listener.accept().and_then(|(socket, _)| Ok((identify(&socket, build)?, socket))) {
            Ok((Caller::Worker { cluster, index }, socket))
                if cluster == plan.cluster && later.contains(&index) =>
            {
                sockets[index] = Some(socket);
            }
            _ => std::thread::sleep(RETRY),
        }
    }
    Ok(sockets)
}
