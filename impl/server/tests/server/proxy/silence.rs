//! An HTTP/2 connection to an instance that goes silent, while new connections work.

use h2::server::handshake;
use hyper::Response;
use quorate_server_fixtures::proxy::{Process, route, wait_for, wait_past};
use quorate_server_fixtures::wire::{POST, Wire, outcome};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

const FREEZE: &str = "POST /freeze HTTP/1.1\nhost: test\n\n";
const HOLD: &str = "POST /hold HTTP/1.1\nhost: test\n\n";

/// A proxy before an instance that answers with the number of the connection.
struct Setup {
    proxy: Process,
    instance: String,
    /// The requests that the instance has not answered.
    unanswered: Arc<AtomicUsize>,
    _runtime: Runtime,
}

impl Setup {
    fn start(settings: &str) -> Setup {
        let runtime = Runtime::new().unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let instance = listener.local_addr().unwrap().to_string();
        let unanswered = Arc::new(AtomicUsize::new(0));

        let count = Arc::clone(&unanswered);
        runtime.spawn(async move {
            for number in 1..u32::MAX {
                tokio::spawn(serve(listener.accept().await.unwrap().0, number, Arc::clone(&count)));
            }
        });

        // An idle connection must not close by itself.
        let config = format!("{}http2 = true\nkeep_alive_ms = 600000\n{settings}", route(&[&instance]));
        Setup { proxy: Process::proxy(&config), instance, unanswered, _runtime: runtime }
    }

    fn send(&self, request: &str) -> String {
        outcome(&Wire::open(&self.proxy.address, request).message()).to_owned()
    }

    /// Returns the client, once the instance has the request.
    fn leave_unanswered(&self, request: &str) -> Wire {
        let client = Wire::open(&self.proxy.address, request);
        wait_for(|| self.unanswered.load(SeqCst) == 1);
        client
    }
}

/// `/hold` gets no answer. After `/freeze`, the connection stays open but is neither read nor written.
async fn serve(socket: TcpStream, number: u32, unanswered: Arc<AtomicUsize>) {
    let mut connection = handshake(socket).await.unwrap();
    let mut held = Vec::new();

    while let Some(Ok((request, mut respond))) = connection.accept().await {
        if request.uri().path() == "/" {
            let head = Response::builder().header("content-length", 1).body(()).unwrap();
            respond.send_response(head, false).unwrap().send_data(number.to_string().into(), true).unwrap();
            continue;
        }

        unanswered.fetch_add(1, SeqCst);
        if request.uri().path() == "/freeze" {
            std::future::pending::<()>().await;
        }
        held.push(respond);
    }
}

#[test]
fn a_timeout_on_a_silent_connection_leads_to_a_new_one() {
    let setup = Setup::start("attempt_timeout_ms = 1000");
    assert_eq!(setup.send(POST), "1");
    assert_eq!(setup.send(FREEZE), "504");
    assert_eq!(setup.proxy.outcomes(POST, 3), ["2"]);
}

#[test]
fn so_does_a_client_that_leaves() {
    let setup = Setup::start("attempt_timeout_ms = 20000");
    assert_eq!(setup.send(POST), "1");

    // A client that closes at once after its request would still get the response.
    let client = setup.leave_unanswered(FREEZE);
    wait_past(300);
    drop(client);
    wait_for(|| setup.proxy.metric("instance_abandoned_total", &setup.instance) == 1);
    assert_eq!(setup.proxy.outcomes(POST, 3), ["2"]);
}

#[test]
fn a_timeout_keeps_a_connection_that_has_answered_meanwhile() {
    let setup = Setup::start("attempt_timeout_ms = 3000");
    let mut waiting = setup.leave_unanswered(HOLD);
    assert_eq!(setup.send(POST), "1");

    assert_eq!(outcome(&waiting.message()), "504");
    assert_eq!(setup.send(POST), "1");
}
