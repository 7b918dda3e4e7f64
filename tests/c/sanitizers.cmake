# Programs link the sanitizer's runtime from Rust, because the system's compilers have older ones.
set(library ${INSTRUMENTED} -Wl,--whole-archive ${RUNTIME} -Wl,--no-whole-archive ${system_libraries} stdc++)
# Optimisation would take longer than the programs run, and remove accesses that can be checked.
add_compile_options(-fsanitize=${SANITIZER} -O0)

if(SANITIZER STREQUAL address)
  # UBSan ends the program by a trap, so it needs no second runtime beside Rust's.
  add_compile_options(-fsanitize=undefined -fsanitize-undefined-trap-on-error)
  tested(smoke c23 ${smoke})
  tested(suite c++23 ${suite})
  tested(threads c++23 cpp/threads.cpp)
  vectors(c-vectors c23 c/vectors.c)
  vectors(cpp-vectors c++23 cpp/vectors.cpp)
  program(misuse c++23 cpp/misuse.cpp)
  reports("" overflow heap_overflow used_after_free leak)
else()
  tested(threads c++23 cpp/threads.cpp)
  program(misuse c++23 cpp/misuse.cpp)
  reports("" config_race output_race program_race)
endif()

set(options ASAN_OPTIONS=detect_stack_use_after_return=1:exitcode=66:abort_on_error=0 LSAN_OPTIONS=exitcode=66
  TSAN_OPTIONS=suppressions=${root}/tests/cpp/tsan.supp:exitcode=66:history_size=7)
get_property(tests DIRECTORY PROPERTY TESTS)
set_tests_properties(${tests} PROPERTIES ENVIRONMENT "${options}")
