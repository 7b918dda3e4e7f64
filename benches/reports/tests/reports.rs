//! What `tollgate-reports` writes.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A new directory with copies of these files.
fn directory(test: &str, files: &[PathBuf]) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).unwrap();
    for file in files {
        fs::copy(file, directory.join(file.file_name().unwrap())).unwrap();
    }
    directory
}

fn run(arguments: &[&str], directory: &Path) -> Output {
    Command::new(env!("CARGO_BIN_EXE_tollgate-reports"))
        .args(arguments)
        .current_dir(directory)
        .output()
        .unwrap()
}

#[test]
fn a_page_without_markers_is_an_error_and_does_not_change() {
    let directory = directory("markers", &[]);
    fs::write(directory.join("page.md"), "# A page\n").unwrap();
    let message = String::from_utf8(run(&["part", "page.md", "make it"], &directory).stderr).unwrap();
    assert!(message.contains("page.md lacks the lines <!-- made by `make it`"), "{message}");
    assert_eq!(fs::read_to_string(directory.join("page.md")).unwrap(), "# A page\n");
}

const MARKED_PAGE: &str = "<!-- made by `make bench`: begin -->\n<!-- made by `make bench`: end -->\n";

/// A new directory with empty pages.
fn pages(test: &str) -> PathBuf {
    let directory = directory(test, &[]);
    fs::create_dir(directory.join("docs")).unwrap();
    for page in ["README.md", "docs/library-measurements.md"] {
        fs::write(directory.join(page), MARKED_PAGE).unwrap();
    }
    directory
}

/// Reports a process for each of `times`, in which each peer takes 100 ns.
fn report(directory: &Path, times: &[f64]) -> String {
    let rows = [
        "Engine in Java: track a known producer ID\tcommons-collections",
        "Filter: look up a key\tfastbloom in a ring",
        "KIP-936's class: track a known ID\tthe KIP's design, tuned",
        "KIP-936's class: track a new ID, small users\tthe KIP's design, tuned",
        "Limiter: check 1,000 active keys at once\ta map of maps",
        "Limiter: refuse a key\tgovernor with DashMap",
        "Limiter: refuse a key\ta map of maps",
    ];
    let lines: Vec<_> =
        times.iter().flat_map(|time| rows.map(|row| format!("{row}\tns\t{time}\t100\n"))).collect();
    fs::write(directory.join("results.tsv"), lines.concat()).unwrap();
    let output = run(&["benchmarks", "results.tsv"], directory);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn words_of(page: &Path) -> String {
    fs::read_to_string(page).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_published_range_covers_each_process() {
    let directory = pages("ranges");
    report(&directory, &[74.0, 112.0, 71.0, 73.0, 72.0]);
    let page = words_of(&directory.join("docs/library-measurements.md"));
    assert!(
        page.contains("| Limiter: refuse a key | a map of maps | 73.0 ns | 100 ns | 0.7 to 1.2 |"),
        "{page}"
    );
    let readme = words_of(&directory.join("README.md"));
    assert!(
        readme.contains("| a million keys | fastbloom in a ring | 0.7 to 1.2 × the peer's |"),
        "{readme}"
    );
    assert_eq!(readme.matches("Limiter: refuse a key").count(), 1);
}

#[test]
fn a_later_run_is_compared_with_the_page_and_a_short_one_leaves_it_alone() {
    let directory = pages("later");
    assert!(report(&directory, &[72.0; 5]).contains("0 of 7 medians"));
    let page = words_of(&directory.join("docs/library-measurements.md"));
    assert!(report(&directory, &[74.0; 4]).contains("7 of 7 medians"));
    assert!(report(&directory, &[110.0; 4]).contains("1.10 is not within 0.7 to 0.75"));
    assert_eq!(words_of(&directory.join("docs/library-measurements.md")), page);
}

#[test]
fn a_stray_line_or_a_missing_row_is_an_error() {
    let directory = pages("stray");
    for (results, cause) in
        [("WARNING: slow\n", "not a line of a benchmark"), ("a\tb\tns\t1\t2\n", "no benchmark has")]
    {
        fs::write(directory.join("results.tsv"), results).unwrap();
        let message = String::from_utf8(run(&["benchmarks", "results.tsv"], &directory).stderr).unwrap();
        assert!(message.contains(cause), "{message}");
    }
}

#[test]
fn the_demo_gets_a_page_with_its_results_and_a_picture() {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    let directory = directory("demo", &["report.json", "samples.json"].map(|file| fixtures.join(file)));
    let output = run(&["demo", "."], &directory);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let page = fs::read_to_string(directory.join("report.html")).unwrap();
    for text in [
        "out of memory",
        "so nothing restarts it",
        "346,923",
        "243.1 ms",
        "Kafka 4.4.0",
        "45 of 45",
        "5,807 of 5,807",
        "Tollgate packs producers",
        "Tollgate moves producers to disk",
        "moved 210,000 of those to disk",
        "a retry of its first batch was recognised",
        "broker restarted: the same retry",
    ] {
        assert!(page.contains(text), "the page lacks {text}");
    }
    assert_eq!(page.matches("<svg ").count(), 3);
    let picture = fs::read_to_string(directory.join("demo.svg")).unwrap();
    assert!(picture.contains("which failed after 47 s"));
    assert!(picture.contains("which refused nobody"));
    assert!(picture.contains("moved to disk"));

    let results = fs::read_to_string(directory.join("report.json")).unwrap();
    let worse = results
        .replace("\"refused\": 0", "\"refused\": 89")
        .replace("recognised\": true", "recognised\": false");
    fs::write(directory.join("report.json"), worse).unwrap();
    assert!(run(&["demo", "."], &directory).status.success());
    let page = fs::read_to_string(directory.join("report.html")).unwrap();
    assert!(page.contains("refused 89 requests") && page.contains("was not recognised"));
    assert!(!page.contains("refused nobody"));

    fs::write(directory.join("samples.json"), "{").unwrap();
    let message = String::from_utf8(run(&["demo", "."], &directory).stderr).unwrap();
    assert!(message.contains("samples.json does not have the expected fields"), "{message}");
}
