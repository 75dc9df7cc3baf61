"""Makes MkDocs show the pages as GitHub does, with the menu that docs/README.md describes.

MkDocs' own dialect of Markdown differs from GitHub's in lists, line breaks and code blocks. So it only checks the links
and finds the headings, and a CommonMark parser writes the HTML."""
import json
import pathlib
import posixpath
import re
import urllib.parse
from typing import Any

from markdown_it import MarkdownIt

INDEX = "docs/README.md"
INTERNALS = "Internals"  # The section of the index that is for contributors.
FOR_CONTRIBUTORS = ("CONTRIBUTING", "docs/ARCHITECTURE", "docs/dependencies", "docs/internals/", "docs/decisions/")
STYLE = """
    .md-tabs__link { opacity: 1 }
    .md-tabs__link--active, .md-tabs__item--active a, .md-typeset a { text-decoration: underline }
    [data-md-color-scheme=slate][data-md-color-primary] { --md-typeset-a-color: #9fb0f5 }
    .md-typeset pre { display: block; overflow-x: auto }
    .md-typeset pre > code { box-sizing: border-box; min-width: 100%; width: max-content }
"""
PARSER = MarkdownIt("commonmark").enable("table")


def anchor_of(heading: str, separator: str = "-") -> str:
    """As on GitHub."""
    return re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", separator)


def menu_of(source: pathlib.Path) -> list[Any]:
    """Each section of the index is a tab. A page stands where the index first links to it. The pages of a folder that
    the index leaves out follow the page that has the name of that folder."""
    sections = re.findall(r"^## (.*)\n((?:(?!## ).*\n)*)", (source / INDEX).read_text(), re.M)
    menu: list[Any] = [{"Home": [INDEX, "README.md", "CHANGELOG.md", "SECURITY.md"]}]
    seen = set()
    for title, text in sections:
        pages: list[Any] = []
        for link in re.findall(r"\]\(([^)#:]+\.md)", text):
            page = posixpath.normpath(posixpath.join("docs", link))
            if page in seen:
                continue
            seen.add(page)
            folder = source / page.removesuffix(".md").removesuffix("/README")
            below = sorted(str(path.relative_to(source)) for path in folder.glob("*.md") if path != source / page)
            pages.append({folder.name.capitalize(): [page, *below]} if below else page)
        menu.append({"Contributors" if title == INTERNALS else title: pages})
    return menu


def on_config(config: Any) -> None:
    config["nav"] = menu_of(pathlib.Path(config["docs_dir"]))
    config["mdx_configs"]["toc"] = {"slugify": anchor_of}


def address_of(link: str) -> str:
    parts = urllib.parse.urlsplit(link)
    if parts.scheme:
        return link
    return parts._replace(path=re.sub(r"\.md$", ".html", re.sub(r"README\.md$", "index.md", parts.path))).geturl()


def number_as_github(headings: Any) -> None:
    """MkDocs adds _1 to the anchor of a repeated heading."""
    for heading in headings:
        heading.id = re.sub(r"_(\d+)$", r"-\1", heading.id)
        number_as_github(heading.children)


def on_page_content(_html: str, page: Any, **_others: Any) -> str:
    number_as_github(page.toc)
    tokens = PARSER.parse(page.markdown)
    anchors: list[str] = []
    for token, following in zip(tokens, tokens[1:]):
        if token.type == "heading_open":
            anchor = anchor_of("".join(child.content for child in following.children or []))
            token.attrSet("id", f"{anchor}-{anchors.count(anchor)}" if anchor in anchors else anchor)
            anchors.append(anchor)
        for child in token.children or []:
            if child.type == "link_open":
                child.attrSet("href", address_of(str(child.attrGet("href"))))
    return str(PARSER.renderer.render(tokens, PARSER.options, {}))


def on_post_page(html: str, **_others: Any) -> str:
    """Fixes what the theme lacks for screen readers, keyboards and weak eyes."""
    for old, new in (('class="md-search" ', 'class="md-search" aria-label="Search" '),
                     ('class="md-search__scrollwrap" data', 'class="md-search__scrollwrap" tabindex="0" data'),
                     # Without a mouse, the theme takes the tabindex from <code>. So STYLE lets <pre> scroll instead.
                     ("<pre><code", '<pre tabindex="0"><code'),
                     ("</head>", f"<style>{STYLE}</style></head>")):
        html = html.replace(old, new)
    return html


def on_post_build(config: Any) -> None:
    """The search is for users."""
    site = pathlib.Path(config["site_dir"])
    path = site / "search" / "search_index.json"
    index = json.loads(path.read_text())
    index["docs"] = [part for part in index["docs"] if not part["location"].startswith(FOR_CONTRIBUTORS)]
    path.write_text(json.dumps(index))
