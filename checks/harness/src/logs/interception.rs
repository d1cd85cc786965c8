//! Lists the effects that leave a wrapper, in place of those that its machine has requested.

use super::line::{Buffer, Line};
use super::{IS_WATCHED, Logs};
use quorate_machine::watch_effects;
use std::fmt::Arguments;
use std::panic::Location;

/// One call of a wrapper, while the effects of a step are captured.
pub(crate) struct Interception {
    logs: Logs,
    /// The step's effects from before the call.
    earlier: Buffer,
}

impl Interception {
    /// `None` unless this thread's effects are captured.
    pub(crate) fn begin() -> Option<Interception> {
        let logs = IS_WATCHED.get().then(Logs::current)?;
        let earlier = logs.collector()?.replace_effects(Buffer::default())?;
        Some(Interception { logs, earlier })
    }

    /// `forward` makes each effect that leaves the wrapper.
    pub(crate) fn end(self, forward: &mut dyn FnMut()) {
        let Interception { logs, earlier: mut all } = self;
        let replace = |effects| logs.collector()?.replace_effects(effects);

        let mut requested = replace(Buffer::default()).unwrap_or_default();
        watch_effects(note_forwarded, forward);
        let mut forwarded = replace(Buffer::default()).unwrap_or_default();

        copy_places(requested.lines(), forwarded.lines());
        all.append(forwarded);
        replace(all);
    }
}

fn note_forwarded(method: &'static str, arguments: Arguments<'_>, _: &'static Location<'static>) {
    if let Some(collector) = Logs::current().collector() {
        collector.effect_without_place(method, arguments);
    }
}

/// Gives each forwarded effect the place of an equal request. One that the wrapper has changed gets the place of the
/// first remaining request of its kind.
fn copy_places(requested: &mut [Line], forwarded: &mut [Line]) {
    for is_changed in [false, true] {
        for effect in forwarded.iter_mut().filter(|effect| effect.place.is_none()) {
            let is_its_request = |request: &&mut Line| {
                request.place.is_some()
                    && request.level == effect.level
                    && (is_changed || request.text == effect.text)
            };
            if let Some(request) = requested.iter_mut().find(is_its_request) {
                effect.place = request.place.take();
                effect.callers = std::mem::take(&mut request.callers);
            }
        }
    }
}
