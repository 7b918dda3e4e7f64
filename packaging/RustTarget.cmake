# The functions with which CMakeLists.txt finds Rust, and Rust's target and linker for CMake's compiler.

# Sets the cache variables Tollgate_CARGO and Tollgate_RUSTC. An IDE may lack rustup's folder in its PATH.
function(tollgate_find_rust)
  set(folders "$ENV{CARGO_HOME}/bin" "$ENV{HOME}/.cargo/bin" "$ENV{USERPROFILE}/.cargo/bin")
  find_program(Tollgate_CARGO cargo PATHS ${folders} NO_CMAKE_FIND_ROOT_PATH)
  find_program(Tollgate_RUSTC rustc PATHS ${folders} NO_CMAKE_FIND_ROOT_PATH)
  mark_as_advanced(Tollgate_CARGO Tollgate_RUSTC)
  if(NOT Tollgate_CARGO OR NOT Tollgate_RUSTC)
    message(FATAL_ERROR "Tollgate needs cargo and rustc. Install Rust from https://rustup.rs")
  endif()
endfunction()

# Sets `result` to the Rust target that fits the C compiler, such as x86_64-pc-windows-gnu.
function(tollgate_rust_target result)
  set(processor "${CMAKE_SYSTEM_PROCESSOR}")
  # CMake sets MSVC for clang-cl, but not for plain Clang with the same ABI.
  set(is_msvc ${MSVC})
  if(WIN32 AND CMAKE_C_SIMULATE_ID STREQUAL "MSVC")
    set(is_msvc TRUE)
  endif()
  if(is_msvc)
    set(processor "${CMAKE_C_COMPILER_ARCHITECTURE_ID}")
  elseif(APPLE AND CMAKE_OSX_ARCHITECTURES)
    set(processor "${CMAKE_OSX_ARCHITECTURES}")
  endif()
  string(TOLOWER "${processor}" processor)
  # A toolchain file for MinGW often names no processor, but its compiler's name has one.
  set(compiler "${CMAKE_C_COMPILER} ${CMAKE_C_COMPILER_ARG1}")
  if(processor MATCHES "^(amd64|x64|x86_64)$" OR compiler MATCHES "x86_64-[^/ ]*( |$)")
    set(processor x86_64)
  elseif(processor MATCHES "^(arm64|aarch64)$")
    set(processor aarch64)
  else()
    set(processor "")
  endif()

  if(NOT "$ENV{CARGO_BUILD_TARGET}" STREQUAL "")
    # A later run of CMake may lack the variable.
    set(Tollgate_RUST_TARGET "$ENV{CARGO_BUILD_TARGET}" CACHE INTERNAL "")
  endif()
  if(Tollgate_RUST_TARGET)
    set(target ${Tollgate_RUST_TARGET})
  elseif(NOT WIN32 AND NOT APPLE AND NOT CMAKE_CROSSCOMPILING)
    execute_process(COMMAND "${Tollgate_RUSTC}" --print host-tuple
      WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE target OUTPUT_STRIP_TRAILING_WHITESPACE)
    if(NOT target)
      message(FATAL_ERROR "${Tollgate_RUSTC} is too old for Tollgate, or does not run. Try 'rustup update'")
    endif()
  elseif(processor AND CMAKE_SIZEOF_VOID_P EQUAL 8 AND is_msvc)
    set(target ${processor}-pc-windows-msvc)
  elseif(processor AND CMAKE_SIZEOF_VOID_P EQUAL 8 AND MINGW)
    set(target ${processor}-pc-windows-gnu)
  elseif(processor AND CMAKE_SYSTEM_NAME STREQUAL Darwin)
    set(target ${processor}-apple-darwin)
  else()
    message(FATAL_ERROR "Tollgate knows no Rust target for ${CMAKE_C_COMPILER} on ${CMAKE_SYSTEM_NAME}. Name one "
      "in the environment variable CARGO_BUILD_TARGET. 'rustc --print target-list' lists them")
  endif()
  set(${result} ${target} PARENT_SCOPE)
endfunction()

# Sets `result` to the program with which Cargo links in a cross build. Cargo takes a single word,
# so a compiler of several words, such as "ccache gcc", gets a script.
function(tollgate_linker result)
  string(STRIP "${CMAKE_C_COMPILER_ARG1}" words)
  if(words STREQUAL "")
    set(linker "${CMAKE_C_COMPILER}")
  elseif(CMAKE_HOST_WIN32)
    set(linker "${PROJECT_BINARY_DIR}/linker/cc.bat")
    file(GENERATE OUTPUT "${linker}" CONTENT "@\"${CMAKE_C_COMPILER}\" ${words} %*\n")
  else()
    set(linker "${PROJECT_BINARY_DIR}/linker/cc")
    file(GENERATE OUTPUT "${linker}" CONTENT "#!/bin/sh\nexec \"${CMAKE_C_COMPILER}\" ${words} \"$@\"\n"
      FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
  endif()
  set(${result} "${linker}" PARENT_SCOPE)
endfunction()

# Sets `result` to the libraries that a program needs beside the static one. Those are the ones of
# Rust's standard library, so an empty crate tells them.
function(tollgate_system_libraries target result)
  set(folder "${PROJECT_BINARY_DIR}/empty")
  file(WRITE "${folder}/empty.rs" "")
  set(flags "")
  if(target MATCHES -musl)
    # As in scripts/build-c. Otherwise rustc would name its own libunwind, which a C compiler lacks.
    set(flags -Ctarget-feature=-crt-static)
  endif()
  execute_process(
    COMMAND "${Tollgate_RUSTC}" --color never --target ${target} --crate-type staticlib --print native-static-libs
      ${flags} --out-dir "${folder}" "${folder}/empty.rs"
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" ERROR_VARIABLE printed)
  file(REMOVE_RECURSE "${folder}")
  if(NOT printed MATCHES "native-static-libs: ([^\r\n]*)")
    message(FATAL_ERROR "Rust cannot build Tollgate for ${target}. Try 'rustup target add ${target}'\n${printed}")
  endif()
  string(REPLACE " " ";" libraries "${CMAKE_MATCH_1}")
  # The C compiler adds its own runtime, and -lgcc_s would make -static impossible.
  list(FILTER libraries EXCLUDE REGEX "^(-lgcc_s|-lc|-lSystem|/defaultlib:.*|msvcrt.lib)$")
  set(${result} "${libraries}" PARENT_SCOPE)
endfunction()
