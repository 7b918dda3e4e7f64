cmake_minimum_required(VERSION 4.4)
project(consumer C) # works without a C++ compiler

# VERSION is the version to ask for. If it is empty, any version will do.
find_package(Tollgate ${VERSION} CONFIG REQUIRED)
find_package(Tollgate CONFIG REQUIRED) # twice, as in a large project

foreach(kind tollgate tollgate_static)
  add_executable(c_${kind} main.c)
  target_link_libraries(c_${kind} PRIVATE Tollgate::${kind})
endforeach()
