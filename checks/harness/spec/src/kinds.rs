//! Derives the kinds of a model from the variants of its action type.

/// Defines [`Spec::kinds`](crate::Spec::kinds) and [`Spec::kind`](crate::Spec::kind), with one kind for each variant of
/// the model's action enum. Use it inside the `impl` of `Spec`.
///
/// ```
/// use quorate_spec::{Claims, Kind, Spec, kinds};
/// use stateright::Model;
///
/// struct Lock;
/// enum Action { Acquire(u8), Release }
///
/// impl Model for Lock {
///     type State = ();
///     type Action = Action;
///
///     fn init_states(&self) -> Vec<()> { vec![()] }
///     fn actions(&self, _: &(), actions: &mut Vec<Action>) { actions.push(Action::Release) }
///     fn next_state(&self, _: &(), _: Action) -> Option<()> { Some(()) }
/// }
///
/// impl Spec for Lock {
///     kinds!(Acquire, Release);
///
///     fn claims(&self, _: &mut Claims<Self>) {}
/// }
///
/// assert_eq!(Lock.kinds(), [Kind("Acquire"), Kind("Release")]);
/// assert_eq!(Lock.kind(&Action::Acquire(1)), Kind("Acquire"));
/// ```
///
/// The macro does not compile unless it lists every declared variant. A check therefore also reports a variant that the
/// model never offers, such as `Acquire` above.
///
/// If the actions implement `PartialEq`, the macro also makes [`Spec::is_same_action`](crate::Spec::is_same_action) use it.
#[macro_export]
macro_rules! kinds {
    ($($variant:ident),+ $(,)?) => {
        fn kinds(&self) -> ::std::vec::Vec<$crate::Kind> {
            ::std::vec![$($crate::Kind(::std::stringify!($variant))),+]
        }

        fn kind(&self, action: &Self::Action) -> $crate::Kind {
            match action {
                $(Self::Action::$variant { .. } => $crate::Kind(::std::stringify!($variant)),)+
            }
        }

        fn actions_equal(&self, one: &Self::Action, other: &Self::Action) -> ::std::option::Option<bool> {
            #[allow(unused_imports, reason = "only one of the two traits applies")]
            use $crate::equality::{WithEq as _, WithoutEq as _};
            let pair = &(one, other);
            pair.quorate_equal()
        }
    };
}

/// Lets [`kinds!`] use `==` without requiring it. Method lookup tries [`WithEq`](equality::WithEq) first, because the other
/// trait needs one more reference.
pub mod equality {
    /// A pair of actions that have `==`.
    pub trait WithEq {
        /// The result of `==`.
        fn quorate_equal(&self) -> Option<bool>;
    }

    impl<A: PartialEq> WithEq for (&A, &A) {
        fn quorate_equal(&self) -> Option<bool> {
            Some(self.0 == self.1)
        }
    }

    /// Any other pair of actions.
    pub trait WithoutEq {
        /// There is no result.
        fn quorate_equal(&self) -> Option<bool> {
            None
        }
    }

    impl<A> WithoutEq for &(&A, &A) {}
}
