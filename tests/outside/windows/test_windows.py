"""Tests of the Windows build. `SQUALL` names the binary. `cargo xtask emulate windows` runs them in Wine."""

import ctypes
import json
import msvcrt
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path
from subprocess import DEVNULL, PIPE, STDOUT

SQUALL = os.path.abspath(os.environ.get("SQUALL") or shutil.which("squall"))
KERNEL = ctypes.windll.kernel32
ECHO = ["test", "-w", "echo", "--node-count", "1", "--time-limit", "2", "--bin"]
ENDLESS = ["explore", "raft/healthy", "--seeds", "1000000", "--out", "out"]


def wait_for(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.1)


def is_unused(path):
    try:
        path.unlink()
    except PermissionError:
        return False
    return True


class Windows(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="Zoë's nodes ", ignore_cleanup_errors=True))
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder)
        self.squall("new", "--node", "python", "my nodes")
        os.chdir("my nodes")

    def start(self, *words):
        process = subprocess.Popen([SQUALL, *words], stdin=DEVNULL, stdout=PIPE, stderr=PIPE, encoding="utf-8")
        self.addCleanup(self.enterContext(process).kill)
        return process

    def finish(self, process, code):
        out, errors = process.communicate(timeout=300)
        self.assertEqual(process.returncode, code, out + errors)
        return out, errors

    def squall(self, *words, code=0):
        return self.finish(self.start(*words), code)

    def start_wrapped_node(self):
        """Starts a node behind a batch file. It keeps the returned file open, even after the end of its input."""
        mark = Path("mark").absolute()
        prelude = f"import atexit, time\natexit.register(time.sleep, 200)\nmark = open({str(mark)!a}, 'w')\n"
        Path("stays.py").write_text(prelude + "import runpy\nrunpy.run_module('echo', run_name='__main__')")
        Path("start.cmd").write_text('@python "%~dp0stays.py"\n')
        process = self.start("test", "-w", "echo", "--node-count", "1", "--time-limit", "200", "--bin", "./start")
        wait_for(lambda: mark.exists() or process.poll() is not None)
        self.assertFalse(is_unused(mark))
        return process, mark

    def test_the_tutorial_starts_and_names_the_way_to_seeds(self):
        out, errors = self.squall(*ECHO, "./echo.py")
        self.assertIn("PASS", out)
        self.assertIn("wsl --install", out + errors)

    def test_a_script_as_notepad_saves_it(self):
        body = Path("echo.py").read_text().split("\n", 1)[1]
        Path("Echo Node.PY").write_text(body, encoding="utf-8-sig", newline="\r\n")
        self.assertIn("PASS", self.squall(*ECHO, ".\\Echo Node.PY")[0])
        self.assertIn("PASS", self.squall(*ECHO, "python3", "--", "Echo Node.PY")[0])

    def test_a_log_is_utf8_without_carriage_returns(self):
        Path("bad.py").write_text("import sys\nsys.exit('a \\u2192 b')")
        text = "".join(self.squall(*ECHO, "bad.py", code=1))
        self.assertIn("a → b", text)
        self.assertNotIn("␍", text)

    def test_a_suite_finds_scripts(self):
        self.assertIn("1 of 1", self.squall("test", "--suite", "gossip-glomers", "--only", "1", "--bin", ".")[0])

    def test_a_scenario_as_powershell_saves_it(self):
        def fingerprint(scenario):
            return json.loads(self.squall("run", scenario, "--json")[0])["fingerprint"]

        Path("a").mkdir()
        Path("a/b.ron").write_text(self.squall("show", "raft/healthy")[0], encoding="utf-16", newline="\r\n")
        self.assertEqual(fingerprint(os.path.abspath("a/b.ron")), fingerprint("raft/healthy"))
        self.assertIn("squall replay a/b.ron", self.squall("run", "a\\b.ron", "--out", "c\\d\\")[0])
        self.assertTrue(Path("c/d/report.html").exists())

    def test_a_file_whose_name_differs_in_case_is_kept(self):
        Path("Report.HTML").write_text("mine")
        self.squall("run", "lesson/time-messages", "--out", ".", code=2)
        self.assertEqual(Path("Report.HTML").read_text(), "mine")

    def test_wildcards(self):
        Path("broken.ron").write_text("(")
        self.assertIn("broken.ron", "".join(self.squall("lint", "*.ron", code=2)))

    def test_ctrl_c_keeps_the_finished_runs_of_a_locked_folder(self):
        process = self.start(*ENDLESS)
        wait_for(lambda: any(file.read_text().count("\n") > 1 for file in Path("out").glob("*.jsonl")))
        self.assertIn("another squall", self.squall(*ENDLESS, code=2)[1])
        KERNEL.GenerateConsoleCtrlEvent(signal.CTRL_C_EVENT, 0)
        self.assertIn("the same command resumes", self.finish(process, 1)[1])

    def test_ctrl_c_blames_no_node(self):
        process, mark = self.start_wrapped_node()
        KERNEL.GenerateConsoleCtrlEvent(signal.CTRL_C_EVENT, 0)
        self.assertNotIn("FAIL", process.communicate(timeout=60)[0])
        wait_for(lambda: is_unused(mark))

    def test_no_node_outlives_squall(self):
        process, mark = self.start_wrapped_node()
        process.kill()
        wait_for(lambda: is_unused(mark))

    def test_play_answers_its_page_until_ctrl_c(self):
        process = self.start("play", "--serve", "--no-open")
        url = process.stdout.readline().strip()
        request = urllib.request.Request(url + "engine/1", b'"library"', {"Origin": url.rsplit("/", 2)[0]})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as reply:
            self.assertIn("raft/healthy", json.load(reply)["names"])
        KERNEL.GenerateConsoleCtrlEvent(signal.CTRL_C_EVENT, 0)
        self.finish(process, 0)

    def test_a_console_is_asked_for_colours(self):
        with open(os.open("CONOUT$", os.O_RDWR), "wb") as console:
            handle, mode = msvcrt.get_osfhandle(console.fileno()), ctypes.c_ulong()
            KERNEL.SetConsoleMode(handle, 3)
            environment = {**os.environ, "NO_COLOR": ""}
            subprocess.run([SQUALL, "run", "raft/healthy"], stdout=console, stderr=console, env=environment, check=True)
            KERNEL.GetConsoleMode(handle, ctypes.byref(mode))
        self.assertEqual(mode.value, 7)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--inside"]:
        KERNEL.SetConsoleCtrlHandler(None, False)
        signal.signal(signal.SIGINT, lambda *_: None)
        unittest.main(argv=sys.argv[1:], verbosity=2)
    # Ctrl-C reaches a whole console, so the tests get their own.
    command, flags = [sys.executable, __file__, "--inside", *sys.argv[1:]], subprocess.CREATE_NO_WINDOW
    tests = subprocess.run(command, stdin=DEVNULL, stdout=PIPE, stderr=STDOUT, creationflags=flags, check=False)
    sys.stdout.buffer.write(tests.stdout)
    sys.exit(tests.returncode)
