//! `list --property`: describes one property. Models may word the same property differently. For each wording,
//! the command prints its definition site, a command that shows a violation, and the lines of production code
//! that the property depends on.

use super::Failure;
use super::names::mentions;
use super::out::Out;
use super::paint::Paint;
use crate::check::{Check, Property};
use crate::judge::Expect;
use crate::registry::{Recorded, Registry};
use crate::trace::sorting::{SharedSort, inserted};
use quorate_spec::words::plural;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The information collected for one wording (description text) of a property.
#[derive(Default)]
struct Stated {
    /// For each model that uses this wording, the scopes in which the property is checked.
    scopes: BTreeMap<String, BTreeSet<String>>,
    /// The names of the models that use this wording, without the protocol name.
    models: BTreeSet<String>,
    /// The source locations that define the property. The value is `true` for a definition in a model, and
    /// `false` for a definition in a check of production code.
    places: BTreeMap<String, bool>,
    /// The source locations of the refinement mappings whose specification has this property.
    mappings: BTreeSet<String>,
    /// Whether the property is checked on production code.
    runs_code: bool,
    /// The protocol, scope and source location of the first check with a planted defect that violates the
    /// property.
    broken: Option<(String, String, Option<String>)>,
}

/// Prints a property's wording in each model, the checks that evaluate it, and the mutants that violate it.
/// `wanted` is the property's id, or words from its description.
pub(super) fn list_property(
    registry: &Registry,
    protocols: &[String],
    wanted: &str,
    out: &mut Out<'_>,
    paint: Paint,
) -> Result<u8, Failure> {
    super::known_names(registry, protocols)?;
    let is_selected = |check: &&Check| super::is_named(registry, check, protocols);
    let checks: Vec<&Check> = registry.checks().iter().filter(is_selected).collect();
    let properties: Vec<(&Check, Property)> =
        checks.iter().flat_map(|check| properties(check).into_iter().map(|own| (*check, own))).collect();
    let mut ids = named(&properties, wanted);
    if ids.len() > MAX_DESCRIBED && !ids.iter().any(|id| id.eq_ignore_ascii_case(wanted)) {
        list_briefly(registry.program(), &properties, wanted, out);
        return Ok(0);
    }
    let mut others = Vec::new();
    if ids.is_empty() {
        let near = closest(properties.iter().map(|(_, own)| own), wanted);
        let Some((id, _)) = near.first() else {
            return Err(super::unknown_property(checks.iter().copied(), wanted));
        };
        out.line(partial_match_notice(&properties, wanted, id));
        ids.insert((*id).to_owned());
        let rest: BTreeSet<&str> = inserted(near.iter().take(6).map(|(other, _)| *other));
        others.extend(rest.into_iter().filter(|other| !ids.contains(*other)));
    }
    let mut found: BTreeMap<(&str, &str), Stated> = BTreeMap::new();
    for (check, own) in properties.iter().filter(|(_, own)| ids.contains(&own.id)) {
        found.entry((&own.id, &own.text)).or_default().add(check, own);
    }
    // Put the wording that best matches the query first.
    let mut found: Vec<_> = found.into_iter().collect();
    found.shared_sort_by_key(|((_, says), _)| Reverse(alike(wanted, says)));
    let mut shown = BTreeSet::new();
    for (at, ((id, says), stated)) in found.iter().enumerate() {
        if found[..at].iter().any(|((other, _), _)| other == id) {
            out.line(format!("{id} in another model:"));
        }
        stated.describe(registry.program(), (id, says), out, paint);
        let own = registry.recorded().iter().filter(|defect| rule(defect) == *id && stated.decides(defect));
        let own: Vec<&Recorded> = own.filter(|defect| shown.insert(&defect.id)).collect();
        describe_defects("depends on these lines of production code, among others:", says, own, out, paint);
    }
    for id in &ids {
        let rest = registry.recorded().iter();
        let rest = rest.filter(|defect| rule(defect) == id && !shown.contains(&defect.id)).collect();
        describe_defects(&format!("{id} depends on these lines of production code:"), "", rest, out, paint);
    }
    out.line("");
    if !others.is_empty() {
        out.line(format!("Other partial matches: {}.", others.join(", ")));
    }
    let exact = ids.iter().find(|id| id.eq_ignore_ascii_case(wanted));
    let first = exact.or(ids.first()).map_or("", String::as_str);
    print_commands(registry.program(), first, &checks, &found, out);
    Ok(0)
}

/// Prints the commands that check the property `first`.
fn print_commands(
    program: &str,
    first: &str,
    checks: &[&Check],
    found: &[((&str, &str), Stated)],
    out: &mut Out<'_>,
) {
    let refined = checks.iter().find(|check| {
        let own = check.identity();
        own.runs_code
            && check.properties().iter().any(|own| own.id == REFINES)
            && found.iter().any(|(_, stated)| stated.is_of(own))
    });
    if let Some(check) = refined.filter(|_| !found.iter().any(|(_, stated)| stated.runs_code)) {
        out.line(format!(
            "Production code inherits this property by refinement: `{program} check {} --property {REFINES}`.",
            check.identity().protocol
        ));
    }
    out.line(format!(
        "`{program} check --property {first} -v` checks this property and prints the bounds of each scope."
    ));
}

/// If more properties than this match some words, each gets one line.
const MAX_DESCRIBED: usize = 6;

fn list_briefly(program: &str, properties: &[(&Check, Property)], wanted: &str, out: &mut Out<'_>) {
    let matching = properties.iter().filter(|(_, own)| has_words(own, wanted));
    let texts: BTreeMap<&str, &str> = inserted(matching.map(|(_, own)| (&*own.id, &*own.text)));
    texts.iter().for_each(|(id, text)| out.line(format!("{id:<8} {text}")));
    out.line(format!("`{program} list --property ID` describes one of these {}.", texts.len()));
}

fn has_words(property: &Property, wanted: &str) -> bool {
    wanted.split_whitespace().all(|word| mentions(&property.text, word) || mentions(&property.id, word))
}

/// The notice printed if no property description contains every word of the query. It lists the query words
/// that are missing from the closest match, `id`.
fn partial_match_notice(properties: &[(&Check, Property)], wanted: &str, id: &str) -> String {
    let own = properties.iter().filter(|(_, own)| own.id == id);
    let known: Vec<String> = own.map(|(_, own)| own.text.to_lowercase()).collect();
    let is_missing = |word: &&str| !known.iter().any(|text| mentions(text, word));
    let missing: Vec<&str> = wanted.split_whitespace().filter(is_missing).collect();
    match missing.is_empty() {
        true => format!("No property matches every word. The closest is {id}:"),
        false => format!(
            "No property matches every word. The closest is {id}, which lacks \"{}\":",
            missing.join(" ")
        ),
    }
}

/// The id of the claim that production code does nothing that its specification forbids.
const REFINES: &str = "refines";

/// The properties that `check` evaluates. For a randomized check, these include all claims of its model.
fn properties(check: &Check) -> Vec<Property> {
    let mut own = check.properties().to_vec();
    let claims = check.live().filter(|_| check.is_sampled()).map(|live| live.claims());
    for claim in claims.into_iter().flatten() {
        if !own.iter().any(|property| property.id == claim.id) {
            own.push(Property { id: claim.id, text: claim.text, expect: Expect::Holds });
        }
    }
    own
}

/// The ids of the properties whose id or description has all words of `wanted`. A numbered id, such as `PX-S1`, is
/// not a word, and matches only itself.
fn named(properties: &[(&Check, Property)], wanted: &str) -> BTreeSet<String> {
    let ids = |is_wanted: &dyn Fn(&Property) -> bool| -> BTreeSet<String> {
        inserted(properties.iter().filter(|(_, own)| is_wanted(own)).map(|(_, own)| own.id.clone()))
    };
    let same = ids(&|own| own.id.eq_ignore_ascii_case(wanted));
    if !same.is_empty() && wanted.contains(|c: char| c.is_ascii_digit()) {
        return same;
    }
    ids(&|own| has_words(own, wanted))
}

impl Stated {
    fn add(&mut self, check: &Check, property: &Property) {
        let own = check.identity();
        let place = stated(check, &property.id);
        if let Some(place) = &place {
            *self.places.entry(place.clone()).or_default() |= !own.runs_code;
        }
        let is_broken = own.defect.is_some() && matches!(property.expect, Expect::Violated { .. });
        if is_broken {
            let planted = place.filter(|_| !own.runs_code);
            self.broken.get_or_insert_with(|| (own.protocol.clone(), own.scope.clone(), planted));
        }
        self.runs_code |= own.runs_code;
        self.models.insert(own.model.clone());
        let runs = if own.runs_code { "code" } else { "model" };
        let model = format!("{} {} ({runs})", own.protocol, own.model);
        // Skip planted defects that target another property.
        if own.defect.is_none() || is_broken {
            self.scopes.entry(model).or_default().insert(scope(check));
        }
        self.mappings.extend(stated(check, REFINES).filter(|_| property.id != REFINES));
    }

    /// Whether any model in the protocol `own.protocol` uses this wording.
    fn is_of(&self, own: &crate::judge::Identity) -> bool {
        self.scopes.keys().any(|model| model.starts_with(&format!("{} ", own.protocol)))
    }

    /// Whether the mutant `defect` was caught by a production-code check that uses this wording.
    fn decides(&self, defect: &Recorded) -> bool {
        self.runs_code && self.models.iter().any(|model| defect.scope.starts_with(&format!("{model} ")))
    }

    /// Prints the wording, where it is defined, the checks that evaluate it, and how to see it violated.
    fn describe(&self, program: &str, (id, says): (&str, &str), out: &mut Out<'_>, paint: Paint) {
        out.line(format!("{}  {says}", paint.strong(id)));
        for (place, is_of_a_model) in &self.places {
            let page = beside(place, "mod.rs").filter(|_| *is_of_a_model);
            let model = page.map_or_else(String::new, |page| format!("; the model is explained in {page}"));
            out.line(paint.faint(&format!("    defined in {place}{model}")));
        }
        for place in &self.mappings {
            out.line(paint.faint(&format!("    refinement mapping: {place}")));
        }
        for (model, scopes) in &self.scopes {
            let scopes: Vec<&str> = scopes.iter().map(String::as_str).collect();
            out.line(paint.faint(&format!("    {model}: {}", scopes.join(", "))));
        }
        if let Some((protocol, scope, place)) = &self.broken {
            let planted = place.as_ref().and_then(|place| beside(place, "planted.rs"));
            let planted = planted.map(|file| line_with(&file, &format!("\"{scope}\"")));
            let planted = planted.map_or_else(String::new, |place| format!(" ({place})"));
            out.line(format!(
                "    see a planted defect violate it: `{program} check {protocol} --scope {scope}`{planted}"
            ));
        }
    }
}

/// The file and line at which the check's model defines a property.
fn stated(check: &Check, id: &str) -> Option<String> {
    check.live()?.claims().into_iter().find(|claim| claim.id == id).map(|claim| claim.place)
}

/// Looks for the file `name` in the folder of the source location `place`, then in the parent folder. A model
/// keeps its `mod.rs` and `planted.rs` in one of the two. Returns `None` if the file does not exist, for
/// example because the program runs outside the repository.
fn beside(place: &str, name: &str) -> Option<String> {
    let folders = Path::new(place).ancestors().skip(1).take(2);
    let mut files = folders.map(|folder| folder.join(name));
    files.find(|file| file.is_file()).map(|file| file.display().to_string())
}

/// The error for a `--property` value that is not an id. It lists the closest matches.
pub(super) fn nearest(program: &str, checks: &[&Check], wanted: &str) -> Failure {
    let near = closest(checks.iter().copied().flat_map(Check::selectable), wanted);
    let Some((first, _)) = near.first() else {
        return super::unknown_property(checks.iter().copied(), wanted);
    };
    let sentences: Vec<String> = near.iter().take(3).map(|(id, text)| format!("{id} ({text})")).collect();
    super::fail(format!(
        "`check --property` expects an id; the closest matches are {}. Try `{program} list --property {first}`",
        sentences.join(", "),
    ))
}

/// The id and description of each property that shares words with `wanted`, best match first.
fn closest<'r>(properties: impl Iterator<Item = &'r Property>, wanted: &str) -> Vec<(&'r str, &'r str)> {
    let words = wanted.to_lowercase();
    let words: Vec<&str> = words.split_whitespace().filter(|word| word.len() > 3).collect();
    let shared = |text: &str| words.iter().filter(|word| mentions(text, word)).count();
    let mut near: Vec<(usize, &str, &str)> = properties
        .map(|own| (shared(&own.text), &*own.id, &*own.text))
        .filter(|(shared, ..)| *shared > 0)
        .collect();
    near.shared_sort_by_key(|(shared, id, text)| (Reverse(*shared), *id, *text));
    near.dedup_by_key(|(_, id, _)| *id);
    near.into_iter().map(|(_, id, text)| (id, text)).collect()
}

/// Formats `file:N`, listing the number of every line that equals `line`. Returns only `file` if no line
/// matches or the file cannot be read.
fn place(file: &str, line: &str) -> String {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    let same = text.lines().enumerate().filter(|(_, other)| !line.is_empty() && other.trim() == line);
    let numbers: Vec<String> = same.map(|(at, _)| (at + 1).to_string()).collect();
    if numbers.is_empty() { file.to_owned() } else { format!("{file}:{}", numbers.join(" or ")) }
}

/// The name of a check's scope, annotated if the check has a planted defect, is randomized or is deep.
fn scope(check: &Check) -> String {
    let own = check.identity();
    let marks = [
        ("defect planted", own.defect.is_some()),
        ("random runs", check.is_sampled()),
        ("needs --deep", check.is_deep()),
    ];
    let marks: Vec<&str> = marks.into_iter().filter_map(|(mark, is_so)| is_so.then_some(mark)).collect();
    if marks.is_empty() { own.scope.clone() } else { format!("{} ({})", own.scope, marks.join(", ")) }
}

/// The maximum number of mutants shown for each wording of a property.
const MAX_SHOWN: usize = 4;

/// The number of words of `one` that occur in `other`.
fn alike(one: &str, other: &str) -> usize {
    let other = other.to_lowercase();
    one.to_lowercase().split_whitespace().filter(|word| other.contains(word)).count()
}

/// Formats `file:N`, where line N is the first that contains `text`. Returns only `file` if no line matches.
fn line_with(file: &str, text: &str) -> String {
    let source = std::fs::read_to_string(file).unwrap_or_default();
    let at = source.lines().position(|line| line.contains(text));
    at.map_or_else(|| file.to_owned(), |at| format!("{file}:{}", at + 1))
}

/// The id of the property that a mutant targets.
fn rule(defect: &Recorded) -> &str {
    defect.rule.as_deref().unwrap_or(&defect.property)
}

/// Prints the mutants in `defects`. Each mutant points to a line of production code that the property depends
/// on. `says` is the property's description.
fn describe_defects(title: &str, says: &str, mut defects: Vec<&Recorded>, out: &mut Out<'_>, paint: Paint) {
    // Rank by relevance: direct violations first, then short counterexamples, then similar descriptions.
    let order = |defect: &&Recorded| {
        (rule(defect) != defect.property, defect.steps, Reverse(alike(&defect.what, says)))
    };
    defects.shared_sort_by_key(order);
    if defects.is_empty() {
        return;
    }
    out.line(format!("    {title}"));
    let more = defects.len().saturating_sub(MAX_SHOWN);
    for defect in defects.into_iter().take(MAX_SHOWN) {
        let Recorded { id, what, file, line, patch, property, steps, scope, again, .. } = defect;
        out.line(format!("      {}", paint.strong(&place(file, line))));
        if !line.is_empty() {
            out.line(format!("          {line}"));
        }
        let violation = match rule(defect) == *property {
            true => format!("{property} is violated"),
            false => format!("the code departs from its model: `{property}` is violated"),
        };
        out.line(paint.faint(&format!(
            "          mutant: {what}; {violation} after {} in `{scope}`",
            plural(steps, "step")
        )));
        let patch = if patch.is_empty() { id } else { patch };
        let again = if again.is_empty() { String::new() } else { format!("reproduce: {again}  ") };
        out.line(paint.faint(&format!("          {again}({patch})")));
    }
    if more > 0 {
        let list = "checks/mutants.json";
        let table = if Path::new(list).is_file() { format!(": see {list}") } else { String::new() };
        out.line(paint.faint(&format!("      and {more} more{table}")));
    }
}

#[cfg(test)]
mod tests {
    use super::place;

    #[test]
    fn a_line_that_occurs_twice_gets_both_line_numbers() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.rs").display().to_string();
        std::fs::write(&file, "one\n  two\none\n").unwrap();
        assert_eq!(place(&file, "two"), format!("{file}:2"));
        assert_eq!(place(&file, "one"), format!("{file}:1 or 3"));
        assert_eq!(place(&file, "three"), file);
    }
}
