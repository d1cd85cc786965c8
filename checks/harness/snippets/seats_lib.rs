use quorate::prelude::*;

include!("seats.rs");
include!("seats_model.rs");
