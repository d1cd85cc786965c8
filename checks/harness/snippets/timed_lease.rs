const SERVER: NodeId = NodeId(0);
const TERM: Duration = Duration::from_secs(1);

/// The server or a client. `until` is the end of the last lease, on this node's clock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Lease { until: Duration, margin: Duration }

impl Machine for Lease {
    type Config = Duration;  // how long the server waits beyond the term
    type Message = Duration; // when the client asked; a grant repeats it
    type Write = (); type Durable = (); type Request = (); type Response = (); type Notice = (); type TimerKind = ();

    fn recover(margin: &Duration, _: NodeId, (): &()) -> Self { Lease { until: Duration::ZERO, margin: *margin } }
    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let now = effects.now(); // instead of `Instant::now()`
        match input {
            Input::Request { .. } => effects.send(SERVER, now),
            Input::Message { from: SERVER, message: asked } => self.until = asked + TERM,
            Input::Message { from, message: asked } if now >= self.until => {
                self.until = now + TERM + self.margin;
                effects.send(from, asked);
            }
            _ => {}
        }
    }
}

fn leases(margin: Duration, clock: Clock) -> Scope<Lease> {
    fn holds(world: &World<Lease>, id: u16) -> bool {
        world.machine(NodeId(id)).is_some_and(|client| world.now(NodeId(id)) < client.until)
    }
    let scope = World::of::<Lease>(3).config(margin).requests([(), ()]).lossy(0, 0);
    scope.roles(|_, id| Role { is_asked: id != SERVER, ..Role::REPLICA }).clock(clock).claim(|claims| {
        claims.always("exclusive", "at most one client holds the lease", |_, world| !(holds(world, 1) && holds(world, 2)));
        claims.sometimes("handed-over", "client 2 holds the lease after client 1", |_, world| {
            holds(world, 2) && world.machine(NodeId(1)).is_some_and(|client| !client.until.is_zero())
        });
    })
}
