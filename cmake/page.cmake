cmake_minimum_required(VERSION 4.4)
# Joins the web page into one document, so that nodes of two versions behind one name never mix
# their files:
#   cmake -DFOLDER=node/serve/page -DOUTPUT=page.html -P cmake/page.cmake
# The texts of its style and scripts replace these lines in page.html.
file(READ ${FOLDER}/page.html page)

# Removes the indentation, and the comments that fill or end a line. They would be a quarter of what browsers load. So a
# template literal must not depend on the indentation of its lines.
function(strip name)
    string(REGEX REPLACE "\n */\\*[^*]*\\*+([^/*][^*]*\\*+)*/" "" text "\n${${name}}")
    string(REGEX REPLACE " +/\\* [^*\n]*\\*/\n" "\n" text "${text}")
    string(REGEX REPLACE "\n[ \n]+" "\n" text "${text}")
    set(${name} "${text}" PARENT_SCOPE)
endfunction()

set(style "")
string(REGEX MATCHALL "[a-z_]+\\.css" names "${page}")
foreach(name IN LISTS names)
    file(READ ${FOLDER}/${name} text)
    string(APPEND style "${text}")
    string(REPLACE "<link rel=\"stylesheet\" href=\"${name}\">\n" "" page "${page}")
endforeach()
strip(style)
string(REPLACE "</head>" "<style>${style}</style>\n</head>" page "${page}")

# The scripts are modules, so that tools can check them. Joined, they share one scope: their
# top-level names must be unique, and need no import or export.
set(script "")
string(REGEX MATCHALL "src=\"[a-z_]+\\.js" names "${page}")
list(TRANSFORM names REPLACE "src=\"" "")
foreach(name IN LISTS names)
    file(READ ${FOLDER}/${name} text)
    string(APPEND script "${text}")
    string(REPLACE "<script src=\"${name}\"></script>\n" "" page "${page}")
endforeach()
string(REGEX REPLACE "\nimport {[^}]*} from '[^']*';" "" script "${script}")
string(REPLACE "\nexport " "\n" script "${script}")
strip(script)
string(TOLOWER "${script}" lower)
if(lower MATCHES "</script|<!--")
    message(FATAL_ERROR "${FOLDER}: a browser would take </script or <!-- in a script for its end")
endif()
string(REPLACE "</body>" "<script type=\"module\">${script}</script>\n</body>" page "${page}")
if(page MATCHES "<(link|script)[^>]* (href|src)=\"[a-z]+\\.")
    message(FATAL_ERROR "${FOLDER}/page.html: a file that it names is not a part of the document")
endif()
file(WRITE ${OUTPUT} "${page}")
