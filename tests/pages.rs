//! The documentation's links lead somewhere, and docs/library.md shows a program that is compiled and
//! run elsewhere.

use std::collections::HashSet;
use std::fs;
use std::path::{Path, PathBuf};

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|e| panic!("{}: {e}", path.display()))
}

/// The contents of each code block of a language.
fn blocks(markdown: &str, language: &str) -> Vec<String> {
    let fence = format!("```{language}\n");
    markdown.split(&fence).skip(1).map(|rest| rest.split("\n```").next().unwrap().to_owned()).collect()
}

#[test]
fn the_java_program_is_the_compiled_one() {
    let test = read(&root().join("java/engine/src/test/java/io/tollgate/JavaPageTest.java"));
    let marked = test.split("// page-start\n").nth(1).unwrap().split("// page-end").next().unwrap();
    let shown: Vec<&str> =
        marked.trim_end().lines().map(|line| line.strip_prefix("        ").unwrap_or(line)).collect();
    assert_eq!(blocks(&read(&root().join("docs/library.md")), "java"), [shown.join("\n")]);
}

/// The lines of a page that are not in code blocks.
fn prose(page: &str) -> String {
    page.split("```").step_by(2).collect()
}

/// The anchors that GitHub gives to a page's headings.
fn anchors(page: &str) -> HashSet<String> {
    let headings = page.lines().filter(|line| line.starts_with('#'));
    headings
        .map(|line| {
            let text = line.trim_start_matches('#').trim().to_lowercase();
            let kept = text.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
            kept.map(|c| if c == ' ' { '-' } else { c }).collect()
        })
        .collect()
}

#[test]
fn links_lead_to_files_and_headings_that_exist() {
    let in_folder = |folder: &str| -> Vec<PathBuf> {
        fs::read_dir(root().join(folder)).unwrap().map(|entry| entry.unwrap().path()).collect()
    };
    let mut pages = [in_folder(""), in_folder("docs"), in_folder("examples")].concat();
    pages.extend(["loom-tests/README.md", "clients/README.md"].map(|page| root().join(page)));
    pages.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
    assert!(pages.len() > 25, "{pages:?}");
    let mut broken = Vec::new();
    for page in &pages {
        let text = prose(&read(page));
        for link in text.split("](").skip(1).map(|rest| rest.split(')').next().unwrap()) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.parent().unwrap().join(file) };
            let exists = link.starts_with("https://")
                || target.exists() && (anchor.is_empty() || anchors(&prose(&read(&target))).contains(anchor));
            if !exists {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}
