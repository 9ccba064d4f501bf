#!/usr/bin/python3 -IS
"""Give each replica in an instance's nodes.conf the shard ID of its primary. Argument: the instance's folder.

While roles change, Valkey can save a replica with its previous shard ID. If it stops then, it refuses that file at each
start. Debian's version lacks the fix (https://github.com/valkey-io/valkey/issues/2171).
"""

import re
import sys
from pathlib import Path

from .. import files

NODE = re.compile(r"^(?P<id>\w+) \S*\bshard-id=(?P<shard>\w+)\S* \S+ (?P<primary>\S+)", re.MULTILINE)


def aligned(text: str) -> str:
    """Return the file's text with one shard ID for each primary and its replicas."""
    nodes = {node["id"]: node for node in NODE.finditer(text)}

    def align(node: re.Match[str]) -> str:
        # A replica's primary can be a replica itself, and two can name each other.
        chain = [node["id"]]
        while (primary := nodes[chain[-1]]["primary"]) in nodes and primary not in chain:
            chain.append(primary)
        first = min(chain[chain.index(primary) :]) if primary in chain else chain[-1]
        return node[0].replace(f"shard-id={node['shard']}", f"shard-id={nodes[first]['shard']}")

    return NODE.sub(align, text)


if __name__ == "__main__":
    for path in Path(sys.argv[1]).glob("nodes.conf"):
        if (new := aligned(old := path.read_text(encoding="utf-8"))) != old:
            files.replace(path, new, 0o600)
            print(f"<4>Corrected the shard IDs in {path}")
