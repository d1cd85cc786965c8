//! The tree of an expression, and the definitions that it calls.

use super::primitive::Primitive;
use super::site::Site;
use super::traits::Traits;
use crate::error::Error;
use crate::source::Node;
use crate::value::{Set, Value};
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, OnceLock, Weak};

pub(crate) type Ref = Arc<Expr>;

pub(crate) struct Expr {
    pub kind: Kind,
    /// The depth of the innermost frame around it. It pushes its own frame, if any, at the next depth.
    pub depth: u32,
    pub node: Node,
    /// The value of a constant expression, from its first use on.
    pub constant: OnceLock<Value>,
    /// Whether a constant expression has turned out too large to be evaluated as a whole.
    pub is_large: AtomicBool,
    pub site: Site,
    pub(super) traits: AtomicU8,
    /// The depth of the outermost frame that it reads, if it is [open](Traits::OPEN).
    pub(super) outermost: AtomicU32,
}

#[repr(u8)]
pub(crate) enum Kind {
    Literal(Value),
    Variable(usize),
    Local(Local),

    Call(Call),
    /// Applies a parameter that is an operator.
    CallLocal(Local, Vec<Ref>),
    /// An argument that is an operator.
    Operator(Callee),
    Primitive(Primitive, Vec<Ref>),
    /// It pushes a frame if it has definitions without parameters, whose values are `kept` there.
    Let {
        kept: usize,
        /// Their owner, since a recursive call does not own its definition.
        definitions: Vec<Arc<Definition>>,
        body: Ref,
    },

    And(Vec<Ref>),
    Or(Vec<Ref>),
    Not(Ref),
    Implies(Ref, Ref),
    If(Ref, Ref, Ref),
    Equal(Ref, Ref),
    Member(Ref, Ref),
    Subset(Ref, Ref),

    Exists(Binder),
    Forall(Binder),
    Choose(Binder),
    Filter(Binder),
    Map(Binder),
    Function(Binder),

    SetOf(Vec<Ref>),
    Tuple(Vec<Ref>),
    /// The fields, and an expression for each in their order.
    Record(Set, Vec<Ref>),
    /// Like a record, with a set for each field. A product is the set of records on `1..n`.
    RecordSet(Set, Vec<Ref>),
    FunctionSet(Ref, Ref),
    Apply(Ref, Ref),
    Except(Ref, Vec<Update>),

    Prime(Ref),
    Unchanged(Ref),
    /// With the number of instances around its text.
    Enabled(Ref, u8),
    Always(Ref),
    /// Any other temporal formula.
    Temporal(Temporal),

    /// Gives the steps of its body to the action of `Next` that has this index.
    Mark(usize, Ref),
    /// The end of a `CASE` without `OTHER`.
    NoArm,
    /// As in TLC, it is an error only if it is evaluated. The text says why.
    Unsupported(String),
}

pub(crate) enum Temporal {
    Eventually(Ref),
    LeadsTo(Ref, Ref),
    /// `step` is `<<A>>_v`, and `level` is as in [`Kind::Enabled`].
    Fair {
        is_strong: bool,
        level: u8,
        step: Ref,
    },
    /// `-+->`, `\EE` or `\AA`.
    Unsupported,
}

/// A variable of an instance, for which something other than a variable of its own was substituted.
pub(crate) struct Parameter {
    /// The number of instances around its declaration.
    pub level: u8,
    /// Under a prime, an `ENABLED` of at least that level reads this variable instead of the substitute. It lies beyond
    /// those of the state.
    pub index: usize,
    pub variable: Ref,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Local {
    pub depth: u32,
    pub slot: usize,
}

#[derive(Clone)]
pub(crate) struct Call {
    pub callee: Callee,
    pub arguments: Vec<Ref>,
    /// The slot in which the frame of a `LET` keeps the value.
    pub kept: Option<usize>,
}

/// Its body has a frame with a slot for each set.
#[derive(Clone)]
pub(crate) struct Binder {
    pub sets: Vec<Ref>,
    pub body: Ref,
}

/// `![a][b] = value`. The value has a frame whose slot is `@`.
pub(crate) struct Update {
    pub path: Vec<Ref>,
    pub value: Ref,
}

pub(crate) struct Definition {
    /// Such as `Left!Raise`. Only the operators of a module have one.
    pub name: Option<&'static str>,
    /// The depth of the frame in which it stands. If it has parameters, a call pushes them at the next depth.
    pub depth: u32,
    pub node: Node,
    pub is_recursive: AtomicBool,
    pub body: OnceLock<Ref>,
    /// Why its body could not be compiled.
    pub failure: OnceLock<Error>,
    /// The variable of an instance whose substitute is the body.
    pub parameter: Option<Parameter>,
}

#[derive(Clone)]
pub(crate) enum Callee {
    Finished(Arc<Definition>),
    /// A call within the definition's own body. Owning it would make a cycle, which is never freed.
    Enclosing(Weak<Definition>),
}

impl Expr {
    /// Call [`Expr::analyse`] on the whole tree before it is evaluated.
    pub(crate) fn new(kind: Kind, depth: u32, node: &Node) -> Ref {
        Arc::new(Expr {
            site: Site::new(kind.is_trivial()),
            kind,
            depth,
            node: node.clone(),
            constant: OnceLock::new(),
            is_large: AtomicBool::new(false),
            traits: AtomicU8::new(Traits::UNSETTLED.0),
            outermost: AtomicU32::new(u32::MAX),
        })
    }

    /// Another expression for the same place.
    pub(crate) fn with_kind(&self, kind: Kind) -> Ref {
        let expr = Expr::new(kind, self.depth, &self.node);
        expr.analyse();
        expr
    }

    #[inline]
    pub(crate) fn traits(&self) -> Traits {
        Traits(self.traits.load(Relaxed))
    }

    #[inline]
    pub(crate) fn has(&self, traits: Traits) -> bool {
        self.traits().has_any(traits)
    }

    #[inline]
    pub(crate) fn is_constant(&self) -> bool {
        self.traits() == Traits::NONE
    }

    /// Its identity, as the key of a table.
    pub(crate) fn address(&self) -> usize {
        std::ptr::from_ref(self).addr()
    }

    /// The expressions within its own text.
    pub(crate) fn children(&self) -> Vec<&Ref> {
        match &self.kind {
            Kind::Literal(_) | Kind::Variable(_) | Kind::Local(_) | Kind::Operator(_) => Vec::new(),
            Kind::Temporal(Temporal::Unsupported) | Kind::NoArm | Kind::Unsupported(_) => Vec::new(),
            Kind::Temporal(Temporal::Eventually(one) | Temporal::Fair { step: one, .. }) => vec![one],
            Kind::Temporal(Temporal::LeadsTo(one, other)) => vec![one, other],
            Kind::Not(one) | Kind::Prime(one) | Kind::Unchanged(one) | Kind::Enabled(one, _) => vec![one],
            Kind::Always(one) | Kind::Mark(_, one) | Kind::Let { body: one, .. } => vec![one],
            Kind::Implies(one, other)
            | Kind::Equal(one, other)
            | Kind::Member(one, other)
            | Kind::Subset(one, other)
            | Kind::FunctionSet(one, other)
            | Kind::Apply(one, other) => vec![one, other],
            Kind::If(test, then, otherwise) => vec![test, then, otherwise],
            Kind::Call(Call { arguments: all, .. })
            | Kind::CallLocal(_, all)
            | Kind::Primitive(_, all)
            | Kind::And(all)
            | Kind::Or(all)
            | Kind::SetOf(all)
            | Kind::Tuple(all)
            | Kind::Record(_, all)
            | Kind::RecordSet(_, all) => all.iter().collect(),
            Kind::Exists(binder)
            | Kind::Forall(binder)
            | Kind::Choose(binder)
            | Kind::Filter(binder)
            | Kind::Map(binder)
            | Kind::Function(binder) => binder.sets.iter().chain([&binder.body]).collect(),
            Kind::Except(function, updates) => {
                let parts = updates.iter().flat_map(|update| update.path.iter().chain([&update.value]));
                parts.chain([function]).collect()
            }
        }
    }

    /// The definition that it calls, or passes as an argument.
    pub(crate) fn definition(&self) -> Option<Arc<Definition>> {
        match &self.kind {
            Kind::Call(Call { callee, .. }) | Kind::Operator(callee) => Some(callee.definition()),
            _ => None,
        }
    }
}

impl Kind {
    /// Whether it only passes on a value, or its truth, so that caching it would gain nothing.
    fn is_trivial(&self) -> bool {
        match self {
            Kind::Literal(_) | Kind::Variable(_) | Kind::Local(_) | Kind::Operator(_) => true,
            Kind::Apply(..) | Kind::Prime(_) | Kind::Not(_) | Kind::CallLocal(..) => true,
            Kind::Call(call) => call.kept.is_some(),
            _ => false,
        }
    }
}

impl Definition {
    pub(crate) fn new(name: Option<&'static str>, depth: u32, node: &Node) -> Definition {
        Definition {
            name,
            depth,
            node: node.clone(),
            is_recursive: AtomicBool::new(false),
            body: OnceLock::new(),
            failure: OnceLock::new(),
            parameter: None,
        }
    }

    pub(crate) fn finished(self, body: Ref) -> Callee {
        Callee::Finished(Arc::new(Definition { body: OnceLock::from(body), ..self }))
    }

    #[inline]
    pub(crate) fn body(&self) -> &Ref {
        self.body.get().expect("expected a compiled definition")
    }

    pub(crate) fn is_recursive(&self) -> bool {
        self.is_recursive.load(Relaxed)
    }
}

impl Call {
    /// The same call of a definition that has another body.
    pub(crate) fn with_body(&self, name: Option<&'static str>, body: Ref) -> Kind {
        let original = self.callee.definition();
        let callee = Definition::new(name, original.depth, &original.node).finished(body);
        Kind::Call(Call { callee, arguments: self.arguments.clone(), kept: None })
    }
}

impl Callee {
    pub(crate) fn definition(&self) -> Arc<Definition> {
        match self {
            Callee::Finished(definition) => Arc::clone(definition),
            Callee::Enclosing(definition) => {
                definition.upgrade().expect("expected its module or LET to own it")
            }
        }
    }

    /// Like [`Callee::definition`], but it avoids the counter that all threads share. `owner` is scratch space.
    #[inline]
    pub(crate) fn borrow<'a>(&'a self, owner: &'a mut Option<Arc<Definition>>) -> &'a Definition {
        match self {
            Callee::Finished(definition) => definition,
            Callee::Enclosing(_) => owner.insert(self.definition()),
        }
    }
}
