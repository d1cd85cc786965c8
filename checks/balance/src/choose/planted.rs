//! Known defects, injected by a wrapper of the production balancer. Each has the same id as in the model.

use quorate_model::balance::choose::{Choose, Policy};

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Defect {
    /// A pick may take the previous snapshot after the newest was announced.
    B03,
    /// A cancelled request stays counted.
    B11,
    /// A request is not counted as in flight until its host has answered.
    B13,
    /// A finished request is subtracted from the in-flight counter twice.
    C05,
}

/// A planted defect, and the length of the counterexample that the refinement check must find.
pub struct Planted {
    /// The defect's id, the same as in the models.
    pub id: &'static str,
    /// A short description of the defect.
    pub says: &'static str,
    /// The length of the shortest counterexample.
    pub steps: u32,
    /// The defect.
    pub defect: Defect,
    /// The smallest balancer configuration that exposes the defect.
    pub scope: Choose,
}

/// Every planted defect.
pub fn all() -> Vec<Planted> {
    let plant = |id, says, steps, defect, scope| Planted { id, says, steps, defect, scope };
    let alone = || Choose::new(Policy::Random, &[1], 1);
    let changing = Choose { changes: 1, ..Choose::new(Policy::Random, &[1, 1], 1) };
    vec![
        plant("B03", "a pick takes a snapshot that was replaced before it began", 3, Defect::B03, changing),
        plant("B11", "a cancelled request stays counted", 4, Defect::B11, alone()),
        plant("B13", "a request is not counted until its host has answered", 3, Defect::B13, alone()),
        plant("C05", "the end of a request is counted twice", 4, Defect::C05, alone()),
    ]
}
