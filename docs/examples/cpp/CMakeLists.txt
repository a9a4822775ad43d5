cmake_minimum_required(VERSION 3.16...4.4)
project(cart CXX)

find_package(ashlar-client 0.9 REQUIRED)
add_executable(cart cart.cc)
target_link_libraries(cart PRIVATE ashlar::client)
