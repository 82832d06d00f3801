"""The HTML form of results."""

from __future__ import annotations

import warnings
from collections.abc import Sequence
from html import escape

PLAYER_HEIGHT = 640


def summary(lines: Sequence[str]) -> str:
    """Returns a headline and its details."""
    headline, *details = map(escape, lines)
    items = "".join(f'<li style="white-space: pre-wrap">{line}</li>' for line in details)
    # Without these classes, a notebook would typeset the text between two dollar signs.
    return f'<div class="tex2jax_ignore mathjax_ignore"><b>{headline}</b><ul>{items}</ul></div>'


def chart(svg: str) -> str:
    """Returns a chart that is at most as wide as the cell."""
    return svg.replace("<svg ", '<svg class="tex2jax_ignore mathjax_ignore" style="max-width: 100%; height: auto" ', 1)


def player(page: str, lines: Sequence[str]) -> str:
    """Returns a frame that holds the whole page, so that it needs no file, server or kernel.

    The summary is closed, because lessons hide their verdict. It remains where a viewer removes the frame.
    """
    if 'id="player"' in page and 'id="engine"' not in page:
        warnings.warn(
            "this squall binary has no engine for the page, so the player cannot change the run; "
            "`cargo xtask wheel` builds a wheel that has it",
            stacklevel=1,
        )
    # A frame resolves `#fragment` against the notebook's address, unless it has a base of its own.
    page = page.replace("<head>", '<head><base href="about:srcdoc">', 1)
    return (
        f'<div style="height: {PLAYER_HEIGHT}px; resize: vertical; overflow: hidden; border: 1px solid #8884">'
        '<iframe title="Squall player" style="width: 100%; height: 100%; border: 0" allow="clipboard-write" '
        f'srcdoc="{escape(page)}"></iframe></div>'
        '<button style="float: right" onclick="this.previousSibling.firstChild.requestFullscreen()">'
        "Full screen</button>"
        f"<details><summary>Result</summary>{summary(lines)}</details>"
    )
