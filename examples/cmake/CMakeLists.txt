cmake_minimum_required(VERSION 4.4)
project(login LANGUAGES C CXX)
find_package(Tollgate 0.3 REQUIRED)
add_executable(login login.c)
target_link_libraries(login PRIVATE Tollgate::tollgate) # or Tollgate::tollgate_static
