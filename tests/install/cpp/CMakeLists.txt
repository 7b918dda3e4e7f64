cmake_minimum_required(VERSION 4.4)
project(consumer CXX)

find_package(Tollgate 0.3 CONFIG REQUIRED)
set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_STANDARD_REQUIRED ON)

foreach(kind tollgate tollgate_static)
  add_executable(cpp_${kind} main.cpp)
  target_link_libraries(cpp_${kind} PRIVATE Tollgate::${kind})
endforeach()
