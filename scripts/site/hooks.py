"""Makes the site from Markdown files that are written to be read in the source tree."""

import logging
import os
import re
import subprocess
from pathlib import Path

from mkdocs.structure.files import File

TREE = Path(__file__).resolve().parents[2]
PROGRAMS = os.environ.get("HOLDFAST_PROGRAMS")
# The site's files that lie outside of docs/, each with its name in the site.
OUTSIDE = {"README.md": "index.md"} | {name: name for name in [
    "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "Benchmarks/README.md", "Benchmarks/RESULTS.md",
    "Benchmarks/outages.svg", "Tests/Scenarios/README.md", "findings/README.md"]}
SOURCES = {name: source for source, name in OUTSIDE.items()}
LINK = re.compile(r"\[([^][]*)\]\(([^)#:\s]+)(#[^)\s]*)?\)")


def reference(*options):
    return subprocess.check_output([f"{PROGRAMS}/holdfast-reference", *options], text=True)


def decisions():
    def row(path):
        title = path.read_text().splitlines()[0].lstrip("#0123456789:. ")
        return f"| {path.name[:4]} | [{title[0].upper()}{title[1:]}]({path.name}) |\n"
    return "\n| number | decision |\n|---|---|\n" + "".join(map(row, sorted(TREE.glob("docs/internals/decisions/[0-9]*.md"))))


def on_files(files, config):
    for source, name in OUTSIDE.items():
        files.append(File.generated(config, name, abs_src_path=str(TREE / source)))


def on_page_markdown(markdown, page, config, files):
    name = page.file.src_uri
    source = TREE / SOURCES.get(name, f"docs/{name}")

    def relink(link):
        text, target, anchor = link.groups("")
        path = os.path.relpath(source.parent / target, TREE)
        if not (TREE / path).exists():
            logging.getLogger("mkdocs.hooks").warning("%s links to %s, which does not exist", name, target)
        inside = OUTSIDE.get(path, path.removeprefix("docs/"))
        if file := files.get_file_from_path(inside) or files.get_file_from_path(f"{inside}/index.md"):
            return f"[{text}]({os.path.relpath(file.src_uri, Path(name).parent)}{anchor})"
        if config.repo_url:
            return f"[{text}]({config.repo_url}/blob/HEAD/{path}{anchor})"
        return f'<abbr title="{path} in the source tree">{text}</abbr>'

    if name == "internals/decisions/index.md":
        markdown += decisions()
    # GitHub nests the content of a list item by two or three spaces. Python-Markdown needs four.
    markdown = re.sub(r"(?m)^ {2,3}(?=- )", "    ", markdown)
    return LINK.sub(relink, markdown)


def on_post_build(config):
    if PROGRAMS:
        reference("--schemas", f"{config.site_dir}/schemas")
