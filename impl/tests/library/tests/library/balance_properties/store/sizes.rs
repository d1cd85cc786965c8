//! The limit of 4 GiB on the total size of the keys, and of the instances. Their strings share memory.

use quorate_core::balance::{
    keys::{Command, Keys, Output, Refused},
    registry::{self, Instance, Name, Registry},
};
use quorate_core_tests::strategies::check;
use quorate_machine::Replicated;
use std::sync::Arc;

const MAX_TOTAL_BYTES: usize = 4 << 30;
/// An upper bound on the size of a key and its metadata in this test.
const OVERHEAD_BYTES: usize = 128;

#[test]
fn the_keys_are_full_at_their_total_size_and_have_room_after_a_deletion() {
    check(2, &[], (300_usize << 10)..(512 << 10), |bytes| {
        let (mut keys, mut entries) = (Keys::default(), 0..);
        let mut apply = |command| keys.apply(entries.next().expect("the range is unbounded"), &command);
        let value: Arc<[u8]> = vec![0; bytes].into();
        let set =
            |key: usize| Command::Set { key: format!("{key:05}"), value: Arc::clone(&value), seen: None };
        let full = Output::Refused(Refused::Full);
        let (least, most) = (MAX_TOTAL_BYTES / (bytes + OVERHEAD_BYTES), MAX_TOTAL_BYTES / bytes + 1);
        let count = (0..=most).find(|key| apply(set(*key)) == full).expect("the keys are limited to 4 GiB");
        assert!(count >= least, "the keys have room for 4 GiB, but refused value {count} of {bytes} bytes");
        let same_size = Command::Set { key: "00001".to_owned(), value: vec![1; bytes].into(), seen: None };
        assert_ne!(apply(same_size), full, "a full store accepts a value of the same size");
        let deleted = apply(Command::Delete { key: "00000".to_owned(), seen: None });
        assert!(matches!(deleted, Output::Done(_)), "a full store deletes keys, got {deleted:?}");
        assert_ne!(apply(set(count)), full, "a deletion makes room");
        assert_eq!(apply(set(count + 1)), full, "a deletion makes room for only its own size");
        for (length, is_refused) in [(bytes + 1, true), (bytes - 1, false)] {
            let resize = Command::Set { key: "00001".to_owned(), value: vec![1; length].into(), seen: None };
            assert_eq!(apply(resize) == full, is_refused, "in a full store, a value may only shrink");
        }
    });
}

#[test]
fn the_registry_is_full_at_its_total_size_and_has_room_after_a_removal() {
    check(1, &[], 500_usize..=512, |length| {
        let (mut registry, mut entries) = (Registry::default(), 0..);
        let mut apply = |command| registry.apply(entries.next().expect("the range is unbounded"), &command);
        let name = |id: usize| Name::new("web", &format!("{id:05}"));
        let strings = || (0..64).map(|item| format!("{item:0length$}").into());
        let (meta, checks) = (strings().zip(strings()).collect(), strings().collect());
        let large = Instance { meta, checks, ..Instance::new(name(0), "", 80) };
        let register = |id, port| {
            let instance = Instance { name: name(id), port, ..large.clone() }.into();
            registry::Command::Register { instance, seen: u64::MAX }
        };
        let (full, bytes) = (registry::Output::Full, 3 * 64 * length);
        let (least, most) = (MAX_TOTAL_BYTES / (bytes + 16 * OVERHEAD_BYTES), MAX_TOTAL_BYTES / bytes + 1);
        let count =
            (0..=most).find(|id| apply(register(*id, 80)) == full).expect("instances are limited to 4 GiB");
        assert!(
            count >= least,
            "the registry has room for 4 GiB, but refused instance {count} of {bytes} bytes"
        );
        assert_ne!(apply(register(0, 81)), full, "a full registry accepts an update of the same size");
        apply(registry::Command::Deregister { name: name(0), incarnation: None });
        assert_ne!(apply(register(count, 80)), full, "a removal makes room");
        assert_eq!(apply(register(count + 1, 80)), full, "a removal makes room for only its own size");
        let instance = Instance { address: "longer".into(), name: name(1), ..large.clone() }.into();
        assert_eq!(
            apply(registry::Command::Register { instance, seen: u64::MAX }),
            full,
            "in a full registry, no instance grows"
        );
    });
}
