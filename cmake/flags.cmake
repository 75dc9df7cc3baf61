# Compiler flags: warnings for our own code, hardening for all of it (docs/decisions/0003-hardening.md).
set(oldest_GNU 16)
set(oldest_Clang 22)
if(NOT CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL "${oldest_${CMAKE_C_COMPILER_ID}}")
    message(FATAL_ERROR "Caisson needs GCC ${oldest_GNU} or clang ${oldest_Clang}, but ${CMAKE_C_COMPILER} is version "
        "${CMAKE_C_COMPILER_VERSION}. scripts/setup says where to get them. "
        "Then delete ${CMAKE_BINARY_DIR}/CMakeCache.txt.")
endif()

add_library(caisson_flags INTERFACE)
add_library(caisson_warnings INTERFACE)

target_compile_definitions(caisson_flags INTERFACE _GNU_SOURCE CAISSON_VERSION="${PROJECT_VERSION}")
target_compile_options(caisson_flags INTERFACE -fno-omit-frame-pointer -fstack-protector-strong
    -fstack-clash-protection -ftrivial-auto-var-init=zero
    -ffile-prefix-map=${CMAKE_SOURCE_DIR}=.)
# An initializer also clears padding and the rest of a union, as it always does with clang.
target_compile_options(caisson_flags INTERFACE $<$<C_COMPILER_ID:GNU>:-fzero-init-padding-bits=all>)
# Jumps and returns can only go to their intended targets.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    target_compile_options(caisson_flags INTERFACE -mbranch-protection=standard)
else()
    target_compile_options(caisson_flags INTERFACE -fcf-protection)
endif()
target_link_options(caisson_flags INTERFACE $<IF:$<BOOL:$<TARGET_PROPERTY:CAISSON_STATIC>>,-static-pie,-pie>
    -Wl,-z,relro,-z,now,-z,noexecstack)

if(CMAKE_BUILD_TYPE STREQUAL "Debug")
    target_compile_definitions(caisson_flags INTERFACE CAISSON_FAILPOINTS)
    # -Og, except for sanitizers and coverage, which set their own level below.
    if(NOT CAISSON_SANITIZE AND NOT CAISSON_COVERAGE)
        target_compile_options(caisson_flags INTERFACE -Og)
    endif()
else()
    # Profiles and backtraces need only functions and lines. The variables, which the debug build has, would make the
    # build a seventh slower.
    target_compile_options(caisson_flags INTERFACE -g1)
    # Our own assertions stay on; fortify needs optimisation.
    target_compile_options(caisson_flags INTERFACE -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
endif()

if(CAISSON_SANITIZE)
    # Line numbers for reports; debuggers have the debug build, with variables.
    target_compile_options(caisson_flags INTERFACE -O1 -g1 -fsanitize=${CAISSON_SANITIZE} -fno-sanitize-recover=all)
    target_link_options(caisson_flags INTERFACE -fsanitize=${CAISSON_SANITIZE})
    # Otherwise clang copies its runtime into each test.
    execute_process(COMMAND ${CMAKE_C_COMPILER} --print-file-name=libclang_rt.asan-${CMAKE_SYSTEM_PROCESSOR}.so
        OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
    cmake_path(GET runtime PARENT_PATH runtime)
    target_link_options(caisson_flags INTERFACE -shared-libsan -Wl,-rpath,${runtime})
endif()

# Compiles the given sources with counters. These are in a mapped file (%c, which needs the relocation), so they survive
# SIGKILL. All processes of one program share that file (%m), so the updates must be atomic. The file's path is compiled
# in, because many tests start the program with an environment of their own.
function(count_coverage_of)
    foreach(source ${ARGN})
        # By default clang names a static function by its file without the folder, and would mix up equal names.
        file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${source})
        set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS -Xclang=-main-file-name -Xclang=${path}
            -fprofile-instr-generate=${CMAKE_BINARY_DIR}/counts/%m%c.profraw -fcoverage-mapping
            -fprofile-update=atomic -mllvm=-runtime-counter-relocation)
    endforeach()
endfunction()

if(CAISSON_COVERAGE)
    target_compile_options(caisson_flags INTERFACE -O0 -g0)
    target_link_options(caisson_flags INTERFACE -fprofile-instr-generate)
endif()

if(CAISSON_FUZZ)
    target_compile_options(caisson_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()

target_compile_options(caisson_warnings INTERFACE -Wall -Wextra -Werror -Wshadow -Wconversion
    -Wstrict-prototypes -Wmissing-prototypes -Wvla -Wformat=2 -Wimplicit-fallthrough -Wundef
    -Wwrite-strings -Wredundant-decls -Wpointer-arith -Wcast-align -Wnull-dereference -Wno-sign-conversion
    -Wno-missing-field-initializers "$<$<C_COMPILER_ID:GNU>:-Wlogical-op;-Wduplicated-cond>")
