# The headers compile without a warning, also if they are included twice.
file(WRITE ${CMAKE_BINARY_DIR}/header.c "#include <tollgate.h>\n#include <tollgate.h>\nint main(void) { return 0; }\n")
file(WRITE ${CMAKE_BINARY_DIR}/header.cpp
  "#include <tollgate.hpp>\n#include <tollgate.h>\n#include <tollgate.hpp>\nint main() {}\n")
# X11's headers define such a macro. It must still be there after tollgate.hpp.
file(WRITE ${CMAKE_BINARY_DIR}/x11.cpp
  "#define Status int\n#include <tollgate.hpp>\nint main() { Status ok = 0; return ok; }\n")

function(compiles name language)
  add_test(NAME header-${name}
    COMMAND ${CMAKE_${language}_COMPILER} ${warnings} -I ${root}/include -fsyntax-only ${ARGN})
endfunction()

foreach(standard c99 c11 c17 c23)
  compiles(${standard} C -std=${standard} header.c)
endforeach()
foreach(standard c++17 c++20 c++23)
  compiles(${standard} CXX -std=${standard} header.cpp)
  compiles(${standard}-without-exceptions CXX -std=${standard} -fno-exceptions -fno-rtti header.cpp)
  compiles(${standard}-with-the-macro CXX -std=${standard} -DTOLLGATE_NO_EXCEPTIONS header.cpp)
endforeach()
compiles(after-x11 CXX -std=c++17 x11.cpp)

# Programs in older C++ can use tollgate.h, but not tollgate.hpp.
compiles(c++11 CXX -std=c++11 -x c++ header.c)
compiles(refuses-c++14 CXX -std=c++14 header.cpp)
set_tests_properties(header-refuses-c++14 PROPERTIES PASS_REGULAR_EXPRESSION "error: .*needs C\\+\\+17")
