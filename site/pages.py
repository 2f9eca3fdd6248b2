"""Prepares the manual for Zensical: pages.py REPOSITORY CONFIGURATION OUTPUT.

The manual is written for GitHub. Zensical's parser is not CommonMark: it would restart the numbers of a procedure
after each command, and give headings other anchors. So this script renders everything but the headings to HTML.
Linked files outside docs/ become pages below repository/, so that the site needs no other host.
"""

import html
import os
import re
import shutil
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

import yaml
from markdown_it import MarkdownIt
from markdown_it.token import Token
from markdown_it.tree import SyntaxTreeNode
from pygments import highlight  # type: ignore[import-untyped, unused-ignore]
from pygments.formatters import HtmlFormatter  # type: ignore[import-untyped, unused-ignore]
from pygments.lexers import TextLexer, get_lexer_by_name  # type: ignore[import-untyped, unused-ignore]

IMAGES = {".png", ".svg", ".webp"}
PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])


def sidebar_pages(entry: object) -> Iterator[str]:
    if isinstance(entry, (dict, list)):
        for child in entry.values() if isinstance(entry, dict) else entry:
            yield from sidebar_pages(child)
    else:
        yield str(entry)


def code_block(code: str, language: str) -> str:
    if language == "mermaid":
        return f'<div class="diagram" data-search-exclude><pre class="mermaid"><code>{html.escape(code)}</code></pre></div>\n'
    try:
        lexer = get_lexer_by_name(language)
    except ValueError:
        lexer = TextLexer()
    # Zensical would replace tabs by spaces.
    return str(highlight(code, lexer, HtmlFormatter(wrapcode=True))).replace("\t", "&#9;")


def with_markdown_headings(tokens: list[Token]) -> str:
    """Zensical builds the table of contents only from Markdown headings. They get the anchors that GitHub gives them."""
    blocks = []
    seen: Counter[str] = Counter()
    for node in SyntaxTreeNode(tokens).children:
        if node.type != "heading":
            blocks.append(PARSER.renderer.render(node.to_tokens(), PARSER.options, {}))
            continue
        text = "".join(part.content for part in node.walk() if part.type in ("text", "code_inline"))
        anchor = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
        suffix = f"-{seen[anchor]}" if seen[anchor] else ""
        seen[anchor] += 1
        blocks.append(f"{'#' * int(node.tag[1])} {node.children[0].content} {{#{anchor}{suffix}}}\n")
    return "\n".join(blocks)


class Manual:
    """The pages in docs/, and all files that their links reach."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.docs = root / "docs"
        self.files = sorted(self.docs.rglob("*.md"))
        self.problems: list[str] = []

    def site_path(self, file: Path) -> Path:
        if file.is_relative_to(self.docs):
            path = file.relative_to(self.docs)
        else:
            # Hidden directories, such as .github, would not be published.
            path = Path("repository", *(re.sub(r"^\.", "_", part) for part in file.relative_to(self.root).parts))
        return path if path.suffix in IMAGES | {".md"} else path.with_name(path.name + ".md")

    def follow(self, page: Path, link: str) -> str:
        """Adds the target of a link to the site, and returns its address there."""
        url = urlsplit(link)
        if url.scheme or not url.path:
            return link
        target = (page.parent / unquote(url.path)).resolve()
        if target.is_dir():
            target /= "README.md"
        if not target.is_file() or not target.is_relative_to(self.root):
            self.problems.append(f"{page.relative_to(self.root)} links to {link}; link to a file of the repository, or to a directory with a README.md")
            return link
        if target not in self.files:
            self.files.append(target)
        return url._replace(path=quote(os.path.relpath(self.site_path(target), self.site_path(page).parent))).geturl()

    def render(self, file: Path) -> str:
        text = file.read_text(encoding="utf-8")
        if file.suffix != ".md":
            return f"---\nsearch: {{exclude: true}}\n---\n# `{file.relative_to(self.root)}`\n\n{code_block(text, file.suffix[1:])}"
        tokens = PARSER.parse(text)
        for token in tokens:
            if token.type == "fence":
                token.type, token.content = "html_block", code_block(token.content, token.info)
            for child in token.children or []:
                for name in child.attrs.keys() & {"href", "src"}:
                    child.attrs[name] = self.follow(file, str(child.attrs[name]))
        page = with_markdown_headings(tokens)
        if any(token.info == "mermaid" for token in tokens):  # The script is large, so other pages do not load it.
            page += f'\n<script src="{os.path.relpath("assets/mermaid.tiny.js", self.site_path(file).parent)}"></script>\n'
        return page

    def write(self, output: Path, sidebar: set[str]) -> None:
        for file in self.files:
            if str(self.site_path(file)) not in sidebar:
                self.problems.append(f"{file.relative_to(self.root)} is not in the sidebar; add it to nav in site/mkdocs.yml")
        for file in self.files:  # The list grows while links are followed, by each file at most once.
            copy = output / self.site_path(file)
            copy.parent.mkdir(parents=True, exist_ok=True)
            if file.suffix in IMAGES:
                shutil.copyfile(file, copy)
            else:
                copy.write_text(self.render(file), encoding="utf-8")
        for page in sorted(sidebar - {str(self.site_path(file)) for file in self.files}):
            self.problems.append(f"the sidebar has {page}, which is no page; remove it from nav in site/mkdocs.yml")


def main() -> None:
    root, configuration, output = map(Path, sys.argv[1:])
    manual = Manual(root.resolve())
    manual.write(output, set(sidebar_pages(yaml.load(configuration.read_bytes(), yaml.BaseLoader)["nav"])))
    if manual.problems:
        sys.exit("\n".join(f"site/build: {problem}" for problem in manual.problems))


if __name__ == "__main__":
    main()
