"""The build backend: maturin, after `cargo xtask engine`, so that `pip install .` includes the player's engine."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import maturin
from engine_check import require_engine
from maturin import (
    build_editable,
    get_requires_for_build_editable,
    get_requires_for_build_sdist,
    get_requires_for_build_wheel,
    prepare_metadata_for_build_editable,
    prepare_metadata_for_build_wheel,
)

__all__ = [
    "build_editable",
    "build_sdist",
    "build_wheel",
    "get_requires_for_build_editable",
    "get_requires_for_build_sdist",
    "get_requires_for_build_wheel",
    "prepare_metadata_for_build_editable",
    "prepare_metadata_for_build_wheel",
]

SKIP_HELP = "to install without the engine: pip install . --config-settings engine=skip"

os.environ["MATURIN_NO_MISSING_BUILD_BACKEND_WARNING"] = "1"


def build_wheel(
    wheel_directory: str, config_settings: Mapping[str, Any] | None = None, metadata_directory: str | None = None
) -> str:
    has_engine = (config_settings or {}).get("engine") != "skip"
    if has_engine:
        _build_engine()
    name: str = maturin.build_wheel(wheel_directory, config_settings, metadata_directory)
    if has_engine:
        require_engine(Path(wheel_directory, name), help=SKIP_HELP)
    return name


def build_sdist(sdist_directory: str, config_settings: Mapping[str, Any] | None = None) -> str:
    _build_engine()
    name: str = maturin.build_sdist(sdist_directory, config_settings)
    return name


def _build_engine() -> None:
    # A source distribution has no xtask, and holds the finished engine.
    if os.path.isdir("tools/xtask") and subprocess.call(["cargo", "xtask", "engine"]) != 0:
        raise SystemExit(
            f"cannot build the player's engine, which requires node, xz and Rust's wasm32 target; {SKIP_HELP}"
        )
