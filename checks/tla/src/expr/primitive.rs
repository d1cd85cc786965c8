//! The operators that are written in Rust. The other standard operators are written in TLA+, in `library`.

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Primitive {
    Equivalent,

    Negate,
    Add,
    Subtract,
    Multiply,
    Divide,
    Modulo,
    Power,
    Less,
    AtMost,
    Greater,
    AtLeast,
    BitAnd,
    BitOr,
    BitXor,

    Range,
    Cup,
    Cap,
    Minus,
    Powerset,
    Union,
    Cardinality,
    IsFiniteSet,

    Domain,
    MapsTo,
    Merge,

    Seq,
    Len,
    Head,
    Tail,
    Append,
    Concat,
    SubSeq,
    SelectSeq,
    SortSeq,

    Assert,
    Print,
    ToString,
    ToJson,
    ToJsonObject,
    ToInteger,

    /// `TLCGet("level")`
    Level,
    /// `TLCGet` of a figure of the whole search.
    Statistic,
    Environment,
    ReadJson,
    ReadJsonLines,

    /// The elements of a set, as a sequence in ascending order.
    Listed,
    /// `Fold(Op, base, items)` is `Op(… Op(base, items[1]) …, items[n])`.
    Fold,
    /// Whether the evaluation of its argument is an error.
    Fails,
    /// A number that looks random, and depends only on the argument.
    Scatter,
}

impl Primitive {
    /// The operator with this name, and the number of its arguments. A symbol has the name of its rule in the grammar.
    pub(crate) fn named(name: &str) -> Option<(Primitive, usize)> {
        Some(match name {
            "\\equiv" | "\\iff" => (Primitive::Equivalent, 2),
            "\\negative" => (Primitive::Negate, 1),
            "\\plus" => (Primitive::Add, 2),
            "\\minus" => (Primitive::Subtract, 2),
            "\\mul" => (Primitive::Multiply, 2),
            "\\div" => (Primitive::Divide, 2),
            "\\mod" => (Primitive::Modulo, 2),
            "\\pow" => (Primitive::Power, 2),
            "\\lt" => (Primitive::Less, 2),
            "\\leq" => (Primitive::AtMost, 2),
            "\\gt" => (Primitive::Greater, 2),
            "\\geq" => (Primitive::AtLeast, 2),
            "\\dots_2" => (Primitive::Range, 2),
            "\\cup" => (Primitive::Cup, 2),
            "\\cap" => (Primitive::Cap, 2),
            "\\setminus" => (Primitive::Minus, 2),
            "\\powerset" => (Primitive::Powerset, 1),
            "\\union" => (Primitive::Union, 1),
            "Cardinality" => (Primitive::Cardinality, 1),
            "IsFiniteSet" => (Primitive::IsFiniteSet, 1),
            "\\domain" => (Primitive::Domain, 1),
            "\\map_to" => (Primitive::MapsTo, 2),
            "\\compose" => (Primitive::Merge, 2),
            "Seq" => (Primitive::Seq, 1),
            "Len" => (Primitive::Len, 1),
            "Head" => (Primitive::Head, 1),
            "Tail" => (Primitive::Tail, 1),
            "Append" => (Primitive::Append, 2),
            "\\circ" => (Primitive::Concat, 2),
            "SubSeq" => (Primitive::SubSeq, 3),
            "SelectSeq" => (Primitive::SelectSeq, 2),
            "SortSeq" => (Primitive::SortSeq, 2),
            "Assert" => (Primitive::Assert, 2),
            "Print" => (Primitive::Print, 2),
            "ToString" => (Primitive::ToString, 1),
            _ => return None,
        })
    }

    /// Like [`Primitive::named`], for the operators that only built-in modules may use.
    pub(crate) fn private(name: &str) -> Option<(Primitive, usize)> {
        Some(match name {
            "_BitAnd" => (Primitive::BitAnd, 2),
            "_BitOr" => (Primitive::BitOr, 2),
            "_BitXor" => (Primitive::BitXor, 2),
            "_Listed" => (Primitive::Listed, 1),
            "_Fold" => (Primitive::Fold, 3),
            "_Fails" => (Primitive::Fails, 1),
            "_Scatter" => (Primitive::Scatter, 1),
            "_ToJson" => (Primitive::ToJson, 1),
            "_ToJsonObject" => (Primitive::ToJsonObject, 1),
            "_ToInteger" => (Primitive::ToInteger, 1),
            "_Environment" => (Primitive::Environment, 0),
            "_ReadJson" => (Primitive::ReadJson, 1),
            "_ReadJsonLines" => (Primitive::ReadJsonLines, 1),
            _ => return None,
        })
    }

    /// The arity of the operator that it takes at this position, or 0 if it takes a value there.
    pub(crate) fn parameter_arity(self, position: usize) -> usize {
        match (self, position) {
            (Primitive::SelectSeq, 1) => 1,
            (Primitive::SortSeq, 1) | (Primitive::Fold, 0) => 2,
            _ => 0,
        }
    }
}
