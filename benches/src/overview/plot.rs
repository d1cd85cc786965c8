//! Draws bench results as horizontal bar charts. Each chart (a panel) has its own scale, which begins at 0.

use super::results::Panel;
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};
use std::error::Error;
use std::path::Path;

/// Sizes in pixels: the plot's width, the name column's width, the longest bar, and a row's height.
const WIDTH: u32 = 900;
const NAMES: i32 = 290;
const LONGEST: f64 = 380.0;
const ROW: i32 = 20;

const OURS: RGBColor = RGBColor(31, 111, 178);
const PEER: RGBColor = RGBColor(160, 160, 160);

/// Draws the panels below each other into an SVG file.
pub(super) fn draw(file: &Path, panels: &[&Panel]) -> Result<(), Box<dyn Error>> {
    let rows: usize = panels.iter().map(|panel| panel.bars.len() + 2).sum();
    let root = SVGBackend::new(file, (WIDTH, rows as u32 * ROW as u32)).into_drawing_area();
    root.fill(&WHITE)?;
    let style = |weight, side| TextStyle::from(("sans-serif", 16, weight)).pos(Pos::new(side, VPos::Center));
    let mut y = ROW;
    for panel in panels {
        root.draw_text(&panel.title, &style(FontStyle::Bold, HPos::Left), (NAMES, y))?;
        let most = panel.bars.iter().map(|bar| panel.value(bar)).fold(0.0, f64::max);
        for bar in &panel.bars {
            y += ROW;
            let end = NAMES + (LONGEST * panel.value(bar) / most).ceil() as i32;
            root.draw_text(&bar.name, &style(FontStyle::Normal, HPos::Right), (NAMES - 8, y))?;
            root.draw(&Rectangle::new(
                [(NAMES, y - 7), (end, y + 7)],
                if bar.is_peer { PEER } else { OURS }.filled(),
            ))?;
            root.draw_text(panel.figure(bar).trim(), &style(FontStyle::Normal, HPos::Left), (end + 8, y))?;
        }
        y += 2 * ROW;
    }
    Ok(root.present()?)
}
