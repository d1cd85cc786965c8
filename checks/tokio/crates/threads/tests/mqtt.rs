//! rumqttc, against a broker of a few lines.

use crate::SECOND;
use bytes::BytesMut;
use quorate_tokio::{Simulation, reached};
use rumqttc::{
    AsyncClient, ConnAck, ConnectReturnCode, EventLoop, MqttOptions, Packet, PubAck, PubComp, PubRec, QoS,
};
use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;

const MAX_PACKET: usize = 1_024;

/// The payloads that the broker has got.
type Received = Arc<Mutex<BTreeSet<u8>>>;

struct Connection {
    stream: TcpStream,
    unread: BytesMut,
}

impl Connection {
    fn accept(listener: &TcpListener) -> Connection {
        Connection { stream: listener.accept().unwrap().0, unread: BytesMut::new() }
    }

    fn receive(&mut self) -> Option<Packet> {
        loop {
            if let Ok(packet) = Packet::read(&mut self.unread, MAX_PACKET) {
                return Some(packet);
            }
            let mut bytes = [0; MAX_PACKET];
            let length = self.stream.read(&mut bytes).ok().filter(|length| *length > 0)?;
            self.unread.extend_from_slice(&bytes[..length]);
        }
    }

    /// Answers one packet. The broker keeps the client's session.
    fn serve_one(&mut self, received: &Received) -> Option<()> {
        let answer = match self.receive()? {
            Packet::Connect(_) => Packet::ConnAck(ConnAck::new(ConnectReturnCode::Success, true)),
            Packet::Publish(message) => {
                received.lock().unwrap().insert(message.payload[0]);
                match message.qos {
                    QoS::ExactlyOnce => Packet::PubRec(PubRec::new(message.pkid)),
                    _ => Packet::PubAck(PubAck::new(message.pkid)),
                }
            }
            Packet::PubRel(release) => Packet::PubComp(PubComp::new(release.pkid)),
            _ => Packet::PingResp,
        };
        let mut bytes = BytesMut::new();
        answer.write(&mut bytes, MAX_PACKET).unwrap();
        self.stream.write_all(&bytes).ok()
    }
}

/// A client with a persistent session, which has queued `count` messages.
fn publisher(mut options: MqttOptions, qos: QoS, count: u8) -> (AsyncClient, EventLoop) {
    options.set_clean_session(false);
    let (client, events) = AsyncClient::new(options, count.into());
    for number in 0..count {
        client.try_publish("topic", qos, false, [number]).unwrap();
    }
    (client, events)
}

fn simulation(qos: QoS, window: u16) -> Simulation {
    const COUNT: u8 = 5;
    let simulation = Simulation::new(move |sim| {
        let received = Received::default();
        let of_broker = Arc::clone(&received);
        sim.blocking_host("broker", move || {
            let listener = TcpListener::bind("0.0.0.0:1883").unwrap();
            loop {
                let mut connection = Connection::accept(&listener);
                while connection.serve_one(&of_broker).is_some() {}
            }
        });

        sim.client("app", async move {
            let mut options = MqttOptions::new("app", "broker", 1883);
            options.set_inflight(window);
            let (_client, mut events) = publisher(options, qos, COUNT);
            while let Ok(event) = tokio::time::timeout(10 * SECOND, events.poll()).await {
                if event.is_err() {
                    reached("a new connection");
                }
            }
            assert_eq!(received.lock().unwrap().len(), usize::from(COUNT), "a lost message");
        });
    });
    simulation.deviations(1).max_delay(SECOND)
}

#[test]
fn rumqttc_loses_messages_after_a_reset() {
    for qos in [QoS::AtLeastOnce, QoS::ExactlyOnce] {
        simulation(qos, 2).check();
        simulation(qos, 2).resets(1).fails_with("a lost message").check();
    }
    simulation(QoS::AtLeastOnce, 100).resets(1).sometimes("a new connection").check();
}

/// The first connection ends with a full window. The second is slow: it answers once the client has repeated everything.
#[tokio::test]
async fn rumqttc_loses_messages_on_real_sockets() {
    const DEFAULT_WINDOW: usize = 100;
    const COUNT: u8 = 150;
    const LAST: u8 = u8::MAX;

    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let options = MqttOptions::new("app", "127.0.0.1", listener.local_addr().unwrap().port());
    let (repeated, has_repeated) = mpsc::channel();
    let broker = thread::spawn(move || {
        let received = Received::default();
        let mut first = Connection::accept(&listener);
        first.serve_one(&received).unwrap();
        for _ in 0..DEFAULT_WINDOW {
            first.receive().unwrap();
        }
        drop(first);

        let mut second = Connection::accept(&listener);
        second.serve_one(&received).unwrap();
        has_repeated.recv().unwrap();
        while !received.lock().unwrap().remove(&LAST) {
            second.serve_one(&received).unwrap();
        }
        received.lock().unwrap().len()
    });

    let (client, mut events) = publisher(options, QoS::AtLeastOnce, COUNT);
    while events.poll().await.is_ok() {}
    while !events.pending.is_empty() {
        events.poll().await.unwrap();
    }
    repeated.send(()).unwrap();

    // The client sends in order, so a message that has not arrived before this one never will.
    client.try_publish("topic", QoS::AtLeastOnce, false, [LAST]).unwrap();
    while events.poll().await.is_ok() {}
    assert_eq!(broker.join().unwrap(), DEFAULT_WINDOW + 1, "of {COUNT} messages");
}
