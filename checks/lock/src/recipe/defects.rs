//! The searches that catch the defects of `client/planted.rs`, each in the smallest scope in which it does harm.

use super::mapping;
use super::prelude::InFlight::{Create, List};
use super::prelude::Prelude;
use quorate::registry::Registry;
use quorate_checks_node::client::locker::Plan::{Keep, Manual, Try};
use quorate_checks_node::client::planted::Defect;
use quorate_checks_node::scopes::{Checked, LEADER, settings};
use quorate_checks_node::start::Bounds;

/// A scope with a defect.
struct Case {
    id: &'static str,
    says: &'static str,
    defect: Defect,
    scope: Bounds,
    /// The model's claim that the code violates.
    property: &'static str,
    /// The length of the shortest run that violates it.
    steps: u32,
    /// The length of the shortest run with a step that the model does not allow.
    steps_to_mismatch: u32,
}

#[inline]
pub(super) fn register(registry: &mut Registry) {
    for Case { id, says, defect, scope, property, steps, steps_to_mismatch } in
        [skipped_listing(), repeated_create()]
    {
        let layer = mapping::layer().only(&[property]).waive_all_but(&[], "a defect is planted");
        let search =
            quorate_checks_node::refine::search("locks", Checked { says, model: scope }, vec![layer]);

        let (file, text) = defect.source();
        let search = search.planted(id).planted_at(file, text).only(&[property, "refines"]);
        registry.add(search.violated(property, steps).violated("refines", steps_to_mismatch));
    }
}

fn one_server(defect: Defect) -> Prelude {
    Prelude::with_folder(settings(1, 0)).planted(defect)
}

/// The first client keeps the lock, and the second gives up. That wakes the third.
fn skipped_listing() -> Case {
    let defect = Defect::SkipsListing;
    let prelude = one_server(defect).locker(&[LEADER], Manual, List).locker(&[LEADER], Try, List).locker(
        &[LEADER],
        Manual,
        List,
    );

    Case {
        id: "L01",
        says: "a client whose predecessor is deleted takes the lock without listing the queue again",
        defect,
        scope: prelude.scope("lock-skipped-listing"),
        property: "LK-S1",
        steps: 11,
        steps_to_mismatch: 9,
    }
}

/// A cut connection loses the reply to the only client's create.
fn repeated_create() -> Case {
    let defect = Defect::RepeatsCreate;
    let prelude = one_server(defect).locker(&[LEADER], Keep, Create);

    Case {
        id: "L03",
        says: "a client repeats a create whose reply was lost, which leaves an orphan node",
        defect,
        scope: prelude.scope("lock-repeated-create").connections(1),
        property: "LK-S7",
        steps: 6,
        steps_to_mismatch: 6,
    }
}
