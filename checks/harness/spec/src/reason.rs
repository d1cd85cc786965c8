//! The reason why a claim does not hold.

/// Why a claim does not hold: a sentence, and the state values that cause the violation. A trace reports the step
/// that last wrote each value, and marks those steps.
///
/// A value is named by its path from the root of the state: fields, keys and indices joined by dots, as the explorer
/// shows them. `Some` and variant names are left out.
///
/// ```
/// use quorate_spec::{Claims, Reason};
/// use stateright::Model;
/// struct Learners;
/// #[derive(Clone, Debug, Hash, PartialEq)]
/// struct State { learned: [Option<u8>; 2] }
/// impl Model for Learners {
///     type State = State;
///     type Action = ();
///     fn init_states(&self) -> Vec<State> { vec![State { learned: [None; 2] }] }
///     fn actions(&self, _: &State, _: &mut Vec<()>) {}
///     fn next_state(&self, _: &State, _: ()) -> Option<State> { None }
/// }
/// fn agreement(_: &Learners, state: &State) -> Result<(), Reason> {
///     match state.learned {
///         [Some(one), Some(other)] if one != other => {
///             Err(Reason::new("two learners have different values").rests_on("learned.0").rests_on("learned.1"))
///         }
///         _ => Ok(()),
///     }
/// }
///
/// let mut claims = Claims::default();
/// claims.always("agreement", "all learners have the same value", agreement);
/// let reason = claims.as_slice()[0].why(&Learners, &State { learned: [Some(1), Some(2)] }).expect("expected a violation");
/// assert_eq!(reason.reads, ["learned.0", "learned.1"]);
/// ```
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Reason {
    /// The reason in one sentence. If it is empty, the description lists the values instead.
    pub text: String,
    /// The paths of the values that cause the violation.
    pub reads: Vec<String>,
    /// The trace ids of the client operations that cannot be linearized.
    pub operations: Vec<String>,
}

impl Reason {
    /// A reason in one sentence.
    pub fn new(text: impl Into<String>) -> Self {
        Reason { text: text.into(), ..Reason::default() }
    }

    /// Adds the path of a value that causes the violation.
    #[must_use]
    pub fn rests_on(mut self, path: impl Into<String>) -> Self {
        self.reads.push(path.into());
        self
    }

    /// Adds a client operation that cannot be linearized. The trace marks it.
    #[must_use]
    pub fn refuses(mut self, operation: impl Into<String>) -> Self {
        self.operations.push(operation.into());
        self
    }
}

impl From<String> for Reason {
    fn from(text: String) -> Self {
        Reason::new(text)
    }
}

impl From<&str> for Reason {
    fn from(text: &str) -> Self {
        Reason::new(text)
    }
}
