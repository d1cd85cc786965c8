//! A seeded directory is complete, refused or empty, whenever its creation fails.

use super::simulated::{Fault, Simulated};
use super::{SMALL, identity, seeded};
use crate::storage::Storage;
use quorate_core::node::{Seed, State};
use std::io::ErrorKind;

#[test]
fn an_interrupted_seeding_never_opens_with_other_data() {
    let (seed, mut rng, mut outcomes) = (Seed::restored(&State::default(), 7).unwrap(), seeded(), [0; 3]);
    for operations in (0..40).cycle().take(800) {
        let disk = Simulated::new(rng.u64(..));
        let fault = if rng.bool() { Fault::Crash } else { Fault::Error(ErrorKind::StorageFull) };
        disk.fail_after(operations, fault);
        let has_succeeded = Storage::seed_on(disk.disk(), &identity(), &seed).is_ok();
        assert!(has_succeeded || fault == Fault::Crash || disk.files().is_empty(), "a failure cleans up");
        disk.lose_power();
        let files = disk.files();
        match Simulated::holding(&files, 0).storage(SMALL) {
            _ if !has_succeeded && files.keys().all(|name| name == "manifest.tmp") => outcomes[0] += 1,
            Err(_) if !has_succeeded => outcomes[1] += 1,
            opened => {
                let (_, durable) = opened.unwrap();
                assert_eq!(durable.log().snapshot, Some(seed.state().to_snapshot()));
                assert!(!durable.log().may_vote(), "a new disk must be admitted");
                outcomes[2] += 1;
            }
        }
    }
    assert!(!outcomes.contains(&0), "empty, refused, complete: {outcomes:?}");
}
