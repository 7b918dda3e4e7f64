//! Each call of the engine, the filter and the limiter exists in Rust, C, C++ and Java.
//!
//! docs/engine.md has the rule for their names. Each call that departs from it is listed here.

use crate::program::root;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Language {
    Rust,
    C,
    Cpp,
    Java,
}
use Language::{C, Cpp, Java, Rust};

/// One type in all four languages.
struct Type {
    /// Its name in Rust and C++.
    name: &'static str,
    java_class: &'static str,
    c_prefix: &'static str,
    /// The calls that a language names differently: that language, its name, and the usual name.
    renamed: &'static [(Language, &'static str, &'static str)],
    /// The methods of Rust and Java that no other language needs.
    own: &'static [&'static str],
}

/// These create an object, which each language does in its own way.
const CONSTRUCTORS: [&str; 4] = ["new", "create", "builder", "restore_file"];

const ENGINE: Type = Type {
    name: "Engine",
    java_class: "Tollgate",
    c_prefix: "tollgate_",
    renamed: &[
        (Rust, "for_each_principal", "principals"),
        // Rust passes `None` for no quota.
        (Rust, "set_quota", "set_unlimited"),
        (Rust, "set_default_quota", "clear_default_quota"),
        (C, "engine_restore", "restore"),
        (C, "engine_save", "save"),
        (C, "snapshot_new", "snapshot"),
        (Java, "write_snapshot", "save"),
    ],
    // `pin` lends a borrow, and the other languages keep their own config. The rest is for tests.
    own: &["pin", "config", "place", "drop_table", "quota_of"],
};

const FILTER: Type = Type {
    name: "LayeredBloomFilter",
    java_class: "LayeredBloomFilter",
    c_prefix: "tollgate_bloom_filter_",
    renamed: &[(C, "snapshot_new", "snapshot")],
    own: &[],
};

const LIMITER: Type = Type {
    name: "KeyLimiter",
    java_class: "KeyLimiter",
    c_prefix: "tollgate_key_limiter_",
    renamed: &[
        (Rust, "set_quota", "set_unlimited"),
        (Rust, "set_default_quota", "clear_default_quota"),
        (C, "snapshot_new", "snapshot"),
        (Java, "tenants_left_out", "restored"),
        (Java, "keys_left_out", "restored"),
    ],
    own: &[],
};

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).expect(path)
}

fn rust_sources(folder: &Path) -> String {
    let text_of = |path: &Path| {
        if path.is_dir() {
            return rust_sources(path);
        }
        fs::read_to_string(path).unwrap_or_default()
    };
    fs::read_dir(folder).unwrap().map(|entry| text_of(&entry.unwrap().path())).collect()
}

/// Returns the lines from each one that begins with `first`, up to the next that begins with `end`.
fn blocks<'a>(text: &'a str, first: &str, end: &str) -> Vec<&'a str> {
    let mut is_inside = false;
    let is_in_block = |line: &&str| {
        is_inside = line.starts_with(first) || is_inside && !line.starts_with(end);
        is_inside
    };
    text.lines().filter(is_in_block).collect()
}

/// Returns the name of the function that a line declares.
fn declared(line: &str) -> Option<&str> {
    line.split_once('(')?.0.rsplit([' ', '*', '&']).next()
}

fn snake_case(name: &str) -> String {
    name.chars().map(|c| if c.is_uppercase() { format!("_{}", c.to_lowercase()) } else { c.into() }).collect()
}

impl Type {
    fn declarations(&self, language: Language) -> Vec<String> {
        match language {
            Rust => blocks(&rust_sources(&root().join("src")), &format!("impl {} {{", self.name), "}")
                .iter()
                .filter_map(|line| line.strip_prefix("    pub fn ")?.split(['(', '<']).next())
                .map(str::to_owned)
                .collect(),
            C => read("include/tollgate.h")
                .lines()
                .filter(|line| !line.starts_with(['/', ' ']))
                .filter_map(|line| declared(line)?.strip_prefix(self.c_prefix))
                .map(|name| name.trim_start_matches("read_").trim_start_matches("list_").to_owned())
                .collect(),
            Cpp => blocks(&read("include/tollgate.hpp"), &format!("class {} ", self.name), "private:")
                .iter()
                .filter_map(|line| {
                    declared(line.strip_prefix("    ").filter(|line| !line.starts_with(['/', ' ']))?)
                })
                .map(str::to_owned)
                .collect(),
            Java => read(&format!("java/engine/src/main/java/io/tollgate/{}.java", self.java_class))
                .lines()
                .filter(|line| line.starts_with("    public ") && !line.contains(" record "))
                .filter_map(declared)
                .map(snake_case)
                .collect(),
        }
    }

    /// Returns the usual names of a language's calls.
    fn calls(&self, language: Language) -> BTreeSet<String> {
        let mut calls = BTreeSet::new();
        for name in self.declarations(language) {
            let name = name.trim_start_matches("try_");
            let renamed = self.renamed.iter().filter(|&&(of, own, _)| (of, own) == (language, name));
            let usual: Vec<_> = renamed.map(|&(.., usual)| usual).collect();
            // A setter of Rust stands for its own name, too.
            if usual.is_empty() || name.starts_with("set_") {
                calls.insert(name.to_owned());
            }
            calls.extend(usual.into_iter().map(str::to_owned));
        }
        calls
    }

    fn assert_in_all_languages(&self) {
        let mut all = &self.calls(Rust) | &self.calls(Java);
        all.retain(|call| !CONSTRUCTORS.contains(&&**call) && !self.own.contains(&&**call));
        assert!(all.contains("snapshot") && all.len() > 8, "the calls were not found: {all:?}");
        for language in [Rust, C, Cpp, Java] {
            let missing = &all - &self.calls(language);
            assert!(missing.is_empty(), "{} lacks {missing:?} in {language:?}", self.name);
        }
    }
}

#[test]
fn each_call_exists_in_all_four_languages() {
    [ENGINE, FILTER, LIMITER].iter().for_each(Type::assert_in_all_languages);
}
