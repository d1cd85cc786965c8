//! The ids of the properties that each scope for agreement reports.

pub(super) const SAFETY: [&str; 9] =
    ["refines", "PX-S1", "PX-S2", "PX-S3", "PX-S6", "PX-S10", "PX-R1", "PX-R2", "PX-R3"];
pub(super) const WITH_NOOP: [&str; 10] =
    ["refines", "PX-S1", "PX-S2", "PX-S3", "PX-S6", "PX-S10", "PX-R1", "PX-R2", "PX-R3", "PX-R5"];
pub(super) const WITH_HOLES: [&str; 11] =
    ["refines", "PX-S1", "PX-S2", "PX-S3", "PX-S6", "PX-S10", "PX-L2", "PX-R1", "PX-R2", "PX-R3", "PX-R5"];
pub(super) const IN_PARTS: [&str; 12] = [
    "refines", "PX-S1", "PX-S2", "PX-S3", "PX-S6", "PX-S10", "PX-S22", "PX-L2", "PX-R1", "PX-R2", "PX-R3",
    "PX-R5",
];
pub(super) const SHORT_CRASH: [&str; 3] = ["refines", "suffix-lost", "PX-R1"];
pub(super) const CATCH_UP: [&str; 7] = ["refines", "PX-S1", "PX-S2", "PX-S3", "PX-S6", "PX-S22", "PX-R1"];
pub(super) const ONE_LEADER: [&str; 6] = ["refines", "PX-S1", "PX-S2", "PX-S3", "PX-S6", "PX-R1"];

pub(super) const DISKS: [&str; 13] = [
    "refines",
    "PX-S1",
    "PX-S2",
    "PX-S3",
    "PX-S6",
    "PX-S10",
    "PX-S23",
    "non-voter",
    "admitted",
    "refused",
    "PX-R1",
    "PX-R2",
    "PX-R3",
];
pub(super) const DISKS_OF_ONE_LEADER: [&str; 10] =
    ["refines", "PX-S1", "PX-S2", "PX-S3", "PX-S6", "PX-S23", "non-voter", "admitted", "refused", "PX-R1"];

pub(super) const WITH_CRASH: [&str; 11] = [
    "refines",
    "PX-S1",
    "PX-S2",
    "PX-S3",
    "PX-S6",
    "PX-S10",
    "PX-R1",
    "PX-R2",
    "PX-R3",
    "restarted-leads",
    "suffix-lost",
];

pub(super) const LATE_VOTE: [&str; 12] = [
    "refines",
    "keeps-learned",
    "PX-S1",
    "PX-S2",
    "PX-S3",
    "PX-S6",
    "PX-S10",
    "PX-R1",
    "PX-R2",
    "PX-R3",
    "restarted-leads",
    "suffix-lost",
];
