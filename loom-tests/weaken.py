"""Weakens each ordering in a copy of the engine, and checks that its models then fail."""

import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
COPY = ROOT / "target/weakened"
TESTS = ["filter", "orderings", "descriptor", "sources", "registry", "index", "rates", "closing"]

# What is weakened, the file under src/, a pattern, its replacement, and the models that must fail.
ROWS: list[tuple[str, str, str, str, str]] = [
    ("a cell is loaded relaxed", "sync/modelled.rs",
     r"current.load\(Acquire\)", "current.load(Ordering::Relaxed)",
     "a_reader_against_the_bits_of_an_earlier_id "
     "an_insert_against_the_layer_before_the_new_one"),
    ("a cell is swapped relaxed", "sync/modelled.rs",
     r"next, AcqRel, Acquire", "next, Acquire, Acquire",
     "a_reader_against_the_bits_of_an_earlier_id "
     "an_insert_against_the_layer_before_the_new_one"),
    ("a claim is read relaxed", "filter/claims.rs",
     r"word.load\(Acquire\)", "word.load(Relaxed)",
     "an_insert_against_an_earlier_key_of_its_claim"),
    ("a claim is taken relaxed", "filter/claims.rs",
     r"mine.0, Release", "mine.0, Relaxed",
     "an_insert_against_an_earlier_key_of_its_claim claimed_keys_against_a_new_layer"),
    ("a claim is closed relaxed", "filter/claims.rs",
     r"CLOSED, Acquire", "CLOSED, Relaxed",
     "claimed_keys_against_a_new_layer"),
    ("a claim's key is marked as set relaxed", "filter/claims.rs",
     r"mine.keys\(\), Release", "mine.keys(), Relaxed",
     "racers_on_one_key_of_a_filter"),
    ("a claim's mark is read relaxed", "filter/claims.rs",
     r"set_keys.load\(Acquire\)", "set_keys.load(Relaxed)",
     "racers_on_one_key_of_a_filter"),
    ("a claim's last key is not set before the search", "filter/claims.rs",
     r"claim.catch_up\(word, newest\);(\s+let found)", r"\1",
     "racers_on_one_key_of_a_filter"),
    ("a claim's last key is not set before the next ring", "filter/claims.rs",
     r"(CLOSED, Acquire\)\);)\s+claim.catch_up\(word, newest\);", r"\1",
     "claimed_keys_against_a_new_layer"),
    ("a claim stays open when its ring is replaced", "filter/claims.rs",
     r"fetch_or\(CLOSED,", "fetch_or(0,",
     "claimed_keys_against_a_new_layer"),
    ("a call that has lost the race for a claim goes on", "filter/claims.rs",
     r"\.is_err\(\)", ".is_err() && false",
     "racers_on_one_key_of_a_filter"),
    ("each claim takes all the free capacity of its layer", "filter/claims.rs",
     r"free_capacity / count", "free_capacity",
     "racers_for_the_last_place_in_a_layer"),
    ("an eviction is published without its count", "filter/mod.rs",
     r"losses = (losses.plus\(ring.keep_newest\(plan)", r"\1",
     "a_lookup_against_an_eviction"),
    ("a lookup leaves the claims open when it drops a layer", "filter/cleanup.rs",
     r"state.claims.close\(&state.ring\);", "",
     "an_insert_against_a_lookup_that_drops_a_layer"),
    ("a value is stored, whatever came in between", "engine/principal/view.rs",
     r"!self.cell.replace\(self.loaded, (Some.*)\) \{", r"loop { if self.cell.replace(&self.cell.load(), \1) { break false } } {",
     "racers_on_one_new_id_across_a_rotation re_record_against_rotation a_known_id_against_a_sweep "
     "a_quota_set_while_the_default_is_followed_holds racers_for_the_last_place_under_a_key_limit"),
    ("a view does not finish the last change", "engine/principal/view.rs",
     r"finished.number < descriptor.number\(\).into\(\)", "false",
     "racers_on_one_new_id racers_on_many_new_ids racers_on_one_new_id_in_a_table racers_on_one_unfinished_key "
     "the_key_that_took_the_last_place_is_not_refused renewed_keys_against_an_end"),
    ("the fast path takes no notice of an end", "engine/keys/table/page.rs",
     r"!self.generation_mask\(\) ==", "!self.generation_mask() & !ENDED ==",
     "a_key_whose_end_was_seen_is_not_known"),
    ("a descriptor is read relaxed", "engine/principal/view.rs",
     r"descriptor.load\(Acquire\)", "descriptor.load(Relaxed)",
     "a_reader_against_an_earlier_change"),
    ("a descriptor is replaced relaxed", "engine/principal/view.rs",
     r"next.0, Release", "next.0, Relaxed",
     "a_reader_against_an_earlier_change"),
    ("a change is marked as finished relaxed", "engine/principal/view.rs",
     r"after.pack\(\), Release", "after.pack(), Relaxed",
     "the_key_that_took_the_last_place_is_not_refused"),
    ("that mark is read relaxed", "engine/principal/view.rs",
     r"finished.load\(Acquire\)", "finished.load(Relaxed)",
     "the_key_that_took_the_last_place_is_not_refused"),
    ("a view keeps the time of its call", "engine/principal/view.rs",
     r"\.max\(time.latest_ms\(\)\)", "",
     "a_renewal_against_a_new_key_for_its_place"),
    ("a descriptor stays open when its value is replaced", "engine/principal/view.rs",
     r"fetch_or\(CLOSED,", "fetch_or(0,",
     "new_keys_against_a_swap a_new_key_against_one_with_a_source a_slow_key_against_a_sweep "
     "a_renewed_key_against_a_swap"),
    ("a call that has lost the race for a descriptor goes on", "engine/principal/view.rs",
     r"\.is_err\(\)", ".is_err() && false",
     "racers_for_the_last_place_in_a_table"),
    ("a view is checked without a fence", "engine/principal/view.rs",
     r"fence\(Acquire\);", "",
     "a_key_is_not_refused_beside_its_own_end a_renewed_key_counts_once_at_any_moment "
     "the_key_that_took_a_sources_last_token_is_not_refused"),
    ("a view of a closed descriptor always passes its check", "engine/principal/view.rs",
     r"\|\| is_current\(\)", "|| true",
     "a_key_is_not_refused_beside_its_end_in_a_later_value"),
    ("a source's count is written relaxed", "quota/sources.rs",
     r"self.pack\(\), Release", "self.pack(), Relaxed",
     "the_key_that_took_a_sources_last_token_is_not_refused"),
    ("a refusal by a source's count is not checked", "engine/principal/view.rs",
     r" && self.principal.sources.is_none\(\)", "",
     "the_key_that_took_a_sources_last_token_is_not_refused"),
    ("a call that has lost the race for a source's counter goes on", "quota/sources.rs",
     r"Release, Relaxed\).is_ok\(\)", r"\g<0> || true",
     "racers_of_one_source_lose_no_count racers_for_a_free_counter_get_one_each "
     "racers_for_the_lightest_counter_get_one_each"),
    ("a change of limits copies the counters of sources", "engine/limits.rs",
     r"Arc::make_mut\(sources\).decay = ", r"let memory = self.reserve_for_name(0).unwrap(); "
     r"let copy = super::principal::SharedSources::new(memory); let now = sources.decay.at(now_ms); "
     r"let old = sources.counts().heaviest(now); Arc::make_mut(sources).shared = Arc::new(copy); "
     r"for it in old { for _ in 0..it.new_ids.round() as u32 { sources.counts().add(it.source, now) } } \g<0>",
     "a_change_of_the_quota_loses_no_count"),
    ("a period's count is written relaxed", "engine/keys/table/periods.rs",
     r"new, Release", "new, Relaxed",
     "a_renewed_key_counts_once_at_any_moment"),
    ("each thread that finishes a change counts it", "engine/keys/table/periods.rs",
     r"old >> NUMBER_SHIFT >= number.into\(\)", "false",
     "racers_on_one_renewed_key"),
    ("a word of a table is stored, whatever came in between", "engine/keys/table/page.rs",
     r"cell.fetch_max", "cell.swap",
     "a_late_write_revives_no_id_that_has_ended"),
    ("a word of a table is written relaxed", "engine/keys/table/page.rs",
     r"word.bits, Release", "word.bits, Relaxed",
     "a_key_is_not_refused_beside_its_own_end"),
    ("a word is found written relaxed", "engine/keys/table/page.rs",
     r"cell.load\(Acquire\)", "cell.load(Relaxed)",
     "racers_for_the_last_place_in_a_table"),
    ("a page is copied without a seal", "engine/maintenance/pages.rs",
     r"page.seal\(\);", "",
     "a_re_record_against_a_rebuild an_end_against_a_rebuild"),
    ("no change publishes a seal", "engine/maintenance/pages.rs",
     r"view.write\(Write::Pending\)", "true",
     "a_re_record_against_a_rebuild an_end_against_a_rebuild"),
    ("a move to a newer layer is counted relaxed", "ring/layer.rs",
     r"1, Release", "1, Relaxed",
     "a_key_limit_against_an_id_that_moves"),
    ("the count of moves is read relaxed", "ring/layer.rs",
     r"load\(Acquire\)", "load(Relaxed)",
     "a_key_limit_against_an_id_that_moves"),
    ("each call that has found a bit missing counts the key", "ring/block.rs",
     r"(self.0\[last].fetch_or.*Relaxed\)) &.*", r"\1; true",
     "two_calls_move_one_id_and_it_counts_once"),
    ("the lead is changed relaxed", "time/mod.rs",
     r"lead_ms, Release", "lead_ms, Relaxed",
     "a_call_in_time_against_a_change_of_clock"),
    ("the lead is read relaxed", "time/mod.rs",
     r"lead_ms.load\(Acquire\)", "lead_ms.load(Relaxed)",
     "a_call_in_time_against_a_change_of_clock"),
    ("the latest time is raised relaxed", "time/mod.rs",
     r"latest_ms, Release", "latest_ms, Relaxed",
     "two_calls_against_the_return_of_a_clock"),
    ("the latest time is read relaxed", "time/mod.rs",
     r"latest_ms.load\(Acquire\)", "latest_ms.load(Relaxed)",
     "two_calls_against_the_return_of_a_clock"),
    ("a sweep reads the time of the last call before the view", "engine/maintenance/sweep.rs",
     r"(self.view\(id, \|view\| \{)\s+let is_idle = .*", r"let is_idle = slot.is_idle(self.window(self.time.latest_ms())); \1",
     "an_admission_against_a_sweep a_re_record_against_a_sweep"),
    ("a sweep takes a principal that is not listed", "engine/maintenance/sweep.rs",
     r"\.filter\(\|slot\| slot.is_listed\(id\)\)", "",
     "no_sweep_comes_before_the_name"),
    ("a view does not compare the handle", "engine/mod.rs",
     r"loaded.as_ref\(\).filter.*", "",
     "a_stale_handle_never_reaches_the_slots_next_tenant"),
    ("a slot is pushed before it is emptied", "engine/registry/mod.rs",
     r"(slot.store\(None, 0\);)\s+(self.free_slot.*)", r"\2 \1",
     "a_losers_slot_is_empty_before_it_is_free"),
    ("free slots are pushed and popped relaxed", "engine/registry/free.rs",
     r"\(AcqRel, Acquire,", "(Relaxed, Relaxed,",
     "a_slot_goes_from_sweep_to_intern_whole"),
    ("the counts of a dropped principal are added relaxed", "engine/totals.rs",
     r"last, Release", "last, Relaxed",
     "totals_stay_while_a_principal_is_dropped"),
    ("the counts of dropped principals are read relaxed", "engine/totals.rs",
     r"load\(Acquire\)", "load(Relaxed)",
     "totals_stay_while_a_principal_is_dropped"),
    ("a bucket's members are read relaxed", "engine/registry/index.rs",
     r"members.load\(Acquire\)", "members.load(Relaxed)",
     "two_callers_intern_one_name"),
    ("a name is added relaxed", "engine/registry/index.rs",
     r"next, Release", "next, Relaxed",
     "two_callers_intern_one_name"),
    ("an entry of the index is read relaxed", "engine/registry/index.rs",
     r"entry.load\(Acquire\)", "entry.load(Relaxed)",
     "a_search_trusts_no_entry_that_has_changed_hands"),
    ("an entry of the index is freed relaxed", "engine/registry/index.rs",
     r"EMPTY, Release", "EMPTY, Relaxed",
     "a_search_trusts_no_entry_that_has_changed_hands"),
    ("an entry of the index is trusted without a check", "engine/registry/mod.rs",
     r" if search.is_current\(\) => return", " => return",
     "a_name_has_one_handle_while_it_takes_over_an_entry"),
    ("a principal is listed relaxed", "engine/registry/slot.rs",
     r"LISTED, Release", "LISTED, Relaxed",
     "a_listed_principal_has_the_quota_that_was_set_before"),
    ("a principal is found listed relaxed", "engine/registry/slot.rs",
     r"load\(Acquire\)", "load(Relaxed)",
     "a_listed_principal_has_the_quota_that_was_set_before"),
    ("a host's principal gets its handle relaxed", "engine/interned.rs",
     r"\.0, Release", ".0, Relaxed",
     "a_shared_principal_has_the_quota_that_was_set_before"),
    ("that handle is read relaxed", "engine/interned.rs",
     r"load\(Acquire\)", "load(Relaxed)",
     "a_shared_principal_has_the_quota_that_was_set_before"),
    ("who finds a principal that is not listed does not apply its limits", "engine/mod.rs",
     r"self.list\(id, None\);", "",
     "a_quota_set_before_a_name_is_found_holds"),
    ("changes of limits are counted relaxed", "engine/limits.rs",
     r"count, AcqRel", "count, crate::sync::Ordering::Relaxed",
     "a_default_set_while_a_name_is_interned_holds"),
    ("the count of those changes is read relaxed", "engine/limits.rs",
     r"load\(Acquire\)", "load(crate::sync::Ordering::Relaxed)",
     "a_default_set_while_a_name_is_interned_holds"),
    ("a new principal's defaults replace its own limits", "engine/limits.rs",
     r"next, next.own_limits\(\),", "next, OwnLimits::default(),",
     "a_quota_set_while_its_name_is_interned_holds"),
    ("a cleared limit drops a principal with a key", "engine/maintenance/sweep.rs",
     r"is_empty && !has_live", "!has_live",
     "a_key_stays_while_the_last_own_limit_is_cleared"),
    ("a principal that has the quota is not swapped", "engine/limits.rs",
     r"self.set_limits\(next, next",
     r"if next.quota_state.quota() == self.limits.default_quota.load().as_deref().copied() { return None } \g<0>",
     "of_two_quotas_set_at_once_the_stored_one_holds"),
    ("an event's time is written relaxed", "rate/windowed.rs",
     r"now, Release", "now, Relaxed",
     "reader_against_a_late_event"),
    ("an event's time is read relaxed", "rate/windowed.rs",
     r"last.load\(Acquire\)", "last.load(Relaxed)",
     "reader_against_a_late_event"),
    ("a reading takes the count of another sample", "rate/windowed.rs",
     r" && is_tagged\(word, began\)", "",
     "reader_against_a_recycled_slot"),
    ("a sample's start is moved relaxed", "rate/windowed.rs",
     r"current, AcqRel", "current, Relaxed",
     "a_sleeper_records_into_no_recycled_sample"),
    ("a count is stored, whatever came in between", "rate/windowed.rs",
     r"slot.word.compare_exchange_weak\(word, next, .*\)", "Ok(slot.word.swap(next, Relaxed))",
     "record_against_roll_over two_begin_the_same_sample two_record_and_one_rolls_over"),
    ("a call has no fence after its note", "jni/closable/notes.rs",
     r"self\.fences\.light\(\);", "",
     "an_object_is_freed_once_and_after_its_last_call"),
    ("a close has no fence before it reads the notes", "jni/closable/notes.rs",
     r"self\.fences\.heavy\(\) && ", "",
     "an_object_is_freed_once_and_after_its_last_call"),
    ("a note is written relaxed", "jni/closable/notes.rs",
     r"word, Release", "word, Relaxed",
     "a_note_that_changes_hands_hides_no_call"),
    ("a note is read relaxed", "jni/closable/notes.rs",
     r"load\(Acquire\)", "load(Relaxed)",
     "a_note_that_changes_hands_hides_no_call"),
    ("each thread that finds no note frees the object", "jni/closable/notes.rs",
     r" && !self.is_freed.swap.*", "",
     "an_object_is_freed_once_and_after_its_last_call"),
    ("a note is taken relaxed", "jni/closable/notes.rs",
     r"BLANK, Acquire", "BLANK, Relaxed",
     "a_note_that_changes_hands_hides_no_call"),
]


def cargo_test(test: str, *arguments: str) -> "subprocess.CompletedProcess[str]":
    # Most time goes into compiling the engine, because a model ends at its first failure.
    quick = [f"--config=profile.loom.package.tollgate.{setting}" for setting in ["opt-level=0", "incremental=true"]]
    quick.append("--config=profile.loom.package.tollgate-loom-tests.opt-level=0")
    command = ["cargo", "test", "--profile=loom", *quick, "-p", "tollgate-loom-tests", "--test", test, *arguments]
    environment = {**os.environ, "RUSTFLAGS": "--cfg tollgate_loom -A warnings", "RUST_BACKTRACE": "0"}
    return subprocess.run(command, cwd=COPY, env=environment, capture_output=True, text=True, check=False)


def fails(test: str, model: str) -> bool:
    run = cargo_test(test, "--", "--exact", model)
    if "running 1 test" not in run.stdout:
        sys.exit(f"{model} did not run:\n{run.stderr}")
    return run.returncode != 0


def find_models() -> dict[str, str]:
    """Returns the name of each model, with the test file that has it."""
    return {
        model: test
        for test in TESTS
        for model in re.findall(r"#\[test]\nfn (\w+)", (ROOT / f"loom-tests/tests/{test}.rs").read_text())
    }


def check_rows(tests: dict[str, str]) -> list[str]:
    """Returns a message for each way in which the rows do not match the sources and the models."""
    problems = []
    for what, file, pattern, _, models in ROWS:
        path = ROOT / "src" / file
        if not path.is_file():
            problems.append(f"row '{what}': src/{file} does not exist")
        elif (places := len(re.findall(pattern, path.read_text()))) != 1:
            problems.append(f"row '{what}': the pattern {pattern} matches {places} places in src/{file}, not one")
        problems += [f"row '{what}': there is no model {model}" for model in models.split() if model not in tests]
    named = {model for row in ROWS for model in row[-1].split()}
    problems += [f"no row names the model {model} of tests/{tests[model]}.rs" for model in tests if model not in named]
    return problems


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", help="run only the rows whose description contains one of these")
    parser.add_argument("--check", action="store_true", help="only check that all rows still apply; builds nothing")
    arguments = parser.parse_args()
    tests = find_models()
    if problems := check_rows(tests):
        sys.exit("\n".join([*problems, "Update ROWS in loom-tests/weaken.py."]))
    if arguments.check:
        return
    for folder in ["src", "docs", "loom-tests", "benches", "cli", "tests/external"]:
        shutil.rmtree(COPY / folder, ignore_errors=True)
        shutil.copytree(ROOT / folder, COPY / folder, copy_function=shutil.copy)
    for file in ["Cargo.toml", "Cargo.lock"]:
        shutil.copy(ROOT / file, COPY)
    if unknown := [word for word in sys.argv[1:] if not any(word in row[0] for row in ROWS)]:
        sys.exit(f"no row is selected by {unknown}")
    caught: list[bool] = []
    for what, file, pattern, replacement, models in ROWS:
        if not any(word in what for word in arguments.words or [""]):
            continue
        path = COPY / "src" / file
        code = path.read_text()
        path.write_text(re.sub(pattern, replacement, code))
        for model in models.split():
            caught.append(fails(tests[model], model))
            print(f"{what}: {model} {'fails' if caught[-1] else 'STILL PASSES'}", flush=True)
        path.write_text(code)
    print(f"weakened: {caught.count(True)} passed, {caught.count(False)} failed")
    sys.exit(not all(caught))


if __name__ == "__main__":
    main()
