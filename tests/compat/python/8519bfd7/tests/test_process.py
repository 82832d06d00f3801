"""Finding, following and stopping the binary."""

import os
import pty
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

import squall

ENDLESS = "squall.explore('raft/healthy', seeds=10**6, jobs=1, out='out', progress=report)"
REPORT = "import squall\ndef report(update):\n    if update.done > 0: print('running', flush=True)\n"


def use_script(monkeypatch: pytest.MonkeyPatch, code: str) -> None:
    """Makes a Python script the binary."""
    Path("script").write_text(f"#!{sys.executable}\nimport os, signal, sys, time\n{code}\n")
    Path("script").chmod(0o755)
    monkeypatch.setenv("SQUALL", "./script")


def on_terminal(code: str) -> str:
    """Returns what the code prints on standard error if that is a terminal."""
    ours, theirs = pty.openpty()
    subprocess.run([sys.executable, "-c", f"import squall, sys\n{code}\nprint('end', file=sys.stderr)"], stderr=theirs)
    text = b""
    os.set_blocking(ours, False)
    while not text.endswith(b"end\r\n"):
        text += os.read(ours, 1 << 16)
    os.close(ours)
    os.close(theirs)
    return text.decode().removesuffix("end\r\n")


@pytest.mark.parametrize("send", [os.kill, os.killpg], ids=["python alone", "process group"])
def test_an_interrupt_stops_the_binary_and_keeps_its_runs(send: type) -> None:
    # A process that runs in the background inherits SIGINT as ignored.
    code = f"{REPORT}import signal\nsignal.signal(signal.SIGINT, signal.default_int_handler)\n{ENDLESS}"
    pipe = subprocess.PIPE
    with subprocess.Popen([sys.executable, "-c", code], stdout=pipe, stderr=pipe, start_new_session=True) as python:
        assert python.stdout.readline() == b"running\n"
        send(python.pid, signal.SIGINT)
        assert b"KeyboardInterrupt" in python.communicate(timeout=60)[1]
    with pytest.raises(ProcessLookupError):
        os.killpg(python.pid, 0)
    assert "reusing" in squall.explore("raft/healthy", seeds=2, out="out").log


def test_a_binary_that_ignores_the_signal_is_killed(monkeypatch: pytest.MonkeyPatch) -> None:
    update = '{"progress":{"done":%d,"total":null,"unit":"runs","text":""}}'
    ignore = "signal.signal(signal.SIGINT, signal.SIG_IGN)"
    use_script(monkeypatch, f"{ignore}\nprint({update!r} % os.getpid(), file=sys.stderr)\ntime.sleep(90)")
    monkeypatch.setattr("squall._process.STOP_SECONDS", 0.2)

    def give_up(update: squall.Progress) -> None:
        raise TimeoutError(update.done)

    start = time.monotonic()
    with pytest.raises(TimeoutError) as caught:
        squall.run("any", progress=give_up)
    assert time.monotonic() - start < 60
    with pytest.raises(ProcessLookupError):
        os.kill(caught.value.args[0], 0)


def test_large_input_and_output_do_not_block(monkeypatch: pytest.MonkeyPatch) -> None:
    use_script(monkeypatch, "print('x' * 10**6, file=sys.stderr)\nprint('{a model prints')\nprint(sys.stdin.read())")
    scenario = {"fingerprint": "y" * 10**6}
    result = squall.run(scenario)
    assert (result.json, result.log) == (scenario, "x" * 10**6 + "\n")


@pytest.mark.parametrize(("end", "message"), [("sys.exit(3)", "exit code 3"), ("os.kill(os.getpid(), 9)", "signal 9")])
def test_a_crash_is_an_internal_error(monkeypatch: pytest.MonkeyPatch, end: str, message: str) -> None:
    use_script(monkeypatch, f"print('a run panicked', file=sys.stderr)\n{end}")
    with pytest.raises(squall.InternalError, match=f"{message}\na run panicked"):
        squall.run("any")


def test_only_long_work_shows_progress() -> None:
    shown = on_terminal("squall.hunt('raft/two-operations', max_time='3s', runs=10**9)")
    assert "runs" in shown and shown.endswith(" \r") and "\n" not in shown
    assert on_terminal("squall.hunt('raft/two-operations', for_='2s', runs=10**9, progress=False)") == ""
    assert on_terminal("squall.run('lesson/retry-storm')") == ""


def test_the_path_does_not_choose_the_binary(monkeypatch: pytest.MonkeyPatch) -> None:
    Path("squall").write_text("#!/bin/sh\nexit 9\n")
    Path("squall").chmod(0o755)
    monkeypatch.setenv("PATH", os.getcwd())
    module = subprocess.run([sys.executable, "-m", "squall", "show", "no/such"], capture_output=True, text=True)
    assert (module.returncode, "no/such" in module.stderr) == (2, True)
    monkeypatch.setenv("SQUALL", "missing")
    with pytest.raises(squall.SquallError, match="SQUALL is 'missing'"):
        squall.find_binary()


@pytest.mark.parametrize("option", ["--target", "--prefix"])
def test_each_installation_finds_its_own_binary(option: str) -> None:
    if "SQUALL_WHEEL" not in os.environ:
        assert "wheel" not in os.environ.get("SQUALL_TEST_TOOLS", "").split(), "this test must not skip"
        pytest.skip("SQUALL_WHEEL must name the wheel to install")
    install = ["pip", "install", "--quiet", "--no-index", "--ignore-installed", option, "site"]
    subprocess.run([sys.executable, "-m", *install, os.environ["SQUALL_WHEEL"]], check=True)
    (marker,) = Path("site").resolve().glob("**/squall/py.typed")
    environment = {**os.environ, "PYTHONPATH": str(marker.parent.parent), "SQUALL": ""}
    code = "import squall; print(squall.find_binary())"
    found = subprocess.check_output([sys.executable, "-c", code], env=environment, text=True)
    assert found == f"{Path('site/bin/squall').resolve()}\n"
