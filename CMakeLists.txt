# Lets a CMake project take Tollgate with FetchContent or add_subdirectory. It defines the targets
# that find_package(Tollgate) defines: Tollgate::tollgate (shared) and Tollgate::tollgate_static.
#
# Cargo builds both, always optimised, into CMake's own folder. Rust's target follows CMake's
# compiler. The environment variable CARGO_BUILD_TARGET names another one.
cmake_minimum_required(VERSION 4.4)
project(Tollgate LANGUAGES C)

if(TARGET Tollgate::tollgate)
  return()
endif()

include(packaging/RustTarget.cmake)
tollgate_find_rust()
tollgate_rust_target(target)
tollgate_system_libraries(${target} system_libraries)

set(built "${PROJECT_BINARY_DIR}/cargo/${target}/release")
set(lib "${PROJECT_BINARY_DIR}/lib")
set(environment "CARGO=${Tollgate_CARGO}" "RUSTC=${Tollgate_RUSTC}")
set(build "${Tollgate_CARGO}" rustc --locked --release -p tollgate --lib --features ffi --crate-type cdylib,staticlib
  --target ${target} --target-dir "${PROJECT_BINARY_DIR}/cargo")
if(CMAKE_CROSSCOMPILING AND NOT target MATCHES "-msvc$")
  string(MAKE_C_IDENTIFIER "CARGO_TARGET_${target}_LINKER" linker_variable)
  string(TOUPPER ${linker_variable} linker_variable)
  tollgate_linker(cargo_linker)
  list(APPEND environment "${linker_variable}=${cargo_linker}")
endif()

# Cargo writes the file `shared`, and a program looks for it under `soname`. Rust's target
# decides the names, whatever the C compiler is.
set(static libtollgate.a)
set(import "")
if(target MATCHES "-windows-msvc$")
  set(shared tollgate.dll)
  set(soname ${shared})
  set(import tollgate.dll.lib)
  set(static tollgate.lib)
elseif(target MATCHES "-windows-")
  set(shared tollgate.dll)
  set(soname ${shared})
  set(import libtollgate.dll.a)
elseif(APPLE)
  set(shared libtollgate.dylib)
  set(soname ${shared})
  # Stripping by rustc can misalign the string table, and macOS 27 then refuses the library.
  list(APPEND build -- -C strip=none -C link-arg=-Wl,-install_name,@rpath/${soname})
  if(CMAKE_OSX_DEPLOYMENT_TARGET)
    list(APPEND environment MACOSX_DEPLOYMENT_TARGET=${CMAKE_OSX_DEPLOYMENT_TARGET})
  endif()
else()
  file(STRINGS include/tollgate.h abi REGEX "^#define TOLLGATE_ABI_VERSION ")
  string(REGEX REPLACE ".* " libtollgate.so. soname "${abi}")
  set(shared libtollgate.so)
  if(CMAKE_HOST_SYSTEM_NAME STREQUAL Linux)
    # Not CMAKE_LINKER: with Clang that is LLD, which before version 19 lacks an option of the script.
    separate_arguments(compiler_words NATIVE_COMMAND "${CMAKE_C_COMPILER_ARG1}")
    execute_process(COMMAND "${CMAKE_C_COMPILER}" ${compiler_words} -print-prog-name=ld
      OUTPUT_VARIABLE linker OUTPUT_STRIP_TRAILING_WHITESPACE)
    # These are the very libraries of `make install`.
    list(APPEND environment "BUILT=${PROJECT_BINARY_DIR}/cargo" "RELEASE=${built}" "LD=${linker}"
      "OBJCOPY=${CMAKE_OBJCOPY}")
    set(build "${PROJECT_SOURCE_DIR}/scripts/build-c" --target ${target})
  else()
    list(APPEND build -- -C link-arg=-Wl,-soname,${soname})
  endif()
endif()

set(archives ${static} ${import})
list(TRANSFORM archives PREPEND "${built}/" OUTPUT_VARIABLE built_archives)
list(TRANSFORM archives PREPEND "${lib}/")
file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/*.rs)
add_custom_command(
  OUTPUT "${lib}/${soname}" ${archives}
  COMMAND "${CMAKE_COMMAND}" -E env ${environment} ${build}
  COMMAND "${CMAKE_COMMAND}" -E make_directory "${lib}"
  COMMAND "${CMAKE_COMMAND}" -E copy "${built}/${shared}" "${lib}/${soname}"
  COMMAND "${CMAKE_COMMAND}" -E copy ${built_archives} "${lib}"
  DEPENDS ${sources} Cargo.toml Cargo.lock scripts/build-c
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
  COMMENT "Building Tollgate with Cargo for ${target}"
  VERBATIM)
add_custom_target(tollgate_cargo DEPENDS "${lib}/${soname}" ${archives})

# An installed program needs the shared library. A project that links neither target has not built it.
include(GNUInstallDirs)
if(WIN32)
  install(PROGRAMS "${lib}/${soname}" TYPE BIN OPTIONAL)
else()
  install(PROGRAMS "${lib}/${soname}" TYPE LIB OPTIONAL)
endif()

add_library(Tollgate::tollgate SHARED IMPORTED GLOBAL)
set_target_properties(Tollgate::tollgate PROPERTIES IMPORTED_LOCATION "${lib}/${soname}")
if(import)
  set_target_properties(Tollgate::tollgate PROPERTIES IMPORTED_IMPLIB "${lib}/${import}")
elseif(APPLE)
  set_target_properties(Tollgate::tollgate PROPERTIES IMPORTED_SONAME @rpath/${soname})
else()
  set_target_properties(Tollgate::tollgate PROPERTIES IMPORTED_SONAME ${soname})
endif()

add_library(Tollgate::tollgate_static STATIC IMPORTED GLOBAL)
set_target_properties(Tollgate::tollgate_static PROPERTIES
  IMPORTED_LOCATION "${lib}/${static}"
  IMPORTED_LINK_INTERFACE_LANGUAGES C
  INTERFACE_LINK_LIBRARIES "${system_libraries}")

foreach(library Tollgate::tollgate Tollgate::tollgate_static)
  set_target_properties(${library} PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${PROJECT_SOURCE_DIR}/include")
  add_dependencies(${library} tollgate_cargo)
endforeach()
