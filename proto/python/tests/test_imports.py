"""The package's modules import each other in one direction only."""

import ast
import graphlib
from collections.abc import Iterator
from pathlib import Path

import sluice

MODULES = {path.stem: path for path in Path(sluice.__file__).parent.glob("*.py")}


def imports_of(path: Path) -> Iterator[str]:
    """Yields the package's modules that a file imports, also in a function or for types only."""
    for node in ast.walk(ast.parse(path.read_bytes())):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            origin = f"sluice.{node.module or ''}".rstrip(".") if node.level else node.module
            names = [f"{origin}.{alias.name}" for alias in node.names]
        else:
            continue
        for package, *below in (name.split(".") for name in names):
            if package == "sluice":
                yield below[0] if below and below[0] in MODULES else "__init__"


def test_imports_form_no_circle() -> None:
    graph = {name: set(imports_of(path)) for name, path in MODULES.items()}
    assert "client" in graph["__init__"]
    graphlib.TopologicalSorter(graph).prepare()  # Its CycleError names the circle.
