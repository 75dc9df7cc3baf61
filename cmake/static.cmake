# The target caisson-static: the objects of this build, linked again without any shared library. scripts/static builds
# it, after it has unpacked the sources of the two libraries for which Debian has no usable archive.
set(STATIC ${CMAKE_BINARY_DIR}/static)

# Builds ARCHIVE, a path in the build directory of the library NAME, with the options that follow.
function(build_from_source name archive)
    set(directory ${STATIC}/${name}-build)
    # Small, because Debian 13's OpenSSL brings the program close to its limit of size.
    set(flags "-Os -ffunction-sections -fPIE -fstack-protector-strong -fstack-clash-protection -D_FORTIFY_SOURCE=2")
    add_custom_command(OUTPUT ${directory}/${archive}
        COMMAND ${CMAKE_COMMAND} -E rm -rf ${directory}
        COMMAND ${CMAKE_COMMAND} -G Ninja -S ${STATIC}/${name} -B ${directory} -DCMAKE_BUILD_TYPE=None
                -DCMAKE_C_COMPILER=${CMAKE_C_COMPILER} -DCMAKE_TOOLCHAIN_FILE=${CMAKE_TOOLCHAIN_FILE}
                -DCMAKE_C_COMPILER_LAUNCHER=${CMAKE_C_COMPILER_LAUNCHER} -DBUILD_SHARED_LIBS=OFF
                "-DCMAKE_C_FLAGS=${flags}" ${ARGN}
        COMMAND ${CMAKE_COMMAND} --build ${directory} --target ${archive}
        DEPENDS ${STATIC}/${name}/unpacked-from COMMENT "Building ${name} from Debian's source package" VERBATIM)
    add_custom_target(static_${name} DEPENDS ${directory}/${archive})
    add_dependencies(caisson-static static_${name})
    target_link_libraries(caisson-static PRIVATE ${directory}/${archive})
endfunction()

add_executable(caisson-static EXCLUDE_FROM_ALL cli/program/static_main.c)
target_compile_options(caisson-static PRIVATE -iquote ${CMAKE_SOURCE_DIR})
# Our archives are named as files, so that their shared libraries stay out.
target_link_libraries(caisson-static PRIVATE caisson_warnings caisson_flags build_commit)
foreach(library cli node promotion store raft base)
    target_link_libraries(caisson-static PRIVATE $<TARGET_FILE:caisson_${library}>)
endforeach()

# Debian's libcurl.a needs Kerberos, of which there is no archive. This one has no CAs of its own
# (node/core/files/system_cas.h), and starts OpenSSL without the openssl.cnf of the host, which is for another OpenSSL.
build_from_source(curl lib/libcurl.a -DHTTP_ONLY=ON -DCURL_USE_OPENSSL=ON -DCURL_DISABLE_OPENSSL_AUTO_LOAD_CONFIG=ON
    -DCURL_CA_BUNDLE=none -DCURL_CA_PATH=none -DBUILD_CURL_EXE=OFF -DBUILD_TESTING=OFF -DBUILD_LIBCURL_DOCS=OFF
    -DCURL_USE_LIBSSH2=OFF -DCURL_USE_LIBPSL=OFF -DUSE_LIBIDN2=OFF -DUSE_NGHTTP2=OFF -DUSE_LIBRTMP=OFF
    -DCURL_BROTLI=OFF -DCURL_ZSTD=OFF -DCURL_ZLIB=OFF)
# Debian 12's md4c asks for the behavior of CMake 3.4, which CMake 4 refuses.
build_from_source(md4c src/libmd4c.a -DCMAKE_POLICY_VERSION_MINIMUM=3.5)

find_library(UV_ARCHIVE NAMES libuv_a.a libuv.a)
target_link_libraries(caisson-static PRIVATE raft llhttp msgpack archive unistring
    $<IF:$<BOOL:${UV_ARCHIVE}>,${UV_ARCHIVE},uv>
    ${OPENSSL_STATIC_LIBRARIES} -lcrypt -ljansson -llmdb -lyaml -lexpat -lz -lzstd -lm)
target_link_options(caisson-static PRIVATE -s -Wl,--gc-sections,--wrap=dlopen,--wrap=__libc_dlopen_mode)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64") # Debian 12's linker cannot do it there.
    target_link_options(caisson-static PRIVATE -Wl,-z,pack-relative-relocs)
endif()

# The files of an updated package keep the time of its build, which may be earlier than the last link.
if(CMAKE_CROSSCOMPILING)
    set(installed_packages ${CMAKE_SYSROOT}/packages)
else()
    set(installed_packages /var/lib/dpkg/status)
endif()
set_target_properties(caisson-static PROPERTIES CAISSON_STATIC ON LINK_DEPENDS ${installed_packages})
