//! The connections of `quorated recover`. It uses the peer port, which every member has, with a member's credentials.

use super::connection::LinkError;
use super::hello::{Flag, Hello};
use super::settings::{Member, Settings};
use super::{admission, dial};
use crate::system::files::peer_handshakes;
use crate::system::tls::Stream;
use std::convert::Infallible;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::Sender;
use tokio::task::JoinSet;

/// Takes such connections after their handshakes.
#[derive(Clone)]
pub(crate) struct Operators(pub(crate) Sender<Stream>);

impl Operators {
    /// Passes the connection on if it is an operator's, and otherwise closes it.
    pub(super) fn offer(&self, theirs: &Hello, stream: Stream) {
        if theirs.terms.has_flag(Flag::Recovers) {
            let _ = self.0.try_send(stream);
        }
    }

    /// Serves the peer port of a server that is absent to its peers.
    pub(crate) async fn accept_only(&self, mut listener: TcpListener, settings: &Settings) -> Infallible {
        let mut handshakes = JoinSet::new();
        loop {
            tokio::select! {
                (stream, _) = axum::serve::Listener::accept(&mut listener), if handshakes.len() < peer_handshakes() => {
                    handshakes.spawn(self.clone().admit(stream, settings.clone()));
                }
                Some(_) = handshakes.join_next() => {}
            }
        }
    }

    async fn admit(self, stream: TcpStream, settings: Settings) -> Result<(), LinkError> {
        let answer = |theirs: &Hello| {
            theirs.terms.has_flag(Flag::Recovers).then(|| Hello::outsider(settings.own_id(), theirs.from))
        };
        let (theirs, stream, _) = admission::accept(stream, &settings, None, answer).await?;
        self.offer(&theirs, stream);
        Ok(())
    }
}

/// Opens such a connection.
pub(crate) async fn connect_as_operator(member: &Member, settings: &Settings) -> anyhow::Result<Stream> {
    let address = if member.id == settings.own_id() { &settings.advertised } else { &member.address };

    // Any id will do, except that of the other side.
    let mut ours = Hello::outsider(!member.id, member.id);
    ours.terms = ours.terms.with_flag(Flag::Recovers, true);
    Ok(dial::open(address, settings, &ours).await?.stream)
}
