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
fn place(members: usize) -> Place {
    let mut server = Server::new(u64::MAX, true, "h".repeat(253) + ":65535");
    server.client_addr = Some(server.peer_addr.clone());
    let (address, membership) = (server.peer_addr.clone(), Membership::initial(vec![server; members]).into());
    Place::Member { node: NodeId(0), address, membership }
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
fn a_greeting_is_accepted_if_its_range_has_this_version() {
    let greeting = |versions| Greeting { magic: MAGIC, versions, has_secret: false, nonce: [0; 32] };
    let judge = |versions| verdict(greeting((VERSION, VERSION)).agree(&greeting(versions)));

    assert_eq!([(1, 2), (2, 2), (2, 3)].map(judge), ["accepted"; 3]);
    assert_eq!(judge((1, 1)), format!("handshake refused: {TOO_OLD}"));
    assert_eq!(judge((3, 4)), "handshake refused: the protocol version is 2 here, but 3 to 4 there");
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

/// [`Terms`] as they cross the socket: the cluster id, the configuration, the voters, the observers and the settings.
type SentTerms = ([u8; 16], u64, Vec<u64>, Vec<u64>, Vec<(String, u64)>);

/// The names by which 0.1.17 decides what it may send to a peer.
const CAPABILITIES: [&str; 5] = ["format.1", "format.2", "format.3", "challenges", "catalog"];

#[test]
fn the_hello_has_the_layout_and_the_capabilities_that_0_1_17_reads() {
    let session = Session { inbox: Inbox::default(), key: [0; 32], transcript: Vec::new() };
    let proof = session.prove(Side::Dialer, &hello(terms()));

    let (sent, rest) = postcard::take_from_bytes::<(u64, u64, u8, SentTerms)>(&proof.hello).unwrap();
    let (from, to, lane, (cluster, configuration, voters, observers, settings)) = sent;
    assert_eq!((from, to, lane), (1, 2, 1));
    assert_eq!((cluster, configuration, voters, observers), ([7; 16], 0, vec![1, 2], vec![]));
    for name in CAPABILITIES {
        assert!(settings.contains(&(name.to_owned(), 1)), "{name}");
    }

    // The place follows directly: the variant `Member`, and its node.
    assert_eq!(rest[..2], [1, 0]);
    assert_eq!(parse::<Place>(rest).unwrap(), place(2));
}

#[tokio::test]
async fn a_peer_that_lacks_a_capability_is_refused_as_too_old() {
    for lacking in CAPABILITIES {
        let mut sent: SentTerms = parse(&postcard::to_vec(&terms()).unwrap()).unwrap();
        sent.4.retain(|(name, _)| name != lacking);
        let old: Terms = parse(&postcard::to_vec(&sent).unwrap()).unwrap();

        let (_, acceptor) = shake(&hello(old.clone()), &terms()).await;
        assert_eq!(acceptor, format!("handshake refused: server 1: {TOO_OLD}"), "{lacking}");

        let (joiner, _) = shake(&Hello::outsider(1, 2), &old).await;
        assert_eq!(joiner, format!("handshake refused: {TOO_OLD}"), "{lacking}");
    }

    let (_, acceptor) = shake(&Hello::outsider(1, 2), &terms()).await;
    assert_eq!(acceptor, "accepted", "an outsider has no terms");
}
