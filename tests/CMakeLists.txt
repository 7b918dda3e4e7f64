# The tests of the C and C++ interfaces, for one compiler and at most one sanitizer. tests/c/run
# builds the library, and runs each combination.
cmake_minimum_required(VERSION 4.4)
project(TollgateTests C CXX)
enable_testing()

option(ALL "Also the tests that need Valgrind, cJSON, nlohmann-json, pkg-config and Clang" OFF)
option(RELEASE_TESTS "With ALL, also run the threads and the vectors under Valgrind" OFF)
set(SANITIZER "" CACHE STRING "address or thread")
set(INSTRUMENTED "" CACHE FILEPATH "libtollgate.a, built with that sanitizer")
set(RUNTIME "" CACHE FILEPATH "Rust's runtime of that sanitizer")

get_filename_component(root .. ABSOLUTE)
set(shared ${root}/target/c/release/libtollgate.so)
set(check ${root}/tests/c/check)
set(warnings -Wall -Wextra -pedantic -Wconversion -Wsign-conversion -Wshadow)
if("$ENV{WERROR}")
  list(APPEND warnings -Werror)
endif()
file(GLOB smoke CONFIGURE_DEPENDS c/smoke/*.c)
set(suite main time_and_values ownership failures decisions snapshots rates simple clocks)
list(TRANSFORM suite REPLACE ".+" "cpp/\\0.cpp")
file(READ ${root}/target/c/static-libs system_libraries)
separate_arguments(system_libraries)
set(library ${root}/target/c/release/libtollgate.a ${system_libraries})
include_directories(${root}/include)
add_compile_options(${warnings} -g1 $<IF:$<BOOL:${ALL}>,-O1,-O0>)
add_link_options(-pthread)
# main.cpp is compiled apart: the link then fails if a function of tollgate.hpp is not inline.
set_source_files_properties(cpp/main.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# The arguments after the standard are sources.
function(program name standard)
  add_executable(${name} ${ARGN})
  target_compile_options(${name} PRIVATE -std=${standard})
  target_link_libraries(${name} ${library})
  # Most of the compiler's time goes into the headers, so it gets the suite's files as one.
  if("${ARGN}" STREQUAL "${suite}")
    set_target_properties(${name} PROPERTIES UNITY_BUILD ON)
  endif()
endfunction()

# A program that is a test, too.
function(tested name)
  program(${name} ${ARGN})
  add_test(NAME ${name} COMMAND ${check} passes $<TARGET_FILE:${name}>)
endfunction()

# The test vectors that all languages share.
function(vectors name)
  program(${name} ${ARGN})
  target_link_libraries(${name} cjson)
  add_test(NAME ${name} COMMAND ${check} passes $<TARGET_FILE:${name}> ${root}/tests/vectors)
endfunction()

# A tool must report these errors of misuse.cpp. So if it reports nothing else, it did look.
function(reports tool)
  add_test(NAME misuse-none COMMAND ${tool} $<TARGET_FILE:misuse> none)
  foreach(misuse ${ARGN})
    add_test(NAME misuse-${misuse} COMMAND ${check} reports 66 ${tool} $<TARGET_FILE:misuse> ${misuse})
  endforeach()
endfunction()

if(SANITIZER)
  include(c/sanitizers.cmake)
  return()
endif()
include(c/headers.cmake)

if(CMAKE_C_COMPILER_ID STREQUAL Clang)
  tested(smoke c23 ${smoke})
  vectors(c-vectors c23 c/vectors.c)
  tested(suite-without-exceptions c++23 ${suite})
  target_compile_options(suite-without-exceptions PRIVATE -fno-exceptions -DTOLLGATE_TEST_WITHOUT)
  return()
endif()

# The header serves programs in C++17, so the suite stays at that standard.
tested(smoke c23 ${smoke})
tested(suite c++17 ${suite})
tested(fork c23 c/fork.c)
tested(no-memory gnu23 c/no_memory.c)
tested(static-clock gnu23 c/static_clock.c)
# The shared libgcc_s is among the usual libraries.
set_target_properties(static-clock PROPERTIES
  LINK_LIBRARIES "${root}/target/c/release/libtollgate.a;m;dl" LINK_OPTIONS "-static;-pthread")
tested(threads c++23 cpp/threads.cpp)
tested(allocations c++23 cpp/allocations.cpp)
foreach(name dynamic_section exports_what_is_declared cpp_calls_each_function python_reads_a_decision
    links_beside_another_rust_library)
  add_test(NAME ${name} COMMAND ${check} ${name})
endforeach()
add_test(NAME install COMMAND ${root}/tests/install/run $<IF:$<BOOL:${ALL}>,all,gcc>)

add_executable(unload c/unload.c)
target_compile_options(unload PRIVATE -std=gnu23 -Wno-pedantic)
target_link_libraries(unload dl)
add_test(NAME unload COMMAND ${check} passes $<TARGET_FILE:unload> ${shared})
add_test(NAME unload-with-old-glibc COMMAND ${check} unloads_as_with_old_glibc $<TARGET_FILE:unload>)

add_library(small-stack-calls OBJECT c/small_stack.c)
target_compile_options(small-stack-calls PRIVATE -std=gnu23 -O1)
tested(small-stack gnu23 $<TARGET_OBJECTS:small-stack-calls>)
# A program looks for the shared library under its soname.
file(STRINGS ${root}/include/tollgate.h abi REGEX "^#define TOLLGATE_ABI_VERSION ")
string(REGEX REPLACE ".* " libtollgate.so. soname ${abi})
configure_file(${shared} ${soname} COPYONLY)
add_executable(small-stack-shared $<TARGET_OBJECTS:small-stack-calls>)
target_link_libraries(small-stack-shared ${CMAKE_BINARY_DIR}/${soname})
add_test(NAME small-stack-shared COMMAND ${check} passes $<TARGET_FILE:small-stack-shared>)
add_test(NAME small-stack-calls-each-function COMMAND ${check} calls_each_function $<TARGET_FILE:small-stack-shared>)

if(ALL)
  vectors(c-vectors c23 c/vectors.c)
  vectors(cpp-vectors c++23 cpp/vectors.cpp)
  program(misuse c++23 cpp/misuse.cpp)
  # Valgrind runs one thread at a time. Without --fair-sched, a busy thread can starve the others.
  set(valgrind valgrind -q --error-exitcode=66 --suppressions=${root}/tests/cpp/valgrind.supp --leak-check=full
    --fair-sched=yes --errors-for-leak-kinds=definite,indirect,possible)
  reports("${valgrind}" heap_overflow used_after_free leak)
  # AddressSanitizer runs all five programs, but does not see reads of uninitialised memory.
  foreach(name smoke suite)
    add_test(NAME valgrind-${name} COMMAND ${check} passes ${valgrind} $<TARGET_FILE:${name}>)
  endforeach()
  if(RELEASE_TESTS)
    add_test(NAME valgrind-threads COMMAND ${check} passes ${valgrind} $<TARGET_FILE:threads>)
    foreach(name c-vectors cpp-vectors)
      add_test(NAME valgrind-${name} COMMAND ${check} passes ${valgrind} $<TARGET_FILE:${name}> ${root}/tests/vectors)
    endforeach()
  endif()
endif()
