//! Describes the public interface of the libraries as a set of facts, each of which users' code may rely on.

use super::index::{Index, Key, Target};
use super::names::Names;
use super::record::{AND, EXHAUSTIVE, Fact, Facts, IF, SELF};
use super::signature::{Printer, qualifiers, sorted};
use rustdoc_types::{
    Attribute, Enum, GenericArg, GenericArgs, Id, Impl, ItemEnum, Struct, StructKind, Trait, Type, Variant,
    VariantKind, Visibility,
};

/// Traits that the compiler implements and that stable Rust cannot name.
const UNSTABLE_TRAITS: [&str; 3] = ["Freeze", "TrivialClone", "UnsafeUnpin"];

/// All facts about the libraries of `index`.
pub(crate) fn interface(index: &Index, names: &Names) -> Facts {
    let mut describer = Describer { index, names, owner: "", facts: Facts::new() };
    for (path, module) in &names.modules {
        describer.owner = path;
        describer.module(*module);
    }
    for (key, name) in names.iter() {
        describer.owner = name;
        describer.definition(key);
    }
    for (key, item) in index.items() {
        match &item.inner {
            // Rustdoc copies a blanket impl to every type that it applies to. Skip the copies, and describe
            // only the original.
            ItemEnum::Impl(block) if block.blanket_impl.is_none() && !block.is_negative => {
                describer.block(key, block)
            }
            _ => {}
        }
    }
    describer.facts
}

struct Describer<'a> {
    index: &'a Index,
    names: &'a Names,
    /// The name of the module, type or trait that is being described.
    owner: &'a str,
    facts: Facts,
}

impl<'a> Describer<'a> {
    fn state(&mut self, member: impl Into<String>, text: impl Into<String>) {
        self.facts.insert(Fact { owner: self.owner.to_owned(), member: member.into(), text: text.into() });
    }

    fn printer(&self, item: Key, owner: Option<Key>) -> Printer<'a> {
        Printer::new(self.index, self.names, item, owner)
    }

    fn is_exhaustive(&self, key: Key) -> bool {
        !self.index.item(key).attrs.contains(&Attribute::NonExhaustive)
    }

    fn module(&mut self, module: Key) {
        self.state(SELF, "mod");
        for ((name, _), target) in self.index.exports(module) {
            let path = format!("{}::{name}", self.owner);
            match target {
                Target::Foreign(original) => self.state(name, format!("use {original}")),
                Target::Ours(key) => match self.names.get(key) {
                    Some(original) if original == path || self.names.modules.contains_key(&path) => {}
                    Some(_) => {
                        self.names.all(key).for_each(|original| self.state(&name, format!("use {original}")))
                    }
                    None => self.member(&name, key, self.printer(key, None), ""),
                },
            }
        }
    }

    /// Describes an item, such as a function or a constant, as a member of the current owner. `context` is
    /// the header of the enclosing impl, or empty.
    fn member(&mut self, name: &str, key: Key, mut printer: Printer<'_>, context: &str) {
        let text = match &self.index.item(key).inner {
            ItemEnum::Function(function) => {
                if function.header.is_const {
                    self.state(format!("const {name}"), format!("{context}const fn"));
                }
                let parameters = printer.declare(&function.generics);
                format!("{}fn{parameters}{}", qualifiers(&function.header), printer.signature(&function.sig))
            }
            ItemEnum::Constant { type_, .. } | ItemEnum::AssocConst { type_, .. } => {
                format!("const {}", printer.ty(type_))
            }
            ItemEnum::Static(global) => {
                format!("static {}{}", if global.is_mutable { "mut " } else { "" }, printer.ty(&global.type_))
            }
            ItemEnum::TypeAlias(alias) => {
                format!("type{} = {}", printer.declare(&alias.generics), printer.ty(&alias.type_))
            }
            ItemEnum::AssocType { generics, bounds, type_ } => {
                let parameters = printer.declare(generics);
                let value = type_.as_ref().map(|ty| format!(" = {}", printer.ty(ty))).unwrap_or_default();
                format!("type{parameters}{}{value}", after_colon(printer.bounds(bounds)))
            }
            ItemEnum::Variant(_) => {
                let parent = self.index.enum_of(key).and_then(|parent| self.names.get(parent));
                format!("use {}::{}", parent.unwrap_or("_"), self.index.name(key))
            }
            other => format!("{:?}", other.item_kind()).to_lowercase(),
        };
        self.state(name, format!("{context}{text}{}", printer.clause(" where ")));
    }

    fn definition(&mut self, key: Key) {
        match &self.index.item(key).inner {
            ItemEnum::Struct(definition) => self.structure(key, definition),
            ItemEnum::Enum(definition) => self.enumeration(key, definition),
            ItemEnum::Trait(definition) => self.trait_definition(key, definition),
            ItemEnum::Union(definition) => {
                let mut printer = self.printer(key, Some(key));
                self.state(
                    SELF,
                    format!("union{}{}", printer.declare(&definition.generics), printer.clause(" where ")),
                );
                self.fields("", &self.typed_fields(key, &definition.fields, &printer));
            }
            _ => {}
        }
    }

    fn structure(&mut self, key: Key, definition: &Struct) {
        let mut printer = self.printer(key, Some(key));
        self.state(
            SELF,
            format!("struct{}{}", printer.declare(&definition.generics), printer.clause(" where ")),
        );
        let (ids, has_private, (open, close)) = match &definition.kind {
            StructKind::Unit => (Vec::new(), false, ("unit", "")),
            StructKind::Tuple(ids) => {
                (ids.iter().flatten().copied().collect(), ids.contains(&None), ("(", ")"))
            }
            StructKind::Plain { fields, has_stripped_fields } => {
                (fields.clone(), *has_stripped_fields, ("{", "}"))
            }
        };
        let fields = self.typed_fields(key, &ids, &printer);
        self.fields("", &fields);
        if self.is_exhaustive(key) && !has_private {
            let member = if fields.is_empty() { "literal" } else { EXHAUSTIVE };
            self.state(
                member,
                format!("{open}{}{close}", sorted(fields.into_iter().map(|(name, _)| name)).join(", ")),
            );
        }
    }

    fn enumeration(&mut self, key: Key, definition: &Enum) {
        let mut printer = self.printer(key, Some(key));
        self.state(
            SELF,
            format!("enum{}{}", printer.declare(&definition.generics), printer.clause(" where ")),
        );
        let variants = definition.variants.iter().map(|id| key.with(*id));
        for variant in variants.clone() {
            if let ItemEnum::Variant(shape) = &self.index.item(variant).inner {
                self.variant(variant, shape, &printer);
            }
        }
        if self.is_exhaustive(key) {
            let names = sorted(variants.map(|variant| self.index.name(variant).to_owned()));
            self.state(EXHAUSTIVE, format!("{{{}}}", names.join(", ")));
        }
    }

    fn variant(&mut self, key: Key, variant: &Variant, printer: &Printer<'_>) {
        let name = self.index.name(key);
        let (fields, shape) = match &variant.kind {
            VariantKind::Plain => (Vec::new(), String::new()),
            VariantKind::Tuple(ids) => {
                let fields = self.typed_fields(key, &Vec::from_iter(ids.iter().flatten().copied()), printer);
                let types = Vec::from_iter(fields.iter().map(|(_, ty)| ty.as_str())).join(", ");
                (fields, format!("({types})"))
            }
            VariantKind::Struct { fields, .. } => {
                let fields = self.typed_fields(key, fields, printer);
                let typed = sorted(fields.iter().map(|(name, ty)| format!("{name}: {ty}"))).join(", ");
                (fields, format!(" {{{typed}}}"))
            }
        };
        let value = variant.discriminant.as_ref().map(|it| format!(" = {}", it.value)).unwrap_or_default();
        if self.is_exhaustive(key) {
            self.state(name, format!("variant{shape}{value}"));
        } else {
            self.state(name, format!("variant {{..}}{value}"));
            self.fields(name, &fields);
        }
    }

    /// The name and the type of each field.
    fn typed_fields(&self, parent: Key, ids: &[Id], printer: &Printer<'_>) -> Vec<(String, String)> {
        let typed = |field: Key| match &self.index.item(field).inner {
            ItemEnum::StructField(ty) => Some((self.index.name(field).to_owned(), printer.ty(ty))),
            _ => None,
        };
        ids.iter().filter_map(|id| typed(parent.with(*id))).collect()
    }

    fn fields(&mut self, variant: &str, fields: &[(String, String)]) {
        fields.iter().for_each(|(name, ty)| self.state(format!("{variant}.{name}"), ty));
    }

    fn trait_definition(&mut self, key: Key, definition: &Trait) {
        let mut printer = self.printer(key, None);
        let keyword = if definition.is_unsafe { "unsafe trait" } else { "trait" };
        let (parameters, supertraits) =
            (printer.declare(&definition.generics), printer.bounds(&definition.bounds));
        self.state(
            SELF,
            format!("{keyword}{parameters}{}{}", after_colon(supertraits), printer.clause(" where ")),
        );
        printer.predicates.clear();
        let items = definition.items.iter().map(|id| key.with(*id));
        items.clone().for_each(|item| self.member(self.index.name(item), item, printer.clone(), ""));
        if definition.is_dyn_compatible {
            self.state("dyn", "allowed");
        }
        if self.names.is_exported(key) {
            let required = items.filter(|item| !has_default(&self.index.item(*item).inner));
            let required = sorted(required.map(|item| format!("it has {}", self.index.name(item)))).join(AND);
            self.state(
                "impl",
                if required.is_empty() { "allowed".to_owned() } else { format!("allowed{IF}{required}") },
            );
        }
    }

    /// Resolves a reference to a type or trait of this workspace, following type aliases.
    fn named(&self, mention: Key) -> Option<(Key, &'a str)> {
        let Target::Ours(key) = self.index.resolve(mention) else { return None };
        match &self.index.item(key).inner {
            ItemEnum::TypeAlias(alias) => self.named(key.with(*mentions(&alias.type_).first()?)),
            _ => Some((key, self.names.get(key)?)),
        }
    }

    /// Describes an impl block. Its facts belong to the first type or trait of this workspace that its header
    /// mentions.
    fn block(&mut self, key: Key, block: &Impl) {
        let ours = |id: Id| self.named(key.with(id));
        let implementor = mentions(&block.for_).into_iter().take(1).find_map(ours);
        let of_trait =
            block.trait_.iter().flat_map(|path| [vec![path.id], in_arguments(path.args.as_deref())].concat());
        let others = of_trait.chain(mentions(&block.for_)).find_map(ours);
        let Some((_, owner)) = implementor.or(others) else { return };
        self.owner = owner;

        let mut printer = self.printer(key, implementor.map(|(key, _)| key));
        let parameters = printer.declare(&block.generics);
        let subject = printer.ty(&block.for_);
        printer.bind_self(subject.clone());
        let head = format!("impl{parameters} for {subject}");
        let context = if subject == "Self" && parameters.is_empty() {
            String::new()
        } else {
            format!("in {subject}: ")
        };
        let items = block.items.iter().map(|id| key.with(*id));
        let Some(path) = &block.trait_ else {
            let public = items.filter(|item| self.index.item(*item).visibility == Visibility::Public);
            return public
                .for_each(|item| self.member(self.index.name(item), item, printer.clone(), &context));
        };
        let name = printer.path(path);
        if UNSTABLE_TRAITS.contains(&name.as_str()) {
            return;
        }
        // Write `_` for the implemented trait in the bounds. All derived impls of a generic type then have
        // the same text, and share one line of the record.
        let suffix = format!(": {name}");
        let shorten =
            |text: String| text.strip_suffix(&suffix).map_or(text.clone(), |rest| format!("{rest}: _"));
        printer.predicates = printer.predicates.into_iter().map(shorten).collect();
        // An auto trait's bounds follow from private fields, so record them as conditions that a later
        // release may drop.
        self.state(&name, head + &printer.clause(if block.is_synthetic { IF } else { " where " }));
        printer.predicates.clear();
        for item in items.filter(|item| matches!(self.index.item(*item).inner, ItemEnum::AssocType { .. })) {
            self.member(&format!("{name}::{}", self.index.name(item)), item, printer.clone(), &context);
        }
    }
}

fn after_colon(bounds: String) -> String {
    if bounds.is_empty() { bounds } else { format!(": {bounds}") }
}

fn has_default(item: &ItemEnum) -> bool {
    match item {
        ItemEnum::Function(function) => function.has_body,
        ItemEnum::AssocConst { value, .. } => value.is_some(),
        ItemEnum::AssocType { type_, .. } => type_.is_some(),
        _ => false,
    }
}

/// The named types and traits within `ty`, outermost first.
fn mentions(ty: &Type) -> Vec<Id> {
    match ty {
        Type::ResolvedPath(path) => [vec![path.id], in_arguments(path.args.as_deref())].concat(),
        Type::DynTrait(object) => object.traits.iter().map(|each| each.trait_.id).collect(),
        Type::BorrowedRef { type_, .. } | Type::Slice(type_) | Type::Array { type_, .. } => mentions(type_),
        Type::Tuple(types) => types.iter().flat_map(mentions).collect(),
        _ => Vec::new(),
    }
}

fn in_arguments(arguments: Option<&GenericArgs>) -> Vec<Id> {
    let Some(GenericArgs::AngleBracketed { args, .. }) = arguments else { return Vec::new() };
    args.iter()
        .flat_map(|argument| if let GenericArg::Type(ty) = argument { mentions(ty) } else { Vec::new() })
        .collect()
}
