//! Prints types and signatures so that two spellings of the same thing give the same text.
//!
//! Types are printed by their [`Names`], with aliases expanded and defaults filled in. Generic parameters are numbered,
//! all bounds move to one sorted `where` clause, and the names of arguments are left out.

use super::index::{Index, Key, Target};
use super::names::Names;
use super::record::AND;
use rustdoc_types::{
    Abi, AssocItemConstraint, AssocItemConstraintKind, DynTrait, FunctionHeader, FunctionSignature,
    GenericArg, GenericArgs, GenericBound, GenericParamDef, GenericParamDefKind, Generics, ItemEnum, Path,
    PreciseCapturingArg, Term, TraitBoundModifier, Type, WherePredicate,
};
use std::collections::{BTreeMap, BTreeSet};

/// Prints the types in one item's signature, with the generic parameters that are in scope for that item.
#[derive(Clone)]
pub(crate) struct Printer<'a> {
    index: &'a Index,
    names: &'a Names,
    /// The item being printed. It determines the library in which rustdoc ids are looked up.
    item: Key,
    /// The type that is printed as `Self`.
    owner: Option<Key>,
    /// The text of each generic parameter in scope, by its name in the source.
    bindings: BTreeMap<String, String>,
    types: usize,
    lifetimes: usize,
    /// The bounds of all parameters declared so far.
    pub(crate) predicates: BTreeSet<String>,
}

impl<'a> Printer<'a> {
    pub(crate) fn new(index: &'a Index, names: &'a Names, item: Key, owner: Option<Key>) -> Self {
        let (bindings, predicates) = Default::default();
        Printer { index, names, item, owner, bindings, types: 0, lifetimes: 0, predicates }
    }

    pub(crate) fn bind_self(&mut self, text: String) {
        self.bindings.insert("Self".to_owned(), text);
    }

    /// Brings `generics` into scope, and returns their parameters in angle brackets.
    pub(crate) fn declare(&mut self, generics: &Generics) -> String {
        let parameters = self.declare_parameters(&generics.params);
        for predicate in &generics.where_predicates {
            let predicates = match predicate {
                WherePredicate::BoundPredicate { type_, bounds, generic_params } => {
                    let (inner, binder) = self.binder(generic_params);
                    let subject = inner.ty(type_);
                    bounds.iter().map(|bound| format!("{subject}: {binder}{}", inner.bound(bound))).collect()
                }
                WherePredicate::LifetimePredicate { lifetime, outlives } => self.outlives(lifetime, outlives),
                WherePredicate::EqPredicate { lhs, rhs } => {
                    vec![format!("{} = {}", self.ty(lhs), self.term(rhs))]
                }
            };
            self.predicates.extend(predicates);
        }
        parameters
    }

    /// Prints `keyword` followed by the bounds declared so far, or nothing if there are no bounds.
    pub(crate) fn clause(&self, keyword: &str) -> String {
        let predicates = Vec::from_iter(self.predicates.iter().map(String::as_str));
        if predicates.is_empty() { String::new() } else { format!("{keyword}{}", predicates.join(AND)) }
    }

    fn declare_parameters(&mut self, parameters: &[GenericParamDef]) -> String {
        // Skip the synthetic parameter of an `impl Trait` argument, which is printed in the argument list
        // instead.
        let is_synthetic = |kind: &_| matches!(kind, GenericParamDefKind::Type { is_synthetic: true, .. });
        let parameters = Vec::from_iter(parameters.iter().filter(|parameter| !is_synthetic(&parameter.kind)));
        for parameter in &parameters {
            let (prefix, count) = match parameter.kind {
                GenericParamDefKind::Lifetime { .. } => ("'l", &mut self.lifetimes),
                _ => ("T", &mut self.types),
            };
            self.bindings.insert(parameter.name.clone(), format!("{prefix}{count}"));
            *count += 1;
        }
        angled(parameters.into_iter().map(|parameter| self.declare_parameter(parameter)).collect())
    }

    fn declare_parameter(&mut self, parameter: &GenericParamDef) -> String {
        let name = self.parameter(&parameter.name);
        let default = self.default_of(parameter).map(|default| format!(" = {default}")).unwrap_or_default();
        let predicates = match &parameter.kind {
            GenericParamDefKind::Lifetime { outlives } => self.outlives(&parameter.name, outlives),
            GenericParamDefKind::Type { bounds, .. } => {
                bounds.iter().map(|bound| format!("{name}: {}", self.bound(bound))).collect()
            }
            GenericParamDefKind::Const { type_, .. } => {
                return format!("const {name}: {}{default}", self.ty(type_));
            }
        };
        self.predicates.extend(predicates);
        format!("{name}{default}")
    }

    fn default_of(&self, parameter: &GenericParamDef) -> Option<String> {
        match &parameter.kind {
            GenericParamDefKind::Lifetime { .. } => None,
            GenericParamDefKind::Type { default, .. } => default.as_ref().map(|default| self.ty(default)),
            GenericParamDefKind::Const { default, .. } => {
                default.as_ref().map(|default| self.parameter(default))
            }
        }
    }

    fn outlives(&self, lifetime: &str, others: &[String]) -> Vec<String> {
        others
            .iter()
            .map(|other| format!("{}: {}", self.parameter(lifetime), self.parameter(other)))
            .collect()
    }

    /// Enters a `for<…>` binder. Returns a printer with the binder's parameters in scope, and the binder's
    /// text.
    fn binder(&self, parameters: &[GenericParamDef]) -> (Self, String) {
        let mut inner = self.clone();
        let declared = inner.declare_parameters(parameters);
        (inner, if declared.is_empty() { declared } else { format!("for{declared} ") })
    }

    fn parameter(&self, name: &str) -> String {
        self.bindings.get(name).map_or(name, String::as_str).to_owned()
    }

    pub(crate) fn ty(&self, ty: &Type) -> String {
        match ty {
            Type::ResolvedPath(path) => self.path(path),
            Type::DynTrait(object) => self.trait_object(object),
            Type::Generic(name) => self.parameter(name),
            Type::Primitive(name) => name.clone(),
            Type::FunctionPointer(pointer) => {
                let (inner, binder) = self.binder(&pointer.generic_params);
                format!("{binder}{}fn{}", qualifiers(&pointer.header), inner.signature(&pointer.sig))
            }
            Type::Tuple(types) => {
                format!("({}{})", self.list(types), if types.len() == 1 { "," } else { "" })
            }
            Type::Slice(element) => format!("[{}]", self.ty(element)),
            Type::Array { type_, len } => format!("[{}; {}]", self.ty(type_), self.parameter(len)),
            Type::Pat { type_, .. } => self.ty(type_),
            Type::ImplTrait(bounds) => format!("impl {}", self.bounds(bounds)),
            Type::Infer => "_".to_owned(),
            Type::RawPointer { is_mutable, type_ } => {
                format!("*{} {}", if *is_mutable { "mut" } else { "const" }, self.ty(type_))
            }
            Type::BorrowedRef { lifetime, is_mutable, type_ } => {
                let lifetime =
                    lifetime.as_ref().map(|name| self.parameter(name) + " ").filter(|text| text != "'_ ");
                format!(
                    "&{}{}{}",
                    lifetime.unwrap_or_default(),
                    if *is_mutable { "mut " } else { "" },
                    self.ty(type_)
                )
            }
            Type::QualifiedPath { name, args, self_type, trait_ } => {
                let of = trait_.as_ref().map(|path| format!(" as {}", self.path(path))).unwrap_or_default();
                format!("<{}{of}>::{name}{}", self.ty(self_type), self.arguments(args.as_deref()))
            }
        }
    }

    fn list<'t>(&self, types: impl IntoIterator<Item = &'t Type>) -> String {
        Vec::from_iter(types.into_iter().map(|ty| self.ty(ty))).join(", ")
    }

    /// Prints a function's argument types and return type. A `self` receiver is marked, to tell a method from
    /// an associated function.
    pub(crate) fn signature(&self, signature: &FunctionSignature) -> String {
        let receiver =
            if signature.inputs.first().is_some_and(|(name, _)| name == "self") { "self: " } else { "" };
        let inputs = self.list(signature.inputs.iter().map(|(_, ty)| ty));
        let variadic = if signature.is_c_variadic { ", ..." } else { "" };
        format!("({receiver}{inputs}{variadic}){}", self.result(signature.output.as_ref()))
    }

    fn result(&self, output: Option<&Type>) -> String {
        let text = output.map(|ty| self.ty(ty)).filter(|text| text != "()");
        text.map(|text| format!(" -> {text}")).unwrap_or_default()
    }

    pub(crate) fn path(&self, path: &Path) -> String {
        let key = match self.index.resolve(self.item.with(path.id)) {
            Target::Ours(key) => key,
            Target::Foreign(name) => return name + &self.arguments(path.args.as_deref()),
        };
        let (given, constraints) = self.angle_bracketed(path.args.as_deref());
        let generics = match &self.index.item(key).inner {
            ItemEnum::TypeAlias(alias) => {
                return self.instantiate(key, &alias.generics, given).0.ty(&alias.type_);
            }
            ItemEnum::Struct(definition) => &definition.generics,
            ItemEnum::Enum(definition) => &definition.generics,
            ItemEnum::Union(definition) => &definition.generics,
            ItemEnum::Trait(definition) => &definition.generics,
            _ => return self.index.name(key).to_owned(),
        };
        let name = if self.owner == Some(key) { Some("Self") } else { self.names.get(key) };
        let (_, arguments) = self.instantiate(key, generics, given);
        format!("{}{}", name.unwrap_or("_"), angled([arguments, constraints].concat()))
    }

    /// Binds the generic parameters of the item `key` to the `given` arguments, or else to their defaults.
    fn instantiate(&self, key: Key, generics: &Generics, given: Vec<String>) -> (Self, Vec<String>) {
        let mut inner = Printer { item: key, bindings: BTreeMap::new(), ..self.clone() };
        let (mut given, mut arguments) = (given.into_iter().peekable(), Vec::new());
        for parameter in &generics.params {
            let argument = match parameter.kind {
                GenericParamDefKind::Lifetime { .. } => given.next_if(|argument| argument.starts_with('\'')),
                _ => given.next().or_else(|| inner.default_of(parameter)),
            };
            let argument = argument.unwrap_or_else(|| "'_".to_owned());
            inner.bindings.insert(parameter.name.clone(), argument.clone());
            arguments.push(argument);
        }
        (inner, arguments)
    }

    fn arguments(&self, arguments: Option<&GenericArgs>) -> String {
        match arguments {
            Some(GenericArgs::Parenthesized { inputs, output }) => {
                format!("({}){}", self.list(inputs), self.result(output.as_ref()))
            }
            Some(GenericArgs::ReturnTypeNotation) => "(..)".to_owned(),
            _ => {
                let (arguments, constraints) = self.angle_bracketed(arguments);
                angled([arguments, constraints].concat())
            }
        }
    }

    /// Prints generic arguments. Returns the positional arguments, and the sorted constraints on associated
    /// items.
    fn angle_bracketed(&self, arguments: Option<&GenericArgs>) -> (Vec<String>, Vec<String>) {
        let Some(GenericArgs::AngleBracketed { args, constraints }) = arguments else {
            return Default::default();
        };
        let argument = |argument: &GenericArg| match argument {
            GenericArg::Lifetime(name) => self.parameter(name),
            GenericArg::Type(ty) => self.ty(ty),
            GenericArg::Const(constant) => self.parameter(&constant.expr),
            GenericArg::Infer => "_".to_owned(),
        };
        (args.iter().map(argument).collect(), sorted(constraints.iter().map(|each| self.constraint(each))))
    }

    fn constraint(&self, AssocItemConstraint { name, args, binding }: &AssocItemConstraint) -> String {
        let arguments = self.arguments(args.as_deref());
        match binding {
            AssocItemConstraintKind::Equality(term) => format!("{name}{arguments} = {}", self.term(term)),
            AssocItemConstraintKind::Constraint(bounds) => {
                format!("{name}{arguments}: {}", self.bounds(bounds))
            }
        }
    }

    fn term(&self, term: &Term) -> String {
        match term {
            Term::Type(ty) => self.ty(ty),
            Term::Constant(constant) => self.parameter(&constant.expr),
        }
    }

    fn trait_object(&self, object: &DynTrait) -> String {
        let traits = object.traits.iter().map(|each| self.trait_bound(&each.trait_, &each.generic_params));
        let lifetime = object.lifetime.iter().map(|name| self.parameter(name));
        format!("(dyn {})", sorted(traits.chain(lifetime)).join(" + "))
    }

    pub(crate) fn bounds(&self, bounds: &[GenericBound]) -> String {
        sorted(bounds.iter().map(|bound| self.bound(bound))).join(" + ")
    }

    fn bound(&self, bound: &GenericBound) -> String {
        match bound {
            GenericBound::TraitBound { trait_, generic_params, modifier } => {
                let maybe = if *modifier == TraitBoundModifier::Maybe { "?" } else { "" };
                format!("{maybe}{}", self.trait_bound(trait_, generic_params))
            }
            GenericBound::Outlives(lifetime) => self.parameter(lifetime),
            GenericBound::Use(captured) => {
                let names = captured
                    .iter()
                    .map(|(PreciseCapturingArg::Lifetime(name) | PreciseCapturingArg::Param(name))| name);
                format!("use<{}>", sorted(names.map(|name| self.parameter(name))).join(", "))
            }
        }
    }

    fn trait_bound(&self, path: &Path, parameters: &[GenericParamDef]) -> String {
        let (inner, binder) = self.binder(parameters);
        binder + &inner.path(path)
    }
}

/// The keywords before `fn`, except `const`. That is recorded separately, because making a function `const`
/// is a compatible change.
pub(crate) fn qualifiers(header: &FunctionHeader) -> String {
    let abi = if header.abi == Abi::Rust { String::new() } else { format!("extern {:?} ", header.abi) };
    format!(
        "{}{}{abi}",
        if header.is_async { "async " } else { "" },
        if header.is_unsafe { "unsafe " } else { "" }
    )
}

fn angled(parts: Vec<String>) -> String {
    if parts.is_empty() { String::new() } else { format!("<{}>", parts.join(", ")) }
}

pub(crate) fn sorted(parts: impl Iterator<Item = String>) -> Vec<String> {
    BTreeSet::from_iter(parts).into_iter().collect()
}
