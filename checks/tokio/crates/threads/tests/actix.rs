//! actix-web, which has a thread that accepts connections, and a runtime for each worker.

use crate::SECOND;
use actix_web::{App, HttpServer, web};
use quorate_tokio::{Simulation, folder, reached};
use std::fs::File;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::thread::sleep;

/// Appends a byte to the log. Its offset is the ticket.
fn issue_ticket(syncs: bool) -> io::Result<String> {
    let mut log = File::options().append(true).open(folder("web").join("log"))?;
    let ticket = log.metadata()?.len();
    log.write_all(b".")?;
    if syncs {
        log.sync_data()?;
    }
    Ok(ticket.to_string())
}

fn serve(syncs: bool) -> io::Result<()> {
    let ticket = move || async move { web::block(move || issue_ticket(syncs).unwrap()).await };
    let app = move || App::new().route("/ticket", web::post().to(ticket));
    actix_web::rt::System::new().block_on(HttpServer::new(app).workers(2).bind("0.0.0.0:80")?.run())
}

fn request_ticket() -> Option<u64> {
    let mut stream = TcpStream::connect("web:80").ok()?;
    stream.set_read_timeout(Some(2 * SECOND)).unwrap();
    stream.write_all(b"POST /ticket HTTP/1.0\r\nContent-Length: 0\r\n\r\n").ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    response.split_once("\r\n\r\n")?.1.parse().ok()
}

fn take_ticket() -> u64 {
    loop {
        if let Some(ticket) = request_ticket() {
            return ticket;
        }
        reached("retried");
        sleep(SECOND);
    }
}

fn tickets(syncs: bool) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        File::create(folder("web").join("log")).unwrap();
        sim.blocking_host("web", move || serve(syncs).unwrap());
        sim.blocking_client("app", || {
            let first = take_ticket();
            assert!(first < take_ticket(), "a ticket is issued twice");
        });
    });
    simulation.deviations(1).kills(1).power_cuts(1).max_delay(SECOND / 4)
}

#[test]
fn tickets_rise_through_crashes() {
    tickets(true).sometimes("retried").check();
}

#[test]
fn a_missing_sync_issues_a_ticket_twice() {
    tickets(false).fails_with("a ticket is issued twice").check();
}
