//! Line charts, as SVG for pages and as text for terminals.

use std::fmt::Write;
use std::ops::Range;

use plotters::coord::Shift;
use plotters::coord::ranged1d::{DefaultFormatting, KeyPointHint, Ranged};
use plotters::coord::types::RangedCoordf64;
use plotters::prelude::*;

use crate::text::{bytes, escape, heap_size, number, printable, strftime};

const WIDTH: u32 = 920;
const HEIGHT: u32 = 280;
const MOST_TICKS: f64 = 9.0;
const MINUTE_MS: f64 = 60_000.0;
const DAY_MS: f64 = 86_400_000.0;
/// People with any kind of colour blindness can tell them apart.
const COLOURS: [RGBColor; 4] = [
    RGBColor(0x09, 0x69, 0xda),
    RGBColor(0xc2, 0x41, 0x0c),
    RGBColor(0x9a, 0x2f, 0x8f),
    RGBColor(0x0f, 0x76, 0x6e),
];
const LIMIT: RGBColor = RGBColor(0x59, 0x63, 0x6e);
const LIMIT_COLOURS: [RGBColor; 3] = [LIMIT, COLOURS[2], COLOURS[3]];

/// What the horizontal axis shows.
#[derive(Clone, Copy, PartialEq)]
pub enum Axis {
    /// Milliseconds since 1970, written in UTC.
    Time,
    /// Numbers, with the name of their unit.
    Number(&'static str),
}

#[derive(Clone, Copy, PartialEq)]
pub enum Unit {
    Number,
    Bytes,
    /// Bytes in powers of 1,024.
    Heap,
}

#[derive(Clone)]
pub struct Line {
    pub name: String,
    /// Horizontal and vertical value, sorted by the horizontal one.
    pub points: Vec<(f64, f64)>,
}

#[derive(Clone)]
pub struct Chart {
    pub title: String,
    pub axis: Axis,
    pub unit: Unit,
    /// At most four.
    pub lines: Vec<Line>,
    /// Horizontal lines and their names. At most three.
    pub limits: Vec<(String, f64)>,
    pub is_logarithmic: bool,
}

impl Chart {
    pub fn over_time(title: impl Into<String>, lines: Vec<Line>) -> Self {
        let (title, axis, unit) = (title.into(), Axis::Time, Unit::Number);
        Self { title, axis, unit, lines, limits: Vec::new(), is_logarithmic: false }
    }

    /// For a page.
    pub fn svg(&self) -> Result<String, String> {
        let svg = draw(HEIGHT, |canvas| self.draw(canvas))?;
        Ok(svg.replacen("<svg ", &format!("<svg role=\"img\" aria-label=\"{}\" ", escape(&self.title)), 1))
    }

    /// For a terminal: each line as a row of blocks with eight heights.
    pub fn outline(&self) -> String {
        let names: Vec<String> = self.lines.iter().map(|line| printable(&line.name)).collect();
        let width = names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
        let mut out = format!(" {}\n", printable(&self.title));
        for (line, name) in self.lines.iter().zip(&names) {
            let values: Vec<f64> = line.points.iter().map(|(_, value)| *value).collect();
            let most = self.value(highest(&values));
            let _ = writeln!(out, "   {name:<width$}  {}  max: {most}", sparkline(&values, 60));
        }
        out
    }

    fn value(&self, value: f64) -> String {
        match self.unit {
            Unit::Number => number(value),
            Unit::Bytes => bytes(value),
            Unit::Heap => heap_size(value),
        }
    }

    fn draw(&self, canvas: &DrawingArea<SVGBackend<'_>, Shift>) -> Result<(), Box<dyn std::error::Error>> {
        let points = || self.lines.iter().flat_map(|line| &line.points);
        let (from, to) = points().fold((f64::MAX, f64::MIN), |(from, to), (x, _)| (from.min(*x), to.max(*x)));
        // Without points, the axes still need a range. A single point goes into the middle.
        let (from, to) = if from > to { (0.0, 1.0) } else { (from, to) };
        let (from, to) = if from == to { (from - 1.0, to + 1.0) } else { (from, to) };
        let highest =
            points().map(|(_, y)| *y).chain(self.limits.iter().map(|(_, y)| *y)).fold(0.0, f64::max);
        let lowest = points().map(|(_, y)| *y).filter(|y| *y > 0.0).fold(highest.max(1e-3), f64::min);

        // On a logarithmic axis, plotters gets the exponents of ten.
        let place = |value: f64| if self.is_logarithmic { value.max(lowest).log10() } else { value };
        let (bottom, top) = if self.is_logarithmic {
            (lowest.log10().floor(), highest.max(lowest).log10().ceil().max(lowest.log10().floor() + 1.0))
        } else {
            (0.0, if highest > 0.0 { 1.1 * highest } else { 1.0 })
        };
        let decades = (-6..18).flat_map(|power| [1.0, 2.0, 5.0].map(|digit| digit * 10f64.powi(power)));
        let decades: Vec<f64> = decades.collect();
        let xs = match self.axis {
            Axis::Time => ticks(from, to, &time_steps()),
            Axis::Number(_) => ticks(from, to, &decades),
        };
        let steps =
            if self.unit == Unit::Heap { (0..64).map(|power| 2f64.powi(power)).collect() } else { decades };
        let ys = if self.is_logarithmic { ticks(bottom, top, &[1.0]) } else { ticks(bottom, top, &steps) };

        let mut chart = ChartBuilder::on(canvas)
            .caption(printable(&self.title), ("sans-serif", 16).into_font())
            .margin(10)
            .margin_right(30)
            .x_label_area_size(40)
            .y_label_area_size(70)
            .build_cartesian_2d(Scale::new(from..to, xs), Scale::new(bottom..top, ys))?;
        chart
            .configure_mesh()
            .disable_x_mesh()
            .bold_line_style(LIMIT.mix(0.25))
            .x_desc(match self.axis {
                Axis::Time => "UTC",
                Axis::Number(unit) => unit,
            })
            .x_label_formatter(&|x| match self.axis {
                Axis::Time => time_label(*x, to - from),
                Axis::Number(_) => number(*x),
            })
            .y_label_formatter(&|y| self.value(if self.is_logarithmic { 10f64.powf(*y) } else { *y }))
            .draw()?;
        for (line, colour) in self.lines.iter().zip(COLOURS) {
            let points: Vec<_> = line.points.iter().map(|(x, y)| (*x, place(*y))).collect();
            let drawn = match points[..] {
                [only] => chart.draw_series([Circle::new(only, 3, colour.filled())])?,
                _ => chart.draw_series(LineSeries::new(points, colour.stroke_width(2)))?,
            };
            drawn.label(printable(&line.name)).legend(move |at| key(at, colour));
        }
        for ((name, value), colour) in self.limits.iter().zip(LIMIT_COLOURS) {
            let ends = [(from, place(*value)), (to, place(*value))];
            let drawn = chart.draw_series(DashedLineSeries::new(ends, 5, 4, colour.stroke_width(1)))?;
            drawn.label(format!("{name}: {}", self.value(*value))).legend(move |at| key(at, colour));
        }
        let background = WHITE.mix(0.8).filled();
        chart
            .configure_series_labels()
            .position(SeriesLabelPosition::UpperLeft)
            .background_style(background)
            .draw()?;
        Ok(())
    }
}

/// An axis for plotters with our own ticks.
struct Scale {
    range: RangedCoordf64,
    ticks: Vec<f64>,
}

impl Scale {
    fn new(range: Range<f64>, ticks: Vec<f64>) -> Self {
        Self { range: range.into(), ticks }
    }
}

impl Ranged for Scale {
    type FormatOption = DefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, limit: (i32, i32)) -> i32 {
        self.range.map(value, limit)
    }

    fn key_points<Hint: KeyPointHint>(&self, hint: Hint) -> Vec<f64> {
        // No minor ticks.
        if hint.weight().allow_light_points() { Vec::new() } else { self.ticks.clone() }
    }

    fn range(&self) -> Range<f64> {
        self.range.range()
    }
}

/// An SVG file with a title, and the charts below one another.
pub fn picture(title: &str, charts: &[Chart]) -> Result<String, String> {
    const TITLE: u32 = 40;
    let svg = draw(TITLE + HEIGHT * charts.len() as u32, |canvas| {
        canvas.fill(&WHITE)?;
        let (head, rest) = canvas.split_vertically(TITLE);
        head.draw_text(title, &("sans-serif", 20).into_text_style(&head), (16, 14))?;
        let areas = rest.split_evenly((charts.len(), 1));
        charts.iter().zip(&areas).try_for_each(|(chart, area)| chart.draw(area))
    })?;
    let dark =
        "<style>@media (prefers-color-scheme:dark){svg{filter:invert(.92) hue-rotate(180deg)}}</style>";
    Ok(svg.replacen(">\n", &format!(">\n{dark}\n"), 1))
}

fn draw(
    height: u32,
    paint: impl FnOnce(&DrawingArea<SVGBackend<'_>, Shift>) -> Result<(), Box<dyn std::error::Error>>,
) -> Result<String, String> {
    let mut svg = String::new();
    let canvas = SVGBackend::with_string(&mut svg, (WIDTH, height)).into_drawing_area();
    paint(&canvas).map_err(|e| format!("can't draw: {e}"))?;
    canvas.present().map_err(|e| format!("can't draw: {e}"))?;
    drop(canvas);
    Ok(svg)
}

fn key((x, y): (i32, i32), colour: RGBColor) -> PathElement<(i32, i32)> {
    PathElement::new([(x, y), (x + 18, y)], colour.stroke_width(2))
}

/// Multiples of the smallest step that gives at most `MOST_TICKS` of them.
fn ticks(from: f64, to: f64, steps: &[f64]) -> Vec<f64> {
    let step = steps.iter().find(|step| (to - from) / **step <= MOST_TICKS).or(steps.last()).unwrap_or(&1.0);
    let first = (from / step).ceil() as i64;
    (first..).map(|n| n as f64 * step).take_while(|tick| *tick <= to).collect()
}

fn time_steps() -> Vec<f64> {
    let minutes = [1.0, 5.0, 15.0, 30.0, 60.0, 180.0, 360.0, 720.0].map(|minutes| minutes * MINUTE_MS);
    let days = [1.0, 2.0, 7.0, 14.0, 30.0, 90.0, 365.0].map(|days| days * DAY_MS);
    [1.0, 5.0, 15.0].map(|seconds| seconds * 1e3).into_iter().chain(minutes).chain(days).collect()
}

fn time_label(ms: f64, span: f64) -> String {
    let format = match ms {
        _ if ms % DAY_MS == 0.0 => "%d %b",
        _ if span < 4.0 * MINUTE_MS => "%H:%M:%S",
        _ => "%H:%M",
    };
    strftime(ms as i64, format)
}

fn highest(values: &[f64]) -> f64 {
    values.iter().copied().fold(0.0, f64::max)
}

/// A row of at most `width` blocks. Each shows the largest of several neighbouring values.
fn sparkline(values: &[f64], width: usize) -> String {
    let blocks: Vec<char> = "▁▂▃▄▅▆▇█".chars().collect();
    let most = highest(values);
    let part = values.len().div_ceil(width).max(1);
    // A value above 0 never looks like 0.
    let block = |value: f64| if value > 0.0 { ((value / most * 7.0).round() as usize).max(1) } else { 0 };
    values.chunks(part).map(|part| blocks[block(highest(part))]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chart(points: Vec<(f64, f64)>) -> Chart {
        Chart::over_time("<new> IDs", vec![Line { name: "\u{1b}a & b".to_owned(), points }])
    }

    #[test]
    fn a_sparkline_shows_the_largest_value_of_each_part() {
        assert_eq!(sparkline(&[0.0, 1.0, 1_000.0, 0.0, 500.0, 0.0], 3), "▂█▅");
        assert_eq!(sparkline(&[], 3), "");
    }

    #[test]
    fn any_points_can_be_drawn() {
        let day = 1_796_063_100_000.0;
        for points in
            [vec![], vec![(day, 5.0)], vec![(day, 0.0), (day + 1.0, 0.0)], vec![(0.0, 1.0), (1e15, 1e18)]]
        {
            for is_logarithmic in [false, true] {
                for axis in [Axis::Time, Axis::Number("s")] {
                    let limits = vec![("quota".to_owned(), 7.0)];
                    let svg = Chart { axis, limits, is_logarithmic, ..chart(points.clone()) }.svg().unwrap();
                    let document = roxmltree::Document::parse(&svg).unwrap();
                    assert!(document.descendants().any(|node| node.text() == Some("\n<new> IDs\n")), "{svg}");
                }
            }
        }
    }

    #[test]
    fn a_picture_has_all_its_charts() {
        let svg = picture("Two", &[chart(vec![(0.0, 1.0)]), chart(vec![(5.0, 2.0)])]).unwrap();
        assert_eq!(svg.matches("new&gt; IDs").count(), 2, "{svg}");
        assert!(roxmltree::Document::parse(&svg).is_ok() && svg.contains("height=\"600\""), "{svg}");
    }

    #[test]
    fn ticks_are_round_and_few() {
        assert_eq!(ticks(0.0, 220.0, &[10.0, 20.0, 50.0]), [0.0, 50.0, 100.0, 150.0, 200.0]);
        assert_eq!(time_label(1_796_063_100_000.0, DAY_MS), "18:25");
        assert_eq!(time_label(DAY_MS, DAY_MS), "02 Jan");
    }
}
