# One executable per file, linked to the library its name begins with: tests/unit/storage/store_quota.c is the
# target unit_store_quota and tests store/. What tests share is the library of tests/lib.

# What the thread sanitizer has to see: the unit tests that start threads. The others abort if they do.
set(threaded base_background base_cache base_mailbox base_resolver node_blob_faults node_blobs node_blocking
    node_http node_http_file node_http_limits node_http_proxied node_upstream_reader
    node_remotes node_routes_manifests node_s3 node_scrub node_sender node_statistics node_uploads node_worker raft_announce raft_consensus
    raft_leader_lost raft_lives raft_log raft_names raft_pace raft_power raft_surviving_state raft_replay raft_salvage
    raft_slow_disk raft_snapshot_send raft_storage raft_storage_snapshots raft_vote store_readers store_snapshot store_upload)
list(APPEND threaded cli_place node_dial node_operator_file promotion_policy_cache promotion_years raft_catch_up raft_checkpoint raft_nonvoting raft_snapshot_watch)
list(APPEND threaded store_record_size base_log_writer raft_health raft_members node_access_log cli_backup_store node_lockout_guard node_http_record node_page node_peers_renewal
    node_remote_blobs node_remote_names node_restore node_upload_limits node_upload_restart node_virtual_names raft_busy raft_bootstrap store_left store_remote_settings)
list(APPEND threaded node_acme_order node_upstream node_upstream_content node_upstream_habits node_upstream_repositories)
list(APPEND threaded node_directory_logins node_directory_lookups node_directory_people node_login_checks)

add_library(no_threads OBJECT lib/no_threads.c)
target_link_libraries(no_threads PRIVATE caisson_flags caisson_warnings)

# Two hundred tests are linked to the libraries, and this linker needs less than half the time of the usual one. Not mold:
# Debian 12's makes some programs that cannot be loaded.
find_program(CAISSON_GOLD ld.gold)

# Seconds. This only stops tests that hang; in scripts/test they get a small share of two busy cores.
set(timeout 1200)
# Optimising a test takes three times as long as compiling it, and longer than the test. Without it, gcc
# takes each address of a buffer for a read. No fuzzer runs the code of a test.
set(plainly -O0 -U_FORTIFY_SOURCE $<$<C_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
if(CAISSON_FUZZ)
    list(APPEND plainly -fno-sanitize=fuzzer-no-link)
endif()
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    list(APPEND plainly -g0) # The linker strips the debug information of these tests anyway.
endif()

# These libraries link to nothing, so that a test needs no more of the product than it uses.
function(add_test_library name)
    add_library(${name} STATIC ${ARGN})
    target_include_directories(${name} SYSTEM PRIVATE $<TARGET_PROPERTY:caisson_node,INTERFACE_INCLUDE_DIRECTORIES>)
    target_compile_options(${name} PRIVATE -iquote ${CMAKE_SOURCE_DIR})
    target_link_libraries(${name} PRIVATE caisson_flags caisson_warnings)
    list(FILTER ARGN EXCLUDE REGEX "/raft_cluster\\.c$") # A benchmark runs it.
    set_source_files_properties(${ARGN} PROPERTIES COMPILE_OPTIONS "${plainly}")
endfunction()

# A fake defines functions of the product or of the C library, and the linker would take it for any test that calls one
# of them. So fakes are libraries of their own, for the tests that are listed here.
set(fakes blob_cluster fake_resolver fake_upstream scripted_log scripted_node traced_calls)
set(blob_cluster_users node_blob_faults node_blobs node_lockout_guard node_peers_renewal node_remote_blobs node_remotes
    node_scrub node_sender node_upload_limits node_upload_restart node_uploads)
set(fake_resolver_users base_resolver node_dial raft_names)
set(fake_upstream_users node_remote_blobs node_remotes)
set(scripted_node_users node_confirmation node_copies node_copy_trimmer node_deletion_jobs node_disk_checks
    node_evictor node_file_checks node_flusher node_forget node_pull_check node_relay node_repair node_repair_backlog
    node_repair_fetch node_small_content)
set(scripted_log_users ${scripted_node_users})
list(APPEND threaded ${scripted_node_users})
set(traced_calls_users store_place store_upload)
foreach(fake ${fakes})
    add_test_library(${fake} lib/${fake}.c)
endforeach()

file(GLOB files CONFIGURE_DEPENDS lib/*.c)
list(JOIN fakes "|" apart)
list(FILTER files EXCLUDE REGEX "/(${apart}|no_threads|visible_close)\\.c$")
add_test_library(test_lib ${files})

function(add_test_files label pattern)
    file(GLOB files CONFIGURE_DEPENDS ${label}/${pattern})
    foreach(file ${files})
        get_filename_component(name ${file} NAME_WE)
        string(REGEX REPLACE "_.*" "" library ${name})
        set(target ${label}_${name})
        if(CAISSON_SANITIZE STREQUAL "thread" AND NOT name IN_LIST threaded)
            continue()
        endif()
        add_executable(${target} ${file})
        target_link_libraries(${target} PRIVATE test_lib)
        foreach(fake ${fakes})
            if(name IN_LIST ${fake}_users)
                target_link_libraries(${target} PRIVATE ${fake} test_lib) # Each uses the other.
            endif()
        endforeach()
        target_link_libraries(${target} PRIVATE caisson_warnings caisson_${library} PkgConfig::CMOCKA)
        target_link_options(${target} PRIVATE $<$<BOOL:${CAISSON_GOLD}>:-fuse-ld=gold> -Wl,--build-id=none
            $<$<C_COMPILER_ID:GNU>:-fno-use-linker-plugin>)
        if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
            target_link_options(${target} PRIVATE -Wl,--strip-debug) # Copying it is most of the linker's work.
        endif()
        if(label STREQUAL "unit" OR CAISSON_SANITIZE)
            set_source_files_properties(${file} PROPERTIES COMPILE_OPTIONS "${plainly}")
        endif()
        if(CAISSON_SANITIZE STREQUAL "thread")
            target_sources(${target} PRIVATE lib/visible_close.c)
        elseif(label STREQUAL "unit" AND NOT name IN_LIST threaded)
            target_link_libraries(${target} PRIVATE no_threads)
        endif()
        add_test(NAME ${label}/${name} COMMAND ${target})
        # Tests fork hundreds of children that exit at once; TSan would have each wait a second.
        set(tsan_options atexit_sleep_ms=0)
        # A child that stops at an injected disk fault or power cut is not meant to join its threads.
        file(STRINGS ${file} stops_abruptly REGEX "EXIT_FAIL_STOP" LIMIT_COUNT 1)
        if(stops_abruptly)
            string(APPEND tsan_options :report_thread_leaks=0)
        endif()
        set_tests_properties(${label}/${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout}
            ENVIRONMENT "TSAN_OPTIONS=${tsan_options}")
        if(CAISSON_COVERAGE)
            # Two tests that link the same objects in different orders get the same %m, but cannot share a file.
            set_property(TEST ${label}/${name} APPEND PROPERTY ENVIRONMENT
                LLVM_PROFILE_FILE=${CMAKE_BINARY_DIR}/counts/${target}-%m%c.profraw)
            set_property(TEST ${label}/${name} PROPERTY FAIL_REGULAR_EXPRESSION "LLVM Profile (Warning|Error)")
        endif()
    endforeach()
endfunction()

add_test_files(unit */*.c)
# It also tests how commands choose among the addresses of a name.
target_link_libraries(unit_node_dial PRIVATE caisson_cli)
# It reads the list of the gates' settings from node/api/forms.
if(TARGET unit_promotion_two_of_each)
    target_link_libraries(unit_promotion_two_of_each PRIVATE caisson_node)
endif()
# The jobs of the bucket link the real control thread and peers, so a fake cannot define their functions.
if(TARGET unit_node_bucket_duty)
    target_link_options(unit_node_bucket_duty PRIVATE -Wl,--wrap=control_status -Wl,--wrap=peers_is_far)
endif()
add_test_files(sim *.c)
# The longest begin first.
set(longest unit/raft_power unit/store_snapshot)
if(NOT CAISSON_SANITIZE STREQUAL "thread")
    list(APPEND longest sim/raft_guard_sim)
endif()
set_tests_properties(${longest} PROPERTIES COST 100)
# They read files of the tree.
set_tests_properties(unit/promotion_years PROPERTIES WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
if(NOT CAISSON_SANITIZE STREQUAL "thread")
    set_tests_properties(unit/node_config_keys unit/node_openapi unit/node_gates_page unit/promotion_hostile
        unit/promotion_signed unit/promotion_remedy unit/cli_grammar PROPERTIES
        WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
endif()

# The next version: node/core/control/command_tables.c replaced by one with a command kind more. The objects of an
# executable come before those of the libraries.
add_executable(caisson-next ${CMAKE_SOURCE_DIR}/cli/program/main.c next/command_tables.c)
target_link_libraries(caisson-next PRIVATE caisson_warnings build_commit caisson_cli)
set_target_properties(caisson-next PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

if(CAISSON_SANITIZE STREQUAL "thread")
    target_sources(caisson PRIVATE lib/visible_close.c)
    target_sources(caisson-next PRIVATE lib/visible_close.c)
endif()

# With sanitizers only tests and the node are run. The rest is compiled for clang's warnings.
if(CAISSON_SANITIZE)
    if(CAISSON_SANITIZE MATCHES "address")
        file(GLOB files CONFIGURE_DEPENDS bench/*.c fuzz/*.c released/*.c sim/world/*.c lib/visible_close.c)
        set_source_files_properties(${files} PROPERTIES COMPILE_OPTIONS "-O0;-fno-sanitize=all")
        add_library(not_run OBJECT ${files})
        target_link_libraries(not_run PRIVATE caisson_warnings caisson_node)
    endif()
    return()
endif()

add_executable(released_replay released/replay.c)
target_link_libraries(released_replay PRIVATE caisson_warnings caisson_node)

# Built so that they keep compiling; run by scripts/bench, not by ctest.
file(GLOB benches CONFIGURE_DEPENDS bench/*.c)
foreach(file ${benches})
    get_filename_component(name ${file} NAME_WE)
    string(REGEX REPLACE "_.*" "" library ${name})
    add_executable(bench_${name} ${file})
    target_link_libraries(bench_${name} PRIVATE test_lib caisson_warnings caisson_${library})
endforeach()

# The simulator: raft/, store/, promotion/ and the renewal of certificates as they are, over virtual time, disks and
# network. It defines libuv's functions and base/stream/stream.h itself; the rest that the product calls comes by
# --wrap.
file(GLOB files CONFIGURE_DEPENDS sim/world/*.c lib/old_commands.c)
# longjmp between stacks is what fibers do.
set_source_files_properties(sim/world/engine.c PROPERTIES COMPILE_OPTIONS "-U_FORTIFY_SOURCE")
set(wrapped open close pread pwrite fdatasync fsync fallocate fstat stat rename unlink unlinkat mkdir
    access faccessat lstat chmod flock opendir readdir closedir dirfd clock_monotonic_ns clock_monotonic_ms clock_wall_ms
    tls_clock_set tls_check_identity
    random_bytes random_u64 stream_listen storage_open
    storage_set_vote guard_stored_end guard_recv fail_stop assert_failed log_line log_enabled)
list(TRANSFORM wrapped PREPEND "-Wl,--wrap=")
function(add_simulator name)
    add_executable(${name} ${ARGN})
    target_link_libraries(${name} PRIVATE caisson_warnings caisson_node)
    target_link_options(${name} PRIVATE ${wrapped})
endfunction()
add_simulator(sim_world ${files})

# The same with a libraft that has assertions and sanitizers, which Debian's binary lacks. The linker prefers these
# objects to that archive. The sources come from `scripts/unpack-libraft --source`. Build it with the preset clang.
file(GLOB raft_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/build/libraft-source/src/*.c)
list(FILTER raft_sources EXCLUDE REGEX "/(uv[a-z_]*|fixture|compress|syscall)\\.c$")
if(raft_sources)
    set(sanitizers -fsanitize=address,undefined -fno-sanitize-recover=all)
    add_library(raft_checked OBJECT EXCLUDE_FROM_ALL ${raft_sources})
    target_compile_options(raft_checked PRIVATE ${sanitizers} -UNDEBUG -D_GNU_SOURCE -fno-omit-frame-pointer -w)
    add_simulator(sim_world_checked EXCLUDE_FROM_ALL ${files})
    # Its own code is not instrumented, but it must tell the sanitizer of its fibers.
    target_compile_definitions(sim_world_checked PRIVATE __SANITIZE_ADDRESS__)
    target_link_libraries(sim_world_checked PRIVATE raft_checked ${sanitizers})
endif()

# 500 seeds in four shards (scripts/soak draws fresh ones); seeds that found mistakes; mistakes on purpose, that
# must be found.
# The rarest of these mistakes get only the faults that reveal them (sim/world/faults.c), which keeps their search short.
# In an optimised build only: there each seed takes a tenth of a second.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    # Small parts, because the long run gives them a low priority, and each has a time limit.
    foreach(shard RANGE 9)
        math(EXPR from "1 + ${shard} * 50")
        add_test(NAME sim/world-${from} COMMAND sim_world --seeds ${from} 50)
        list(APPEND sim_tests sim/world-${from})
    endforeach()
    add_test(NAME sim/pinned COMMAND sim_world --pinned)
    add_test(NAME sim/replay COMMAND sim_world --replay 7)
    foreach(bug sync-lies no-dirsync stale-read no-command-id guard-off vote-lost
                state-differs same-id old-drop digest-key generation-key stored-unbegun record-believed)
        add_test(NAME sim/bug-${bug} COMMAND sim_world --seeds 1 1000 --bug ${bug} --expect-caught)
        list(APPEND sim_tests sim/bug-${bug})
    endforeach()
    set_tests_properties(${sim_tests} sim/pinned sim/replay PROPERTIES LABELS sim TIMEOUT ${timeout})
endif()
