"""Checks that the console's pages are small, load nothing from other sites, and never interpret text as markup.

usage: console_pages.py SOURCE_ROOT
"""
import pathlib
import re
import sys

BYTES_MAX = 128_000
# This URL is only an XML namespace, which browsers do not fetch.
NAMESPACE = "http://www.w3.org/2000/svg"
ELSEWHERE = re.compile(r"""["'`(=](?:\w+:)?//[^\s"'`)]+""")
MARKUP = re.compile(r"innerHTML|outerHTML|insertAdjacentHTML|document\.write|DOMParser|createContextualFragment|\beval\(|srcdoc")


def main() -> int:
    pages = pathlib.Path(sys.argv[1]) / "server/console/pages"
    texts = {path.relative_to(pages): path.read_text(encoding="utf-8") for path in pages.rglob("*") if path.is_file()}
    size = sum(len(text.encode()) for text in texts.values())
    bad = [f"{size} bytes in all, at most {BYTES_MAX} are wanted"] if size > BYTES_MAX or not texts else []
    for name, text in sorted(texts.items()):
        bad += [f"{name}: {found} may take a name for markup" for found in MARKUP.findall(text)]
        bad += [f"{name}: {found} is elsewhere" for found in ELSEWHERE.findall(text.replace(NAMESPACE, ""))]
    print("\n".join(bad) or f"{len(texts)} files, {size} bytes")
    return 1 if bad else 0


sys.exit(main())
