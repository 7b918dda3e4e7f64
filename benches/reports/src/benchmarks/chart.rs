//! Draws the main rows as bars from the ratio 1: wins to the left, and losses to the right.
//!
//! The scale is logarithmic, so half the time and twice the time have bars of the same length. The
//! figures stand only in the table.

use super::Measured;

const WIDTH: f64 = 900.0;
const MARGIN: f64 = 16.0;
const ROW_HEIGHT: f64 = 22.0;
const HEAD_Y: f64 = 78.0;
const PEER_X: f64 = 362.0;
const BARS_X: f64 = 556.0;
const TICK_DISTANCE: f64 = 36.0;
const WIN_COLOUR: &str = "#0072B2";
const LOSS_COLOUR: &str = "#D55E00";
const DARK_MODE: &str = "@media (prefers-color-scheme:dark){svg{filter:invert(.92) hue-rotate(180deg)}}";

/// Covers all ratios, and at least 0.25 to 4.
struct Scale {
    lowest: f64,
    highest: f64,
}

impl Scale {
    fn of(rows: &[Measured]) -> Self {
        let ratios = rows.iter().map(|measured| measured.ratio.of_best);
        Self { lowest: ratios.clone().fold(0.25, f64::min), highest: ratios.fold(4.0, f64::max) }
    }

    fn x(&self, ratio: f64) -> f64 {
        BARS_X + (WIDTH - MARGIN - BARS_X) * (ratio / self.lowest).log(self.highest / self.lowest)
    }

    /// The powers of two within the scale, or fewer if their labels would touch.
    fn ticks(&self) -> impl Iterator<Item = f64> + use<> {
        let step = (TICK_DISTANCE / (self.x(2.0) - self.x(1.0))).ceil() as i32;
        let powers = self.lowest.log2().ceil() as i32..=self.highest.log2().floor() as i32;
        powers.filter(move |power| power % step == 0).map(|power| 2_f64.powi(power))
    }
}

fn text(x: f64, y: f64, anchor: &str, words: &str) -> String {
    let words = words.replace('&', "&amp;").replace('<', "&lt;");
    format!(r#"<text x="{x:.1}" y="{y}" dy="4" text-anchor="{anchor}">{words}</text>"#)
}

/// `y` is its middle.
fn rectangle(from_x: f64, to_x: f64, y: f64, height: f64, colour: &str) -> String {
    let left = from_x.min(to_x);
    let width = (to_x - from_x).abs();
    let top = y - height / 2.0;
    format!(r#"<rect x="{left:.1}" y="{top}" width="{width:.1}" height="{height}" fill="{colour}"/>"#)
}

fn labels(y: f64, name: &str, peer: &str) -> String {
    text(MARGIN, y, "start", name) + &text(PEER_X, y, "start", peer)
}

pub fn svg(rows: &[Measured]) -> String {
    let scale = Scale::of(rows);
    let tie_x = scale.x(1.0);
    let row_y = |index: usize| HEAD_Y + ROW_HEIGHT * (index + 1) as f64;
    let height = row_y(rows.len()) + MARGIN;
    let mut parts = vec![
        format!(r#"<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {height}""#),
        format!(r#"font-family="sans-serif" font-size="12"><style>{DARK_MODE}</style>"#),
        rectangle(0.0, WIDTH, height / 2.0, height, "#FFFFFF"),
        format!(r#"<g font-size="16">{}</g>"#, text(MARGIN, 24.0, "start", "Tollgate beside its peers")),
        text(
            MARGIN,
            46.0,
            "start",
            "Time or memory for one key. The bars show the ratio on a logarithmic scale.",
        ),
        r#"<g font-weight="bold">"#.to_owned(),
        labels(HEAD_Y, "what", "peer"),
        text(tie_x - 6.0, HEAD_Y, "end", "wins"),
        text(tie_x + 6.0, HEAD_Y, "start", "loses"),
        "</g>".to_owned(),
    ];
    for (index, Measured { row, ratio, .. }) in rows.iter().enumerate() {
        let y = row_y(index);
        if index % 2 == 0 {
            parts.push(rectangle(0.0, WIDTH, y, ROW_HEIGHT, "#F3F4F6"));
        }
        for x in scale.ticks().map(|tick| scale.x(tick)) {
            parts.push(rectangle(x - 0.5, x + 0.5, y, ROW_HEIGHT, "#D1D9E0"));
        }
        let ratio = ratio.of_best;
        parts.push(labels(y, row.name, row.peer));
        let colour = if ratio <= 1.0 { WIN_COLOUR } else { LOSS_COLOUR };
        parts.push(rectangle(tie_x, scale.x(ratio), y, 14.0, colour));
        parts.push(rectangle(tie_x - 0.5, tie_x + 0.5, y, ROW_HEIGHT, "#59636E"));
    }
    for tick in scale.ticks() {
        parts.push(text(scale.x(tick), row_y(rows.len()), "middle", &tick.to_string()));
    }
    parts.join("\n") + "\n</svg>\n"
}
