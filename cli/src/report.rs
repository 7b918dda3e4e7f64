//! A report, which can be printed on a terminal and written as an HTML page.

use std::fmt::Write;

use comfy_table::{CellAlignment, TableStyle, presets};
use textwrap::WordSplitter::NoHyphenation;

use crate::chart::Chart;
use crate::text::{escape, printable};

const LINE_WIDTH: usize = 100;

enum Part {
    Heading(String),
    Paragraph(String),
    /// Each item has a label, which may be empty, and a text.
    List(Vec<(String, String)>),
    Code(String),
    Table(Table),
    Chart(Chart),
    PageChart(Chart),
}

pub struct Report {
    title: String,
    parts: Vec<Part>,
}

impl Report {
    /// Only the HTML page shows the title.
    pub fn new(title: &str) -> Self {
        Self { title: title.to_owned(), parts: Vec::new() }
    }

    pub fn heading(&mut self, text: impl Into<String>) {
        self.parts.push(Part::Heading(text.into()));
    }

    pub fn paragraph(&mut self, text: impl Into<String>) {
        self.parts.push(Part::Paragraph(text.into()));
    }

    pub fn list(&mut self, items: Vec<String>) {
        self.labelled_list(items.into_iter().map(|text| (String::new(), text)).collect());
    }

    /// Each text follows a label, such as a path. A label stays on one line, so it can be copied.
    pub fn labelled_list(&mut self, items: Vec<(String, String)>) {
        self.parts.push(Part::List(items));
    }

    /// Lines to copy.
    pub fn code(&mut self, lines: impl Into<String>) {
        self.parts.push(Part::Code(lines.into()));
    }

    pub fn table(&mut self, table: Table) {
        self.parts.push(Part::Table(table));
    }

    /// A terminal shows only the outline of a chart.
    pub fn chart(&mut self, chart: Chart) {
        self.parts.push(Part::Chart(chart));
    }

    /// A chart that only the HTML page shows.
    pub fn page_chart(&mut self, chart: Chart) {
        self.parts.push(Part::PageChart(chart));
    }

    /// For a terminal.
    pub fn text(&self) -> String {
        let mut out = String::new();
        let wrap = |text: &str, first: &str, others: &str| {
            let options = textwrap::Options::new(LINE_WIDTH).initial_indent(first).subsequent_indent(others);
            // Names of topics and options have hyphens, and must stay whole.
            textwrap::fill(&printable(text), options.break_words(false).word_splitter(NoHyphenation))
        };
        for part in &self.parts {
            let _ = match part {
                Part::Heading(text) => writeln!(out, "\n{}", printable(text)),
                Part::Paragraph(text) => writeln!(out, "{}", wrap(text, "", "")),
                Part::List(items) => items.iter().try_for_each(|(label, text)| {
                    writeln!(out, "{}", wrap(text, &format!("  - {}", printable(label)), "    "))
                }),
                Part::Code(lines) => {
                    lines.lines().try_for_each(|line| writeln!(out, "    {}", printable(line)))
                }
                Part::Table(table) => writeln!(out, "{}", table.text()),
                Part::Chart(chart) => write!(out, "{}", chart.outline()),
                Part::PageChart(_) => Ok(()),
            };
        }
        out
    }

    /// An HTML page that loads no other file.
    pub fn html(&self) -> Result<String, String> {
        let mut body = String::new();
        for part in &self.parts {
            let _ = match part {
                Part::Heading(text) => writeln!(body, "<h2>{}</h2>", escape(text)),
                Part::Paragraph(text) => writeln!(body, "<p>{}</p>", escape(text)),
                Part::List(items) => {
                    let items: Vec<String> =
                        items.iter().map(|(label, text)| escape(label) + &escape(text)).collect();
                    writeln!(body, "<ul>\n<li>{}</li>\n</ul>", items.join("</li>\n<li>"))
                }
                Part::Code(lines) => {
                    let lines: Vec<String> = lines.lines().map(escape).collect();
                    writeln!(body, "<pre>{}</pre>", lines.join("\n"))
                }
                Part::Table(table) => writeln!(body, "{}", table.html()),
                Part::Chart(chart) | Part::PageChart(chart) => {
                    writeln!(body, "<figure>{}</figure>", chart.svg()?)
                }
            };
        }
        let (title, style) = (escape(&self.title), include_str!("report.css"));
        // The policy forbids the browser to load anything.
        Ok(format!(
            "<!DOCTYPE html>
<html lang=\"en\">
<head>
<meta charset=\"utf-8\">
<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">
<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">
<title>{title}</title>
<style>
{style}</style>
</head>
<body>
<main>
<h1>{title}</h1>
{body}</main>
</body>
</html>
"
        ))
    }
}

/// Rows of cells. The first columns hold words. The others hold numbers, which are aligned to the
/// right.
pub struct Table {
    head: Vec<String>,
    words: usize,
    rows: Vec<Vec<String>>,
}

impl Table {
    pub fn new(words: usize, head: &[&str]) -> Self {
        Self { head: head.iter().map(|cell| (*cell).to_owned()).collect(), words, rows: Vec::new() }
    }

    /// Names and values, without a head.
    pub fn facts<const N: usize>(facts: [(&str, String); N]) -> Self {
        let mut table = Self::new(2, &[]);
        facts.into_iter().for_each(|(name, value)| table.row([name.to_owned(), value]));
        table
    }

    pub fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.rows.push(cells.into_iter().map(|cell| printable(&cell)).collect());
    }

    fn drawn(&self, style: TableStyle) -> String {
        let mut table = comfy_table::Table::new();
        table.load_style(style).add_rows(&self.rows);
        if !self.head.is_empty() {
            table.set_header(&self.head);
        }
        for column in table.column_iter_mut().skip(self.words) {
            column.set_cell_alignment(CellAlignment::Right);
        }
        table.trim_fmt()
    }

    /// For a terminal.
    pub fn text(&self) -> String {
        self.drawn(presets::NOTHING)
    }

    /// For a page of docs/.
    pub fn markdown(&self) -> String {
        let table = self.drawn(presets::ASCII_MARKDOWN);
        let mut lines: Vec<String> = table.lines().map(str::to_owned).collect();
        // A colon at the end of a rule aligns the column to the right.
        let rules = lines[1].split('|').enumerate().map(|(column, rule)| match rule.strip_suffix('-') {
            Some(rule) if column > self.words => format!("{rule}:"),
            _ => rule.to_owned(),
        });
        lines[1] = rules.collect::<Vec<_>>().join("|");
        lines.join("\n") + "\n"
    }

    fn html(&self) -> String {
        let row = |cells: &Vec<String>, tag: &str| {
            let cell = |(column, cell): (usize, &String)| {
                let class = if column < self.words { " class=\"words\"" } else { "" };
                format!("<{tag}{class}>{}</{tag}>", escape(cell))
            };
            format!("<tr>{}</tr>\n", cells.iter().enumerate().map(cell).collect::<String>())
        };
        let head = if self.head.is_empty() { String::new() } else { row(&self.head, "th") };
        let rows: String = self.rows.iter().map(|cells| row(cells, "td")).collect();
        format!("<div class=\"table\"><table>\n{head}{rows}</table></div>")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table() -> Table {
        let mut table = Table::new(1, &["who", "n"]);
        table.row(["<a>\u{1b}".to_owned(), "1,000".to_owned()]);
        table.row(["b".to_owned(), "1".to_owned()]);
        table
    }

    #[test]
    fn a_table_can_be_text_markdown_or_html() {
        assert_eq!(table().text(), " who       n\n <a>\u{fffd}  1,000\n b         1");
        assert_eq!(
            table().markdown(),
            "| who  |     n |\n|------|------:|\n| <a>\u{fffd} | 1,000 |\n| b    |     1 |\n"
        );
        assert!(table().html().contains("<td class=\"words\">&lt;a&gt;\u{fffd}</td><td>1,000</td>"));
    }

    #[test]
    fn a_name_with_hyphens_stays_whole_wherever_the_line_ends() {
        for before in 0..LINE_WIDTH {
            let mut report = Report::new("");
            report.paragraph(format!("{} click-events-eu", "x".repeat(before)));
            assert!(report.text().contains("click-events-eu"), "{}", report.text());
        }
    }

    #[test]
    fn a_label_is_escaped_like_its_text() {
        let mut report = Report::new("");
        report.labelled_list(vec![("<a>\u{1b}: ".to_owned(), "b".to_owned())]);
        assert_eq!(report.text(), "  - <a>\u{fffd}: b\n");
        assert!(report.html().unwrap().contains("<li>&lt;a&gt;\u{fffd}: b</li>"));
    }

    #[test]
    fn text_and_page_have_the_same_parts_and_the_page_is_escaped() {
        let mut report = Report::new("a < b");
        report.heading("x & y");
        report.list(vec!["one <script>".to_owned()]);
        report.table(table());
        assert!(report.text().starts_with("\nx & y\n  - one <script>\n who "), "{}", report.text());
        let page = report.html().unwrap();
        assert!(
            page.contains("<h1>a &lt; b</h1>\n<h2>x &amp; y</h2>\n<ul>\n<li>one &lt;script&gt;</li>"),
            "{page}"
        );
    }
}
