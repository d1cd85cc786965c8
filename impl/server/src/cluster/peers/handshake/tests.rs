use super::*;
use crate::cluster::peers::hello::{Lane, Place, Terms};
use crate::storage::Identity;
use quorate_core::node::{Config, Membership, Server};
use quorate_machine::NodeId;
use tokio::io::{AsyncReadExt, DuplexStream, duplex};

fn terms_of(ids: impl IntoIterator<Item = u64>, configuration: u64, config: &Config) -> Terms {
    let members = ids.into_iter().collect();
    let identity = Identity { cluster: [7; 16], node: NodeId(0), members, voters: 2, joined: None };
    Terms::new(&identity, config).in_configuration(configuration)
}

/// A place among this many members, whose addresses are as long as they can be.
fn place(members: usize) -> Option<Place> {
    let mut server = Server::new(u64::MAX, true, "h".repeat(253) + ":65535");
    server.client_addr = Some(server.peer_addr.clone());
    let (address, membership) = (server.peer_addr.clone(), Membership::initial(vec![server; members]).into());
    Some(Place::Member { node: NodeId(0), address, membership })
}

fn terms() -> Terms {
    terms_of([1, 2], 0, &Config::new(2))
}

fn hello(terms: Terms) -> Hello {
    Hello { from: 1, to: 2, lane: Lane::Bulk, terms, place: place(2) }
}

fn secret() -> Secret {
    Secret::new(b"correct horse battery staple")
}

fn verdict<T>(result: Result<T, LinkError>) -> String {
    result.map_or_else(|error| error.to_string(), |_| "accepted".to_owned())
}

async fn accept_on(mut stream: DuplexStream, terms: &Terms) -> String {
    verdict(
        accept(&mut stream, &[secret()], |_| async { Some(Hello { from: 2, ..hello(terms.clone()) }) }).await,
    )
}

/// The verdicts of the dialer and of the acceptor.
async fn shake(dialer: &Hello, acceptor: &Terms) -> (String, String) {
    let ((mut near, far), secret) = (duplex(1 << 16), secret());
    let (dialed, accepted) = tokio::join!(dial(&mut near, Some(&secret), dialer), accept_on(far, acceptor));
    (verdict(dialed), accepted)
}

#[tokio::test]
async fn the_largest_membership_fits_into_the_handshake() {
    let terms = terms_of([1, 2].into_iter().chain(u64::MAX - 252..=u64::MAX), u64::MAX, &Config::new(2));
    assert_eq!(
        shake(&Hello { place: place(255), ..hello(terms.clone()) }, &terms).await,
        ("accepted".to_owned(), "accepted".to_owned())
    );
}

#[tokio::test]
async fn both_sides_name_each_difference() {
    let mut config = Config::new(2);
    (config.limits.sweep, config.log.chunks) = (5, 9);
    let (dialer, acceptor) = shake(&hello(terms_of([1, 2], 3, &config)), &terms()).await;
    assert_eq!(
        dialer,
        "handshake refused: log.chunks is 9 here, but 4 there; \
         limits.sweep is 5 here, but 4096 there"
    );
    assert_eq!(
        acceptor,
        "handshake refused: server 1: log.chunks is 4 here, but 9 there; \
         limits.sweep is 4096 here, but 5 there"
    );
}

#[tokio::test]
async fn a_second_server_with_the_same_id_is_refused() {
    let (dialer, acceptor) = shake(&Hello { from: 2, ..hello(terms()) }, &terms()).await;
    assert!(dialer.contains("both sides are server 2") && acceptor.contains("both sides are server 2"));
}

#[test]
fn versions_agree_if_their_ranges_overlap() {
    let greeting = |versions| Greeting { magic: MAGIC, versions, has_secret: false, nonce: [0; 32] };
    assert_eq!(greeting((1, 2)).agree(&greeting((2, 3))).unwrap(), 2);
    assert_eq!(greeting(VERSIONS).agree(&greeting((1, 1))).unwrap(), 1);
    assert_eq!(
        verdict(greeting((1, 1)).agree(&greeting((2, 3)))),
        "handshake refused: the protocol versions are 1 to 1 here, but 2 to 3 there"
    );
}

/// A later release must be able to read this, in order to find a common version or to name the mismatch.
#[test]
fn the_greeting_has_fixed_bytes() {
    let greeting = Greeting { magic: MAGIC, versions: (1, 2), has_secret: true, nonce: [9; 32] };
    let bytes = [b"quorated\x01\x02\x01".as_slice(), &[9; 32], b"a later field"].concat();
    assert_eq!(parse::<Greeting>(&bytes).unwrap(), greeting);
}

#[tokio::test]
async fn a_recorded_handshake_holds_no_key_and_cannot_be_replayed() {
    let ((mut dialer, tap_in), (tap_out, acceptor)) = (duplex(1 << 16), duplex(1 << 16));
    let ((mut from_dialer, mut to_dialer), (mut from_acceptor, mut to_acceptor)) =
        (tokio::io::split(tap_in), tokio::io::split(tap_out));
    let (terms, mut recorded) = (terms(), Vec::new());
    let record = async {
        while let Ok(byte) = from_dialer.read_u8().await {
            recorded.push(byte);
            to_acceptor.write_u8(byte).await.unwrap();
        }
    };
    let dial = async { verdict(dial(&mut dialer, Some(&secret()), &hello(terms.clone())).await) };
    tokio::select! {
        verdicts = async { tokio::join!(dial, accept_on(acceptor, &terms)) } => assert_eq!(verdicts.1, "accepted"),
        _ = async { tokio::join!(record, tokio::io::copy(&mut from_acceptor, &mut to_dialer)) } => unreachable!(),
    }
    assert!(!recorded.windows(32).any(|window| window == secret().0));

    let (mut near, far) = duplex(1 << 16);
    near.write_all(&recorded).await.unwrap();
    assert_eq!(accept_on(far, &terms).await, "handshake refused: the peer secrets differ");
    let mut answer = Inbox::default();
    answer.handshake_frame(&mut near).await.unwrap();
    assert_eq!(answer.handshake_frame(&mut near).await.unwrap(), [0], "no proof and no settings are shown");
}

#[tokio::test]
async fn a_dialer_refuses_the_echo_of_its_own_proof() {
    let (mut near, far) = duplex(1 << 16);
    let ((mut reader, mut writer), secret, hello) = (tokio::io::split(far), secret(), hello(terms()));
    tokio::select! {
        result = dial(&mut near, Some(&secret), &hello) => assert_eq!(verdict(result), "handshake refused: the peer secrets differ"),
        _ = tokio::io::copy(&mut reader, &mut writer) => unreachable!(),
    }
}

#[tokio::test]
async fn a_long_frame_is_refused_by_its_header() {
    let (mut near, far) = duplex(1 << 16);
    near.write_all(&[1, 0, 4, 0, 0, 0, 0, 0]).await.unwrap();
    assert_eq!(accept_on(far, &terms()).await, "the other side does not speak quorated's peer protocol");
}

#[test]
fn version_1_is_accepted_until_the_membership_changes() {
    let session = Session { inbox: Inbox::default(), version: 1, key: [0; 32], transcript: Vec::new() };
    let proof = session.prove(Side::Acceptor, &Hello { from: 2, to: 1, ..hello(terms()) });
    assert!(proof.hello.starts_with(&[2, 1, 1, 7]) && proof.hello.ends_with(b"catalog\x01"));
    let theirs = session.verify(Side::Acceptor, Some(proof)).unwrap();
    assert_eq!((theirs.version(), hello(terms()).agree(&theirs)), (1, Ok(())));
    assert!(
        hello(terms().in_configuration(1)).agree(&theirs).unwrap_err().to_string().contains("upgrade it")
    );
}
