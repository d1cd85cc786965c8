//! A blocking HTTP/2 client.

use h2::{
    RecvStream,
    client::{Builder, ResponseFuture, SendRequest},
};
use hyper::{body::Bytes, http::request};
use quorate_server_fixtures::wire::PATIENCE;
use tokio::{net::TcpStream, runtime::Runtime, time::timeout};

pub(super) struct Client {
    sender: SendRequest<Bytes>,
    runtime: Runtime,
}

impl Client {
    pub(super) fn connect(address: &str) -> Client {
        let runtime = Runtime::new().unwrap();
        let socket = runtime.block_on(TcpStream::connect(address)).unwrap();
        socket.set_nodelay(true).unwrap();

        let handshake = Builder::new().initial_connection_window_size(1 << 30).handshake(socket);
        let (sender, connection) = runtime.block_on(handshake).unwrap();
        runtime.spawn(connection);
        Client { sender, runtime }
    }

    /// Sends a request without a body.
    pub(super) fn send(&self, request: request::Builder) -> ResponseFuture {
        let (response, _) = self.sender.clone().send_request(request.body(()).unwrap(), true).unwrap();
        response
    }

    /// Sends a request, and its body without waiting for an interim response.
    pub(super) fn upload(&self, request: request::Builder, body: &'static str) -> ResponseFuture {
        let (response, mut stream) =
            self.sender.clone().send_request(request.body(()).unwrap(), false).unwrap();
        stream.send_data(body.into(), true).unwrap();
        response
    }

    #[track_caller]
    pub(super) fn wait<F: Future>(&self, future: F) -> F::Output {
        self.runtime.block_on(async { timeout(PATIENCE, future).await }).unwrap()
    }

    pub(super) fn read(&self, body: &mut RecvStream) -> Result<Vec<u8>, h2::Error> {
        let mut all = Vec::new();
        while let Some(data) = self.wait(body.data()).transpose()? {
            body.flow_control().release_capacity(data.len())?;
            all.extend_from_slice(&data);
        }
        Ok(all)
    }
}
