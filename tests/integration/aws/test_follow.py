"""`freehold autoscale` replaces an app host whose programs hang. AWS itself notices only a dead machine."""

import json
from pathlib import Path
from typing import Any

import pytest

from freehold.connect import playbooks
from freehold.operations.platform.host_autoscaler import Group, TierScaler, Wanted
from tests.integration.aws.amazon import REGION
from tests.integration.aws.modules import Modules

DECLARED = ["node1", "node2", "node3"]


@pytest.mark.parametrize("is_reached", [False, True])
def test_a_host_without_metrics_and_ssh_is_replaced_and_the_group_keeps_its_size(
    modules: Modules, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, is_reached: bool
) -> None:
    """The declared hosts count once, although the inventory lists them with those of the group."""
    modules.group(2)
    autoscaling, numbers = modules.amazon.client("autoscaling"), []

    def instances() -> list[str]:
        (group,) = autoscaling.describe_auto_scaling_groups()["AutoScalingGroups"]
        return [each["InstanceId"] for each in group["Instances"]]

    def inventory(*_: str) -> dict[str, dict[str, Any]]:
        common = {"group_names": ["app"], "zone": "a", "address": "", "fleet_aws_region": REGION}
        hosts = dict.fromkeys(DECLARED, "") | {f"app-{each}": each for each in instances()}
        return {name: common | {"fleet_aws_instance": instance} for name, instance in hosts.items()}

    hung, other = instances()
    monkeypatch.setattr(playbooks, "variables", inventory)
    monkeypatch.setattr(playbooks, "run", lambda *words: numbers.append(json.loads(words[-1])["app_hosts"]))
    monkeypatch.setattr(TierScaler, "_read", lambda _: None)
    monkeypatch.setattr(TierScaler, "_reached", lambda *_: is_reached)
    monkeypatch.setattr(TierScaler, "_ask", lambda _: Wanted(5, 5, "load", frozenset({f"app-{hung}"})))
    scaler = TierScaler("aws", tmp_path)
    scaler.fleet, scaler.declared = Group("aws", tmp_path), DECLARED
    scaler.round()
    assert (hung in instances(), other in instances(), len(instances())) == (is_reached, True, 2)
    assert numbers == ([] if is_reached else [5])
