//! The two macros of a mapping.

/// Builds a [`Formula`](crate::Formula) as `format!` builds a string. A raw string keeps TLA+'s backslashes readable,
/// and the braces of a set are doubled.
///
/// ```
/// let client = 1;
/// let formula = quorate_tla::step!(r"Take(c{client}) /\ waiting' = {{}}");
/// assert_eq!(format!("{formula:?}"), r"Take(c1) /\ waiting' = {}");
/// ```
#[macro_export]
macro_rules! step {
    ($($format:tt)+) => {
        $crate::Formula::from(::std::format!($($format)+))
    };
}

/// Surrounds an implementation of [`Describes`](quorate::refine::Describes), and makes a model of its type. That is a
/// tuple struct whose first field is a [`Mapped`](crate::Mapped). Further fields may hold whatever the mapping needs.
///
/// ```
#[doc = include_str!("../snippets/allocator.rs")]
///
#[doc = include_str!("../snippets/mapping.rs")]
/// ```
///
/// The struct is your own type, so the machine may come from any crate. The macro implements `Describes::unevaluated`.
#[macro_export]
macro_rules! mapping {
    (impl Describes<$machine:ty> for $name:ty { $($methods:tt)* }) => {
        impl ::quorate::refine::Describes<$machine> for $name {
            $($methods)*

            fn unevaluated(&self) -> ::std::vec::Vec<(&'static str, &'static str)> {
                $crate::Mapped::unevaluated(&self.0)
            }
        }

        const _: () = {
            use ::quorate::prelude as harness;
            use ::std::{option::Option, string::String, vec::Vec};

            impl harness::Model for $name {
                type State = $crate::State;
                type Action = $crate::Formula;

                fn init_states(&self) -> Vec<Self::State> {
                    harness::Model::init_states(&self.0)
                }

                fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
                    harness::Model::actions(&self.0, state, actions);
                }

                fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
                    harness::Model::next_state(&self.0, state, action)
                }
            }

            impl harness::Spec for $name {
                fn kinds(&self) -> Vec<harness::Kind> {
                    harness::Spec::kinds(&self.0)
                }

                fn kind(&self, action: &Self::Action) -> harness::Kind {
                    harness::Spec::kind(&self.0, action)
                }

                fn claims(&self, claims: &mut harness::Claims<Self>) {
                    $crate::Mapped::add_claims(&self.0, claims);
                }

                fn hooks(&self) -> &dyn ::quorate::spec::hooks::Hooks<Self::State, Self::Action> {
                    harness::Spec::hooks(&self.0)
                }

                fn is_guarded(&self) -> bool {
                    harness::Spec::is_guarded(&self.0)
                }

                fn refusal(&self, state: &Self::State, action: &Self::Action) -> Option<String> {
                    harness::Spec::refusal(&self.0, state, action)
                }
            }
        };
    };
}
