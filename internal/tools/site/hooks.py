"""Makes a site of Markdown that is written for the repository. The site has the repository's paths."""

import posixpath
import re
import textwrap
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

ROOT = Path(__file__).parents[3]
PUBLISHED = ["*.md", "clients/*/README.md", "docs/**/*.md", "docs/img/*"]
ASSETS = ["web/static/icon.svg", "internal/tools/site/site.*"]
LINK = re.compile(r"\]\(([\w./-]+)\)")
HIDDEN = re.compile(r"^<!--.*?-->\n", re.MULTILINE)
# A language in bold, above a block of code, becomes a tab.
TAB = re.compile(r"^\*\*(Go|Python|TypeScript|Java|Any program)\*\*\n\n(```.*?^```)", re.MULTILINE | re.DOTALL)


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Keep the theme's files, and add the pages and each source file that they link to."""
    site = Files(file for file in files if file.src_dir != config.docs_dir)
    for path in sorted(path for pattern in PUBLISHED + ASSETS for path in ROOT.glob(pattern)):
        site.append(File(path.relative_to(ROOT).as_posix(), str(ROOT), config.site_dir, config.use_directory_urls))
    linked = {target(page, link) for page in site.documentation_pages() for link in LINK.findall(page.content_string)}
    for name in sorted(filter(is_source, linked)):
        site.append(File.generated(config, name + ".md", content=listing(name), inclusion=InclusionLevel.NOT_IN_NAV))
    return site


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    markdown = HIDDEN.sub("", markdown)
    markdown = TAB.sub(lambda tab: f'=== "{tab[1]}"\n\n{textwrap.indent(tab[2], "    ")}', markdown)
    return LINK.sub(lambda link: f"]({link[1]}.md)" if is_source(target(page.file, link[1])) else link[0], markdown)


def target(page: File, link: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page.src_uri), link))


def is_source(name: str) -> bool:
    return not name.endswith((".md", ".png")) and (ROOT / name).is_file()


def listing(name: str) -> str:
    path = ROOT / name
    language = {".mjs": "js", "": "text"}.get(path.suffix, path.suffix[1:])
    return f"---\nsearch: {{exclude: true}}\n---\n\n# {name}\n\n````{language}\n{path.read_text('utf-8')}````\n"
