"""Which snapshots of a Valkey are deleted. tests/system/services/test_valkey.py restores one."""

from freehold_agent.backup.valkeys import surplus


def test_recent_snapshots_stay_and_the_last_one_of_each_day() -> None:
    hours = ["01T10", "01T23", "02T05", "03T08", "03T13", "03T14", "04T01", "04T02"]
    versions = [f"202701{hour}0000Z.rdb" for hour in hours]
    assert surplus(versions, "20270103T120000Z") == ["20270101T100000Z.rdb", "20270103T080000Z.rdb"]
