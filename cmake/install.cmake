# `cmake --install build --prefix P`: the program and everything that belongs to it.
include(GNUInstallDirs)
set(PACKAGING ${CMAKE_SOURCE_DIR}/scripts/packaging)

# After each link, the program writes its own manual page, completions and schema, so the build provides everything
# to install. A program for another processor cannot run here, and uses those in build/.
if(CMAKE_CROSSCOMPILING)
    set(MADE ${CMAKE_SOURCE_DIR}/build/install)
else()
    set(MADE ${CMAKE_BINARY_DIR}/install)
    file(MAKE_DIRECTORY ${MADE})
    add_custom_command(TARGET caisson POST_BUILD
        COMMAND caisson help --man > ${MADE}/caisson.1
        COMMAND caisson completion bash > ${MADE}/caisson
        COMMAND caisson completion zsh > ${MADE}/_caisson
        COMMAND caisson completion fish > ${MADE}/caisson.fish
        COMMAND caisson config schema > ${MADE}/caisson.schema.json
        VERBATIM)
endif()

install(TARGETS caisson caisson-credential-provider RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
# Docker and other clients look for a credential helper with this name.
install(CODE "file(CREATE_LINK caisson
    \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/docker-credential-caisson\" SYMBOLIC)")
install(FILES ${MADE}/caisson.1 ${PACKAGING}/docker-credential-caisson.1 ${PACKAGING}/caisson-credential-provider.1
    DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${MADE}/caisson DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES ${MADE}/_caisson DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
install(FILES ${MADE}/caisson.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
install(FILES README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
# In its own folder, as in the source, so that links between pages work.
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR}
    FILES_MATCHING PATTERN *.md PATTERN *.png PATTERN *.svg PATTERN openapi.yaml)
install(FILES ${MADE}/caisson.schema.json DESTINATION ${CMAKE_INSTALL_DOCDIR}/docs)
install(FILES ${PACKAGING}/caisson.yaml ${PACKAGING}/logrotate DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)
install(DIRECTORY ${PACKAGING}/monitoring DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

# The units contain the program's path, which is known only at installation, because --prefix can be given then.
# systemd looks in lib, even if the machine's library directory has another name.
foreach(unit caisson.service caisson-scan-worker@.service caisson-backup.service caisson-backup.timer)
    install(CODE "set(PROGRAM_DIR \"${CMAKE_INSTALL_BINDIR}\")
set(UNIT_INPUT \"${PACKAGING}/${unit}.in\")
set(UNIT \"lib/systemd/system/${unit}\")")
    install(SCRIPT cmake/install-unit.cmake)
endforeach()
