use quorate::prelude::*;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Config { pub max: u32, pub waits_for_disk: bool }

/// Production code: a server that hands out blocks of ids, and stores the next free id.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Allocator { config: Config, next: u32 }

impl Machine for Allocator {
    type Config = Config;
    type Request = (u8, u32);    // a client, and the size of its block
    type Response = Option<u32>; // the first id of the block
    type Write = u32; type Durable = u32;
    type Message = (); type Notice = (); type TimerKind = ();

    fn recover(config: &Config, _: NodeId, next: &u32) -> Self { Allocator { config: *config, next: *next } }
    fn persist(next: &mut u32, write: &u32) { *next = *write }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, request: (_, size) } = input else { return };
        let first = self.next;
        if first + size > self.config.max {
            return effects.reply(id, None);
        }
        self.next += size;
        effects.persist(self.next);
        if self.config.waits_for_disk {
            effects.barrier();
        }
        effects.reply(id, Some(first));
    }
}
