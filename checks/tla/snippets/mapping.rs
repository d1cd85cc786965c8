use quorate_tla::{Mapped, mapping, step};

pub struct Blocks(pub Mapped);

mapping! {
    impl Describes<Allocator> for Blocks {
        fn map_reply(&self, _: NodeId, exchange: &Exchange<'_, Allocator>, walk: &mut Walk<'_, Self>) {
            let (client, size) = exchange.request();
            walk.take(match exchange.response() {
                Some(first) => step!(r"Allocate(c{client}, {size}) /\ next' = {first} + {size}"),
                None => step!("Refuse"),
            });
        }
    }
}
