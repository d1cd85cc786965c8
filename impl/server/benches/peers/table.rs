//! Markdown tables, and the numbers in them.

pub(crate) fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.into_iter().collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// A number with two or three significant digits, and commas between thousands.
pub(crate) fn number(value: f64) -> String {
    match value {
        999.5.. => {
            let step = 10_f64.powf(value.log10().floor() - 2.0);
            let whole = ((value / step).round() * step) as u64;
            format!("{},{:03}", number((whole / 1000) as f64), whole % 1000)
        }
        _ if value >= 10.0 || value.fract() == 0.0 => format!("{value:.0}"),
        1.0.. => format!("{value:.1}"),
        _ => format!("{value:.2}"),
    }
}

/// A ratio with two decimals, or with one from 10 on.
pub(crate) fn ratio(value: f64) -> String {
    let decimals = if value < 10.0 { 2 } else { 1 };
    format!("{value:.decimals$}")
}

/// The first row is the head. The first column is aligned left, and the others right.
pub(crate) fn render(rows: &[Vec<String>]) -> String {
    let mut lines: Vec<String> = rows.iter().map(|cells| format!("| {} |\n", cells.join(" | "))).collect();
    lines.insert(1, format!("|---|{}\n", "--:|".repeat(rows[0].len() - 1)));
    lines.concat()
}
