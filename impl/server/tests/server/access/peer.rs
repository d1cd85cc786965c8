//! A caller on the peer port that goes on after a refusal, as `quorated` would not. The tuples have the released encoding.

use quorate_server_fixtures::client::dial;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};

/// The cluster, the configuration, the voters, the observers and the settings.
type Terms = ([u8; 16], u64, Vec<u64>, Vec<u64>, Vec<(String, u64)>);
/// The sender, the addressee, the lane and the terms. The sender's place follows.
type Hello = (u64, u64, u8, Terms);

const JOINING: [u8; 1] = [0];

/// Each method returns `None` if server 1 refuses.
pub(super) struct Peer {
    pub(super) address: SocketAddr,
    pub(super) secret: Option<&'static str>,
    pub(super) id: u16,
}

fn exchange(stream: &mut TcpStream, value: &impl quorate_machine::Plain) -> Option<Vec<u8>> {
    let mut frame = Vec::new();
    quorate_wire::append(value, &mut frame);
    stream.write_all(&frame).ok()?;

    let mut header = [0; 8];
    stream.read_exact(&mut header).ok()?;
    let mut payload = vec![0; u32::from_le_bytes(*header.first_chunk()?) as usize];
    stream.read_exact(&mut payload).ok().map(|()| payload)
}

impl Peer {
    /// Returns the connection, and the server's hello.
    fn greet(&self, terms: Terms, place: &[u8]) -> Option<(TcpStream, Vec<u8>)> {
        let mut stream = dial(self.address).unwrap();
        let ours = (*b"quorated", (2u16, 2u16), self.secret.is_some(), [0u8; 32]);
        let theirs = exchange(&mut stream, &ours)?;

        let key = self.secret.map(|secret| blake3::derive_key("quorated peer secret 1", secret.as_bytes()));
        let mut hasher = blake3::Hasher::new_keyed(&key.unwrap_or_default());
        for greeting in [postcard::to_vec(&ours).unwrap(), theirs] {
            hasher.update(&(greeting.len() as u64).to_le_bytes()).update(&greeting);
        }
        let mut hello = postcard::to_vec::<Hello>(&(self.id.into(), 1, 0, terms)).unwrap();
        hello.extend(place);
        let tag: [u8; 32] = hasher.update(&[1]).update(&hello).finalize().into();

        let proof = exchange(&mut stream, &Some((hello, tag)))?;
        Some((stream, postcard::from_bytes::<Option<Vec<u8>>>(&proof).unwrap()?))
    }

    pub(super) fn join(&self) -> Option<Vec<u8>> {
        Some(self.greet(Terms::default(), &JOINING)?.1)
    }

    /// Repeats the server's terms as a new member, at an address where nothing answers.
    pub(super) fn replicate(&self, claimed: SocketAddr) -> Option<()> {
        let theirs = self.join()?;
        let ((.., terms), place) = postcard::take_from_bytes::<Hello>(&theirs).unwrap();
        let ((member, ..), membership) = postcard::take_from_bytes::<(u8, u16, String)>(place).unwrap();
        let mut place = postcard::to_vec(&(member, self.id, claimed.to_string())).unwrap();
        place.extend(membership);

        // Only a peer gets keepalives.
        self.greet(terms, &place)?.0.read_exact(&mut [0; 8]).ok()
    }

    /// Asks for the server's summary.
    pub(super) fn recover(&self) -> Option<()> {
        let terms = ([0; 16], 0, Vec::new(), Vec::new(), vec![("own.recovers".to_owned(), 1)]);
        let (mut stream, _) = self.greet(terms, &JOINING)?;
        stream.write_all(&[1, 0, 0, 0, 0, 0, 0, 0, 0]).ok()?;
        stream.read_exact(&mut [0; 8]).ok()
    }
}
