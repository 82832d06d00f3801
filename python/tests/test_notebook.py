"""Results in a Jupyter kernel."""

from html.parser import HTMLParser
from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient

import squall

EXAMPLE = Path(__file__).parent.parent / "examples" / "retry-policy.ipynb"


class Elements(HTMLParser):
    def __init__(self, html: str) -> None:
        super().__init__()
        self.attributes: dict = {}
        self.feed(html)

    def handle_starttag(self, tag: str, attrs: list) -> None:
        self.attributes[tag] = dict(attrs)


def outputs(notebook: nbformat.NotebookNode) -> list:
    return [output for cell in notebook.cells for output in cell.get("outputs", [])]


def test_the_example_has_a_plot_and_a_player_with_its_engine() -> None:
    notebook = nbformat.read(EXAMPLE, as_version=4)
    assert outputs(notebook) == [], "commit the notebook without outputs"
    shown = outputs(NotebookClient(notebook, timeout=300).execute())
    assert [output for output in shown if output.get("name") == "stderr" and "Warning" in output.text] == []
    data = [output.get("data", {}) for output in shown]
    assert any("image/png" in item for item in data)
    frames = [Elements(item.get("text/html", "")).attributes.get("iframe") for item in data]
    (frame,) = filter(None, frames)
    assert '<base href="about:srcdoc">' in frame["srcdoc"] and 'id="engine"' in frame["srcdoc"]


def test_long_work_shows_a_bar_and_removes_it() -> None:
    code = "import squall\n_ = squall.hunt('raft/two-operations', max_time='3s', runs=10**9)"
    messages = []

    class Client(NotebookClient):
        def process_message(self, message: dict, *rest: object) -> object:
            messages.append(message["content"].get("data", {}).get("text/html", ""))
            return super().process_message(message, *rest)

    (output,) = outputs(Client(nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(code)])).execute())
    assert any(html.startswith("<progress") for html in messages)
    assert not any(output.data.values())


def test_a_run_writes_its_page_only_to_show_it(monkeypatch: pytest.MonkeyPatch) -> None:
    Path("logged").write_text(f'#!/bin/sh\necho "$@" >> calls\nexec "{squall.find_binary()}" "$@"\n')
    Path("logged").chmod(0o755)
    monkeypatch.setenv("SQUALL", "./logged")
    result = squall.run("lesson/retry-storm")
    assert "fail" in repr(result) and "--out" not in Path("calls").read_text()
    result.to_html()
    result.to_pandas()
    assert Path("calls").read_text().count("--out") == 1


def test_labels_are_not_markup() -> None:
    labels = ["<img src=a>", "<img src=b>"]
    result = squall.compare("lesson/retry-storm", "lesson/retry-breaker", labels=labels, metric="availability", seeds=6)
    html = result._repr_html_()
    assert "&lt;img" in html and "img" not in Elements(html).attributes
