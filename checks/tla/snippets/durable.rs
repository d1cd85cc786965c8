// A store that follows `tests/specs/Register.tla`. TLC cannot search that specification, because `Nat` is
// infinite. Code can follow it, since each step names its argument.
//
// A crash may keep a write whose reply was never sent. A later read then returns a value that no reply has
// announced, and a mapping of replies alone would refuse correct code. So this mapping takes the action when
// the write becomes durable, and maps each reply to a read, which is a formula without a prime.

use quorate::prelude::*;
use quorate_tla::{Formula, Mapped, Tla, mapping, step};

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Store { value: u8 }

impl Machine for Store {
    type Request = Option<u8>; // a write, or else a read
    type Response = u8;
    type Write = u8; type Durable = u8;
    type Config = (); type Message = (); type Notice = (); type TimerKind = ();

    fn recover(_: &(), _: NodeId, value: &u8) -> Self { Store { value: *value } }
    fn persist(value: &mut u8, write: &u8) { *value = *write }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, request } = input else { return };
        if let Some(value) = request {
            self.value = value;
            effects.persist(value);
        }
        effects.barrier();
        effects.reply(id, self.value);
    }
}

struct Register(Mapped);

mapping! {
    impl Describes<Store> for Register {
        fn action(&self, _: NodeId, seen: &Observation<Store>) -> Option<Formula> {
            match seen {
                Observation::Durable(value) => Some(step!("Put({value})")),
                Observation::Replied { response, .. } => Some(step!("value = {response}")),
                _ => None,
            }
        }

        fn waived(&self) -> Vec<Waiver> {
            vec![Waiver { kind: Kind("Clear"), reason: "no client writes 0" }]
        }
    }
}

#[test]
fn a_write_takes_effect_when_it_is_durable() {
    let spec = Tla::open("tests/specs/Register.tla").unwrap();
    let scope = World::of::<Store>(1).requests([Some(7), None]).slow_disk().crashes(1);
    quorate::test::complete(scope.following(Register(spec.mapped())));
}
