//! The crate, the C library, the jars and the tool have one version, that of the workspace.
//!
//! The module `header` checks it in include/tollgate.h.

use crate::program::root;
use std::fs;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Fails unless the file has the text, with the version in place of `VERSION`.
fn assert_has(file: &str, text: &str) {
    let text = text.replace("VERSION", VERSION);
    let content = fs::read_to_string(root().join(file)).expect(file);
    assert!(content.contains(&text), "{file} lacks `{text}`: see RELEASING.md");
}

#[test]
fn the_crate_the_tool_and_the_jars_have_one_version() {
    assert_has("Cargo.lock", "name = \"tollgate\"\nversion = \"VERSION\"");
    assert_has("Cargo.lock", "name = \"tollgate-cli\"\nversion = \"VERSION\"");
    assert_has("java/pom.xml", "<revision>VERSION</revision>");
}

#[test]
fn the_manual_shows_that_version() {
    assert_has("docs/guide.md", " ok      VERSION ");
    assert_has("docs/library.md", "`io.tollgate:tollgate-engine:VERSION`");
    assert_has("docs/library.md", "/VERSION/tollgate-engine-VERSION.jar");
    assert_has("examples/README.md", "installed: Tollgate VERSION ");
}
