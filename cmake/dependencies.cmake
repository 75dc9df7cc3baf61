# Every dependency is a Debian package (scripts/setup installs them, docs/dependencies.md has their purposes).
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv>=1.44)
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl>=3.0)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libxcrypt>=4.4)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson>=2.13)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb>=0.9.24)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.88)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(MD4C REQUIRED IMPORTED_TARGET md4c>=0.4.8)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat>=2.4)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd>=1.4)
find_path(LDAP_INCLUDE ldap.h REQUIRED) # Only the headers: node/access/directory/library.h.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)

# The guard depends on the layout of struct raft, so every release uses exactly this version
# (docs/decisions/0031-one-libraft.md). Its headers come before installed ones.
set(RAFT_VERSION 0.15.0)
set(RAFT_ROOT ${CMAKE_SOURCE_DIR}/build/libraft/usr CACHE PATH "Where libraft is")
set(RAFT_LIBRARIES ${RAFT_ROOT}/lib/${CMAKE_LIBRARY_ARCHITECTURE})
set(raft_found "none")
if(EXISTS ${RAFT_LIBRARIES}/pkgconfig/raft.pc)
    file(STRINGS ${RAFT_LIBRARIES}/pkgconfig/raft.pc raft_found REGEX "^Version:")
    string(REGEX REPLACE "^Version: *" "" raft_found "${raft_found}")
endif()
if(NOT raft_found STREQUAL RAFT_VERSION)
    message(FATAL_ERROR "Caisson needs libraft ${RAFT_VERSION} in ${RAFT_ROOT}, which has ${raft_found}: "
        "run scripts/setup")
endif()
add_library(raft STATIC IMPORTED)
set_target_properties(raft PROPERTIES IMPORTED_LOCATION ${RAFT_LIBRARIES}/libraft.a
    INTERFACE_INCLUDE_DIRECTORIES ${RAFT_ROOT}/include)

# Static, because the shared library has a different name on each release.
find_library(MSGPACK_LIBRARY NAMES libmsgpackc.a libmsgpack-c.a REQUIRED)
add_library(msgpack INTERFACE)
target_link_libraries(msgpack INTERFACE ${MSGPACK_LIBRARY})

# Static for the same reason. libcurl loads the shared one, perhaps of another version, and must not see this one.
find_library(UNISTRING_LIBRARY NAMES libunistring.a REQUIRED)
add_library(unistring INTERFACE)
target_link_libraries(unistring INTERFACE ${UNISTRING_LIBRARY} -Wl,--exclude-libs,libunistring.a)

# Static, because only its tar reader is used, and the shared library would load libxml2, ICU and more at every start.
find_library(ARCHIVE_LIBRARY NAMES libarchive.a REQUIRED)
add_library(archive INTERFACE)
target_link_libraries(archive INTERFACE ${ARCHIVE_LIBRARY})

# Static, too. Debian 13 has it as a library, Debian 12 as C sources inside node-llhttp. These are built here without
# warnings, because they are not ours.
find_library(LLHTTP_LIBRARY NAMES libllhttp.a)
if(LLHTTP_LIBRARY)
    add_library(llhttp INTERFACE)
    target_link_libraries(llhttp INTERFACE ${LLHTTP_LIBRARY})
else()
    set(LLHTTP_SOURCES ${CMAKE_SYSROOT}/usr/share/llhttp)
    find_path(LLHTTP_INCLUDE llhttp.h PATHS /usr/share/include/llhttp /usr/include REQUIRED NO_DEFAULT_PATH)
    add_library(llhttp STATIC ${LLHTTP_SOURCES}/api.c ${LLHTTP_SOURCES}/http.c ${LLHTTP_SOURCES}/llhttp.c)
    target_include_directories(llhttp SYSTEM PUBLIC ${LLHTTP_INCLUDE})
    target_compile_definitions(llhttp PRIVATE LLHTTP_STRICT_MODE=1)
    target_compile_options(llhttp PRIVATE -w)
    target_link_libraries(llhttp PRIVATE caisson_flags)
endif()
