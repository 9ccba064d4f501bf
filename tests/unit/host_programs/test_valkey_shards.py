"""Valkey refuses a nodes.conf in which a replica has another shard ID than its primary."""

from hypothesis import given, settings
from hypothesis import strategies as st

from freehold_agent.valkey.align_shards import aligned

NAMES = "abcdef"


def file(nodes):
    lines = [
        f"{name} 10.0.0.1:0@17100,,tls-port=7100,shard-id={shard} myself,slave {primary} 0 0 1 connected 0-9\n"
        for name, (shard, primary) in nodes.items()
    ]
    return "".join(lines) + "vars currentEpoch 1 lastVoteEpoch 0\n"


@settings(derandomize=True, max_examples=200, deadline=None, database=None)
@given(st.dictionaries(st.sampled_from(NAMES), st.tuples(st.sampled_from("123"), st.sampled_from(f"-{NAMES}"))))
def test_only_replicas_change_and_get_the_id_of_their_primary(nodes):
    text = aligned(file(nodes))
    shards = {line[0]: line.partition("shard-id=")[2][0] for line in text.splitlines()[:-1]}
    assert text == file({name: (shards.get(primary, shard), primary) for name, (shard, primary) in nodes.items()})
    assert aligned(text) == text
