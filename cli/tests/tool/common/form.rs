//! Saves a table in one of the many forms that people, Windows and spreadsheets give it.

use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Map, Value};

#[derive(Clone, Debug)]
pub struct Form {
    /// A separator, or a layout of JSON.
    layout: &'static str,
    encoding: &'static str,
    line_end: &'static str,
    /// What follows a whole number.
    pub decimals: &'static str,
    rotation: usize,
    habits: Vec<&'static str>,
}

pub fn any_form() -> impl Strategy<Value = Form> {
    let habits = &[
        "capitals",
        "words",
        "more columns",
        "quotes",
        "spaces",
        "trailing",
        "sep",
        "title",
        "empty rows",
        "no end",
    ];
    (
        select(&[",", ",", ";", "\t", "|", "lines", "indented", "array", "indented array"]),
        select(&["utf-8", "utf-8 marked", "le marked", "be marked"]),
        select(&["\n", "\r\n", "\r", "\r\r\n"]),
        select(&["", ".0", ",00"]),
        0..5usize,
        prop::sample::subsequence(habits, 0..=habits.len()),
    )
        .prop_map(|(layout, encoding, line_end, decimals, rotation, habits)| Form {
            layout,
            encoding,
            line_end,
            decimals,
            rotation,
            habits,
        })
}

impl Form {
    fn has(&self, habit: &str) -> bool {
        self.habits.contains(&habit)
    }

    pub fn save(&self, header: &[&str], rows: impl Iterator<Item = Vec<String>>) -> Vec<u8> {
        let name = |name: &&str| {
            let name = name.replace('_', if self.has("words") { " " } else { "_" });
            if self.has("capitals") { name.to_uppercase() } else { name }
        };
        let mut rows: Vec<Vec<String>> =
            [header.iter().map(name).collect()].into_iter().chain(rows).collect();
        for (index, row) in rows.iter_mut().enumerate() {
            if self.has("more columns") {
                row.push(["a note; or, two", "two\n\"lines\"", ""][index % 3].to_owned());
            }
            let rotation = self.rotation % row.len();
            row.rotate_left(rotation);
        }
        let is_csv = self.layout.len() == 1;
        let text = if is_csv { self.csv(&rows) } else { self.json(&rows) };
        let mark = if self.encoding.ends_with("marked") { "\u{feff}" } else { "" };
        let text =
            [mark, &text, if self.has("no end") { "" } else { "\n" }].concat().replace('\n', self.line_end);
        match self.encoding.trim_end_matches(" marked") {
            "le" => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            "be" => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            _ => text.into_bytes(),
        }
    }

    fn csv(&self, rows: &[Vec<String>]) -> String {
        let cell = |cell: &String| {
            let is_quoted = self.has("quotes") || cell.contains(self.layout) || cell.contains(['"', '\n']);
            let cell = if is_quoted { format!("\"{}\"", cell.replace('"', "\"\"")) } else { cell.clone() };
            if self.has("spaces") { format!(" {cell} ") } else { cell }
        };
        let above = [("sep", "sep=,"), ("title", "[Export] of 5\" disks,,\nCreated,2026-01-02\n,,")];
        let mut lines: Vec<_> =
            above.iter().filter(|it| self.has(it.0)).map(|it| it.1.replace(',', self.layout)).collect();
        for row in rows {
            let trailing = self.has("trailing").then(String::new);
            lines.push(row.iter().map(cell).chain(trailing).collect::<Vec<_>>().join(self.layout));
            if self.has("empty rows") {
                lines.extend([" ".to_owned(), self.layout.repeat(3)]);
            }
        }
        lines.join("\n")
    }

    fn json(&self, rows: &[Vec<String>]) -> String {
        let value = |cell: &String| match cell.parse() {
            Ok(number) if !self.has("quotes") => Value::Number(number),
            _ => Value::String(cell.clone()),
        };
        let object = |row: &Vec<String>| {
            Value::Object(rows[0].iter().cloned().zip(row.iter().map(value)).collect::<Map<_, _>>())
        };
        let mut values: Vec<Value> = rows[1..].iter().map(object).collect();
        if self.layout.ends_with("array") {
            values = vec![Value::Array(values)];
        }
        let print = |value: &Value| {
            if self.layout.starts_with("indented") { format!("{value:#}") } else { value.to_string() }
        };
        values.iter().map(print).collect::<Vec<_>>().join("\n")
    }
}
