# Caisson: one library per top-level folder, one binary, one executable per test file.
cmake_minimum_required(VERSION 4.4)
project(caisson VERSION 0.12.0 LANGUAGES C)
# 1 only in the commits of a release. Otherwise, `caisson version` says that this is a development version.
set(CAISSON_IS_RELEASE 0)

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CAISSON_SANITIZE "" CACHE STRING "Sanitizers to build with (clang), as -fsanitize= takes them")
option(CAISSON_FUZZ "Build for libFuzzer (clang): the target fuzz is all of tests/fuzz" OFF)
option(CAISSON_COVERAGE "Count the functions and lines that run (clang)" OFF)

include(cmake/flags.cmake)
include(cmake/dependencies.cmake)

# The sources of a folder, its headers by their path from the root ("store/catalog/table.h"), and what it stands on.
function(add_library_of name)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${name}/*.c)
    list(FILTER sources EXCLUDE REGEX "/(cli/program/[a-z_]*main|node/core/embedded)\\.c$")
    add_library(caisson_${name} STATIC ${sources})
    target_compile_options(caisson_${name} PUBLIC -iquote ${CMAKE_SOURCE_DIR}
        PRIVATE $<$<C_COMPILER_ID:Clang>:-Wreserved-identifier>) # Tests need names like __wrap_.
    if(CAISSON_COVERAGE)
        count_coverage_of(${sources})
    endif()
    target_link_libraries(caisson_${name} PRIVATE caisson_warnings PUBLIC caisson_flags ${ARGN})
endfunction()

add_library_of(base PkgConfig::UV PkgConfig::OPENSSL PkgConfig::CRYPT PkgConfig::JANSSON PkgConfig::CURL msgpack
    unistring Threads::Threads)
add_library_of(raft caisson_base raft)
add_library_of(store caisson_base PkgConfig::LMDB)
add_library_of(promotion caisson_store PkgConfig::JANSSON PkgConfig::ZLIB)
add_library_of(node caisson_promotion caisson_raft llhttp PkgConfig::CURL PkgConfig::YAML PkgConfig::MD4C
    PkgConfig::EXPAT PkgConfig::ZLIB archive)
add_library_of(cli caisson_node PkgConfig::ZLIB PkgConfig::ZSTD)

set_property(SOURCE cli/program/program.c PROPERTY COMPILE_DEFINITIONS CAISSON_IS_RELEASE=${CAISSON_IS_RELEASE})

# A third of the program, in which tests spend no time: optimising it for sanitizers would cost more than it saves.
if(CAISSON_SANITIZE)
    file(GLOB_RECURSE seldom_run CONFIGURE_DEPENDS node/api/*.c cli/*.c)
    list(FILTER seldom_run EXCLUDE REGEX "/tar\\.c$") # Fuzzed.
    set_source_files_properties(${seldom_run} PROPERTIES COMPILE_OPTIONS -O0)
elseif(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    # Commands spend their time in libraries and on the network, and this keeps the static program small. It must apply
    # to a whole library, because gcc refuses precompiled headers of another level.
    target_compile_options(caisson_cli PRIVATE -Os)
endif()

# Reading the same system headers for each file would take a sixth of the build. This hides missing includes, so the
# other builds do without it, and CI makes one of those.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    foreach(name base raft store promotion node cli)
        target_precompile_headers(caisson_${name} PRIVATE <errno.h> <inttypes.h> <jansson.h> <stdatomic.h> <stdio.h>
            <stdlib.h> <string.h> <unistd.h>)
    endforeach()
    foreach(name base raft node cli)
        target_precompile_headers(caisson_${name} PRIVATE <uv.h>)
    endforeach()
endif()

# The API's description is built into the program. So is the web page: one document, as it is and compressed.
file(GLOB page CONFIGURE_DEPENDS node/serve/page/*.html node/serve/page/*.css node/serve/page/*.js)
add_custom_command(OUTPUT page.html page.html.gz
    COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_SOURCE_DIR}/node/serve/page -DOUTPUT=page.html
            -P ${CMAKE_SOURCE_DIR}/cmake/page.cmake
    COMMAND gzip -9nkf page.html
    DEPENDS ${page} cmake/page.cmake VERBATIM)
add_library(embedded OBJECT node/core/embedded.c ${CMAKE_BINARY_DIR}/page.html.gz)
target_compile_options(embedded PRIVATE -iquote ${CMAKE_SOURCE_DIR}
    --embed-dir=${CMAKE_BINARY_DIR} --embed-dir=${CMAKE_SOURCE_DIR})
target_link_libraries(embedded PRIVATE caisson_warnings caisson_flags)
# Debian's ccache does not know #embed, and could return an object with outdated files.
set_target_properties(embedded PROPERTIES C_COMPILER_LAUNCHER "")
target_sources(caisson_node PRIVATE $<TARGET_OBJECTS:embedded>)

# The commit, in an object of its own that only executables for users link: a new one rebuilds nothing else.
add_custom_target(commit BYPRODUCTS ${CMAKE_BINARY_DIR}/commit.c VERBATIM
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUTPUT=${CMAKE_BINARY_DIR}/commit.c
            -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake)
add_library(build_commit OBJECT ${CMAKE_BINARY_DIR}/commit.c)
add_dependencies(build_commit commit)
target_compile_options(build_commit PRIVATE -iquote ${CMAKE_SOURCE_DIR})
target_link_libraries(build_commit PRIVATE caisson_flags)

add_executable(caisson cli/program/main.c)
target_link_libraries(caisson PRIVATE caisson_warnings build_commit caisson_cli)
set_target_properties(caisson PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
# With sanitizers only tests and the node are run.
if(NOT CAISSON_SANITIZE)
    # For Kubernetes nodes, which lack our libraries. Our archives are named as files, so that their shared libraries
    # stay out: the link fails if the program comes to need one.
    add_executable(caisson-credential-provider cli/program/credential_provider_main.c)
    target_compile_options(caisson-credential-provider PRIVATE -iquote ${CMAKE_SOURCE_DIR})
    target_link_libraries(caisson-credential-provider PRIVATE caisson_warnings caisson_flags
        $<TARGET_FILE:caisson_cli> $<TARGET_FILE:caisson_base> unistring jansson m)
    set_target_properties(caisson-credential-provider PROPERTIES CAISSON_STATIC ON)
    add_dependencies(caisson caisson-credential-provider)
    include(cmake/install.cmake)
    include(cmake/static.cmake)
endif()

enable_testing()
add_subdirectory(tests)
if(CAISSON_FUZZ)
    add_subdirectory(tests/fuzz)
endif()
