//! Checks that the node refines its models.
//!
//! Each type of refinement takes long to compile, so there is one. Its specification is the product of the models that a check names as
//! its [`Layer`]s. The mapping to each model is an [`Observer`] in the history.

mod factor;
pub mod members;
mod product;
mod votes;

use crate::disk::Disk;
use crate::erased::Erased;
use crate::history::{History, Observer, Party, StateOf};
use crate::scopes::Checked;
use crate::start::{Model, State};
use crate::{BALLOT, PROTOCOL};
use factor::{Factor, Heading, Typed, Where};
use product::{Product, States, Step};
use quorate::check::Search;
use quorate::refine::{OnWorld, Refinement, Refines, Waiver, Walk};
use quorate::stateright::Model as _;
use quorate::trace::Form;
use quorate::world::Observation;
use quorate_machine::NodeId;
use quorate_spec::Kind;

/// A world of nodes, with the claim that it refines some models.
pub type Refining = Refinement<OnWorld<Mapped>>;

/// Builds a model, and its initial state, from the initial world.
type Build = Box<dyn FnOnce(&State) -> (Box<dyn Factor>, Erased)>;

/// Puts a model in the terms of the node.
pub trait Translation: Send + Sync {
    fn sentence(&self, sentence: &str) -> String;

    /// The name of the model's `noun` with this number, if the diagram has that number for another actor.
    fn name(&self, noun: &str, number: usize) -> Option<String>;
}

/// Builds a translation from the initial world.
type BuildTranslation = fn(&State) -> Box<dyn Translation>;

/// One model that a check follows.
pub struct Layer {
    name: &'static str,
    build: Build,
    waived: Vec<Waiver>,
    /// The only kinds of action that the node must take, with the reason.
    required: Option<(&'static [&'static str], &'static str)>,
    only: Option<Vec<&'static str>>,
    translation: Option<BuildTranslation>,
}

impl Layer {
    /// The model of the observer `O`, which the scope's history must have. It begins in the state that the scope's preparation has
    /// reached, and `model` gets that state.
    pub fn of<O: Observer>(model: impl FnOnce(&StateOf<O>) -> O::Model + 'static) -> Layer {
        let build: Build = Box::new(|world| {
            let disks: Vec<_> = world.nodes().iter().map(|node| &**node.durable()).collect();
            let start = world.ghost().observer::<O>().abstraction(&disks, world.ghost());
            (Box::new(Typed::new(model(&start))), Erased::new(start))
        });
        Layer { name: O::NAME, build, waived: Vec::new(), required: None, only: None, translation: None }
    }

    /// The node need not take actions of these kinds.
    pub fn waive(mut self, kinds: &[&'static str], reason: &'static str) -> Layer {
        self.waived.extend(kinds.iter().map(|kind| Waiver { kind: Kind(kind), reason }));
        self
    }

    /// The node need take only actions of these kinds, as far as the model has them. `clock Hear` is `Hear` of the model `clock` alone.
    pub fn waive_all_but(self, kinds: &'static [&'static str], reason: &'static str) -> Layer {
        Layer { required: Some((kinds, reason)), ..self }
    }

    /// The model's sentences need a translation, which `build` makes from the initial world.
    pub fn translated(self, build: BuildTranslation) -> Layer {
        Layer { translation: Some(build), ..self }
    }

    /// The check reports only these of the model's state claims. Its step claims are part of `refines`, and always apply.
    pub fn only(self, ids: &[&'static str]) -> Layer {
        Layer { only: Some(ids.to_vec()), ..self }
    }
}

/// The mapping to the product.
pub struct Mapped {
    product: Product,
    waived: Vec<Waiver>,
    translations: Vec<Box<dyn Translation>>,
}

impl Mapped {
    /// # Panics
    /// If a layer selects a claim that its model lacks.
    pub(crate) fn new(start: &State, layers: Vec<Layer>) -> Mapped {
        let mut product = Product::default();
        let mut waived = Vec::new();
        let translations =
            layers.iter().filter_map(|layer| layer.translation).map(|build| build(start)).collect();

        for (factor, mut layer) in layers.into_iter().enumerate() {
            let (model, state) = (layer.build)(start);
            for id in layer.only.iter().flatten() {
                assert!(
                    model.headings().iter().any(|claim| claim.id == *id),
                    "{} has no claim {id}",
                    layer.name
                );
            }

            if let Some((required, reason)) = layer.required {
                let is_required = |kind: &Kind| {
                    let qualified = format!("{} {kind}", layer.name);
                    required.contains(&kind.0) || required.contains(&qualified.as_str())
                };
                let others = model.kinds().into_iter().filter(|kind| !is_required(kind));
                layer.waived = others.map(|kind| Waiver { kind, reason }).collect();
            }

            let keeps = |claim: &Heading| {
                claim.holds == Where::AlwaysStep
                    || layer.only.as_ref().is_none_or(|ids| ids.contains(&claim.id))
            };
            product.add(layer.name, model, state, &keeps);

            for waiver in layer.waived {
                waived.push(Waiver { kind: product.lifted_kind(factor, waiver.kind), ..waiver });
            }
        }
        Mapped { product, waived, translations }
    }
}

impl Refines for Mapped {
    type Machine = Party;
    type Ghost = History;
    type Abstract = Product;

    fn specification(&self) -> &Product {
        &self.product
    }

    fn abstraction(&self, disks: &[&(Disk, ())], history: &History) -> States {
        let names = self.product.names();
        States(names.map(|name| (name, history.observer_named(name).state(disks, history))).collect())
    }

    fn witness(
        &self,
        at: NodeId,
        seen: &Observation<Party>,
        history: &History,
        walk: &mut Walk<'_, Product>,
    ) {
        for (factor, name) in self.product.names().enumerate() {
            for action in history.observer_named(name).actions(at, seen, history) {
                walk.take(Step { factor, action });
            }
        }
    }

    fn same(&self, wanted: &Step, named: &Step) -> bool {
        wanted == named
    }

    fn translate(&self, reason: String) -> String {
        self.translations.iter().fold(reason, |text, translation| translation.sentence(&text))
    }

    fn name_in_code(&self, noun: &str, number: u128) -> Option<String> {
        // A translation is about the actors of one model, and another model may have the same nouns.
        let translation = self.translations.first().filter(|_| self.product.names().count() == 1)?;
        translation.name(noun, number.try_into().ok()?)
    }

    fn waived(&self) -> Vec<Waiver> {
        self.waived.clone()
    }
}

/// The world, with the claim that it refines the models of these layers.
pub fn refining(model: Model, layers: Vec<Layer>) -> Refining {
    let mapped = Mapped::new(&model.init_states()[0], layers);
    Refinement::new(model, OnWorld(mapped))
}

/// The search of a scope. `name` is its row in the summary.
#[inline]
pub fn search(name: &str, checked: Checked, layers: Vec<Layer>) -> Search<Refining> {
    let bounds = checked.bounds();
    let scope = checked.model.name;

    Search::new(
        PROTOCOL,
        name,
        refining(checked.model, layers),
        Form::serde().dotted(BALLOT).beside_specification(),
    )
    .kind("refinement")
    .scope(scope, checked.says)
    .bound("scope", bounds)
}
